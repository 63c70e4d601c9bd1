import { countsOf, type RecordPlace } from '@commitlog/api/client';
import { isLocalTombstone, isTombstone, type RecordView } from '@commitlog/record';
import type { CommitlogError } from '../errors.js';
import type { RowChange } from './change-feed.js';
import { Generations } from './generations.js';
import { HeldKeys } from './held-keys.js';
import { bytesOfKey, ShownRows } from './rows.js';
import type { OpenLogs } from './table-logs.js';
import { TablePartition, type TablePartitionComponents } from './table-partition.js';
import { type Deletion, Tombstones } from './tombstones.js';

export interface TableLimits {
  /** For the current rows. */
  readonly maxBytes: number;
  /**
   * For rows that later records may replace or delete. The partitions take at most twice that, and
   * remembered tombstones once more.
   */
  readonly spareBytes: number;
}

export interface TableSourceComponents
  extends Pick<TablePartitionComponents, 'clock' | 'random' | 'onError' | 'onOutdated'> {
  /** Called once all partitions have loaded, for each row that is shown from then on. */
  readonly onChange: (change: RowChange) => void;
  /** A batch was read, or a partition has caught up. */
  readonly onProgress: () => void;
}

/** The content of a table from one log or partitioned log. A new log with its name gets another. */
export class TableSource {
  logs: OpenLogs;
  readonly partitions: TablePartition[] = [];
  readonly generations: Generations;
  /** `undefined` until all partitions have loaded. */
  shown: ShownRows | undefined;
  /** Size of the rows. Of a partition that loads again, only the new ones count. */
  bytes = 0;
  readonly held: HeldKeys = new HeldKeys({
    catchUp: (partition) => this.partitions[partition]!.catchUp(),
    onRelease: (keys, partition) => {
      if (this.#stop.signal.aborted) return;
      for (const key of keys) this.#changed(key, partition);
      this.#progressed(0);
    },
  });
  readonly #limits: TableLimits;
  readonly #stop = new AbortController();
  readonly #with: TableSourceComponents;
  readonly #tombstones = new Tombstones();
  /** By partition: a trim has removed the records before `offset`, the last of `generation`. */
  readonly #trims: { readonly offset: number; readonly generation: number }[] = [];
  /** Whether a trim has reached another generation since the rows were compared with the trims. */
  #mustCheckRows = false;

  constructor(limits: TableLimits, logs: OpenLogs, components: TableSourceComponents) {
    this.#limits = limits;
    this.logs = logs;
    this.#with = components;
    this.generations = new Generations(logs.layout);
  }

  get isTooLarge(): boolean {
    const { maxBytes } = this.#limits;
    return this.bytes > maxBytes && this.partitions.reduce((sum, each) => sum + each.currentBytes, 0) > maxBytes;
  }

  get problem(): CommitlogError | undefined {
    return this.partitions.find(({ problem }) => problem !== undefined)?.problem;
  }

  /**
   * The partitions that a write of a key must clear. After a deletion, those are all with a row.
   * After a value, only those whose row or tombstone hides it, because a copy of the log would take
   * a local tombstone for a deletion.
   */
  partitionsOf(key: string, own: number): readonly number[] {
    const rows = this.shown?.allOf(key) ?? [];
    const value = rows.find(({ partition }) => partition === own);
    const isHidden = value !== undefined && this.#tombstones.hides(key, value);
    const rivals = rows.filter(({ timeMs }) => timeMs >= (value?.timeMs ?? 0));
    return [...rivals, ...(isHidden ? [this.#tombstones.get(key)!] : [])].map(({ partition }) => partition);
  }

  start(): void {
    this.#addPartitions();
    const { signal } = this.#stop;
    this.logs
      .follow?.({ signal, isWaiting: () => this.generations.isWaiting, onChange: (logs) => this.#update(logs) })
      .catch(() => {
        // Opening the log again shows the error.
        if (!signal.aborted) this.#with.onOutdated();
      });
  }

  stop(): void {
    this.#stop.abort();
    for (const partition of this.partitions) partition.stop();
    this.generations.wake();
  }

  get #areAllLoaded(): boolean {
    return this.partitions.every(({ isLoaded }) => isLoaded);
  }

  #update(logs: OpenLogs): void {
    const counts = countsOf(logs.layout!.partitioning).filter((count) => count >= this.partitions.length);
    // Keys have also moved to known partitions, whose records may be applied already.
    if (counts.some((count, at) => count % (counts[at - 1] ?? 1) !== 0)) {
      this.#with.onOutdated();
      return;
    }
    this.logs = logs;
    this.generations.update(logs.layout);
    this.#addPartitions();
  }

  #addPartitions(): void {
    const { maxBytes, spareBytes } = this.#limits;
    const { partitions, generations } = this;
    for (const log of this.logs.logs.slice(partitions.length)) {
      const index = partitions.length;
      const partition = new TablePartition(index, {
        ...{ ...this.#with, log, generations },
        // Each partition keeps a share, so that it advances while others fill the room.
        hasRoomFor: (bytes) => this.bytes <= maxBytes + spareBytes || bytes <= spareBytes / partitions.length,
        beforeRecord: (key, record, timeMs) =>
          this.#noteTombstone(key, record, { partition: index, offset: record.offset, timeMs }),
        afterRecord: (key, record) => this.#replace(key, record, index),
        onTrimmed: (offset) => this.#noteTrim(index, offset),
        onChange: (key) => this.#changed(key, index),
        onProgress: (addedBytes) => this.#progressed(addedBytes),
      });
      partitions.push(partition);
      partition.start(this.shown !== undefined);
    }
  }

  /** This comes before the record's own row, so that no older value is shown in between. */
  #noteTombstone(key: string, record: RecordView, place: Deletion): void {
    if (this.logs.logs.length === 1) return;
    if (isLocalTombstone(record)) this.#hold(key, record.key!, place.partition);
    const earlier = this.#tombstones.get(key);
    if (earlier !== undefined && this.#follows(record.key!, place, earlier)) this.#tombstones.delete(key);
    if (isTombstone(record) && !isLocalTombstone(record)) this.#tombstones.add(key, place);
  }

  #hold(key: string, bytes: Buffer, partition: number): void {
    const home = this.generations.homesOf(bytes).at(-1)!;
    // A steady stream of deletions must not keep the table from being shown.
    if (home === partition || (this.shown === undefined && this.#areAllLoaded)) return;
    this.shown?.spread(key);
    this.held.hold(this.shown && key, home);
  }

  /** Applies what a record means for the rows of other partitions. */
  #replace(key: string, record: RecordView, partition: number): void {
    const { generations } = this;
    if (generations.hasGrown) {
      const place = { partition, offset: record.offset };
      const rows = generations.replacedBy(record.key!, place, (home) => this.partitions[home]!.rowOf(key));
      for (const row of rows) this.bytes -= this.partitions[row.partition]!.drop(key);
    }
    // A partition that loads again reports only the keys of its own rows.
    if (isTombstone(record)) this.#changed(key, partition);
  }

  /** Whether the log itself orders two records of a key, so that their times do not matter. */
  #follows(key: Buffer, place: Deletion, earlier: Deletion): boolean {
    if (place.partition === earlier.partition) return place.offset > earlier.offset;
    const inHome = (home: number): Deletion | undefined => (home === earlier.partition ? earlier : undefined);
    return this.generations.hasGrown && this.generations.replacedBy(key, place, inHome).length > 0;
  }

  /** These rows would come back once the key's tombstone is forgotten. */
  #dropHidden(key: string): void {
    const rows = this.shown?.allOf(key) ?? this.partitions.flatMap((partition) => partition.rowOf(key) ?? []);
    for (const row of rows)
      if (this.#tombstones.hides(key, row)) this.bytes -= this.partitions[row.partition]!.drop(key);
  }

  #noteTrim(partition: number, offset: number): void {
    const generation = this.generations.generationOf({ partition, offset: offset - 1 });
    this.#mustCheckRows ||= generation > (this.#trims[partition]?.generation ?? 0);
    this.#trims[partition] = { offset, generation };
  }

  /** A trim may have removed newer records of these rows' keys from their later partitions. */
  #dropBeforeTrims(): void {
    this.#mustCheckRows = false;
    const isTrimmed = ({ partition, offset }: RecordPlace): boolean => (this.#trims[partition]?.offset ?? 0) > offset;
    for (const partition of this.partitions) {
      for (const [key, row] of partition.rows) {
        if (this.generations.laterPlacesOf(bytesOfKey(key)!, row).some(isTrimmed)) this.bytes -= partition.drop(key);
      }
    }
  }

  #changed(key: string, partition: number): void {
    if (this.shown === undefined || this.held.has(key)) return;
    const previous = this.shown.byKey.get(key);
    this.#with.onChange({ key, previous, row: this.shown.update(key, partition) });
  }

  #progressed(addedBytes: number): void {
    this.bytes += addedBytes;
    this.#tombstones.limit(this.#limits.spareBytes, (key) => this.#dropHidden(key));
    if (this.shown !== undefined || (this.held.isIdle && this.#areAllLoaded)) {
      if (this.#mustCheckRows) this.#dropBeforeTrims();
      this.shown ??= new ShownRows(this.partitions, this.#tombstones);
    }
    this.#with.onProgress();
  }
}
