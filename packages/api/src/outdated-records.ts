import { ancestorsOf, countsOf, generationOf, homesOf, type PartitionLayout, type RecordPlace } from './growth.js';

/*
 * After a growth, the records of a key are in several partitions, and each is trimmed by itself. So
 * a key can lose its newest record and keep an older one. Logs have no index of keys, so offsets
 * can only tell that this may have happened.
 */

/** The records of a partition before an offset. */
export interface OutdatedRange {
  readonly partition: number;
  readonly beforeOffset: number;
}

/**
 * Where the records begin that a key may have got in other partitions, after one of its records.
 * Once a trim has passed one of these places, lookups and tables count that record as removed, just
 * as a trim of one log removes all older records.
 */
export function laterPlacesOf(key: Uint8Array, record: RecordPlace, layout: PartitionLayout): readonly RecordPlace[] {
  const own = generationOf(record, layout);
  if (own === layout.partitioning.earlierCounts?.length) return [];
  return homesOf(key, layout.partitioning).flatMap((partition, generation) => {
    const offset = layout.generationEnds[partition]![generation - 1];
    return generation <= own || partition === record.partition || offset === undefined ? [] : [{ partition, offset }];
  });
}

/**
 * The same for all keys: the records in other partitions whose keys may have lost a newer record,
 * because a partition begins at `start`. They may have been trimmed, too.
 */
export function outdatedByTrim(start: RecordPlace, layout: PartitionLayout): readonly OutdatedRange[] {
  const lastTrimmed = generationOf({ partition: start.partition, offset: start.offset - 1 }, layout);
  if (lastTrimmed === 0) return [];
  const counts = countsOf(layout.partitioning).slice(0, lastTrimmed + 1);
  const isOrdered = counts.every((count, at) => count % (counts[at - 1] ?? 1) === 0);
  const sources = isOrdered
    ? ancestorsOf(start.partition, layout.partitioning)
    : Array.from({ length: counts[lastTrimmed - 1]! }, (_, index) => ({ index, generation: lastTrimmed - 1 }));
  return sources
    .filter(({ index }) => index !== start.partition)
    .map(({ index, generation }) => ({
      partition: index,
      beforeOffset: layout.generationEnds[index]![generation] ?? 0,
    }));
}
