import type { Commitlog, LogDescription } from '@commitlog/client';
import { type Clock, type Repetition, repeat } from '@commitlog/runtime';
import { isSchedule } from '../schedule-logs.js';
import type { ClusterState } from './cluster-state.js';

/** How often the nodes hear of the logs that are copied. They wait for a minute after that. */
const everyMs = 2000;

export function needsLease(log: LogDescription): boolean {
  return log.compaction !== undefined || isSchedule(log);
}

/**
 * A compaction could replace a value with one from after the cut, and so could the trim of a
 * schedule. So the nodes postpone both until the run has copied the log. If that fails, the run
 * notices the change, and takes a new cut.
 */
export class CompactionLease {
  readonly #cutId: string | undefined;
  readonly #logs: Commitlog['logs'];
  readonly #uncopied: Set<string>;
  readonly #renewal: Repetition;
  #isEnded = false;

  constructor({ cutId, logs }: ClusterState, client: Pick<Commitlog, 'logs'>, clock: Clock) {
    this.#cutId = cutId;
    this.#logs = client.logs;
    this.#uncopied = new Set(logs.filter(needsLease).map(({ id }) => id));
    this.#renewal = repeat({ everyMs }, clock, () => this.#renew());
  }

  release(logId: string): void {
    this.#uncopied.delete(logId);
  }

  /** Never throws. */
  async end(): Promise<void> {
    this.#renewal.cancel();
    this.#uncopied.clear();
    await this.#renew();
  }

  async #renew(): Promise<void> {
    if (this.#cutId === undefined || this.#isEnded) return;
    this.#isEnded = this.#uncopied.size === 0;
    // The lease ends by itself, and the run does not depend on it.
    await this.#logs.keepCut(this.#cutId, [...this.#uncopied]).catch(() => {});
  }
}
