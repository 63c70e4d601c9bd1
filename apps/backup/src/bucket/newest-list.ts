import { BucketError, isBucketError, urlOf } from '@commitlog/bucket';
import type { BackupBucket } from './backup-bucket.js';
import { type BucketList, decodeList, emptyList } from './bucket-list.js';
import { listKeys, type NumberedObject, newestNumber, storedData, storedLists } from './keys.js';
import { replaceLostList } from './lost-list.js';
import { overlapError } from './publication.js';

export interface FoundList {
  readonly list: BucketList;
  /** Why the newest list cannot be read. `list` is then its spare copy, or a substitute. */
  readonly damage?: BucketError | undefined;
  /** Whether the spare copy is lost too. The last objects may then be missing unnoticed. */
  readonly isSubstitute?: true;
}

/** Number of times that other runs may replace the list while it is read. */
const attemptsMax = 5;

/** @throws BucketError if a request fails; LogError `locked` */
export async function readNewestList(backup: BackupBucket): Promise<FoundList> {
  for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
    const lists = await storedLists(backup);
    const found = await readLastOf(lists, backup);
    // A list that another run has just replaced looks like a lost one.
    if (found.damage === undefined || (await newestNumber(backup)) === (lists.at(-1)?.number ?? 0)) return found;
  }
  throw overlapError(backup);
}

async function readLastOf(lists: readonly NumberedObject[], backup: BackupBucket): Promise<FoundList> {
  const number = lists.at(-1)?.number;
  if (number === undefined) return await withoutLists(backup);
  const [key, spareKey] = listKeys(number);
  const main = await readList(key, number, backup);
  if (!(main instanceof BucketError)) return { list: main };
  const spare = await readList(spareKey, number, backup);
  if (!(spare instanceof BucketError)) return { list: spare, damage: main };
  if ((await newestNumber(backup)) !== number) return { list: emptyList, damage: main };
  const before = lists.findLast((list) => list.number === number - 1);
  const read = before && (await readList(before.key, before.number, backup));
  const previous = read instanceof BucketError ? undefined : read;
  const objects = (await storedData(backup)).filter((object) => object.number <= number);
  return { list: await replaceLostList({ number, previous, objects }, backup), damage: main, isSubstitute: true };
}

/** A first run stores a list before any records. So records alone are not a new backup. */
async function withoutLists(backup: BackupBucket): Promise<FoundList> {
  const objects = await storedData(backup);
  const number = objects.at(-1)?.number;
  if (number === undefined) return { list: emptyList };
  const damage = new BucketError('missing', urlOf(backup.bucket, 'lists/'), 'the backup has records, but no list');
  return { list: await replaceLostList({ number, previous: undefined, objects }, backup), damage, isSubstitute: true };
}

/** @returns the error if the list is missing or damaged */
async function readList(
  key: string,
  number: number,
  { bucket, signal }: BackupBucket,
): Promise<BucketList | BucketError> {
  try {
    return decodeList(await bucket.get(key, { signal }), number, urlOf(bucket, key));
  } catch (error) {
    if (isBucketError(error, 'missing', 'damaged')) return error;
    throw error;
  }
}
