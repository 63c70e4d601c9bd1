import { generationOf, homesOf, type PartitionLayout, type RecordPlace } from './growth.js';

/*
 * After a growth, the records of a key are in several partitions, and each is trimmed by itself. So
 * a key can lose its newest record and keep an older one. Logs have no list of keys, so offsets
 * can only tell that this may have happened.
 */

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
