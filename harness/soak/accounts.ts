import type { Commitlog, CommitlogError, LogHandle } from '@commitlog/client';
import { isClean, textOf } from '../load/checker.js';
import type { Numbered } from '../load/ledger.js';
import type { Counts } from './judge.js';
import type { KeptLog } from './kept-log.js';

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
  readonly #damaged: WeakSet<KeptLog> = new WeakSet();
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
    kept: KeptLog,
    count: number,
    send: (records: readonly NumberedRecord[]) => Promise<unknown> = (records) =>
      this.#client.log(kept.log).appendBatch(records),
  ): Promise<void> {
    const { keys } = kept.keeping;
    const sent = kept.take(count);
    const records = sent.map(({ number }) => {
      const value = Buffer.from(`${number} ${kept.log}`);
      return keys === undefined ? { value } : { value, key: `${number % keys}` };
    });
    const isAcknowledged = await this.attempt(`an append to ${kept.log}`, () => send(records));
    if (isAcknowledged) this.counts.acknowledged += count;
    for (const record of sent) kept.ledger.note(record, isAcknowledged ? 'acknowledged' : 'optional');
  }

  /** Reads a whole log, and compares it with its ledger. */
  async audit(kept: KeptLog): Promise<void> {
    if (this.#damaged.has(kept)) return;
    const log = this.#client.log(kept.log);
    const compare = (): ReturnType<KeptLog['compare']> => kept.compare(recordsIn(log));
    await this.attempt(`a read of ${kept.log}`, async () => {
      const counts = await compare().catch((error: CommitlogError) => {
        // Retention may overtake a read.
        if (error.code !== 'OFFSET_OUT_OF_RANGE') throw error;
        return compare();
      });
      if (isClean(counts)) return;
      this.#damaged.add(kept);
      this.counts.lost += counts.lost + counts.reordered;
      this.counts.duplicated += counts.duplicated + counts.invented;
      this.#report(`${kept.log}: ${textOf(counts)}`);
    });
  }

  #report(problem: string): void {
    this.#problems += 1;
    if (this.#problems <= printedMax) this.#print(problem);
  }
}

/** A record of another log has that log's name as its key, so it counts as invented. */
async function* recordsIn(log: LogHandle): AsyncGenerator<Numbered> {
  for await (const { value } of log.read({ from: 'start', consistency: 'linearizable' })) {
    const [number, key = ''] = Buffer.from(value).toString().split(' ');
    yield { key, number: Number(number) };
  }
}
