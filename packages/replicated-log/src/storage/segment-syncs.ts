import type { Log } from '@commitlog/log';
import type { Entry } from '@commitlog/raft';
import { bufferOf, type Clock, type Timer } from '@commitlog/runtime';
import { segmentSyncOf } from '../entries/entries.js';

/** With the fsync, this takes less than a second. */
const soonMs = 800;

/** Syncs a log's segment after the entries that must not depend on the journal. */
export class SegmentSyncs {
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #due = new Set<ReturnType<typeof segmentSyncOf>>();
  #timer: Timer | undefined;

  constructor(log: Log, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  /** Call this with the entries of a write. */
  note(entries: readonly Entry[]): void {
    for (const { data } of entries) {
      const when = segmentSyncOf(bufferOf(data));
      if (when !== undefined) this.#due.add(when);
    }
  }

  /**
   * Call this when the write has ended.
   *
   * @returns a promise only if its entries must not be acknowledged yet
   */
  afterWrite(): Promise<void> | undefined {
    if (this.#due.delete('soon')) this.#timer ??= this.#clock.after(soonMs, this.#syncLater);
    return this.#due.delete('now') ? this.#log.syncSegments() : undefined;
  }

  /** Closing the log syncs its segment. */
  stop(): void {
    this.#timer?.cancel();
  }

  readonly #syncLater = (): void => {
    this.#timer = undefined;
    // A failed sync has fenced the log, so its next write reports the error.
    this.#log.syncSegments().catch(() => {});
  };
}
