import type { adminV1 } from '@commitlog/api';
import { sizeText } from '@commitlog/runtime/internal';

/** The file system of a node's data directory. */
export interface NodeDisk {
  readonly nodeId: string;
  readonly usedBytes: number;
  readonly freeBytes: number;
}

/** The disks of the nodes that have reported them, ordered by node. */
export function disksOf(answers: ReadonlyMap<string, adminV1.GetClusterStatusResponse | undefined>): NodeDisk[] {
  return [...answers.keys()].sort().flatMap((nodeId) => {
    const { diskUsedBytes, diskFreeBytes } = answers.get(nodeId) ?? {};
    if (diskUsedBytes === undefined || diskFreeBytes === undefined) return [];
    return { nodeId, usedBytes: Number(diskUsedBytes), freeBytes: Number(diskFreeBytes) };
  });
}

/** A line of the status. The percentage is rounded up, as by `df`. */
export function diskFact({ nodeId, usedBytes, freeBytes }: NodeDisk): readonly [name: string, value: string] {
  const percent = Math.ceil((100 * usedBytes) / Math.max(usedBytes + freeBytes, 1));
  return ['disk', `${nodeId}: ${percent} % used, ${sizeText(freeBytes)} free`];
}
