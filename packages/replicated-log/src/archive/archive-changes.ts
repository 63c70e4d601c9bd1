/** How committed entries change the list of a log's objects. Each change creates a new list. */
import type { Archive, ArchivedObject } from './archive-types.js';

/** Upper bound for the JSON of a reference. */
export const referenceBytesMax = 400;

/** Each added object in turn replaces those that it covers, or follows the last one. */
export function withObjects(
  objects: readonly ArchivedObject[],
  added: readonly ArchivedObject[],
): readonly ArchivedObject[] {
  return added.reduce(
    (list, object) => [
      ...list.filter(({ nextOffset }) => nextOffset <= object.firstOffset),
      object,
      ...list.filter(({ firstOffset }) => firstOffset >= object.nextOffset),
    ],
    objects,
  );
}

/** An archive that serves no record before an offset, which is not after Raft's start. */
export function archiveFrom(offset: number, archive: Archive): Archive {
  const firstOffset = Math.max(archive.firstOffset, offset);
  return { firstOffset, objects: archive.objects.filter((object) => object.nextOffset > firstOffset) };
}

/** Upper bound for the size that an archive adds to an encoded state. */
export function archiveBytesMax(archive: Archive | undefined): number {
  return archive === undefined ? 0 : referenceBytesMax * (archive.objects.length + 1);
}
