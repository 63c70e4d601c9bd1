import { ApiError } from './errors.js';
import { isPartitionHash, type Partitioning, partitionName, partitionOf } from './partitioning.js';

/*
 * What servers and clients agree on for a partitioned log that has grown. Each count that it has
 * had is a generation, numbered from 0. See docs/internals/growth.md.
 */

/** A partition that had the keys of another one, until the end of a generation. */
export interface Ancestor {
  readonly index: number;
  readonly generation: number;
}

/** Where the generations of a partitioned log are. */
export interface PartitionLayout {
  readonly partitioning: Partitioning;
  /** By partition: where each earlier generation ends in it, as far as that is confirmed. */
  readonly generationEnds: readonly (readonly number[])[];
}

export interface RecordPlace {
  readonly partition: number;
  readonly offset: number;
}

/** How far a reader is in one partition. */
export interface PartitionProgress {
  /** The reader has processed the records before this offset, or does not want them. */
  readonly offset: number;
  /** Where each earlier generation ends in the partition, as far as a quorum has confirmed it. */
  readonly generationEnds: readonly number[] | undefined;
}

/** An ancestor that a reader must process up to `endOffset`, which may not be confirmed yet. */
export interface AwaitedAncestor {
  readonly index: number;
  readonly endOffset: number | undefined;
}

/** The number of partitions in each generation. */
export function countsOf({ earlierCounts = [], count }: Omit<Partitioning, 'hash'>): readonly number[] {
  return [...earlierCounts, count];
}

/** The reverse of {@link countsOf}. */
export function partitioningOf(counts: readonly number[], hash: Partitioning['hash']): Partitioning {
  return { count: counts.at(-1)!, hash, ...(counts.length > 1 && { earlierCounts: counts.slice(0, -1) }) };
}

/** The partition of a key in each generation. */
export function homesOf(key: Uint8Array | string, partitioning: Partitioning): readonly number[] {
  return countsOf(partitioning).map((count) => partitionOf(key, { count, hash: partitioning.hash }));
}

/** The generation in which a record was appended. */
export function generationOf({ partition, offset }: RecordPlace, { generationEnds }: PartitionLayout): number {
  return generationEnds[partition]!.findLastIndex((end) => end <= offset) + 1;
}

/** Whether a key has belonged to a partition, and now belongs to another one. */
export function hasMoved(key: Uint8Array | string, index: number, partitioning: Partitioning): boolean {
  return partitionOf(key, partitioning) !== index && homesOf(key, partitioning).includes(index);
}

/**
 * The partitions with the earlier records of a partition's keys. A count that is no multiple of
 * the one before has taken keys from all partitions, and gives no order.
 */
export function ancestorsOf(partition: number, partitioning: Omit<Partitioning, 'hash'>): readonly Ancestor[] {
  const counts = countsOf(partitioning);
  const ancestors: Ancestor[] = [];
  for (let generation = counts.length - 2, index = partition; generation >= 0; generation -= 1) {
    const count = counts[generation]!;
    if (index < count) continue;
    if (counts[generation + 1]! % count !== 0) break;
    index %= count;
    ancestors.push({ index, generation });
  }
  return ancestors;
}

/** Until the end of a generation is confirmed, the partition may get more of its records. */
export function hasFinished(generation: number, { offset, generationEnds }: PartitionProgress): boolean {
  const endOffset = generationEnds?.[generation];
  return endOffset !== undefined && offset >= endOffset;
}

/**
 * The rule that keeps each key in order: a reader may begin a partition when this list is empty.
 *
 * @param progressIn returns `undefined` for a partition that the reader does not read
 */
export function awaitedAncestors(
  partition: number,
  partitioning: Omit<Partitioning, 'hash'>,
  progressIn: (index: number) => PartitionProgress | undefined,
): readonly AwaitedAncestor[] {
  return ancestorsOf(partition, partitioning).flatMap(({ index, generation }) => {
    const progress = progressIn(index);
    if (progress === undefined || hasFinished(generation, progress)) return [];
    return [{ index, endOffset: progress.generationEnds?.[generation] }];
  });
}

/** Refuses a batch with a key that has moved. Released SDKs fail at once after this code. */
export function keyMoved(name: string, index: number, partitioning: Partitioning): ApiError {
  const { count, hash } = partitioning;
  const log = partitionName(name, index);
  const message = `"${name}" has grown to ${count} partitions, and a key has moved out of "${log}": nothing was appended. Append to "${name}" instead`;
  const counts = countsOf(partitioning).join();
  return new ApiError('LOG_NOT_FOUND', message, {
    metadata: { log, problem: 'key-moved', partitioned: name, partition: index, counts, hash },
  });
}

/** What an error from {@link keyMoved} tells of the log; `undefined` for any other error. */
export function growthIn(error: unknown): Partitioning | undefined {
  const { problem, counts, hash } = error instanceof ApiError ? error.metadata : ({} as ApiError['metadata']);
  if (problem !== 'key-moved' || counts === undefined || !isPartitionHash(hash)) return undefined;
  return partitioningOf(counts.split(',').map(Number), hash);
}
