import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { nullHeader, type RecordInput } from '@commitlog/record';
import { nameAdvice } from '@commitlog/runtime';
import { invalidCall } from '../failures.js';
import { type Codec, mayReuseBytes } from '../public/codec.js';
import { requireOptions, scheduleAdvice } from '../public/known-options.js';
import { isPlain } from '../public/options.js';
import {
  copyOfRecord,
  encodeRecord,
  isPlaceField,
  LogRecord,
  type NewRecord,
  type Tombstone,
} from '../public/record.js';

const fields: ReadonlySet<string> = new Set<keyof (NewRecord<unknown> & Tombstone)>([
  'value',
  'key',
  'headers',
  'producerTimeMs',
  'tombstone',
]);

/**
 * Checks the records of an `appendBatch`, and encodes their values.
 *
 * @param encodeOther returns `undefined` for a record that has no other form
 * @throws CommitlogError `INVALID_ARGUMENT`, with the place of the invalid record
 */
export function recordsOf<T>(
  records: readonly (NewRecord<T> | Tombstone)[],
  codec: Codec<T>,
  nowMs: number,
  encodeOther?: (record: unknown) => RecordInput | undefined,
): RecordInput[] {
  if (!Array.isArray(records) || records.length === 0) {
    throw invalidCall(`records: expected an array with at least one { value }, got ${shown(records)}`);
  }
  const encoded: RecordInput[] = [];
  const mustCopy = records.length > 1 && mayReuseBytes(codec);
  try {
    for (const record of records as readonly (NewRecord<T> | Tombstone)[]) {
      let input = encodeOther?.(record);
      if (input === undefined) {
        requireRecord(record);
        input = encodeRecord(codec, record, nowMs);
      }
      encoded.push(mustCopy ? copyOfRecord(input) : input);
    }
  } catch (cause) {
    throw invalidCall(`records[${encoded.length}]: ${(cause as Error).message}`, cause);
  }
  return encoded;
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireKey(key: unknown, field = 'key'): Uint8Array | string {
  if (typeof key === 'string' || key instanceof Uint8Array) return key;
  throw invalidCall(`${field}: expected text or bytes, which select the partition, got ${String(key)}`);
}

/** As {@link requireKey}, for a record that may have none. */
export function optionalKey(key: unknown): Uint8Array | string | undefined {
  return key === undefined ? undefined : requireKey(key);
}

export function hasInvalidKey({ key }: RecordInput): boolean {
  return key !== undefined && !(key instanceof Uint8Array);
}

export function requireValidKeys(records: readonly RecordInput[]): void {
  const at = records.findIndex(hasInvalidKey);
  if (at !== -1) requireKey(records[at]!.key, `records[${at}]: key`);
}

/** Whether all records have the same key, or all have none. */
export function haveOneKey(records: readonly RecordInput[]): boolean {
  const first = records[0]!.key;
  return records.every(({ key }) => (key && first ? Buffer.compare(key, first) === 0 : key === first));
}

/**
 * Whether records can share batches with a first one. A batch stores each time as its difference
 * from the first, which must be a safe integer. Any record may be the first of its partition, so
 * each gets half of that range.
 */
export function areNearInTime(first: RecordInput | undefined, records: readonly RecordInput[]): boolean {
  const baseTime = first?.time;
  // A program without types may give a time that is no number. The producer refuses such a record.
  if (typeof baseTime !== 'number') return true;
  return records.every(({ time }) => typeof time === 'number' && Number.isSafeInteger(2 * (time - baseTime)));
}

/** An upper limit for the size of an encoded record, in bytes. */
export function sizeOf({ value, key, headers }: RecordInput): number {
  // A program without types may omit a value or a header's key. The producer refuses such a record.
  const headerBytes = headers?.reduce(
    (sum, header) => sum + 3 * (header.key?.length ?? 0) + (header.value?.length ?? 0) + 16,
    0,
  );
  return (value?.length ?? 0) + (key?.length ?? 0) + (headerBytes ?? 0) + 48;
}

export function isDeletion({ key, value, headers }: RecordInput): boolean {
  // A program without types may omit the value. The producer refuses such a record.
  return value?.length === 0 && key !== undefined && headers?.some((header) => header.key === nullHeader) === true;
}

function requireRecord(record: NewRecord<unknown> | Tombstone): void {
  if (
    typeof record !== 'object' ||
    record === null ||
    !('value' in record || ('tombstone' in record && record.tombstone))
  ) {
    throw invalidCall(`expected { value, key?, headers? }, got ${shown(record)}`);
  }
  requireRecordFields(record);
}

/**
 * Refuses unknown fields: they are a misplaced option, or data that belongs in the value.
 *
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function requireRecordFields(record: NewRecord<unknown> | Tombstone): void {
  if (typeof record !== 'object' || record instanceof LogRecord) return;
  for (const name in record) {
    if (fields.has(name) || isPlaceField(record, name)) continue;
    const advice = scheduleAdvice(name) ?? `${nameAdvice(name, [...fields])}. Put your data into value`;
    throw invalidCall(`a record has no field "${name}": ${advice}`);
  }
}

/**
 * Checks the options of a call that writes one record. They may be a record that was read, which
 * passes on its key, its headers and its time. They may also repeat the first argument.
 *
 * @param first the value to append, or the key to delete
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function requireRecordOptions(
  call: 'append' | 'delete' | 'producer.append' | 'producer.write',
  first: unknown,
  options: unknown,
): void {
  if (options instanceof LogRecord) return;
  const own = call === 'delete' ? 'key' : 'value';
  const mayBeRecord = isPlain(options) && (own in options || 'term' in options);
  requireOptions(call, mayBeRecord ? withoutRecordFields(options, own, first) : options);
}

function withoutRecordFields(options: object, own: 'key' | 'value', first: unknown): object {
  const isRecordField = ([name, value]: [string, unknown]): boolean =>
    'term' in options
      ? name === own || name === 'value' || isPlaceField(options, name)
      : name === own && value === first;
  return Object.fromEntries(Object.entries(options).filter((field) => !isRecordField(field)));
}

function shown(value: unknown): string {
  return inspect(value, { depth: 0, maxArrayLength: 5, maxStringLength: 40, breakLength: Number.POSITIVE_INFINITY });
}
