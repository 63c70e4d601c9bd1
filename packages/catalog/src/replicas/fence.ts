import { countsOf, type Partitioning, partitioningOf } from '@commitlog/api';
import type { LogPartition } from '../records/catalog-types.js';

/*
 * A fence tells the replicas of a partition that its log has grown, also on nodes whose copy of the
 * catalog is old. Like a seal, it is in the partition's metadata.
 */

interface Metadata {
  /** `of` is the id of the partitioned log: a restored replica may belong to another one. */
  readonly fence?: { readonly of: string; readonly counts: readonly number[] };
}

/** The metadata with a fence. A delayed fence does not replace a later one. */
export function withFence(metadata: string, partition: LogPartition): string {
  const counts = countsOf(partition);
  if (fencedCounts(metadata, partition).length > counts.length) return metadata;
  return JSON.stringify({ ...JSON.parse(metadata || '{}'), fence: { of: partition.of, counts } });
}

/**
 * The partitioning by which a leader refuses keys; `undefined` if no key has left the partition.
 * A count is enforced only once it is committed in the partition. Otherwise the next leader could
 * accept a late copy of a refused batch, whose records have gone to another partition.
 */
export function enforcedPartitioning(metadata: string, partition: LogPartition): Partitioning | undefined {
  const { generationEnds, index, hash } = partition;
  if (metadata === '' && generationEnds === undefined) return undefined;
  const fenced = fencedCounts(metadata, partition);
  // A partition that was empty, or was restored, has no fence. All its replicas know this record.
  const ended = countsOf(partition).slice(0, (generationEnds?.length ?? 0) + 1);
  const counts = fenced.length > ended.length ? fenced : ended;
  return index < (counts.at(-2) ?? 0) ? partitioningOf(counts, hash) : undefined;
}

function fencedCounts(metadata: string, { of }: LogPartition): readonly number[] {
  const { fence } = JSON.parse(metadata || '{}') as Metadata;
  return fence?.of === of ? fence.counts : [];
}
