import { mapAtOnce } from '@commitlog/runtime';
import { type BackupBucket, requestsMax } from './backup-bucket.js';
import { type BucketList, keysOf, namedKeys } from './bucket-list.js';
import { type NumberedObject, newestNumber, storedData } from './keys.js';
import type { Publication } from './publication.js';

/**
 * Deletes what a run's final list no longer needs. A deletion may arrive at any later time: later
 * lists name only the objects of this one, and objects with higher numbers.
 *
 * @returns the keys of records that the list names, but the bucket lacks
 */
export async function sweep({ list, outdated }: Publication, backup: BackupBucket): Promise<readonly string[]> {
  const named = namedKeys(list);
  const stored = await storedData(backup);
  const garbage = stored.filter(({ key, number }) => number <= list.number && !named.has(key));
  // The lists go first, because the previous one replaces a lost list, and then needs its objects.
  await deleteAll(outdated, backup);
  await deleteAll(garbage, backup);
  return await missingKeys(list, stored, backup);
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
