import { type Clock, type Logger, sleep } from '@commitlog/runtime';
import type { PartitionedLogs } from './partitioned-logs.js';

export interface TaskSweeperComponents {
  readonly partitioned: Pick<PartitionedLogs, 'unfinished' | 'finish' | 'removeEmpty'>;
  /** Whether this node leads the system group. */
  readonly isLeader: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

const sweepEveryMs = 1000;
const removeEveryMs = 3_600_000;

/**
 * Completes the changes of partitioned logs whose callers have failed halfway. It works on the
 * leader of the system group.
 */
export class TaskSweeper {
  readonly #with: TaskSweeperComponents;
  readonly #stopped = new AbortController();
  /** The last revision of each open task, and the number of sweeps that have seen it. */
  #seen: ReadonlyMap<string, { readonly revision: number; readonly sweeps: number }> = new Map();
  #isStarted = false;

  constructor(components: TaskSweeperComponents) {
    this.#with = components;
  }

  start(): void {
    if (!this.#isStarted) void this.#sweepRegularly();
    this.#isStarted = true;
  }

  stop(): void {
    this.#stopped.abort();
  }

  async #sweepRegularly(): Promise<void> {
    const { partitioned, isLeader, clock, logger } = this.#with;
    const { signal } = this.#stopped;
    for (let removedMs = clock.monotonicMs(); !signal.aborted; await sleep(sweepEveryMs, clock, signal)) {
      if (!isLeader()) continue;
      try {
        await this.#sweep();
        if (clock.monotonicMs() - removedMs < removeEveryMs) continue;
        removedMs = clock.monotonicMs();
        await partitioned.removeEmpty();
      } catch (error) {
        logger.debug({ error }, 'could not check the partitioned logs: trying again');
      }
    }
  }

  async #sweep(): Promise<void> {
    const { partitioned, logger } = this.#with;
    const { signal } = this.#stopped;
    const seen = new Map<string, { readonly revision: number; readonly sweeps: number }>();
    for await (const { log, task, revision } of partitioned.unfinished()) {
      const before = this.#seen.get(log.id);
      const sweeps = before?.revision === revision ? before.sweeps + 1 : 1;
      seen.set(log.id, { revision, sweeps });
      // A task that advances still has its caller.
      if (sweeps === 1) continue;
      await partitioned.finish(log.id, { signal }).catch((error: unknown) => {
        const level = sweeps === 2 && !signal.aborted ? 'warn' : 'debug';
        logger[level]({ error }, `could not ${task?.kind} all partitions of "${log.name}": trying again`);
      });
    }
    this.#seen = seen;
  }
}
