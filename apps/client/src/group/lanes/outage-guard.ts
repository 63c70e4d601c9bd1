import type { Lane } from './lane.js';

/**
 * Tells a bad record from an outage of the handler's database. In an outage every record fails, and
 * each further lane would only make dead letters faster. So a failing lane keeps its slot until it
 * is excused: a handler that has started after its failure succeeds.
 */
export class OutageGuard {
  readonly #excused = new Set<Lane>();
  /** The other failing lanes, oldest first, with the number of starts before their failure. */
  readonly #failing = new Map<Lane, number>();
  #starts = 0;

  get excusedCount(): number {
    return this.#excused.size;
  }

  isExcused(lane: Lane): boolean {
    return this.#excused.has(lane);
  }

  /** @returns the number of this start, for {@link succeeded} */
  started(): number {
    this.#starts += 1;
    return this.#starts;
  }

  succeeded(lane: Lane, start: number): void {
    this.forget(lane);
    for (const [other, startsBefore] of this.#failing) {
      if (startsBefore >= start) return;
      this.excuse(other);
    }
  }

  failed(lane: Lane): void {
    if (!this.#excused.has(lane) && !this.#failing.has(lane)) this.#failing.set(lane, this.#starts);
  }

  excuse(lane: Lane): void {
    this.#failing.delete(lane);
    this.#excused.add(lane);
  }

  forget(lane: Lane): void {
    this.#failing.delete(lane);
    this.#excused.delete(lane);
  }
}
