import type { Clock, Timer } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { tooLate } from '../failures.js';
import { whenDue } from '../waiting/when-due.js';
import type { InFlight, Transport } from './in-flight.js';
import type { PendingAppends, SenderSettings } from './pending-appends.js';
import type { PendingAppend, PendingBatch } from './pending-batch.js';
import type { Unsent } from './unsent.js';

/** Decides when appends time out. */
export interface Timeouts {
  /** Notes an acknowledgement. @param sinceMs when its append began, by the monotonic clock */
  acknowledged(sinceMs: number): void;
  /**
   * When an append that began at `sinceMs` times out, unless further ones are acknowledged.
   *
   * @param sentMs when it was first sent. Appends that began until then may be ahead of it
   */
  dueMsOf(sinceMs: number, timeoutMs: number, sentMs?: number): number;
}

/**
 * For a program that has set a deadline: it needs an answer in time, also from a busy cluster.
 */
export const fixedTimeouts: Timeouts = { acknowledged() {}, dueMsOf: (sinceMs, timeoutMs) => sinceMs + timeoutMs };

/** Appends that begin within one step count as equally old. */
const stepMs = 10;
/** Limits the memory. The oldest entries are then over 20 s old. */
const entriesMax = 4096;
/** The share of its timeout by which an append may be newer, and still count as an earlier one. */
const slack = 0.1;

/**
 * The default. A busy cluster works through the client's queue, and that is no failure. So the
 * timeout of an append starts again whenever an earlier one is acknowledged, in any log. Later ones
 * do not count: they would keep an append to a stopped log waiting without end.
 */
export class RestartingTimeouts implements Timeouts {
  readonly #clock: Clock;
  /** When appends were acknowledged, by when they began. Both times rise from entry to entry. */
  #entries: { readonly sinceMs: number; readonly atMs: number }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  acknowledged(sinceMs: number): void {
    const step = sinceMs - (sinceMs % stepMs);
    const entries = this.#entries;
    while (entries.length > 0 && entries.at(-1)!.sinceMs >= step) entries.pop();
    entries.push({ sinceMs: step, atMs: this.#clock.monotonicMs() });
    if (entries.length > entriesMax) this.#entries = entries.slice(entriesMax / 2);
  }

  dueMsOf(sinceMs: number, timeoutMs: number, sentMs: number = sinceMs): number {
    const latestMs = sentMs + slack * timeoutMs;
    let [low, high] = [0, this.#entries.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#entries[middle]!.sinceMs <= latestMs) low = middle + 1;
      else high = middle;
    }
    return Math.max(sinceMs, this.#entries[low - 1]?.atMs ?? sinceMs) + timeoutMs;
  }
}

/** A timer that keeps the process alive, unless it is told not to. */
export interface HoldingTimer extends Timer {
  holdProcess?(isHeld: boolean): void;
}

/** A caller that waits until the producer is open. */
interface Opener {
  readonly resolve: () => void;
  readonly reject: (error: CommitlogError) => void;
  readonly sinceMs: number;
  readonly deadline: Timer;
}

/** Appends with the same timeout, oldest first. */
interface TimedAppends {
  readonly entries: Iterable<PendingAppend>;
  readonly timeoutMs: number;
  readonly sentMs?: number | undefined;
  readonly errorOf: () => CommitlogError;
}

export interface DeadlinesComponents {
  readonly clock: Clock;
  readonly transport: Transport;
  readonly timeouts: Timeouts;
  readonly inFlight: InFlight;
  readonly unsent: Unsent;
  readonly appends: PendingAppends;
  /** Returns the sender's last problem, which the errors name. */
  readonly trouble: () => Error | undefined;
  /** Called after a check, with the error of the first append that was rejected, if any. */
  readonly checked: (error: CommitlogError | undefined) => void;
}

/** Rejects a sender's appends and calls of `open` at their deadline. Appends share one timer. */
export class Deadlines {
  readonly #settings: SenderSettings;
  readonly #with: DeadlinesComponents;
  readonly #openers = new Set<Opener>();
  #timer: HoldingTimer | undefined;
  #timerEndsMs = 0;
  /** Appends from other senders. Each is watched by itself, since it may be behind newer ones. */
  #repeated: PendingAppend[] = [];

  constructor(settings: SenderSettings, components: DeadlinesComponents) {
    this.#settings = settings;
    this.#with = components;
  }

  get hasOpeners(): boolean {
    return this.#openers.size > 0;
  }

  /** @throws CommitlogError `DEADLINE_EXCEEDED`, or the error of {@link settleOpeners} */
  untilOpen(): Promise<void> {
    const { deadlineMs } = this.#settings;
    const { clock, timeouts, transport, trouble } = this.#with;
    const sinceMs = clock.monotonicMs();
    return new Promise((resolve, reject) => {
      const dueMs = (): number => timeouts.dueMsOf(sinceMs, deadlineMs);
      const deadline = whenDue(clock, deadlineMs, dueMs, () => {
        this.#openers.delete(opener);
        reject(tooLate(deadlineMs, 'not-applied', trouble() ?? transport.trouble));
      });
      const opener = { resolve, reject, sinceMs, deadline };
      this.#openers.add(opener);
    });
  }

  /** The producer is open, or cannot be opened. */
  settleOpeners(error?: CommitlogError): void {
    for (const { resolve, reject, sinceMs, deadline } of this.#openers) {
      deadline.cancel();
      if (error !== undefined) reject(error);
      else {
        this.#with.timeouts.acknowledged(sinceMs);
        resolve();
      }
    }
    this.#openers.clear();
  }

  /** Call this for each new append. @param repeated the append, if it began in another sender */
  watch(repeated?: PendingAppend): void {
    if (this.#timer === undefined) this.#arm();
    else this.#timer.holdProcess?.(true);
    if (repeated === undefined) return;
    this.#repeated.push(repeated);
    const earliestMs = repeated.sinceMs + this.#settings.deadlineMs;
    if (earliestMs < this.#timerEndsMs) this.#checkAt(earliestMs);
  }

  /** There are no open appends. The timer stays if another may follow, whose deadline is later. */
  rest(mayFollow: boolean): void {
    this.#timer?.holdProcess?.(false);
    if (this.#repeated.length > 0) this.#repeated = [];
    if (mayFollow) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** All open appends. */
  #timedAppends(): TimedAppends[] {
    const { inFlight, unsent } = this.#with;
    this.#repeated = this.#repeated.filter(({ isOver }) => !isOver);
    return [
      ...[...inFlight.batches, ...unsent.batches].map((batch) => this.#timed(batch.entries, batch)),
      this.#timed(unsent.outside(), undefined),
      ...this.#repeated.map((entry) => this.#timed([entry], entry.batch)),
    ];
  }

  /** Sent appends have more time, to learn their outcome. Those without a batch wait for space. */
  #timed(entries: Iterable<PendingAppend>, batch: PendingBatch | undefined): TimedAppends {
    const { deadlineMs, settleMs, pendingBytesMax } = this.#settings;
    const { transport, trouble } = this.#with;
    if (batch === undefined) {
      return { entries, timeoutMs: deadlineMs, errorOf: () => overloaded(pendingBytesMax, deadlineMs, trouble()) };
    }
    if (batch.isFinished) {
      const timeoutMs = deadlineMs + settleMs;
      return { entries, timeoutMs, sentMs: batch.sentMs, errorOf: () => tooLate(timeoutMs, 'unknown', trouble()) };
    }
    const errorOf = (): CommitlogError => tooLate(deadlineMs, 'not-applied', trouble() ?? transport.trouble);
    return { entries, timeoutMs: deadlineMs, errorOf };
  }

  #arm(): void {
    const { clock, timeouts } = this.#with;
    const all = this.#timedAppends();
    let dueMs = Number.POSITIVE_INFINITY;
    for (const { entries, timeoutMs, sentMs } of all) {
      const oldest = firstOpen(entries);
      if (oldest !== undefined) dueMs = Math.min(dueMs, timeouts.dueMsOf(oldest.sinceMs, timeoutMs, sentMs));
    }
    if (dueMs === Number.POSITIVE_INFINITY) return;
    // A later append with a shorter timeout may be due first.
    const nowMs = clock.monotonicMs();
    this.#checkAt(all.reduce((earliestMs, { timeoutMs }) => Math.min(earliestMs, nowMs + timeoutMs), dueMs));
  }

  #checkAt(endMs: number): void {
    const { clock } = this.#with;
    this.#timer?.cancel();
    this.#timerEndsMs = endMs;
    this.#timer = clock.after(Math.max(0, endMs - clock.monotonicMs()), () => this.#check());
  }

  #check(): void {
    const { clock, timeouts, appends, checked } = this.#with;
    this.#timer = undefined;
    const nowMs = clock.monotonicMs();
    let first: CommitlogError | undefined;
    for (const { entries, timeoutMs, sentMs, errorOf } of this.#timedAppends()) {
      for (const entry of entries) {
        if (entry.isOver) continue;
        if (timeouts.dueMsOf(entry.sinceMs, timeoutMs, sentMs) > nowMs) break;
        const error = errorOf();
        first ??= error;
        appends.reject(entry, error);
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
