/** Which of its records a log must keep. Default: all. */
export interface Keeping {
  readonly maxAgeMs?: number;
  /** For a compacted log, whose records get this number of keys in turn. */
  readonly keys?: number;
}

export interface Findings {
  /** Acknowledged records that the log must still have, and that are not in their place. */
  readonly lost: number;
  /** Records that follow themselves or a later one, or that were never sent. */
  readonly duplicated: number;
}

/**
 * What one log must contain. Its records are numbered in the order in which they are sent, so the
 * ledger needs no memory for a record unless its append has failed.
 */
export class Ledger {
  readonly log: string;
  readonly keeping: Keeping;
  readonly #ageMs: () => number;
  /** When each round began, and its first number. Rounds whose records may be gone are dropped. */
  readonly #rounds: { readonly beganMs: number; readonly first: number }[] = [];
  /** These may be in the log or not. */
  readonly #failed: Set<number> = new Set();
  #next = 0;
  /** All appends of lower numbers have an outcome. */
  #settled = 0;

  /** @param ageMs the time by the nodes' calendars */
  constructor(log: string, keeping: Keeping, ageMs: () => number) {
    this.log = log;
    this.keeping = keeping;
    this.#ageMs = ageMs;
  }

  /** Numbers the next records. */
  take(count: number): readonly number[] {
    if (this.keeping.maxAgeMs !== undefined && this.#next === this.#settled) {
      this.#rounds.push({ beganMs: this.#ageMs(), first: this.#next });
    }
    return Array.from({ length: count }, () => this.#next++);
  }

  noteFailed(numbers: readonly number[]): void {
    for (const number of numbers) this.#failed.add(number);
  }

  /** Ends a round. Call this while no append is in flight. */
  settle(): void {
    this.#settled = this.#next;
  }

  /** @param stored the numbers of all records in the log, which may get more meanwhile */
  async compare(stored: AsyncIterable<number> | Iterable<number>): Promise<Findings> {
    const end = this.#settled;
    const gaps: [from: number, to: number][] = [];
    let expected = 0;
    let duplicated = 0;
    for await (const number of stored) {
      if (number >= expected && number < this.#next) {
        if (number > expected) gaps.push([expected, Math.min(number, end)]);
        expected = number + 1;
      } else duplicated += 1;
    }
    gaps.push([expected, end]);
    // Only now, because records may have expired or been replaced during the read.
    const first = this.#firstKept();
    let lost = 0;
    for (const [from, to] of gaps) {
      for (let number = Math.max(from, first); number < to; number += 1) if (!this.#failed.has(number)) lost += 1;
    }
    return { lost, duplicated };
  }

  #firstKept(): number {
    const { maxAgeMs, keys } = this.keeping;
    if (keys !== undefined) return this.#next - keys;
    if (maxAgeMs === undefined) return 0;
    while (this.#rounds.length > 0 && this.#ageMs() - this.#rounds[0]!.beganMs >= maxAgeMs) this.#rounds.shift();
    return this.#rounds[0]?.first ?? this.#next;
  }
}
