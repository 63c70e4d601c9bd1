import { inspect } from 'node:util';
import { nullHeader, type RecordHeader, type RecordInput, scheduleHeaders } from '@commitlog/record';
import { nameAdvice, type Random } from '@commitlog/runtime';
import { requireKey } from '../append/batch-records.js';
import { invalidCall } from '../failures.js';
import { type Codec, encodeValue } from '../public/codec.js';
import { msOf } from '../public/duration.js';
import { requireOptions } from '../public/known-options.js';
import { headersOf, tombstoneOf } from '../public/record.js';
import type { Cancellation, ScheduledRecord, ScheduleOptions, ScheduleTiming } from '../public/schedules.js';

/* The records by which a client changes a schedule. Servers check times and cron expressions. */

/** The time of a call, and the source of its ids. */
export interface CallMoment {
  readonly nowMs: number;
  readonly random: Random;
}

const timingNames = ['after', 'at', 'cron'] as const;
const ownHeaders: ReadonlySet<string> = new Set([...Object.values(scheduleHeaders), nullHeader]);

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function scheduleRecordOf<T>(
  codec: Codec<T>,
  value: T,
  options: ScheduleOptions,
  { nowMs, random }: CallMoment,
): RecordInput & { readonly id: string } {
  const timing = timingHeadersOf(options, nowMs);
  const { id = newIdFor(options, random), key } = options;
  const others = options.headers === undefined ? [] : headersOf(options.headers);
  const reserved = others.find((header) => ownHeaders.has(header.key));
  if (reserved !== undefined) throw invalidCall(`headers: a scheduled record cannot have "${reserved.key}"`);
  const ofKey = key === undefined ? [] : [{ key: scheduleHeaders.key, value: bytesOf(requireKey(key)) }];
  const headers = [...others, ...timing, ...ofKey];
  return { id, key: idBytesOf(id), value: encodeValue(codec, value), headers, time: nowMs };
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function cancelRecordOf(id: string, nowMs: number): RecordInput {
  return tombstoneOf({ key: idBytesOf(id) }, nowMs);
}

/** Whether a record of a transaction changes the schedule of its log. */
export function isScheduleChange<T>(record: unknown): record is ScheduledRecord<T> | Cancellation {
  return typeof record === 'object' && record !== null && ('schedule' in record || 'cancel' in record);
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function changeRecordOf<T>(
  codec: Codec<T>,
  change: ScheduledRecord<T> | Cancellation,
  moment: CallMoment,
): RecordInput {
  const fields = 'cancel' in change ? ['cancel'] : ['value', 'key', 'headers', 'schedule'];
  const unknown = Object.keys(change).find((name) => !fields.includes(name));
  if (unknown !== undefined) {
    throw invalidCall(`a record with "${fields.at(-1)}" has no field "${unknown}": ${nameAdvice(unknown, fields)}`);
  }
  if ('cancel' in change) return cancelRecordOf(change.cancel, moment.nowMs);
  const { value, key, headers, schedule } = change;
  requireOptions('record.schedule', schedule);
  return scheduleRecordOf(codec, value, { ...schedule, key, headers }, moment);
}

function timingHeadersOf({ after, at, cron, timeZone }: ScheduleTiming, nowMs: number): RecordHeader[] {
  const timing = { after, at, cron };
  const given = timingNames.filter((name) => timing[name] !== undefined);
  if (given.length !== 1) {
    const found = given.length === 0 ? 'none' : given.join(' and ');
    throw invalidCall(`schedule: expected one of after, at and cron, as in { after: '24h' }, got ${found}`);
  }
  if (cron !== undefined) {
    const zone = timeZone === undefined ? [] : [textHeader('timeZone', timeZone)];
    return [textHeader('cron', cron), ...zone];
  }
  if (timeZone !== undefined) {
    throw invalidCall("timeZone: expected it only with cron. Write the zone into `at`, as in '2030-01-31T09:00+01:00'");
  }
  return [textHeader('at', after === undefined ? timeTextOf(at) : String(nowMs + Math.ceil(msOf('after', after))))];
}

function timeTextOf(at: unknown): string {
  if (at instanceof Date && !Number.isNaN(at.getTime())) return String(at.getTime());
  // Digits alone could be a year, or a date without its hyphens.
  if (typeof at === 'string' && !/^-?\d+$/.test(at)) return at;
  throw invalidCall(`at: expected a valid Date, or text such as '2030-01-31T09:00+01:00', got ${inspect(at)}`);
}

function textHeader(name: 'at' | 'cron' | 'timeZone', text: unknown): RecordHeader {
  if (typeof text !== 'string') throw invalidCall(`${name}: expected text, got ${inspect(text, { depth: 0 })}`);
  return { key: scheduleHeaders[name], value: Buffer.from(text) };
}

function newIdFor({ cron }: ScheduleTiming, random: Random): string {
  if (cron === undefined) return random.bytes(16).toHex();
  throw invalidCall('id: a cron needs one, or each start of your program would add another cron');
}

function idBytesOf(id: unknown): Buffer {
  // UTF-8 would give different ids with half a surrogate pair the same bytes.
  if (typeof id === 'string' && id !== '' && id.isWellFormed()) return Buffer.from(id);
  throw invalidCall(`id: expected text that names the entry, got ${inspect(id, { depth: 0 })}`);
}

function bytesOf(key: Uint8Array | string): Uint8Array {
  return typeof key === 'string' ? Buffer.from(key) : key;
}
