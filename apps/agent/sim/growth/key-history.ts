import { ancestorsOf, partitioningOf, partitionOf } from '@commitlog/api';
import { Violation } from '@commitlog/simulation/cluster';

/** An acknowledged record. No other has its value. */
export interface KeyedAppend {
  readonly key: string;
  readonly value: string;
  readonly partition: number;
  readonly offset: number;
  readonly beganMs: number;
  readonly acknowledgedMs: number;
  /** False for Kafka's producers, which get no order across a growth. */
  readonly isOrdered: boolean;
}

/** A partitioned log at the end of a run. */
export interface GrownLog {
  readonly counts: readonly number[];
  readonly partitions: readonly { readonly values: readonly string[]; readonly generationEnds: readonly number[] }[];
}

/** @param appends all that were begun. @throws Violation */
export function checkKeys(appends: readonly KeyedAppend[], log: GrownLog): void {
  const lost = appends.find(({ partition, offset, value }) => log.partitions[partition]!.values[offset] !== value);
  const stored = log.partitions.flatMap(({ values }) => values).length;
  if (lost !== undefined || stored !== appends.length) {
    const found = `${stored} records for ${appends.length} appends, missing: ${JSON.stringify(lost)}`;
    throw new Violation('each record is in exactly one partition', found);
  }
  const ordered = appends.filter(({ isOrdered }) => isOrdered);
  for (const first of ordered) {
    const later = ordered.filter(({ key, beganMs }) => key === first.key && beganMs > first.acknowledgedMs);
    const second = later.find((each) => !isProcessedBefore(first, each, log));
    if (second !== undefined) throw new Violation('each key is processed in order', JSON.stringify([first, second]));
    const generation = log.partitions[first.partition]!.generationEnds.filter((end) => end <= first.offset).length;
    if (partitionOf(first.key, { count: log.counts[generation]!, hash: 'crc32' }) === first.partition) continue;
    throw new Violation('no moved key follows the end of its generation', JSON.stringify(first));
  }
}

/** By every reader that waits for the ancestors of a partition. */
function isProcessedBefore(first: KeyedAppend, second: KeyedAppend, { counts, partitions }: GrownLog): boolean {
  if (first.partition === second.partition) return first.offset < second.offset;
  return ancestorsOf(second.partition, partitioningOf(counts, 'crc32')).some(
    ({ index, generation }) =>
      index === first.partition && first.offset < partitions[index]!.generationEnds[generation]!,
  );
}
