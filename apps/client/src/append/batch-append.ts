import { inspect } from 'node:util';
import type { RecordInput } from '@commitlog/record';
import { type Codec, encodeValue } from '../codec.js';
import type { AppendOptions } from '../commitlog.js';
import { CommitlogError } from '../errors.js';
import { optionsCheck } from '../options.js';
import { type Appended, type AppendedBatch, hasRecordOptions, type NewRecord, recordOf } from '../record.js';

/* The arguments and the result of `appendBatch`, of a log and of a producer. */

const requireRecordOptions = optionsCheck<NewRecord<unknown>>('value', 'key', 'headers', 'producerTimeMs');

/**
 * Encodes the values of the records.
 *
 * @throws CommitlogError `INVALID_ARGUMENT`, with the place of the invalid record
 */
export function recordsOf<T>(records: readonly NewRecord<T>[], codec: Codec<T>, nowMs: number): RecordInput[] {
  if (!Array.isArray(records) || records.length === 0) {
    throw invalid(`records: expected an array with at least one { value }, got ${shown(records)}`);
  }
  const encoded: RecordInput[] = [];
  try {
    for (const record of records as readonly NewRecord<T>[]) {
      requireRecord(record);
      encoded.push(recordOf(encodeValue(codec, record.value), record, nowMs));
    }
  } catch (cause) {
    throw invalid(`records[${encoded.length}]: ${(cause as Error).message}`, cause);
  }
  return encoded;
}

/** @throws CommitlogError `INVALID_ARGUMENT` for a key or headers that no record would get */
export function refuseRecordOptions(options: AppendOptions | undefined): void {
  if (!hasRecordOptions(options ?? {})) return;
  throw invalid('key, headers and producerTimeMs belong to each record: write [{ value, key }]');
}

/** Adds the first offset to the acknowledgement of this number of records. */
export function withFirstOffset(appended: Promise<Appended>, count: number): Promise<AppendedBatch> {
  const result = appended.then(({ offset, term, timeMs }) => ({
    firstOffset: offset - count + 1,
    offset,
    term,
    timeMs,
  }));
  // Avoid an unhandled rejection when the caller does not await this promise.
  result.catch(() => {});
  return result;
}

function requireRecord(record: NewRecord<unknown> & AppendOptions): void {
  if (typeof record !== 'object' || record === null || !('value' in record)) {
    throw invalid(`expected { value, key?, headers? }, got ${shown(record)}`);
  }
  requireRecordOptions(record);
  // To ignore it would skip a guard.
  if (record.expectedOffset !== undefined)
    throw invalid('expectedOffset belongs to the whole batch: write appendBatch(records, { expectedOffset })');
}

function shown(value: unknown): string {
  return inspect(value, { depth: 0, maxArrayLength: 5, maxStringLength: 40, breakLength: Number.POSITIVE_INFINITY });
}

function invalid(message: string, cause?: unknown): CommitlogError {
  return new CommitlogError('INVALID_ARGUMENT', message, { outcome: 'not-applied', cause });
}
