import { Buffer } from 'node:buffer';
import type { RecordHeader } from './record.js';

/* The headers of scheduled records. Their values are text. Servers and clients read them. */

/** In a schedule log, where a record's key is the id of its entry. */
export const scheduleHeaders = {
  /** When to deliver the record: ms since 1970, or an ISO 8601 time with its offset from UTC. */
  at: 'commitlog-at',
  /** A cron expression, instead of `at`. */
  cron: 'commitlog-cron',
  /** The IANA time zone of `cron`. Default: UTC. */
  timeZone: 'commitlog-time-zone',
  /** The key of the delivered record, as bytes. Default: the id. */
  key: 'commitlog-key',
} as const;

/** On a record that a schedule has delivered. */
export const deliveryHeaders = {
  id: 'commitlog-schedule-id',
  /** In ms since 1970. */
  due: 'commitlog-schedule-due',
  /** Only on the last record of a batch: the id of the scheduler's round, and the partition. */
  round: 'commitlog-schedule-round',
} as const;

/** The entry of a schedule that has delivered a record; `undefined` for any other record. */
export function deliveryOf(
  headers: readonly RecordHeader[],
): { readonly id: string; readonly dueMs: number } | undefined {
  const [id, due] = [deliveryHeaders.id, deliveryHeaders.due].map((name) => headerTextOf(headers, name));
  return id !== undefined && due !== undefined && /^-?\d{1,16}$/.test(due) ? { id, dueMs: Number(due) } : undefined;
}

/** The value of the last header with this name. A header without a value has the empty text. */
export function headerTextOf(headers: readonly RecordHeader[], name: string): string | undefined {
  const header = headers.findLast(({ key }) => key === name);
  if (header === undefined) return undefined;
  return Buffer.isBuffer(header.value) ? header.value.toString() : Buffer.from(header.value ?? []).toString();
}
