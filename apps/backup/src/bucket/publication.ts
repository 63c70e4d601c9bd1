import { BucketError, isBucketError, putAndCompare, urlOf } from '@commitlog/bucket';
import { LogError } from '@commitlog/log';
import type { BackupBucket } from './backup-bucket.js';
import { type BucketList, encodeList } from './bucket-list.js';
import { claimKey, isClaim, listKeys, listsAndClaims, type NumberedObject, newestNumber } from './keys.js';

export interface Publication {
  readonly list: BucketList;
  /** The earlier lists, and the claims that it has settled. */
  readonly outdated: readonly NumberedObject[];
}

/**
 * Makes a list the valid one. Of all runs that began from its predecessor, at most one succeeds.
 *
 * @param draft has the number of its predecessor
 * @throws LogError `locked` if another run was first; BucketError
 */
export async function publishList(draft: BucketList, backup: BackupBucket): Promise<Publication> {
  const { bucket, signal, hasConditionalWrites } = backup;
  const list = { ...draft, number: hasConditionalWrites ? draft.number + 1 : await claimNumber(draft, backup) };
  const [key, spareKey] = listKeys(list.number);
  const url = urlOf(bucket, key);
  const content = encodeList(list, url);
  try {
    await bucket.put(key, content, { ifAbsent: hasConditionalWrites, signal });
    // The key is also free if later runs have used and deleted it.
    const found = await listsAndClaims(backup);
    // A run with a later claim may not have seen this list.
    const rivals = hasConditionalWrites ? found.filter((object) => !isClaim(object)) : found;
    if (rivals.some(({ number }) => number > list.number)) throw overlapError(backup);
    // The spare copy comes before the read-back, because it is needed most if that fails.
    await putAndCompare(bucket, spareKey, content, { signal });
    const stored = await bucket.getRange(key, { at: 0, bytes: content.length + 1 }, { signal });
    if (!stored.equals(content)) throw new BucketError('damaged', url, 'the list differs from what was just uploaded');
    const outdated = found.filter(
      (each) => each.number < list.number || (isClaim(each) && each.number === list.number),
    );
    return { list, outdated };
  } catch (error) {
    if (isBucketError(error, 'conflict')) throw overlapError(backup);
    if (isBucketError(error, 'missing', 'damaged')) await requireNewest(list.number, backup);
    throw error;
  }
}

/**
 * Takes the place of a conditional write. Of two runs that store a claim and then list all claims,
 * at least one sees the other. The claim of a killed run only costs a number.
 *
 * @returns a number under which no other run stores a list
 */
async function claimNumber({ number: previous, run }: BucketList, backup: BackupBucket): Promise<number> {
  const { bucket, signal } = backup;
  const isNewerList = (object: NumberedObject): boolean => !isClaim(object) && object.number > previous;
  const before = await listsAndClaims(backup);
  // A claim would make the run that has won fail too.
  if (before.some(isNewerList)) throw overlapError(backup);
  const number = Math.max(previous, before.at(-1)?.number ?? 0) + 1;
  const key = claimKey(number, run);
  await bucket.put(key, Buffer.from(run), { signal });
  const others = (await listsAndClaims(backup)).filter((object) => object.key !== key);
  if (others.some((object) => object.number >= number || isNewerList(object))) throw overlapError(backup);
  return number;
}

/** @throws LogError `locked` if there is a list after this one */
export async function requireNewest(number: number, backup: BackupBucket): Promise<void> {
  if ((await newestNumber(backup)) > number) throw overlapError(backup);
}

export function overlapError({ bucket: { url } }: BackupBucket): LogError {
  const message = `another command has changed the backup in ${url} at the same time: try again when it has ended`;
  return new LogError('locked', message, { path: url });
}
