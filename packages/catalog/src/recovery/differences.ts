import { isDeepStrictEqual } from 'node:util';
import type { replicasV1 } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';

/** The batches of one replica from an offset on. None: the replica ends there. */
export interface Reading {
  readonly node: string;
  readonly batches: readonly Pick<inspectionV1.BatchChecksum, 'nextOffset' | 'checksum'>[];
}

/** Maximum number of ranges for one log. */
const rangesMax = 100;

/** The ranges of offsets in which the replicas of a log differ. */
export class Differences {
  readonly ranges: replicasV1.Difference[] = [];

  get isFull(): boolean {
    return this.ranges.length === rangesMax;
  }

  /**
   * Compares readings from `startOffset` on, as far as all of them reach. Replicas that differ may
   * have batches with other boundaries.
   *
   * @param readings at least one has batches
   * @returns the offset at which to continue
   */
  compare(startOffset: number, readings: readonly Reading[]): number {
    const endOffset = Math.min(...readings.flatMap(({ batches }) => batches.at(-1)?.nextOffset ?? []));
    const cursors = readings.map((reading) => ({ ...reading, at: 0 }));
    let offset = startOffset;
    while (offset < endOffset && !this.isFull) {
      const nodesByChecksum = new Map<number | undefined, string[]>();
      let next = endOffset;
      for (const { node, batches, at } of cursors) {
        const { checksum, nextOffset = endOffset } = batches[at] ?? {};
        nodesByChecksum.set(checksum, [...(nodesByChecksum.get(checksum) ?? []), node]);
        next = Math.min(next, nextOffset);
      }
      if (nodesByChecksum.size > 1) this.#add(BigInt(offset), BigInt(next), nodesByChecksum);
      for (const cursor of cursors) if (cursor.batches[cursor.at]?.nextOffset === next) cursor.at += 1;
      offset = next;
    }
    return offset;
  }

  #add(startOffset: bigint, endOffset: bigint, nodesByChecksum: ReadonlyMap<number | undefined, string[]>): void {
    const variants = Array.from(nodesByChecksum, ([checksum, nodes]) => ({ nodes, isMissing: checksum === undefined }));
    variants.sort((one, other) => other.nodes.length - one.nodes.length);
    const last = this.ranges.at(-1);
    if (last?.endOffset === startOffset && isDeepStrictEqual(last.variants, variants)) last.endOffset = endOffset;
    else this.ranges.push({ startOffset, endOffset, variants });
  }
}
