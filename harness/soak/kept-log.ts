import { Checker, type Counts } from '../load/checker.js';
import { Ledger, type Numbered } from '../load/ledger.js';

/** Which of its records a log must keep. Default: all. */
export interface Keeping {
  readonly maxAgeMs?: number;
  /** For a compacted log, whose records get this number of keys in turn. */
  readonly keys?: number;
}

/** A log whose records expire or are replaced. In its ledger, they all have its name as the key. */
export class KeptLog {
  readonly log: string;
  readonly keeping: Keeping;
  readonly ledger: Ledger = new Ledger();
  readonly #ageMs: () => number;
  /** When each batch was sent, and its first number. Batches that may be gone are dropped. */
  readonly #batches: { readonly sentMs: number; readonly first: number }[] = [];
  #next = 0;

  /** @param ageMs the time by the nodes' calendars */
  constructor(log: string, keeping: Keeping, ageMs: () => number) {
    this.log = log;
    this.keeping = keeping;
    this.#ageMs = ageMs;
  }

  /** Numbers the next records. */
  take(count: number): readonly Numbered[] {
    if (this.keeping.maxAgeMs !== undefined) this.#batches.push({ sentMs: this.#ageMs(), first: this.#next });
    this.#next += count;
    return this.ledger.take(this.log, count);
  }

  /** @param stored all records in the log, which may get more meanwhile */
  async compare(stored: AsyncIterable<Numbered> | Iterable<Numbered>): Promise<Counts> {
    const acknowledged = this.ledger.records('acknowledged');
    const checker = new Checker(this.ledger);
    for await (const record of stored) checker.note(record);
    // Only now, because records may have expired or been replaced during the read.
    const first = this.#firstKept();
    return checker.counts(acknowledged.filter(({ number }) => number >= first));
  }

  #firstKept(): number {
    const { maxAgeMs, keys } = this.keeping;
    if (keys !== undefined) return this.#next - keys;
    if (maxAgeMs === undefined) return 0;
    while (this.#batches.length > 0 && this.#ageMs() - this.#batches[0]!.sentMs >= maxAgeMs) this.#batches.shift();
    return this.#batches[0]?.first ?? this.#next;
  }
}
