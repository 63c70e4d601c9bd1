/** What a client was told about its transfer. */
export type Told = 'committed' | 'aborted' | 'unknown';

/** One record of a transfer. */
export interface Entry {
  readonly account: string;
  readonly value: string;
}

export interface Transfer {
  readonly number: number;
  readonly entries: readonly Entry[];
}

export interface Verdict extends Readonly<Record<Told, number>> {
  /** Committed transfers that lack an entry, and entries that a journal lacks. */
  readonly lost: number;
  /** Further copies of entries, in a log or for a reader. */
  readonly duplicated: number;
  /** Transfers with one of their two entries, with any outcome. */
  readonly torn: number;
  /** Entries that a reader has seen, although their transfer is aborted or missing in the end. */
  readonly abortedRead: number;
}

const valueBytes = 1000;

/** All transfers, with what their clients were told, and what readers have seen. */
export class Ledger {
  readonly #transfers: { readonly transfer: Transfer; told: Told }[] = [];
  readonly #seen: Set<string> = new Set();
  #seenAgain = 0;

  /** The next transfer, between two of these accounts. */
  begin(accounts: readonly string[]): Transfer {
    const number = this.#transfers.length;
    const from = number % accounts.length;
    const to = (from + 1 + (Math.floor(number / accounts.length) % (accounts.length - 1))) % accounts.length;
    const amount = 1 + (number % 100);
    const entryOf = (at: number, change: number): Entry => ({
      account: accounts[at]!,
      value: `${number} ${change}`.padEnd(valueBytes),
    });
    const transfer = { number, entries: [entryOf(from, -amount), entryOf(to, amount)] };
    this.#transfers.push({ transfer, told: 'unknown' });
    return transfer;
  }

  tell({ number }: Transfer, told: Told): void {
    this.#transfers[number]!.told = told;
  }

  /** Called by the one reader that follows the entry's account. */
  see(entry: Entry): void {
    if (this.hasSeen(entry)) this.#seenAgain += 1;
    this.#seen.add(keyOf(entry));
  }

  hasSeen(entry: Entry): boolean {
    return this.#seen.has(keyOf(entry));
  }

  /**
   * @param final all entries of all accounts, after the last transaction has ended
   * @param journals each must have the same entries
   */
  judge(final: readonly Entry[], journals: readonly (readonly Entry[])[] = []): Verdict {
    const stored = new Set(final.map(keyOf));
    const verdict = { committed: 0, aborted: 0, unknown: 0, lost: 0, torn: 0, abortedRead: 0 };
    for (const { transfer, told } of this.#transfers) {
      const keys = transfer.entries.map(keyOf);
      const found = keys.filter((key) => stored.has(key)).length;
      verdict[told] += 1;
      if (told === 'committed' && found < keys.length) verdict.lost += 1;
      if (found > 0 && found < keys.length) verdict.torn += 1;
      if (told !== 'aborted' && found > 0) continue;
      verdict.abortedRead += keys.filter((key) => stored.has(key) || this.#seen.has(key)).length;
    }
    let duplicated = final.length - stored.size + this.#seenAgain;
    for (const journal of journals) {
      const copied = new Set(journal.map(keyOf));
      duplicated += journal.length - copied.size;
      verdict.lost += [...stored].filter((key) => !copied.has(key)).length;
      verdict.abortedRead += [...copied].filter((key) => !stored.has(key)).length;
    }
    return { ...verdict, duplicated };
  }
}

function keyOf({ account, value }: Entry): string {
  return `${account} ${value.trimEnd()}`;
}
