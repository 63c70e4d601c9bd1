import type { Term } from '@commitlog/raft';

/**
 * Appends to one replica that must not overtake each other. Once one is refused, all later ones of
 * the chain are refused, too. So the caller can have many in flight, and send them again in order,
 * in a new chain.
 */
export class AppendChain {
  #length = 0;
  #firstRefused = Number.POSITIVE_INFINITY;
  #term: Term | undefined;

  /** Adds an append. */
  add(): ChainLink {
    const place = this.#length++;
    return {
      refuse: () => {
        this.#firstRefused = Math.min(this.#firstRefused, place);
      },
      mayFollow: (term) => {
        this.#term ??= term;
        // Another leader may have replaced the entries of an earlier term.
        return place < this.#firstRefused && term === this.#term;
      },
    };
  }
}

/** One append of a chain. */
export interface ChainLink {
  /** Notes that this append gets no entry. */
  refuse(): void;
  /** Whether the leader of this term has accepted all earlier appends. */
  mayFollow(term: Term): boolean;
}
