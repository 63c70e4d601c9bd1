import { BucketError, checksumOf, damagedError, isBucketError, putAndCompare, urlOf } from '@commitlog/bucket';
import type { BackupBucket } from './backup-bucket.js';
import type { CopyObject } from './bucket-list.js';
import { isPage, newPageKey, pageKeys, parseDataKey } from './keys.js';

/*
 * A page names consecutive objects of one copy, and takes their place in the list. It is a JSON
 * array that never changes. Its key has its checksum. Like the list, it is stored twice.
 */

/** Where a run stores the pages of one copy. */
export interface PageOwner {
  /** The number of the run's objects. */
  readonly number: number;
  readonly name: string;
  /** Number of copies in the backup, which share the list. */
  readonly copies: number;
}

/** Number of objects that a list names itself, unless it has more than 3,000 copies. */
const listedMax = 100_000;
/** Number of last objects that stay in the list, where a merge can reach them. */
const mergeableMax = 16;

/**
 * Moves the older objects of a copy into pages, if the list names too many of them.
 *
 * @returns the same array if it does not
 */
export async function withPages(
  objects: readonly CopyObject[],
  owner: PageOwner,
  backup: BackupBucket,
): Promise<readonly CopyObject[]> {
  const { pageObjects } = backup.limits;
  const share = Math.min(pageObjects, Math.max(2 * mergeableMax, listedMax / owner.copies));
  if (objects.length <= share || objects.filter(({ key }) => !isPage(key)).length <= share) return objects;
  const newestAt = objects.length - Math.min(mergeableMax, Math.floor(share / 2));
  const packed: CopyObject[] = [];
  let open: CopyObject[] = [];
  const close = async (): Promise<void> => {
    if (open.length > 0) packed.push(await storePage(open, owner, backup));
    open = [];
  };
  for (const object of objects.slice(0, newestAt)) {
    if (isPage(object.key)) {
      await close();
      packed.push(object);
      continue;
    }
    // A new page takes in the one before it, so that pages become full.
    const last = packed.at(-1);
    if (open.length === 0 && last?.count !== undefined && last.count < pageObjects) {
      const earlier = await readPage(last.key, backup);
      if (!(earlier instanceof BucketError)) {
        packed.pop();
        open = earlier;
      }
    }
    open.push(object);
    if (open.length >= pageObjects) await close();
  }
  await close();
  return [...packed, ...objects.slice(newestAt)];
}

/**
 * @param onSpare called if only the spare copy is intact
 * @returns the error if the page and its spare copy are both missing or damaged
 */
export async function readPage(
  key: string,
  backup: BackupBucket,
  onSpare?: () => void,
): Promise<CopyObject[] | BucketError> {
  const main = await download(key, backup);
  const content = main instanceof BucketError ? await download(pageKeys(key)[1], backup) : main;
  if (content instanceof BucketError) return main as BucketError;
  if (content !== main) onSpare?.();
  return JSON.parse(content.toString()) as CopyObject[];
}

/** @returns the error if exactly one of a page's two objects is missing or damaged */
export async function checkSpare(key: string, backup: BackupBucket): Promise<BucketError | undefined> {
  const found = await Promise.all(pageKeys(key).map((each) => download(each, backup)));
  const errors = found.filter((each) => each instanceof BucketError);
  return errors.length === 1 ? errors[0] : undefined;
}

/** Replaces one of a page's two objects with the other, if it is missing or damaged. */
export async function mendPage(key: string, backup: BackupBucket): Promise<void> {
  const keys = pageKeys(key);
  const found = await Promise.all(keys.map((each) => download(each, backup)));
  const intact = found.find((each): each is Buffer => !(each instanceof BucketError));
  const lost = keys[found.findIndex((each) => each instanceof BucketError)];
  if (intact !== undefined && lost !== undefined) await backup.bucket.put(lost, intact, { signal: backup.signal });
}

async function storePage(
  objects: CopyObject[],
  { number, name }: PageOwner,
  backup: BackupBucket,
): Promise<CopyObject> {
  const { bucket, random, signal } = backup;
  const content = Buffer.from(JSON.stringify(objects));
  const checksum = checksumOf(content);
  const key = newPageKey(number, name, random, checksum);
  await Promise.all(pageKeys(key).map((each) => putAndCompare(bucket, each, content, { signal })));
  const bytes = objects.reduce((sum, object) => sum + object.bytes, 0);
  return { key, bytes, checksum, end: objects.at(-1)!.end, count: objects.length };
}

async function download(key: string, { bucket, signal }: BackupBucket): Promise<Buffer | BucketError> {
  try {
    const content = await bucket.get(key, { signal });
    if (checksumOf(content) === parseDataKey(key)?.checksum) return content;
    return damagedError(urlOf(bucket, key), 'the checksum of the page does not match');
  } catch (error) {
    if (isBucketError(error, 'missing', 'damaged')) return error;
    throw error;
  }
}
