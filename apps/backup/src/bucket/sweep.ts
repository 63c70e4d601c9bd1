import { BucketError } from '@commitlog/bucket';
import { mapAtOnce } from '@commitlog/runtime';
import { type BackupBucket, requestsMax } from './backup-bucket.js';
import { type BucketList, keysOf } from './bucket-list.js';
import { dataObjects, isPage, type NumberedObject, newestNumber, pageKeys } from './keys.js';
import { NamedObjects } from './named-objects.js';
import { mendPage, readPage } from './pages.js';
import type { Publication } from './publication.js';

export interface Swept {
  readonly named: NamedObjects;
  /** The keys of records that the list names but the bucket lacks, and those of lost pages. */
  readonly missing: readonly string[];
}

/** Number of keys that are collected before they are deleted. */
const garbageMax = 1000;

/**
 * Deletes what a run's final list no longer needs. A deletion may arrive at any later time: later
 * lists name only the objects of this one, and objects with higher numbers.
 */
export async function sweep({ list, outdated }: Publication, backup: BackupBucket): Promise<Swept> {
  const named = await NamedObjects.of(list, backup);
  // The lists go first, because the previous one replaces a lost list, and then needs its objects.
  await deleteAll(outdated, backup);
  const spares = new Set<string>();
  const garbage: NumberedObject[] = [];
  for await (const object of dataObjects(backup)) {
    const { key, number, kind } = object;
    named.markFound(key);
    if (number <= list.number && !named.mayName(key)) garbage.push(object);
    if (kind === 'spare') spares.add(key);
    if (garbage.length === garbageMax) await deleteAll(garbage.splice(0), backup);
  }
  await deleteAll(garbage, backup);
  const single = [...named.halfLostPages, ...named.pages.filter((page) => !spares.has(pageKeys(page)[1]))];
  await mapAtOnce(single, requestsMax, (page) => mendPage(page, backup));
  const missing = [...named.lostPages, ...(await missingKeys(list, named, backup))];
  // A later run may have replaced them.
  return { named, missing: missing.length > 0 && (await newestNumber(backup)) === list.number ? missing : [] };
}

/** It reads the pages again, because `named` has no whole keys. */
async function missingKeys({ copies }: BucketList, named: NamedObjects, backup: BackupBucket): Promise<string[]> {
  if (named.areAllFound) return [];
  const missing = await mapAtOnce(Object.values(copies).flatMap(keysOf), requestsMax, async (key) => {
    const objects = isPage(key) ? await readPage(key, backup) : [{ key }];
    return objects instanceof BucketError ? [] : objects.map((each) => each.key).filter((each) => !named.isFound(each));
  });
  return missing.flat();
}

async function deleteAll(objects: readonly NumberedObject[], { bucket, signal }: BackupBucket): Promise<void> {
  await mapAtOnce(objects, requestsMax, ({ key }) => bucket.delete(key, { signal }));
}
