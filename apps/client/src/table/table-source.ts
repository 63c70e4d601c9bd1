import type { CommitlogError } from '../errors.js';
import type { RowChange } from './change-feed.js';
import { ShownRows } from './rows.js';
import type { OpenLogs } from './table-logs.js';
import { TablePartition, type TablePartitionComponents } from './table-partition.js';

export interface TableLimits {
  /** For the current rows. */
  readonly maxBytes: number;
  /** For rows that later records may replace or delete. The partitions take at most twice that. */
  readonly spareBytes: number;
}

export interface TableSourceComponents extends Pick<TablePartitionComponents, 'clock' | 'random' | 'onError'> {
  /** Called once all partitions have loaded, for each row that is shown from then on. */
  readonly onChange: (change: RowChange) => void;
  /** A batch was read, or a partition has caught up. */
  readonly onProgress: () => void;
}

/** The content of a table from one log or partitioned log. A new log with its name gets another. */
export class TableSource {
  readonly logs: OpenLogs;
  readonly partitions: readonly TablePartition[];
  /** `undefined` until all partitions have loaded. */
  shown: ShownRows | undefined;
  /** Size of the rows. Of a partition that loads again, only the new ones count. */
  bytes = 0;
  readonly #limits: TableLimits;
  readonly #with: TableSourceComponents;

  constructor(limits: TableLimits, logs: OpenLogs, components: TableSourceComponents) {
    const { maxBytes, spareBytes } = limits;
    this.#limits = limits;
    this.logs = logs;
    this.#with = components;
    this.partitions = logs.logs.map(
      (log, index) =>
        new TablePartition(index, {
          ...{ ...components, log },
          // Each partition keeps a share, so that it advances while others fill the room.
          hasRoomFor: (bytes) => this.bytes <= maxBytes + spareBytes || bytes <= spareBytes / logs.logs.length,
          onChange: (key) => this.#changed(key, index),
          onProgress: (addedBytes) => this.#progressed(addedBytes),
        }),
    );
  }

  get isTooLarge(): boolean {
    const { maxBytes } = this.#limits;
    return this.bytes > maxBytes && this.partitions.reduce((sum, each) => sum + each.currentBytes, 0) > maxBytes;
  }

  get problem(): CommitlogError | undefined {
    return this.partitions.find(({ problem }) => problem !== undefined)?.problem;
  }

  start(): void {
    for (const partition of this.partitions) partition.start();
  }

  stop(): void {
    for (const partition of this.partitions) partition.stop();
  }

  #changed(key: string, partition: number): void {
    if (this.shown === undefined) return;
    const previous = this.shown.byKey.get(key);
    this.#with.onChange({ key, previous, row: this.shown.update(key, partition) });
  }

  #progressed(addedBytes: number): void {
    this.bytes += addedBytes;
    if (this.shown === undefined && this.partitions.every(({ isLoaded }) => isLoaded)) {
      this.shown = new ShownRows(this.partitions);
    }
    this.#with.onProgress();
  }
}
