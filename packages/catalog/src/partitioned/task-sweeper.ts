import { type Clock, type Logger, repeat, type Timer } from '@commitlog/runtime';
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
  #timer: Timer | undefined;

  constructor(components: TaskSweeperComponents) {
    this.#with = components;
  }

  start(): void {
    if (this.#stopped.signal.aborted) return;
    const { partitioned, isLeader, clock, logger } = this.#with;
    const onError = (error: unknown): void =>
      logger.debug({ error }, 'could not check the partitioned logs: trying again');
    let removedMs = clock.monotonicMs();
    this.#timer ??= repeat({ everyMs: sweepEveryMs, runsAtOnce: true, onError }, clock, async () => {
      if (!isLeader()) return;
      await this.#sweep();
      if (clock.monotonicMs() - removedMs < removeEveryMs) return;
      removedMs = clock.monotonicMs();
      await partitioned.removeEmpty();
    });
  }

  stop(): void {
    this.#stopped.abort();
    this.#timer?.cancel();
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
