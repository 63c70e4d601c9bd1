import type { Timer } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { tooLate } from '../failures.js';
import type { Callers } from './callers.js';
import type { InFlight } from './in-flight.js';
import type { PendingAppend } from './pending.js';
import type { SenderComponents, SenderSettings } from './sender-components.js';
import type { Timeouts } from './timeouts.js';
import type { Unsent } from './unsent.js';

/** Appends with the same timeout, oldest first. */
interface TimedAppends {
  readonly entries: Iterable<PendingAppend>;
  readonly timeoutMs: number;
  readonly errorOf: () => CommitlogError;
}

export interface DeadlinesComponents extends Pick<SenderComponents, 'clock' | 'wire'> {
  readonly timeouts: Timeouts;
  readonly inFlight: InFlight;
  readonly unsent: Unsent;
  readonly callers: Callers;
  /** Returns the sender's last problem, which the errors name. */
  readonly trouble: () => Error | undefined;
  /** Called after a check, with the error of the first append that was rejected, if any. */
  readonly checked: (error: CommitlogError | undefined) => void;
}

/** Rejects appends when their deadline has passed. All appends share one timer. */
export class Deadlines {
  readonly #settings: SenderSettings;
  readonly #with: DeadlinesComponents;
  #timer: Timer | undefined;

  constructor(settings: SenderSettings, components: DeadlinesComponents) {
    this.#settings = settings;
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

  /** All open appends. Sent ones have more time, to learn their outcome. */
  #timedAppends(): TimedAppends[] {
    const { deadlineMs, settleMs, pendingBytesMax } = this.#settings;
    const { inFlight, unsent, wire, trouble } = this.#with;
    const sentMs = deadlineMs + settleMs;
    return [
      ...inFlight.batches.map(({ entries }) => ({
        entries,
        timeoutMs: sentMs,
        errorOf: () => tooLate(sentMs, 'unknown', trouble()),
      })),
      ...unsent.batches.map(({ entries }) => ({
        entries,
        timeoutMs: deadlineMs,
        errorOf: () => tooLate(deadlineMs, 'not-applied', trouble() ?? wire.trouble),
      })),
      {
        entries: unsent.outside(),
        timeoutMs: deadlineMs,
        errorOf: () => overloaded(pendingBytesMax, deadlineMs, trouble()),
      },
    ];
  }

  #arm(): void {
    const { clock, timeouts } = this.#with;
    const all = this.#timedAppends();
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
    const { clock, timeouts, callers, checked } = this.#with;
    this.#timer = undefined;
    const nowMs = clock.monotonicMs();
    let first: CommitlogError | undefined;
    for (const { entries, timeoutMs, errorOf } of this.#timedAppends()) {
      for (const entry of entries) {
        if (entry.isOver) continue;
        if (timeouts.dueMsOf(entry.sinceMs, timeoutMs) > nowMs) break;
        const error = errorOf();
        first ??= error;
        callers.reject(entry, error);
      }
    }
    checked(first);
    this.watch();
  }
}

function overloaded(bytesMax: number, deadlineMs: number, trouble: unknown): CommitlogError {
  const message = `no space within ${deadlineMs} ms: ${bytesMax} bytes of appends are waiting. Await some of them, or use a producer and its \`ready\``;
  return new CommitlogError('OVERLOADED', message, { outcome: 'not-applied', retryable: true, cause: trouble });
}

function firstOpen(entries: Iterable<PendingAppend>): PendingAppend | undefined {
  for (const entry of entries) if (!entry.isOver) return entry;
  return undefined;
}
