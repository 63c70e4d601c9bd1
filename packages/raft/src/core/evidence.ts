import type { StoredState } from './effect.js';
import type { Index, Term } from './entry.js';
import { stampsMax } from './entry-format.js';
import type { Terms } from './terms.js';

/** What a member knows in case some disk was replaced by an older copy: see `conflict.ts`. */
export class Evidence {
  /** The log was committed up to here before this process started. */
  readonly committed: Index;
  readonly #stamps: Map<Term, number>;
  #lost = { index: 0, term: 0 };

  constructor({ committed, lastIndex, stamps }: StoredState, terms: Terms) {
    const index = Math.min(committed?.index ?? 0, lastIndex);
    this.committed = terms.at(index) === committed?.term ? index : 0;
    this.#stamps = new Map(stamps);
  }

  /** See `EntryFormat.stampOf`. Only the stamps of the newest terms are known. */
  stampOf(term: Term): number | undefined {
    return this.#stamps.get(term);
  }

  noteStamp(term: Term, stamp: number | undefined): void {
    if (stamp !== undefined) this.#stamps.set(term, stamp);
    if (this.#stamps.size > stampsMax) this.#stamps.delete(Math.min(...this.#stamps.keys()));
  }

  /** This member has acknowledged the entries up to `index` in `term`, and no longer has them. */
  noteLoss(index: Index, term: Term): void {
    this.#lost = { index: Math.max(index, this.#lost.index), term };
  }

  /** Whether a log with this end may lack those entries. This member must not elect it. */
  mayLackLost({ lastIndex, lastTerm }: { readonly lastIndex: Index; readonly lastTerm: Term }): boolean {
    return lastTerm < this.#lost.term || (lastTerm === this.#lost.term && lastIndex < this.#lost.index);
  }
}
