import { requireLimit } from '../limits.js';

/**
 * Memory that connections share for received requests and unsent answers. While it is used up, each
 * connection works on one request at a time, and they take turns to receive large requests. Without
 * turns, incomplete requests could fill the budget and wait for each other.
 */
export class MemoryBudget {
  readonly #bytesMax: number;
  #usedBytes = 0;
  /** The connections that wait for memory, as functions that wake them. The first has its turn. */
  readonly #queue = new Set<() => void>();

  /** @throws RangeError unless `bytesMax` is a positive integer */
  constructor(bytesMax: number) {
    requireLimit('bytesMax', bytesMax);
    this.#bytesMax = bytesMax;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get freeBytes(): number {
    return Math.max(0, this.#bytesMax - this.#usedBytes);
  }

  /** Counts bytes as used. A negative number frees them. */
  add(bytes: number): void {
    this.#usedBytes += bytes;
    if (this.#queue.size === 0 || this.freeBytes === 0) return;
    for (const wake of this.#queue) wakeLater(wake);
    this.#queue.clear();
  }

  /** For connections: whether the caller may exceed the budget. If not, it is woken later. */
  takeTurn(wake: () => void): boolean {
    this.#queue.add(wake);
    return this.#first() === wake;
  }

  /** For connections: ends the caller's turn, or its wait for one. */
  endTurn(wake: () => void): void {
    if (!this.#queue.delete(wake)) return;
    const next = this.#first();
    if (next !== undefined) wakeLater(next);
  }

  #first(): (() => void) | undefined {
    return this.#queue.values().next().value;
  }
}

/** One connection must not run in the middle of another's step. */
function wakeLater(wake: () => void): void {
  void Promise.resolve().then(wake);
}
