import { isDeepStrictEqual } from 'node:util';
import { mapAtOnce } from '../at-once.js';
import { type BackupBucket, requestsMax } from './backup-bucket.js';
import { type BucketList, keysOf, namedKeys } from './bucket-list.js';
import { type NumberedObject, newestNumber, storedData } from './keys.js';

interface FinishedRun {
  /** The list that it began from. */
  readonly base: BucketList;
  /** Its final list, which is published. */
  readonly list: BucketList;
  readonly earlierLists: readonly NumberedObject[];
  readonly repairs: boolean;
}

/**
 * Deletes what a run's final list no longer needs. A deletion may arrive at any later time: later
 * lists name only the objects of this one, and objects with higher numbers.
 *
 * @returns the keys of records that the list names, but the bucket lacks
 */
export async function sweep(run: FinishedRun, backup: BackupBucket): Promise<readonly string[]> {
  const { base, list, earlierLists } = run;
  const named = namedKeys(list);
  const listsAll = run.repairs || named.size <= backup.limits.alwaysListed || mayHaveOldGarbage(run, named);
  const stored = await storedData(listsAll ? 0 : base.number + 1, backup);
  const garbage = stored.filter(({ key, number }) => number <= list.number && !named.has(key));
  await deleteAll(garbage, backup);
  const missing = listsAll ? await missingKeys(list, stored, backup) : [];
  // Earlier lists make the next run list all objects. So they go last, and one stays with damage.
  await deleteAll(earlierLists.slice(missing.length > 0 ? 1 : 0), backup);
  return missing;
}

function mayHaveOldGarbage({ base, earlierLists }: FinishedRun, named: ReadonlySet<string>): boolean {
  const isSweepUnfinished = earlierLists.some(({ number }) => number !== base.number);
  return isSweepUnfinished || !isDeepStrictEqual(named, namedKeys(base));
}

async function missingKeys(
  list: BucketList,
  stored: readonly NumberedObject[],
  backup: BackupBucket,
): Promise<string[]> {
  const missing = new Set(Object.values(list.copies).flatMap(keysOf));
  for (const { key } of stored) missing.delete(key);
  // A later run may have replaced them.
  return missing.size > 0 && (await newestNumber(backup)) === list.number ? [...missing] : [];
}

async function deleteAll(objects: readonly NumberedObject[], { bucket, signal }: BackupBucket): Promise<void> {
  await mapAtOnce(objects, requestsMax, ({ key }) => bucket.delete(key, { signal }));
}
