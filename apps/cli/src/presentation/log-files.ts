import type { LogDescription, SegmentDescription } from '@commitlog/log';
import { count, moment, range } from './quantity.js';
import { numeric, table } from './table.js';

const purposes: readonly (readonly [RegExp, string])[] = [
  [/\.new$/, 'incomplete: the log stopped while writing it; ignored'],
  [/^MANIFEST$/, 'list of the segments, and the start of the log'],
  [/^SYNCED$/, 'position up to which the last segment is synced'],
  [/^HARDSTATE$/, "Raft's current term and vote"],
  [/^LOCK-\d+$/, 'process that has the log open'],
  [/^CHECKPOINT-\d+-\d+$/, 'state derived from the log up to an index'],
  [/^\d{20}-\d+\.log$/, 'segment: batches, starting at an index'],
  [/^\d{20}-\d+\.index$/, 'positions in the segment; rebuilt if missing'],
];

/** The files of a log, and their purpose. */
export function filesTable(files: LogDescription['files']): string {
  const rows = files.map(({ name, bytes }) => [
    name,
    count(bytes),
    purposes.find(([pattern]) => pattern.test(name))?.[1] ?? 'not a file of the log',
  ]);
  const columns = ['file', numeric('bytes'), 'purpose'];
  return table(columns, rows);
}

export function segmentsTable(segments: readonly SegmentDescription[]): string {
  const rows = segments.map(({ id, isActive, base, end, bytes }) => [
    String(id),
    isActive ? 'active' : 'sealed',
    range(base.index + 1, end.index),
    range(base.nextOffset, end.nextOffset - 1),
    String(end.term),
    count(bytes),
    moment(end.appendTime),
  ]);
  const columns = [numeric('segment'), 'state', 'indexes', 'offsets', numeric('term'), numeric('bytes'), 'last append'];
  return table(columns, rows);
}
