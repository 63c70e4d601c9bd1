import { Violation } from '@commitlog/simulation/cluster';

/** One request of a client, which appends its name as a record to each of its logs. */
export interface SentTransaction {
  readonly name: string;
  readonly logs: readonly string[];
  /** What the client was told. Absent if it has stopped asking. */
  readonly outcome?: 'aborted' | { readonly offsets: readonly number[]; readonly acknowledgedMs: number };
}

/** A read of committed records from the start of a log, which may have failed on its way. */
export interface FinishedRead {
  readonly log: string;
  readonly values: ReadonlyMap<number, string>;
  readonly nextOffset: number;
  /** When it began. Only for a linearizable read that has reached its end. */
  readonly confirmedMs?: number | undefined;
}

/**
 * Compares what clients were told, and what readers got, with the records that the logs have in
 * the end.
 *
 * @throws Violation
 */
export function checkTransactions(
  sent: readonly SentTransaction[],
  reads: readonly FinishedRead[],
  last: ReadonlyMap<string, FinishedRead>,
): void {
  for (const transaction of sent) checkOutcome(transaction, last);
  for (const read of reads) checkRead(read, last.get(read.log)!, sent);
}

function checkOutcome({ name, logs, outcome }: SentTransaction, last: ReadonlyMap<string, FinishedRead>): void {
  const found = logs.map((log) => [...last.get(log)!.values].flatMap(([at, value]) => (value === name ? [at] : [])));
  const what = `${name} is in ${logs.join()} at ${JSON.stringify(found)}`;
  if (found.some(({ length }) => length > 1)) throw new Violation('a transaction commits once', what);
  if (found.some(({ length }) => length !== found[0]!.length))
    throw new Violation('a transaction has one outcome in all logs', what);
  if (outcome === undefined) return;
  const told = outcome === 'aborted' ? [] : outcome.offsets;
  if (found.flat().join() === told.join()) return;
  throw new Violation('a client is told the true outcome', `${what}, but its client got [${told.join()}]`);
}

function checkRead(read: FinishedRead, last: FinishedRead, sent: readonly SentTransaction[]): void {
  const { log, values, nextOffset, confirmedMs } = read;
  for (let offset = 0; offset < nextOffset; offset += 1) {
    const [got, expected] = [values.get(offset), last.values.get(offset)];
    if (got === expected) continue;
    throw new Violation('a read has exactly the committed records', `${log}#${offset}: ${got} instead of ${expected}`);
  }
  if (confirmedMs === undefined) return;
  for (const { name, logs, outcome } of sent) {
    if (typeof outcome !== 'object' || outcome.acknowledgedMs >= confirmedMs || !logs.includes(log)) continue;
    if (outcome.offsets[logs.indexOf(log)]! < nextOffset) continue;
    throw new Violation('a linearizable read has every acknowledged transaction', `${log} lacks ${name}`);
  }
}
