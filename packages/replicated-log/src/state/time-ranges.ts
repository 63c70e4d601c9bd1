/** Consecutive records of a log, from `firstOffset` to before `nextOffset`. */
export interface TimeRange {
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** Their size. */
  readonly bytes: number;
  /** None of them has a later time. Trims and compaction may have removed the one that had it. */
  highestTime: number;
}

/**
 * The highest time in each of the consecutive ranges of a log. Times may be in any order, so only
 * this tells which ranges a search can skip. The ranges grow with the log, so that their number is
 * limited.
 */
export class TimeRanges {
  readonly #rangesMax: number;
  /** A range takes further records while it is smaller than this. */
  #rangeBytes: number;
  #ranges: TimeRange[] = [];
  #nextOffset = 0;

  constructor({ rangesMax, rangeBytesMin }: { readonly rangesMax: number; readonly rangeBytesMin: number }) {
    this.#rangesMax = rangesMax;
    this.#rangeBytes = rangeBytesMin;
  }

  /** In the order of the log. */
  get all(): readonly TimeRange[] {
    return this.#ranges;
  }

  /** The first offset whose record is still unknown. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  /** −Infinity without records. */
  get highestTime(): number {
    return this.#ranges.reduce((highest, range) => Math.max(highest, range.highestTime), Number.NEGATIVE_INFINITY);
  }

  /** The first range that may have a record with this time or a later one. */
  firstReaching(time: number): TimeRange | undefined {
    return this.#ranges.find(({ highestTime }) => highestTime >= time);
  }

  /** Adds the records from `nextOffset` on. */
  add(added: TimeRange): void {
    this.#nextOffset = added.nextOffset;
    this.#append(added);
    while (this.#ranges.length > this.#rangesMax) {
      this.#rangeBytes *= 2;
      for (const range of this.#ranges.splice(0)) this.#append(range);
    }
  }

  /** The log begins at this offset. */
  dropBefore(offset: number): void {
    this.#nextOffset = Math.max(this.#nextOffset, offset);
    if ((this.#ranges[0]?.nextOffset ?? Number.POSITIVE_INFINITY) > offset) return;
    this.#ranges = this.#ranges.filter(({ nextOffset }) => nextOffset > offset);
  }

  #append(range: TimeRange): void {
    const last = this.#ranges.at(-1);
    if (last === undefined || last.bytes >= this.#rangeBytes) this.#ranges.push(range);
    else {
      this.#ranges[this.#ranges.length - 1] = {
        firstOffset: last.firstOffset,
        nextOffset: range.nextOffset,
        bytes: last.bytes + range.bytes,
        highestTime: Math.max(last.highestTime, range.highestTime),
      };
    }
  }
}
