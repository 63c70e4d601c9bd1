import type { Commitlog, CommitlogError } from '@commitlog/client';
import type { Counts } from './judge.js';
import type { Findings, Ledger } from './ledger.js';

/** A record whose value has its number and the name of its log. */
export interface NumberedRecord {
  readonly value: Buffer;
  readonly key?: string;
}

const printedMax = 20;

/** Counts the outcomes of all calls, and what the audits of logs find. */
export class Accounts {
  readonly counts: Record<keyof Counts, number> = { acknowledged: 0, lost: 0, duplicated: 0, failed: 0 };
  readonly #client: Commitlog;
  readonly #print: (line: string) => void;
  /** Another audit would count the same records again. */
  readonly #damaged: WeakSet<Ledger> = new WeakSet();
  #problems = 0;

  constructor(client: Commitlog, print: (line: string) => void) {
    this.#client = client;
    this.#print = print;
  }

  /** Counts an error of the work as a failed call. @returns whether it has succeeded */
  async attempt(what: string, work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      this.counts.failed += 1;
      this.#report(`${what} failed: ${error}`);
      return false;
    }
  }

  /**
   * Appends the next records of a log. Concurrent appends to one log must use the same client.
   *
   * @param send default: with the long-lived client
   */
  async append(
    ledger: Ledger,
    count: number,
    send: (records: readonly NumberedRecord[]) => Promise<unknown> = (records) =>
      this.#client.log(ledger.log).appendBatch(records),
  ): Promise<void> {
    const { keys } = ledger.keeping;
    const numbers = ledger.take(count);
    const records = numbers.map((number) => {
      const value = Buffer.from(`${number} ${ledger.log}`);
      return keys === undefined ? { value } : { value, key: `${number % keys}` };
    });
    if (await this.attempt(`an append to ${ledger.log}`, () => send(records))) this.counts.acknowledged += count;
    else ledger.noteFailed(numbers);
  }

  /** Reads a whole log, and compares it with its ledger. */
  async audit(ledger: Ledger): Promise<void> {
    if (this.#damaged.has(ledger)) return;
    const log = this.#client.log(ledger.log);
    const compare = (): Promise<Findings> => ledger.compare(numbersIn(log));
    await this.attempt(`a read of ${ledger.log}`, async () => {
      const { lost, duplicated } = await compare().catch((error: CommitlogError) => {
        // Retention may overtake a read.
        if (error.code !== 'OFFSET_OUT_OF_RANGE') throw error;
        return compare();
      });
      if (lost + duplicated === 0) return;
      this.#damaged.add(ledger);
      this.counts.lost += lost;
      this.counts.duplicated += duplicated;
      this.#report(`${ledger.log}: ${lost} lost, ${duplicated} duplicated`);
    });
  }

  #report(problem: string): void {
    this.#problems += 1;
    if (this.#problems <= printedMax) this.#print(problem);
  }
}

/** @throws Error for a record of another log */
async function* numbersIn(log: Commitlog): AsyncGenerator<number> {
  for await (const { offset, value } of log.read({ from: 'start', consistency: 'linearizable' })) {
    const [number, name] = Buffer.from(value).toString().split(' ');
    if (name !== log.name) throw new Error(`the record at offset ${offset} belongs to ${name}`);
    yield Number(number);
  }
}
