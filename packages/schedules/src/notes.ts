import { headerTextOf, type RecordHeader, type RecordInput, type RecordView } from '@commitlog/record';
import type { Recurrence } from './cron.js';

/* The records that the scheduler appends to its schedule log. See docs/internals/schedules.md. */

/** Marks these records. Its value is `note`, or describes a copy. */
export const noteHeader = 'commitlog-scheduler';

/** An entry, and for a cron its next due time. */
export type RoundEntry = readonly [id: string, origin: number, nextDueMs?: number];

/** The batch of a round for one partition. A plain log counts as partition 0. */
export interface RoundPart {
  readonly partition: number;
  /** The batch gets this offset or a later one. All earlier deliveries are before it. */
  readonly fromOffset: number;
  readonly entries: readonly RoundEntry[];
}

/** Entries that are delivered together. */
export interface Round {
  /** Random. */
  readonly id: string;
  readonly parts: readonly RoundPart[];
}

export type Note =
  /** These batches may be appended to the target from now on. */
  | { readonly kind: 'begin'; readonly round: Round }
  /** These partitions have their batch of the open round. The others never get it. */
  | { readonly kind: 'end'; readonly stored: readonly number[] }
  /** The copies with this `at` are complete. `round` was open at that offset. */
  | { readonly kind: 'snapshot'; readonly at: number; readonly round?: Round | undefined };

/** An entry in the snapshot of the offset `at`. The record has the entry's id and value. */
export interface Copy {
  readonly kind: 'copy';
  readonly at: number;
  readonly origin: number;
  readonly dueMs: number;
  readonly recurrence: Recurrence | undefined;
}

export function noteRecord(note: Note): RecordInput {
  return { value: Buffer.from(JSON.stringify(note)), headers: [{ key: noteHeader, value: Buffer.from('note') }] };
}

export function copyHeader({ at, origin, dueMs, recurrence }: Omit<Copy, 'kind'>): RecordHeader {
  const repeats = recurrence === undefined ? [] : [recurrence.cron, recurrence.timeZone];
  return { key: noteHeader, value: Buffer.from(JSON.stringify([at, origin, dueMs, ...repeats])) };
}

/** @returns `undefined` for the record of a user */
export function noteOf({ value }: RecordView, headers: readonly RecordHeader[]): Note | Copy | undefined {
  const text = headerTextOf(headers, noteHeader);
  if (text === undefined) return undefined;
  if (text === 'note') return JSON.parse(value.toString()) as Note;
  const [at, origin, dueMs, cron, timeZone] = JSON.parse(text) as [number, number, number, string?, string?];
  return {
    kind: 'copy',
    at,
    origin,
    dueMs,
    recurrence: cron === undefined ? undefined : { cron, timeZone: timeZone! },
  };
}
