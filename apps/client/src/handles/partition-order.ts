import { awaitedAncestors, type PartitionLayout, type PartitionProgress } from '@commitlog/api/client';

/** Decides when a read begins each partition, so that it returns the records of a key in order. */
export class PartitionOrder {
  /** The partitions that may begin, and have not. */
  readonly ready: number[] = [];
  #waiting: number[] = [];
  #count = 0;

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  waits(partition: number): boolean {
    return this.#waiting.includes(partition);
  }

  /** @param passedOffsets by partition: the records before it are returned, or not wanted */
  update({ partitioning, generationEnds }: PartitionLayout, passedOffsets: readonly number[]): void {
    for (; this.#count < partitioning.count; this.#count += 1) this.#waiting.push(this.#count);
    const progressIn = (index: number): PartitionProgress => ({
      offset: passedOffsets[index] ?? 0,
      generationEnds: generationEnds[index],
    });
    const mayBegin = (partition: number): boolean => awaitedAncestors(partition, partitioning, progressIn).length === 0;
    for (const partition of this.#waiting.splice(0)) (mayBegin(partition) ? this.ready : this.#waiting).push(partition);
  }
}
