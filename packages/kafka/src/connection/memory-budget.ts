import { requireLimit } from '../limits.js';
import { Reservations, wakeLater } from './reservations.js';

/**
 * Memory that connections share for received requests and unsent answers. The requests for one
 * topic, or of one other kind, get at most half of it. While it is used up, each connection still
 * has a small share.
 */
export class MemoryBudget {
  /** @internal For connections: decides which requests they may receive. */
  readonly reservations: Reservations;
  readonly #bytesMax: number;
  #usedBytes = 0;
  /** The callers of `takeTurn`. The first has its turn. */
  readonly #queue = new Set<() => void>();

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
    if (this.#queue.size === 0 || this.freeBytes === 0) return;
    for (const wake of this.#queue) wakeLater(wake);
    this.#queue.clear();
  }

  /**
   * Whether the caller may exceed the budget. If not, it is woken later.
   *
   * @deprecated Connections take no turns: they use `reservations`.
   */
  takeTurn(wake: () => void): boolean {
    this.#queue.add(wake);
    return this.#first() === wake;
  }

  /**
   * Ends the caller's turn, or its wait for one.
   *
   * @deprecated As {@link takeTurn}.
   */
  endTurn(wake: () => void): void {
    if (!this.#queue.delete(wake)) return;
    const next = this.#first();
    if (next !== undefined) wakeLater(next);
  }

  #first(): (() => void) | undefined {
    return this.#queue.values().next().value;
  }
}
