import { partitionName } from '@commitlog/api';
import type { CatalogEntry, PartitionedLog } from '../records/catalog-types.js';
import { parsePartition, partitionedRecords, placeIn } from '../records/partitioned-records.js';

export type CatalogContent = readonly (readonly [key: string, value: Uint8Array])[];

/**
 * The partitioned logs of a restore. Their partitions are found by name, because a backup may have
 * copied some of them before their adoption.
 */
export class RestoredPartitions {
  readonly #byName: Map<string, PartitionedLog> = new Map();

  /** @param log with its new id */
  add(log: PartitionedLog): void {
    if (!this.#byName.has(log.name)) this.#byName.set(log.name, log);
  }

  /** Gives a partition its place. Other entries stay as they are. */
  placed(entry: CatalogEntry): CatalogEntry {
    const { name = '', index = 0 } = parsePartition(entry.log.name) ?? {};
    const partitioned = this.#byName.get(name);
    if (partitioned === undefined || index >= partitioned.count) return entry;
    return { ...entry, log: { ...entry.log, partition: placeIn(partitioned, index) } };
  }

  get content(): CatalogContent {
    return [...this.#byName.values()]
      .flatMap(partitionedRecords)
      .flatMap((operation) => (operation.kind === 'put' ? [[operation.key, operation.value] as const] : []));
  }

  /** A partition without a source stays missing: an empty one would hide the loss. */
  warnings(entries: readonly CatalogEntry[]): readonly string[] {
    const restored = new Set(entries.map(({ log }) => log.name));
    return [...this.#byName.values()].flatMap(({ name, count }) => {
      const names = Array.from({ length: count }, (_, index) => partitionName(name, index));
      const missing = names.filter((each) => !restored.has(each));
      if (missing.length === 0) return [];
      return `"${name}" lacks ${missing.length} of its ${count} partitions. To use its name, create them again, as in \`commitlog log create ${missing[0]}\``;
    });
  }
}
