import { inspect } from 'node:util';
import { ReplicatedLogError } from '../errors.js';

/** Lets the logs of a node compact one at a time, and limits the rate at which they copy. */
export class CompactionPace {
  readonly #bytesPerSecond: number;
  #lastRun: Promise<unknown> = Promise.resolve();
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  /**
   * @param settings.bytesPerSecond above 0. Default: no limit
   * @throws ReplicatedLogError `invalid` for another rate
   */
  constructor({ bytesPerSecond = Number.POSITIVE_INFINITY }: { readonly bytesPerSecond?: number } = {}) {
    if (!(bytesPerSecond > 0)) {
      const message = `bytesPerSecond: expected a number above 0, got ${inspect(bytesPerSecond)}`;
      throw new ReplicatedLogError('invalid', message);
    }
    this.#bytesPerSecond = bytesPerSecond;
  }

  /**
   * Begins a run after those of other logs.
   *
   * @internal
   */
  inTurn<T>(run: () => Promise<T>): Promise<T> {
    const result = this.#lastRun.then(run);
    this.#lastRun = result.catch(() => {});
    return result;
  }

  /**
   * Counts bytes that are about to be copied.
   *
   * @returns the time to wait before that, in ms
   * @internal
   */
  reserve(bytes: number, nowMs: number): number {
    const beginsMs = Math.max(this.#busyUntilMs, nowMs);
    this.#busyUntilMs = beginsMs + (1000 * bytes) / this.#bytesPerSecond;
    return beginsMs - nowMs;
  }
}
