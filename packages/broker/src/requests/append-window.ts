import type { Clock } from '@commitlog/runtime';

/** An append that takes this much longer than the fastest one has waited behind others. */
const slowMs = 200;
/** Distant nodes and slow disks explain this much. The first appends may have waited, too. */
const fastestMsMax = 300;
/** With less than the minimum, small batches would no longer share their writes. */
const limitBytes = { min: 1024 * 1024, max: 32 * 1024 * 1024 };

/**
 * Limits what one session has in flight to one log, as TCP's congestion window does. Once proposed,
 * a batch is ahead of all later ones: in its carrier, on the connections between the nodes, and on
 * the disks. So the backlog of a client must wait in its own queue, where it delays no other.
 *
 * Windows share no state, so a log that has stopped takes nothing from the others.
 */
export class AppendWindow {
  readonly #clock: Clock;
  #limitBytes = limitBytes.min;
  #usedBytes = 0;
  #fastestMs = fastestMsMax;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** An empty window admits a batch of any size. */
  admits(bytes: number): boolean {
    return this.#usedBytes === 0 || this.#usedBytes + bytes <= this.#limitBytes;
  }

  /** Counts a batch until the returned function is called. */
  enter(bytes: number): (isStored: boolean) => void {
    const sinceMs = this.#clock.monotonicMs();
    this.#usedBytes += bytes;
    return (isStored) => {
      // A window that grew while it was not needed would admit a whole burst later.
      const isNeeded = 2 * this.#usedBytes > this.#limitBytes;
      this.#usedBytes -= bytes;
      const tookMs = this.#clock.monotonicMs() - sinceMs;
      if (isStored) this.#fastestMs = Math.min(this.#fastestMs, tookMs);
      // The answers to a full window halve it, or double it.
      if (tookMs > this.#fastestMs + slowMs) this.#resize(-bytes / 2);
      else if (isStored && isNeeded) this.#resize(bytes);
    };
  }

  #resize(byBytes: number): void {
    this.#limitBytes = Math.min(Math.max(this.#limitBytes + byBytes, limitBytes.min), limitBytes.max);
  }
}
