import type { Clock, Timer } from '@commitlog/runtime';
import type { CommitlogError } from '../errors.js';
import type { PendingAppend } from './pending.js';
import type { Timeouts } from './timeouts.js';

/** Appends with the same timeout, oldest first. */
export interface TimedAppends {
  readonly entries: Iterable<PendingAppend>;
  readonly timeoutMs: number;
  readonly errorOf: () => CommitlogError;
}

export interface DeadlinesComponents {
  readonly clock: Clock;
  readonly timeouts: Timeouts;
  /** Returns all open appends. */
  readonly appends: () => readonly TimedAppends[];
  readonly reject: (entry: PendingAppend, error: CommitlogError) => void;
  /** Called after a check, with the error of the first append that was rejected, if any. */
  readonly checked: (error: CommitlogError | undefined) => void;
}

/** Rejects appends when their deadline has passed. All appends share one timer. */
export class Deadlines {
  readonly #with: DeadlinesComponents;
  #timer: Timer | undefined;

  constructor(components: DeadlinesComponents) {
    this.#with = components;
  }

  /** Call this for each new append. */
  watch(): void {
    if (this.#timer === undefined) this.#arm();
  }

  /** There are no open appends. */
  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #arm(): void {
    const { clock, appends, timeouts } = this.#with;
    const all = appends();
    let dueMs = Number.POSITIVE_INFINITY;
    for (const { entries, timeoutMs } of all) {
      const oldest = firstOpen(entries);
      if (oldest !== undefined) dueMs = Math.min(dueMs, timeouts.dueMsOf(oldest.sinceMs, timeoutMs));
    }
    if (dueMs === Number.POSITIVE_INFINITY) return;
    // A later append with a shorter timeout may be due first.
    const delayMs = all.reduce((least, { timeoutMs }) => Math.min(least, timeoutMs), dueMs - clock.monotonicMs());
    this.#timer = clock.after(Math.max(0, delayMs), () => this.#check());
  }

  #check(): void {
    const { clock, appends, timeouts, reject, checked } = this.#with;
    this.#timer = undefined;
    const nowMs = clock.monotonicMs();
    let first: CommitlogError | undefined;
    for (const { entries, timeoutMs, errorOf } of appends()) {
      for (const entry of entries) {
        if (entry.isOver) continue;
        if (timeouts.dueMsOf(entry.sinceMs, timeoutMs) > nowMs) break;
        const error = errorOf();
        first ??= error;
        reject(entry, error);
      }
    }
    checked(first);
    this.watch();
  }
}

function firstOpen(entries: Iterable<PendingAppend>): PendingAppend | undefined {
  for (const entry of entries) if (!entry.isOver) return entry;
  return undefined;
}
