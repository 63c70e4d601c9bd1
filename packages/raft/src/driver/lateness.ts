/** The average covers about this time, in ms. */
const windowMs = 10_000;
/** Below this share, the process has enough processor time, and each tick counts in full. */
const shareMin = 0.25;
/** Timeouts are stretched at most five times. */
const speedMin = 0.2;

/** The share of the recent time in which a timer was due, and had to wait for the process. */
export class Lateness {
  #share = 0;
  #tickWeight = 1;

  /** From 0 to 1. */
  get share(): number {
    return this.#share;
  }

  /**
   * How much the last tick counts towards the silence of other nodes, up to 1. An overloaded node
   * has a few punctual ticks between two long turns, while another one is in the middle of its own.
   */
  get tickWeight(): number {
    return this.#tickWeight;
  }

  /** A timer that was set to `plannedMs` has fired after `tookMs`. */
  note(plannedMs: number, tookMs: number): void {
    if (tookMs <= 0) return;
    const share = Math.max(0, tookMs - plannedMs) / tookMs;
    this.#share += (share - this.#share) * (1 - Math.exp(-tookMs / windowMs));
    const speed = Math.max(speedMin, 1 - this.#share);
    this.#tickWeight = this.#share < shareMin ? 1 : Math.min(1, (speed * tookMs) / plannedMs);
  }
}
