import { BucketError, isBucketError, putAndCompare, urlOf } from '@commitlog/bucket';
import { LogError } from '@commitlog/log';
import type { BackupBucket } from './backup-bucket.js';
import { type BucketList, encodeList } from './bucket-list.js';
import { listKeys, type NumberedObject, newestNumber, storedLists } from './keys.js';

/**
 * Makes a list the valid one. Of all runs that began from its predecessor, only one succeeds.
 *
 * @returns the earlier lists that are still stored
 * @throws LogError `locked` if another run was first; BucketError
 */
export async function publishList(list: BucketList, backup: BackupBucket): Promise<readonly NumberedObject[]> {
  const { bucket, signal } = backup;
  const [key, spareKey] = listKeys(list.number);
  const url = urlOf(bucket, key);
  const content = encodeList(list, url);
  try {
    await bucket.put(key, content, { ifAbsent: true, signal });
    // The key is also free if later runs have used and deleted it.
    const lists = await storedLists(backup);
    if (lists.some(({ number }) => number > list.number)) throw overlapError(backup);
    // The spare copy comes before the read-back, because it is needed most if that fails.
    await putAndCompare(bucket, spareKey, content, { signal });
    const stored = await bucket.getRange(key, { at: 0, bytes: content.length + 1 }, { signal });
    if (!stored.equals(content)) throw new BucketError('damaged', url, 'the list differs from what was just uploaded');
    return lists.filter(({ number }) => number < list.number);
  } catch (error) {
    if (isBucketError(error, 'conflict')) throw overlapError(backup);
    if (isBucketError(error, 'missing', 'damaged')) await requireNewest(list.number, backup);
    throw error;
  }
}

/** @throws LogError `locked` if there is a list after this one */
export async function requireNewest(number: number, backup: BackupBucket): Promise<void> {
  if ((await newestNumber(backup)) > number) throw overlapError(backup);
}

export function overlapError({ bucket: { url } }: BackupBucket): LogError {
  const message = `another command has changed the backup in ${url} at the same time: try again when it has ended`;
  return new LogError('locked', message, { path: url });
}
