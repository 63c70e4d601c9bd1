/** Programs that several actors run. */

import type { Commitlog, CommitlogError, LogRecord } from '@commitlog/client';
import { eventually } from '../../cluster/waiting.js';
import { Checker } from '../../load/checker.js';
import type { Numbered, Outcome } from '../../load/ledger.js';
import type { World } from './actor.js';
import { idOf, type Model, type PromisedLog, patienceMs } from './model.js';

export function keysOf(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}-${at}`);
}

export function recordsOf(records: readonly Numbered[]): { readonly key: string; readonly value: Numbered }[] {
  return records.map((value) => ({ key: value.key, value }));
}

/** Starts a writer that goes on with its next records after an error. */
export function startWriter(
  { model, writers }: Pick<World, 'model' | 'writers'>,
  log: PromisedLog,
  keys: readonly string[],
  append: (records: readonly Numbered[]) => Promise<unknown>,
  pauseMs = 100,
): void {
  const send = async (records: readonly Numbered[]): Promise<Outcome> => {
    const beganMs = performance.now();
    try {
      await append(records);
      return 'acknowledged';
    } catch (error) {
      model.reportError(`the append of ${idOf(records[0]!)} to ${log.name}`, log, beganMs, error);
      return (error as CommitlogError).outcome === 'not-applied' ? 'refused' : 'optional';
    }
  };
  writers.write({ ledger: log.ledger, keys, recordsPerBatch: 2, pauseMs, send });
}

/** The records of a log or partition before its first open transaction. */
export function stableRecordsOf(client: Commitlog<Numbered>, log: string): Promise<LogRecord<Numbered>[]> {
  const read = async (): Promise<LogRecord<Numbered>[]> => {
    const records: LogRecord<Numbered>[] = [];
    for await (const record of client.log(log).read({ consistency: 'committed' })) records.push(record);
    return records;
  };
  return eventually(read, { timeoutMs: patienceMs, pauseMs: 500 });
}

/** Judges the next record of a read by rule 1. */
export function judgeRecord(model: Model, log: PromisedLog, checker: Checker, record: Numbered): void {
  const fault = checker.note(record);
  if (fault === undefined) return;
  model.report(fault === 'reordered' ? 'lost' : 'duplicated', `${idOf(record)} is ${fault} in ${log.name}`);
}

/** Reads a whole log, and judges it by rule 1. Trims and purges may interrupt the read. */
export async function audit({ model }: World, client: Commitlog<Numbered>, log: PromisedLog): Promise<void> {
  const beganMs = performance.now();
  const expected = log.ledger.records('acknowledged');
  const checker = new Checker(log.ledger);
  try {
    for await (const { value } of client.log(log.name).read({ consistency: 'linearizable' })) {
      judgeRecord(model, log, checker, value);
    }
  } catch (error) {
    const { code, message } = error as CommitlogError;
    const isOvertaken = code === 'OFFSET_OUT_OF_RANGE' && log.trimming.wasSince(beganMs);
    // While `customers` is missing, Java's sends block, and its transaction can outlast a read.
    const isHeldBack = message.includes('open transaction "checkpoints"') && model.customers.absence.wasSince(beganMs);
    if (!isOvertaken && !isHeldBack) model.reportError(`a read of ${log.name}`, log, beganMs, error);
    return;
  }
  // Compaction may have removed all but the last record of a key.
  const lost = checker.missing(expected).filter((record) => log !== model.customers || !checker.hasReached(record));
  model.reportRecords('lost', `records that ${log.name} lacks`, lost);
}
