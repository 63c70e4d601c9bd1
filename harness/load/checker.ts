import type { Ledger, Numbered } from './ledger.js';

export interface Counts {
  /** Acknowledged records that have not come. */
  readonly lost: number;
  /** Copies after the first. */
  readonly duplicated: number;
  /** Records whose first copy came after a later record of their key, unless they are optional. */
  readonly reordered: number;
  /** Records that were never sent, or whose append was refused. */
  readonly invented: number;
}

/** Compares the records that one reader gets with a ledger, while writers may add to both. */
export class Checker {
  readonly #ledger: Ledger;
  /** By key and number. The length of a list is the highest number that has come, plus one. */
  readonly #seen: Map<string, boolean[]> = new Map();
  readonly #counts = { duplicated: 0, reordered: 0, invented: 0 };

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /** Call this in the order in which the records come. @returns what is wrong with this one */
  note(record: Numbered): Exclude<keyof Counts, 'lost'> | undefined {
    const fault = this.#faultOf(record);
    if (fault !== undefined) this.#counts[fault] += 1;
    if (fault === 'invented') return fault;
    if (!this.#seen.has(record.key)) this.#seen.set(record.key, []);
    this.#seen.get(record.key)![record.number] = true;
    return fault;
  }

  has({ key, number }: Numbered): boolean {
    return this.#seen.get(key)?.[number] === true;
  }

  /** Whether this record or a later one of its key has come. */
  hasReached({ key, number }: Numbered): boolean {
    return number < (this.#seen.get(key)?.length ?? 0);
  }

  /**
   * The records that have not come, and that the log must still have.
   *
   * @param expected if writers continue: those that were acknowledged before the read began
   */
  missing(expected: readonly Numbered[] = this.#ledger.records('acknowledged')): Numbered[] {
    return expected.filter((record) => !this.has(record) && this.#ledger.stateOf(record) === 'acknowledged');
  }

  /** @param expected see {@link missing} */
  counts(expected?: readonly Numbered[]): Counts {
    return { lost: this.missing(expected).length, ...this.#counts };
  }

  #faultOf(record: Numbered): Exclude<keyof Counts, 'lost'> | undefined {
    const state = this.#ledger.stateOf(record);
    if (state === undefined || state === 'refused') return 'invented';
    if (this.has(record)) return 'duplicated';
    return state !== 'optional' && this.hasReached(record) ? 'reordered' : undefined;
  }
}

/** Checks all records of one read. Writers may continue meanwhile. */
export async function check(ledger: Ledger, records: AsyncIterable<Numbered> | Iterable<Numbered>): Promise<Counts> {
  const expected = ledger.records('acknowledged');
  const checker = new Checker(ledger);
  for await (const record of records) checker.note(record);
  return checker.counts(expected);
}

/** Combines each count of several checks, for example with `sum`. */
export function combine(all: readonly Counts[], by: (counts: number[]) => number): Counts {
  const of = (name: keyof Counts): number => by(all.map((counts) => counts[name]));
  return { lost: of('lost'), duplicated: of('duplicated'), reordered: of('reordered'), invented: of('invented') };
}

export function isClean({ lost, duplicated, reordered, invented }: Counts): boolean {
  return lost + duplicated + reordered + invented === 0;
}

export function textOf({ lost, duplicated, reordered, invented }: Counts): string {
  return `${lost} lost, ${duplicated} duplicated, ${reordered} reordered, ${invented} invented`;
}
