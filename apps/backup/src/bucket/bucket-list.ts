import { crc32 } from 'node:zlib';
import { BucketError, contentBytesMax, type StoredObject } from '@commitlog/bucket';
import type { LogPosition } from '@commitlog/log';
import { directoriesOf, type StoredContents } from '../backup-contents.js';
import { copyNamed } from '../backup-place.js';
import type { CopySummary } from '../compacted-copy.js';
import { isPage } from './keys.js';

/** Everything that a backup in a bucket has. The list with the highest number is the valid one. */
export interface BucketList {
  readonly number: number;
  /** Random. It makes the lists of two runs differ, so that a retry recognizes its own. */
  readonly run: string;
  /** What a directory has in BACKUP.json. Absent for a single log. */
  readonly contents?: StoredContents | undefined;
  /** What a directory has in LOG.json. */
  readonly onlyLog?: StoredContents | undefined;
  /** By name. Includes the copies that `contents` no longer uses. */
  readonly copies: Readonly<Record<string, ListedCopy>>;
  /** The copies that unfinished runs have changed. Only the next run uses them. */
  readonly progress: Readonly<Record<string, ListedCopy>>;
  /** The key of each `BACKUP-<time>.json`. */
  readonly kept: Readonly<Record<string, string>>;
  /** The keys of each `damaged/<name>`. They are neither read nor deleted. */
  readonly setAside: Readonly<Record<string, readonly string[]>>;
}

export interface ListedCopy {
  readonly start: LogPosition;
  readonly sourceId?: string | undefined;
  /** Whether an entry was a blank. */
  readonly hasBlanks?: true | undefined;
  /** Of a compacted log, so that a run need not download it. */
  readonly summary?: CopySummary | undefined;
  readonly objects: readonly CopyObject[];
}

/** Has the entries from the end of the previous object to its own, or is a page that names them. */
export interface CopyObject extends StoredObject {
  readonly end: LogPosition;
  /** Only for a page: the number of its objects. `bytes` is then their size. */
  readonly count?: number;
}

/** The state before the first run. It is never stored. */
export const emptyList: BucketList = { number: 0, run: '', copies: {}, progress: {}, kept: {}, setAside: {} };

/**
 * A list with pages or blanks is `extended`. A reader that knows only `plain` must refuse it: it
 * would delete the objects of a page, and report an object with a blank as damaged.
 */
const versions = { plain: 1, extended: 2 } as const;

/** @throws BucketError `unsupported` if the list is too large to be read again */
export function encodeList(list: BucketList, url: string): Buffer {
  const hasBlanks = [list.copies, list.progress].flatMap(Object.values<ListedCopy>).some((copy) => copy.hasBlanks);
  const version = hasBlanks || listedKeys(list).some(isPage) ? versions.extended : versions.plain;
  const fields = JSON.stringify({ version, ...list }).slice(1);
  const content = Buffer.from(`{"checksum":${crc32(fields)},${fields}`);
  if (content.length < contentBytesMax) return content;
  throw new BucketError('unsupported', url, 'the list of objects exceeds 256 MiB: start a backup at another address');
}

/** @throws BucketError `damaged`, `unsupported` */
export function decodeList(content: Buffer, number: number, url: string): BucketList {
  const start = /^\{"checksum":(\d+),/.exec(content.toString('latin1', 0, 32));
  if (start === null || Number(start[1]) !== crc32(content.subarray(start[0].length))) {
    throw new BucketError('damaged', url, 'the checksum of the list does not match');
  }
  const stored = JSON.parse(content.toString()) as BucketList & { checksum: number; version: number };
  const { checksum: _, version: found, ...list } = stored;
  if (found !== versions.plain && found !== versions.extended) {
    throw new BucketError('unsupported', url, `expected format version 1 or 2, found ${found}: upgrade Commitlog`);
  }
  if (list.number !== number) throw new BucketError('damaged', url, `expected list ${number}, found ${list.number}`);
  return list;
}

/** The keys that a list has itself. `NamedObjects` adds those in its pages. */
export function listedKeys({ copies, progress, kept, setAside }: BucketList): string[] {
  const keys = new Set([
    ...Object.values(copies).flatMap(keysOf),
    ...Object.values(progress).flatMap(keysOf),
    ...Object.values(kept),
    ...Object.values(setAside).flat(),
  ]);
  return [...keys];
}

/** The names of the copies that a restore reads, in its order. */
export function usedCopies(contents: StoredContents | undefined): Set<string> {
  const logs = [...(contents?.logs ?? []), ...(contents?.deletedLogs ?? [])];
  const restored = [...logs.filter(({ name }) => name === 'default'), ...logs];
  return new Set(restored.flatMap(directoriesOf).map(copyNamed));
}

export function keysOf({ objects }: ListedCopy): string[] {
  return objects.map(({ key }) => key);
}

/** The point after the first `count` objects of a copy. Default: after all. */
export function endOfObjects({ start, objects }: ListedCopy, count: number = objects.length): LogPosition {
  return objects[count - 1]?.end ?? start;
}
