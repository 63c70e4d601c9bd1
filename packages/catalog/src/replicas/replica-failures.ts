import { backoffMs, type Clock } from '@commitlog/runtime';

/** Delay before the first and the later attempts to repeat what has failed. */
const firstRetryMs = 500;
const retryMsMax = 30_000;
/** Requests cause at most one attempt in this time. Each one reads the disk and logs an error. */
const requestedRetryMs = 1000;
/** The stops of a replica are forgotten when it has run for this time. */
const recoveredAfterMs = 30_000;

/**
 * Counts the failures of one replica, and decides when it is opened again. There are two kinds: an
 * attempt to open it fails, or it opens and stops later, for example at each write.
 */
export class ReplicaFailures {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** Number of failed attempts since the last successful one. */
  #attempts = 0;
  #stops = 0;
  /** `undefined` while the replica does not run. */
  #runsSinceMs: number | undefined;
  #last: { readonly error: unknown; readonly atMs: number } | undefined;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Whether the replica has failed more than once, and has not recovered since. */
  get areRepeated(): boolean {
    return (this.#attempts > 1 && this.#runsSinceMs === undefined) || this.#recentStops > 1;
  }

  get #recentStops(): number {
    const ranMs = this.#runsSinceMs === undefined ? 0 : this.#clock.monotonicMs() - this.#runsSinceMs;
    return ranMs < recoveredAfterMs ? this.#stops : 0;
  }

  /** Call this when an attempt has had no error. */
  attemptSucceeded(): void {
    this.#attempts = 0;
  }

  /** @returns the delay before the next attempt, in ms */
  attemptFailed(error: unknown): number {
    this.#attempts += 1;
    return this.#failed(error);
  }

  opened(): void {
    this.#runsSinceMs = this.#clock.monotonicMs();
  }

  closed(): void {
    this.#stops = this.#recentStops;
    this.#runsSinceMs = undefined;
  }

  /** Call this when the open replica has stopped. @returns as `attemptFailed` does */
  stopped(error: unknown): number {
    this.closed();
    this.#stops += 1;
    return this.#failed(error);
  }

  /**
   * Call this before a request causes another attempt.
   *
   * @throws the last error if it is too early for that
   */
  requireRetryDue(): void {
    const last = this.areRepeated && this.#runsSinceMs === undefined ? this.#last : undefined;
    if (last !== undefined && this.#clock.monotonicMs() - last.atMs < requestedRetryMs) throw last.error;
  }

  #failed(error: unknown): number {
    this.#last = { error, atMs: this.#clock.monotonicMs() };
    return backoffMs(this.#attempts + this.#recentStops - 1, { first: firstRetryMs, max: retryMsMax });
  }
}
