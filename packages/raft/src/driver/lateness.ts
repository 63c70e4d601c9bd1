/** The average covers about this time, in ms. */
const windowMs = 10_000;
/** Below this share, the process has enough processor time, and each tick counts in full. */
const shareMin = 0.25;
/** Timeouts are stretched at most five times. */
const speedMin = 0.2;
/** A backlog must be noticed before it feeds itself, so its average covers less time, in ms. */
const recentMs = 1000;
/** Below this share of that time, there is no backlog. */
const recentShareMin = 0.35;
/**
 * From this share of the longer time, a backlog lasts. A starved node has idle seconds while it
 * waits for another one, and must not flood that one with heartbeats then.
 */
const lastingShareMin = 0.15;
/** A message, its write and its answer wait for about this many turns of the event loops. */
const turnsPerAnswer = 16;

/** The share of the recent time in which a timer was due, and had to wait for the process. */
export class Lateness {
  #share = 0;
  #recentShare = 0;
  #tickWeight = 1;
  #backlogMs = 0;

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

  /** How much longer answers may take than with enough processor time, by the recent long turns. */
  get backlogMs(): number {
    return this.#backlogMs;
  }

  /** A timer that was set to `plannedMs` has fired after `tookMs`. */
  note(plannedMs: number, tookMs: number): void {
    if (tookMs <= 0) return;
    const share = Math.max(0, tookMs - plannedMs) / tookMs;
    this.#share += (share - this.#share) * (1 - Math.exp(-tookMs / windowMs));
    this.#recentShare += (share - this.#recentShare) * (1 - Math.exp(-tookMs / recentMs));
    const peakMs = Math.max(turnsPerAnswer * share * tookMs, this.#backlogMs * Math.exp(-tookMs / windowMs));
    this.#backlogMs = this.#recentShare < recentShareMin && this.#share < lastingShareMin ? 0 : peakMs;
    const speed = Math.max(speedMin, 1 - this.#share);
    this.#tickWeight = this.#share < shareMin ? 1 : Math.min(1, (speed * tookMs) / plannedMs);
  }
}
