import { isUtf8 } from 'node:buffer';
import {
  deliveryHeaders,
  headerTextOf,
  isTombstone,
  type RecordHeader,
  type RecordView,
  scheduleHeaders,
} from '@commitlog/record';
import { type Recurrence, recurrenceOf, shown, tickAfter } from './cron.js';
import { noteHeader } from './notes.js';

/* The records that users append to a schedule log. */

export type Change =
  | { readonly kind: 'set'; readonly id: string; readonly dueMs: number; readonly recurrence?: Recurrence }
  | { readonly kind: 'cancel'; readonly id: string };

export const scheduleLimits = {
  idBytes: 256,
  /** With the scheduler's headers, it still fits under the lowest record limit of a cluster. */
  recordBytes: 1_040_000,
  /** Pending entries in all schedules that one node leads. */
  entriesPerNode: 2_000_000,
} as const;

/** The end of the year 9999. */
const timeMsMax = 253_402_300_799_999;
const timingHeaders: ReadonlySet<string> = new Set([
  scheduleHeaders.at,
  scheduleHeaders.cron,
  scheduleHeaders.timeZone,
]);
/** A handler may pass on the headers of a delivered record. */
const formerHeaders: ReadonlySet<string> = new Set([noteHeader, ...Object.values(deliveryHeaders)]);

/**
 * Checks a record before it is appended.
 *
 * @throws RangeError with the cause
 */
export function requireChange(record: RecordView, nowMs: number): Change {
  const { key, headers } = record;
  if (key === undefined || key.length === 0 || key.length > scheduleLimits.idBytes || !isUtf8(key)) {
    throw new RangeError(`expected an id of 1 to ${scheduleLimits.idBytes} bytes of UTF-8 as the record's key`);
  }
  if (headers.some((header) => header.key === noteHeader)) {
    throw new RangeError(`only the cluster writes the header "${noteHeader}"`);
  }
  const bytes = sizeOf(record, headers);
  if (bytes > scheduleLimits.recordBytes) {
    throw new RangeError(`expected a record of at most ${scheduleLimits.recordBytes} bytes, got ${bytes}`);
  }
  const change = changeOf(record, headers, nowMs);
  if (/\p{Cc}/u.test(change.id)) throw new RangeError('expected an id without control characters');
  return change;
}

/**
 * @param headers those of the record, which decodes them at each access
 * @param appendMs replaces the time of a record without one
 * @throws RangeError with the cause
 */
export function changeOf(record: RecordView, headers: readonly RecordHeader[], appendMs: number): Change {
  const id = record.key?.toString() ?? '';
  if (isTombstone(record)) return { kind: 'cancel', id };
  const at = headerTextOf(headers, scheduleHeaders.at);
  const cron = headerTextOf(headers, scheduleHeaders.cron);
  const timeZone = headerTextOf(headers, scheduleHeaders.timeZone);
  if ((at === undefined) === (cron === undefined)) {
    const names = `"${scheduleHeaders.at}" and "${scheduleHeaders.cron}"`;
    throw new RangeError(`expected one of the headers ${names}, or a tombstone to cancel ${shown(id)}`);
  }
  if (cron === undefined) {
    if (timeZone !== undefined) throw new RangeError('expected a time zone only together with a cron expression');
    return { kind: 'set', id, dueMs: timeMsOf(at!) };
  }
  const recurrence = recurrenceOf(cron, timeZone ?? 'UTC');
  const dueMs = tickAfter(record.time > 0 && record.time < timeMsMax ? record.time : appendMs, recurrence);
  if (dueMs === undefined) throw new RangeError(`the cron expression ${shown(cron)} matches no future time`);
  return { kind: 'set', id, dueMs, recurrence };
}

/** The headers of a stored record that its delivery needs: the user's own, and that of the key. */
export function keptHeaders(headers: readonly RecordHeader[]): RecordHeader[] {
  return headers.filter(({ key }) => !timingHeaders.has(key) && !formerHeaders.has(key));
}

/** At least the size of the encoded record, in bytes. */
export function sizeOf({ key, value }: RecordView, headers: readonly RecordHeader[]): number {
  let bytes = 24 + (key?.length ?? 0) + value.length;
  for (const header of headers) bytes += 6 + Buffer.byteLength(header.key) + (header.value?.length ?? 0);
  return bytes;
}

function timeMsOf(text: string): number {
  const expected = 'expected a time such as "2030-01-31T09:00:00Z" or "2030-01-31T10:00+01:00", or ms since 1970';
  let timeMs: number;
  try {
    timeMs = /^-?\d+$/.test(text) ? Number(text) : Temporal.Instant.from(text).epochMilliseconds;
  } catch {
    const hasZone = /[T ]\d.*(Z|[+-]\d\d(:?\d\d)?)/i.test(text);
    throw new RangeError(`${expected}, got ${shown(text)}, which ${hasZone ? 'does not exist' : 'has no time zone'}`);
  }
  if (Math.abs(timeMs) > timeMsMax) throw new RangeError(`${expected} up to the year 9999, got ${shown(text)}`);
  // Otherwise the record would be delivered at once.
  if (timeMs >= 1e9 && timeMs < 1e11) throw new RangeError(`${expected}, got ${shown(text)}, which looks like seconds`);
  return timeMs;
}
