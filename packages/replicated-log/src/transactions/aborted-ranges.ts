import type { Index } from '@commitlog/raft';
import type { AbortedRange } from './marker.js';

/** Where a page is, and which offsets its ranges cover. It follows all of their records. */
export interface PagePlace {
  readonly index: Index;
  readonly firstOffset: number;
  readonly endOffset: number;
}

export interface SavedRanges {
  readonly ranges: readonly AbortedRange[];
  readonly pages: readonly PagePlace[];
}

export type Offsets = Pick<AbortedRange, 'firstOffset' | 'endOffset'>;

/** Maximum size of a range or of a page's place as JSON. */
export const rangeBytesMax = 112;
const none: SavedRanges = { ranges: [], pages: [] };

/**
 * The aborted ranges after Raft's start. Only the newest are in memory. Older ones are in pages in
 * the log, because a log that is never trimmed would collect them without limit.
 */
export class AbortedRanges {
  #ranges: AbortedRange[];
  #pages: PagePlace[];
  /** No range ends later, so readers at the end of the log need no search. */
  #endOffset: number;

  constructor({ ranges, pages }: SavedRanges = none) {
    this.#ranges = [...ranges];
    this.#pages = [...pages];
    this.#endOffset = spanOf([...ranges, ...pages]).endOffset;
  }

  get saved(): SavedRanges {
    return { ranges: this.#ranges, pages: this.#pages };
  }

  /** Number of the ranges in memory, and of the pages. */
  get size(): number {
    return this.#ranges.length + this.#pages.length;
  }

  /** 0 without a page. */
  get lastPageIndex(): Index {
    return this.#pages.at(-1)?.index ?? 0;
  }

  add(range: AbortedRange): void {
    this.#ranges.push(range);
    this.#endOffset = Math.max(this.#endOffset, range.endOffset);
  }

  /** The oldest ranges in memory, if there are enough of them for a page. */
  nextPage(count: number): readonly AbortedRange[] | undefined {
    return this.#ranges.length < count ? undefined : this.#ranges.slice(0, count);
  }

  /** The batch at an index has these ranges now. */
  paged(page: readonly AbortedRange[], index: Index): void {
    // No two ranges begin with the same batch.
    const paged = new Set(page.map(({ firstOffset }) => firstOffset));
    this.#ranges = this.#ranges.filter(({ firstOffset }) => !paged.has(firstOffset));
    this.#pages.push({ index, ...spanOf(page) });
  }

  dropBefore(offset: number): void {
    this.#ranges = this.#ranges.filter(({ endOffset }) => endOffset > offset);
    this.#pages = this.#pages.filter(({ endOffset }) => endOffset > offset);
  }

  /** The ranges and pages that overlap some offsets. Later changes do not affect the result. */
  within(wanted: Offsets): SavedRanges {
    if (wanted.firstOffset >= this.#endOffset) return none;
    return { ranges: overlapping(this.#ranges, wanted), pages: overlapping(this.#pages, wanted) };
  }
}

export function overlapping<T extends Offsets>(all: readonly T[], wanted: Offsets): T[] {
  return all.filter(({ firstOffset, endOffset }) => firstOffset < wanted.endOffset && endOffset > wanted.firstOffset);
}

function spanOf(all: readonly Offsets[]): Offsets {
  return {
    firstOffset: all.reduce((min, { firstOffset }) => Math.min(min, firstOffset), Number.POSITIVE_INFINITY),
    endOffset: all.reduce((max, { endOffset }) => Math.max(max, endOffset), 0),
  };
}
