import type { Clock } from '@commitlog/runtime';

/** Decides when appends time out. */
export interface Timeouts {
  /** Notes an acknowledgement. @param sinceMs when its append began, by the monotonic clock */
  acknowledged(sinceMs: number): void;
  /** When an append that began at `sinceMs` times out, unless further ones are acknowledged. */
  dueMsOf(sinceMs: number, timeoutMs: number): number;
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

  dueMsOf(sinceMs: number, timeoutMs: number): number {
    const latestMs = sinceMs + slack * timeoutMs;
    let [low, high] = [0, this.#entries.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#entries[middle]!.sinceMs <= latestMs) low = middle + 1;
      else high = middle;
    }
    return Math.max(sinceMs, this.#entries[low - 1]?.atMs ?? sinceMs) + timeoutMs;
  }
}
