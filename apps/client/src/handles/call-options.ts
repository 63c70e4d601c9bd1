/** Checks the options of calls to a log or a partitioned log. */
import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { requireRecordOptions } from '../append/batch-records.js';
import type { SenderSettings } from '../append/pending-appends.js';
import { invalidCall } from '../failures.js';
import { durationSetting } from '../public/duration.js';
import { requireOptions } from '../public/known-options.js';
import { isPlain, requireAtMostOne } from '../public/options.js';
import type { ProducerSettings } from '../public/producer.js';
import type { ReadFrom } from '../public/reading.js';
import type { AppendBatchOptions, AppendOptions } from '../public/record.js';

/** Checks the settings of a producer, and returns those of its senders. */
export function senderSettingsOf(settings: ProducerSettings): Pick<SenderSettings, 'mode' | 'isNamed' | 'settleMs'> {
  requireOptions('producer', settings);
  const { name } = settings;
  if (name !== undefined) requireName(name);
  const settleMs = durationSetting(settings, 'settle', 0, Number.MAX_SAFE_INTEGER) ?? 0;
  return { mode: 'stream', isNamed: name !== undefined, settleMs };
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireBatchOptions(options: AppendBatchOptions): void {
  if (isPlain(options) && hasRecordOptions(options)) {
    throw invalidCall('key, headers and producerTimeMs belong to each record: write [{ value, key }]');
  }
  requireOptions('appendBatch', options);
  if (options.expectedOffset !== undefined) requireOffset('expectedOffset', options.expectedOffset);
}

/**
 * @param first the value to append, or the key to delete
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function requireAppendOptions(call: 'append' | 'delete', first: unknown, options: AppendOptions): void {
  requireRecordOptions(call, first, options);
  if (options.expectedOffset !== undefined) requireOffset('expectedOffset', options.expectedOffset);
}

export function hasRecordOptions({ key, headers, producerTimeMs }: AppendOptions): boolean {
  return key !== undefined || headers !== undefined || producerTimeMs !== undefined;
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireOffset(name: string, value: unknown): void {
  if (isCount(value)) return;
  throw invalidCall(`${name}: expected a whole number from 0 to 2^53 − 1, got ${String(value)}`);
}

function isCount(value: unknown): boolean {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

export function requireFrom(from: ReadFrom): void {
  if (from === 'start' || from === 'end') return;
  if (typeof from === 'object' && from !== null) {
    requireAtMostOne(from, 'offset', 'time', 'last');
    if ('lineage' in from && from.lineage !== undefined && typeof from.lineage !== 'string') {
      throw invalidCall(`from.lineage: expected that of an earlier read, got ${inspect(from.lineage)}`);
    }
    // A read goes by the fields that are there, so none of them may be `undefined`.
    const isValid = (name: string): boolean =>
      (name === 'time' ? Number.isSafeInteger : isCount)(Reflect.get(from, name));
    const given = ['offset', 'time', 'last'].filter((name) => name in from);
    if (given.length > 0 && given.every(isValid)) return;
  }
  throw invalidCall(
    `from: expected 'start', 'end', { offset }, { time } or { last }, each a whole number, got ${inspect(from)}`,
  );
}

/** The log accepts names of at most 256 bytes without NUL. */
function requireName(name: string): void {
  if (typeof name !== 'string') throw invalidCall(`name: expected text, got ${inspect(name)}`);
  const bytes = Buffer.byteLength(name);
  if (bytes >= 1 && bytes <= 256 && !name.includes('\0')) return;
  throw invalidCall(
    `the name of a producer must have 1 to 256 bytes without NUL, got ${bytes}: ${JSON.stringify(name.slice(0, 40))}`,
  );
}
