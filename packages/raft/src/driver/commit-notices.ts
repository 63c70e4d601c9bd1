import type { Clock, Timer } from '@commitlog/runtime';

/** How long a notice waits for the next proposals: those of a lone client, or of a busy node. */
const waitMs = { lone: 1, busy: 5 };

/**
 * The commits about which the leaders on a node have not told their followers yet. A notice in a
 * packet of its own costs both nodes about as much as an append, so it waits for the next proposals
 * of any group. An append of its own group makes it unnecessary.
 */
export class CommitNotices {
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  #timer: Timer | undefined;
  /** Number of entries that were proposed since the last packets were sent. */
  #entries = 0;
  #isBusy = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the last proposals had several entries. Then more will probably follow. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  proposed(entries: number): void {
    this.#entries += entries;
  }

  /** Calls `tell` once, with the next proposals or after a short time. */
  add(tell: () => void): void {
    this.#waiting.add(tell);
    if (this.#timer === undefined) this.#tellAt(this.#clock.monotonicMs() + (this.#isBusy ? waitMs.busy : waitMs.lone));
  }

  delete(tell: () => void): void {
    if (this.#waiting.delete(tell) && this.#waiting.size === 0) this.#stopTimer();
  }

  /** Call this before packets are sent. If they have new entries, the notices join them. */
  beforeSending(): void {
    if (this.#entries === 0) return;
    this.#isBusy = this.#entries > 1;
    this.#entries = 0;
    this.#tellAll();
  }

  /** Waits in steps of 1 ms, because a longer timer would let a program without sockets end. */
  #tellAt(dueMs: number): void {
    this.#timer = this.#clock.after(1, () => {
      if (this.#clock.monotonicMs() < dueMs) this.#tellAt(dueMs);
      else this.#tellAll();
    });
  }

  #tellAll(): void {
    this.#stopTimer();
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const tell of waiting) tell();
  }

  #stopTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
