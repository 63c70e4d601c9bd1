import { crc32, deflateSync, inflateSync } from 'node:zlib';
import { ApiError } from '@commitlog/api';
import { VarintReader, writeVarint } from '@commitlog/record/format';
import { lineageOf, parseLineage } from '@commitlog/replicated-log';

/*
 * A browser sends its position in one header, which proxies limit to about 8 kB. That leaves 6
 * bytes for each of 1,024 partitions. So their ids share one checksum, and their lineages share the
 * latest time. That is enough: a recovery changes the term, and a restore affects all partitions.
 * The other numbers are stored in columns and compressed, because most of them are equal.
 */

/** How far a reader is in one partition. */
export interface Place {
  /** `undefined` before the first read. */
  offset: number | undefined;
  lineage: string | undefined;
  /** These two are from the last slice of a compacted log, and otherwise 0. */
  purgedOffset: number;
  trimmedOffset: number;
}

const version = 1;
const columns = 4;
const absent = -1;
const numberBytesMax = 8;
const plainBytesMax = 64 * 1024;

export function placeAt(offset: number | undefined, lineage?: string): Place {
  return { offset, lineage, purgedOffset: 0, trimmedOffset: 0 };
}

/** @param ids of the partitions, one for each place */
export function formatPosition(places: readonly Place[], ids: readonly string[]): string {
  const lineages = places.map(({ lineage }) => (lineage === undefined ? undefined : parseLineage(lineage)));
  const numbers = [
    ...[version, places.length, crc32(ids.join()), Math.max(...lineages.map((each) => each?.appendTimeMs ?? 0))],
    ...places.map(({ offset = absent }) => offset),
    ...lineages.map((each) => each?.term ?? absent),
    // It matters only while the reader is before it.
    ...places.map(({ offset = 0, purgedOffset }) => (purgedOffset > offset ? purgedOffset : 0)),
    ...places.map(({ trimmedOffset }) => trimmedOffset),
  ];
  const bytes = Buffer.alloc(numbers.length * numberBytesMax);
  const end = numbers.reduce((at, number) => writeVarint(bytes, at, number), 0);
  return deflateSync(bytes.subarray(0, end)).toString('base64url');
}

/**
 * @param ids of the partitions that the log has now. It may have grown
 * @returns `undefined` for a position in another log
 * @throws ApiError `INVALID_REQUEST`
 */
export function parsePosition(position: string, ids: readonly string[]): Place[] | undefined {
  const [found, count = 0, checksum, timeMs = 0, ...cells] = numbersIn(position);
  if (found !== version || count < 1 || cells.length !== columns * count || cells.some((cell) => cell < absent)) {
    throw new ApiError('INVALID_REQUEST', 'expected -1, now, or the whole id of an event as the offset');
  }
  if (count > ids.length || checksum !== crc32(ids.slice(0, count).join())) return undefined;
  return cells.slice(0, count).map((offset, at) => ({
    offset: offset === absent ? undefined : offset,
    lineage: cells[count + at] === absent ? undefined : lineageOf(cells[count + at]!, timeMs),
    purgedOffset: cells[2 * count + at]!,
    trimmedOffset: cells[3 * count + at]!,
  }));
}

/** @returns an empty list for other text than a position */
function numbersIn(position: string): number[] {
  try {
    const bytes = inflateSync(Buffer.from(position, 'base64url'), { maxOutputLength: plainBytesMax });
    const numbers: number[] = [];
    for (const reader = new VarintReader(bytes, 0, bytes.length); reader.at < bytes.length;)
      numbers.push(reader.read());
    return numbers;
  } catch {
    return [];
  }
}
