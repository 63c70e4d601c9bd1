import { countsOf, type Partitioning, partitionOf } from '@commitlog/api/client';
import type { RecordInput, ResultEnd } from '@commitlog/record';

/** A record that a handler has returned for the input record at `offset`. */
export interface Result {
  readonly offset: number;
  readonly record: RecordInput;
}

/** Where a result goes. */
export interface Route extends Result {
  readonly partition: number;
}

/** The keys that a partition gets at one count have their results before an input offset. */
export interface Share {
  readonly partition: number;
  /** Absent if the writer knew of no growth, and in results stored by an SDK before 0.5.0. */
  readonly count?: number | undefined;
  readonly nextOffset: number;
}

/**
 * The partition for the results of an input log that have no key. All owners must agree on it, so
 * it must not change: it depends on the name, which a restore keeps, and on the output's first
 * count, because no partition refuses such results after a growth.
 */
export function keylessPartitionOf(input: string, output: Partitioning): number {
  const count = countsOf(output)[0]!;
  // The partitions of one input get consecutive ones, which is more even than their hashes.
  const [, name = input, index = 0] = /^(.+)\/(\d{1,4})$/.exec(input) ?? [];
  return (partitionOf(name, { count, hash: output.hash }) + Number(index)) % count;
}

/** Which results the output has. After a growth, they may be in a former partition of their key. */
export class WrittenResults {
  /** That of the output; `undefined` for a plain log. */
  partitioning: Partitioning | undefined;
  /** The partition of the results without a key, at every count. */
  keylessPartition = 0;
  /** No result is known from this input offset on. */
  endOffset = 0;
  /** By count, and then by partition. */
  readonly #nextOffsets: Map<number | undefined, number[]> = new Map();
  #unnamedCountMin = 1;

  /** The count of the shares that name none: the lowest that fits them all. */
  get unnamedCount(): number {
    const counts = this.partitioning === undefined ? [1] : countsOf(this.partitioning);
    return counts.find((count) => count >= this.#unnamedCountMin) ?? counts.at(-1)!;
  }

  raiseUnnamedCount(count: number): void {
    this.#unnamedCountMin = Math.max(count, this.#unnamedCountMin);
  }

  add({ partition, count, nextOffset }: Share): void {
    const nextOffsets = this.#nextOffsets.get(count) ?? [];
    nextOffsets[partition] = Math.max(nextOffset, nextOffsets[partition] ?? 0);
    this.#nextOffsets.set(count, nextOffsets);
    this.endOffset = Math.max(nextOffset, this.endOffset);
    if (count === undefined) this.raiseUnnamedCount(partition + 1);
  }

  has(result: Result): boolean {
    if (result.offset >= this.endOffset) return false;
    for (const [count = this.unnamedCount, nextOffsets] of this.#nextOffsets) {
      if (result.offset < (nextOffsets[this.#partitionOf(result, count)] ?? 0)) return true;
    }
    return false;
  }

  /** What a partition has beyond an offset at other counts. Its next header must repeat that. */
  otherEndsOf(partition: number, offset: number): readonly ResultEnd[] {
    return [...this.#nextOffsets]
      .map(([count = this.unnamedCount, nextOffsets]) => ({ count, nextOffset: nextOffsets[partition] ?? 0 }))
      .filter(({ count, nextOffset }) => count !== this.partitioning?.count && nextOffset > offset);
  }

  routesOf(results: readonly Result[], count: number): readonly Route[] {
    return results.map((each) => ({
      offset: each.offset,
      record: each.record,
      partition: this.#partitionOf(each, count),
    }));
  }

  #partitionOf({ record }: Result, count: number): number {
    if (this.partitioning === undefined) return 0;
    return record.key === undefined
      ? this.keylessPartition
      : partitionOf(record.key, { count, hash: this.partitioning.hash });
  }
}
