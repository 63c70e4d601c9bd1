import { type Buffer, isUtf8 } from 'node:buffer';
import type { ShownBytes, ShownRecord } from '@commitlog/console';
import { isTombstone, type RecordView } from '@commitlog/record';
import { isText } from '@commitlog/runtime';

const shownBytesMax = 64 * 1024;

/** A record for the page. Long keys and values are cut at `bytesMax`, and at 64 KiB. */
export function shownRecord(
  { offset, appendTime, key, value, headers }: RecordView,
  bytesMax: number = shownBytesMax,
): ShownRecord {
  const shown = (bytes: Buffer): ShownBytes => shownBytes(bytes, Math.min(bytesMax, shownBytesMax));
  return {
    offset,
    timeMs: appendTime,
    value: shown(value),
    ...(key && { key: shown(key) }),
    ...(isTombstone({ value, headers }) && { isTombstone: true }),
    headers: headers.map((header) => ({ name: header.key, ...(header.value && { value: shown(header.value) }) })),
  };
}

/** A record with all its bytes, as `produce --format ndjson` reads it. */
export function wholeRecord({ offset, term, appendTime, time, key, value, headers }: RecordView): object {
  const field = (name: string, bytes: Buffer | undefined) =>
    bytes && (isUtf8(bytes) ? { [name]: bytes.toString() } : { [`${name}Base64`]: bytes.toString('base64') });
  return {
    ...{ offset, term, timeMs: appendTime, producerTimeMs: time },
    ...field('key', key),
    ...(headers.length > 0 && { headers: headers.map((each) => ({ key: each.key, ...field('value', each.value) })) }),
    ...field('value', value),
    ...(isTombstone({ value, headers }) && { tombstone: true }),
  };
}

/** Merges the records of partitions. Each keeps its order, even if a clock has gone back. */
export function inTimeOrder(records: readonly ShownRecord[]): ShownRecord[] {
  const latestMs = new Map<number | undefined, number>();
  const timed = records.map((record) => {
    const atMs = Math.max(record.timeMs, latestMs.get(record.partition) ?? 0);
    latestMs.set(record.partition, atMs);
    return { record, atMs };
  });
  return timed.sort((one, other) => one.atMs - other.atMs).map(({ record }) => record);
}

export function shownBytes(all: Buffer, bytesMax: number): ShownBytes {
  // The last character of the part may be incomplete.
  const part = all.subarray(0, bytesMax);
  const size = { bytes: all.length, isCut: all.length > bytesMax };
  return isText(all) ? { text: part.toString(), ...size } : { hex: part.toString('hex'), ...size };
}
