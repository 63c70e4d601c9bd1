import { partitionName } from '@commitlog/api';
import type { CatalogEntry, PartitionedLog } from '../records/catalog-types.js';
import { endedAt, parsePartition, partitionedRecords, placeIn } from '../records/partitioned-records.js';

export type CatalogContent = readonly (readonly [key: string, value: Uint8Array])[];

interface RestoredPartition {
  readonly name: string;
  /** As the source has them: some may be missing, or beyond the restored records. */
  readonly generationEnds: readonly number[];
  readonly nextOffset: number;
}

/**
 * The partitioned logs of a restore. Their partitions are found by name, because a backup may have
 * copied some of them before their adoption.
 */
export class RestoredPartitions {
  readonly #byName: Map<string, PartitionedLog> = new Map();
  readonly #partitions: Map<string, RestoredPartition> = new Map();

  /** @param log with its new id */
  add({ keyPlacement, ...given }: PartitionedLog, partition: RestoredPartition): void {
    // The partitions may be from other moments than this record, so they need a new check.
    const log = keyPlacement?.state === 'any' ? { ...given, keyPlacement } : given;
    this.#partitions.set(partition.name, partition);
    const known = this.#byName.get(log.name);
    // A backup may have other partitions from before a growth.
    if (known === undefined || (known.id === log.id && known.count < log.count)) this.#byName.set(log.name, log);
  }

  /** Gives a partition its place. Other entries stay as they are. */
  placed(entry: CatalogEntry): CatalogEntry {
    const { name = '', index = 0 } = parsePartition(entry.log.name) ?? {};
    const partitioned = this.#byName.get(name);
    if (partitioned === undefined || index >= partitioned.count) return entry;
    const restored = this.#partitions.get(entry.log.name);
    const place = placeIn(partitioned, index, restored);
    return { ...entry, log: { ...entry.log, partition: restored ? endedAt(place, restored.nextOffset) : place } };
  }

  get content(): CatalogContent {
    return [...this.#byName.values()]
      .flatMap(partitionedRecords)
      .flatMap((operation) => (operation.kind === 'put' ? [[operation.key, operation.value] as const] : []));
  }

  warnings(entries: readonly CatalogEntry[]): readonly string[] {
    return [...this.#missing(entries), ...this.#shortened()];
  }

  /** Elsewhere, a short copy lacks only the newest records of its keys. */
  #shortened(): readonly string[] {
    return [...this.#partitions.values()].flatMap(({ name, generationEnds, nextOffset }) => {
      const end = generationEnds.at(-1) ?? 0;
      if (nextOffset >= end) return [];
      return `"${name}" lacks the offsets ${nextOffset} to ${end - 1}, from before its log grew. Keys that have moved keep their later records, so they may have gaps, which a transform does not fill`;
    });
  }

  /** A partition without a source stays missing: an empty one would hide the loss. */
  #missing(entries: readonly CatalogEntry[]): readonly string[] {
    const restored = new Set(entries.map(({ log }) => log.name));
    return [...this.#byName.values()].flatMap(({ name, count }) => {
      const names = Array.from({ length: count }, (_, index) => partitionName(name, index));
      const missing = names.filter((each) => !restored.has(each));
      if (missing.length === 0) return [];
      return `"${name}" lacks ${missing.length} of its ${count} partitions. To use its name, create them again, as in \`commitlog log create ${missing[0]}\``;
    });
  }
}
