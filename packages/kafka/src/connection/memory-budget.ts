import { requireLimit } from '../limits.js';
import { Reservations } from './reservations.js';

/**
 * Memory that connections share for received requests and unsent answers. The requests for one
 * topic, or of one other kind, get at most half of it. While it is used up, each connection still
 * has a small share.
 */
export class MemoryBudget {
  /** For connections: decides which requests they may receive. */
  readonly reservations: Reservations;
  readonly #bytesMax: number;
  #usedBytes = 0;

  /** @throws RangeError unless `bytesMax` is a positive integer */
  constructor(bytesMax: number) {
    requireLimit('bytesMax', bytesMax);
    this.#bytesMax = bytesMax;
    this.reservations = new Reservations(bytesMax);
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get freeBytes(): number {
    return Math.max(0, this.#bytesMax - this.#usedBytes);
  }

  /** For connections: how much more one of them may use. A slow one leaves most to the others. */
  roomBeyond(pendingBytes: number): number {
    return Math.floor(Math.max(0, this.freeBytes / 4, this.#bytesMax / 256 - pendingBytes));
  }

  /** Counts bytes as used. A negative number frees them. */
  add(bytes: number): void {
    this.#usedBytes += bytes;
  }
}
