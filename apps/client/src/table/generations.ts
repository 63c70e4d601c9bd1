import {
  generationOf,
  hasFinished,
  homesOf,
  laterPlacesOf,
  type PartitionLayout,
  type RecordPlace,
} from '@commitlog/api/client';
import { Changes } from '../waiting/changes.js';
import type { Row } from './rows.js';

/**
 * In a log that has grown, a record replaces the row of its key in a former partition. So all
 * partitions finish a generation before any of them applies a record of the next one. Waiting only
 * for ancestors is not enough, because an unordered growth has none.
 */
export class Generations {
  #layout: PartitionLayout | undefined;
  /** By partition: the records before this offset are applied. */
  readonly #offsets: number[] = [];
  readonly #changes = new Changes();
  /** The number of generations that all partitions have finished. */
  #finished = 0;

  /** @param layout absent for a log without partitions */
  constructor(layout: PartitionLayout | undefined) {
    this.#layout = layout;
  }

  get hasGrown(): boolean {
    return this.#layout?.partitioning.earlierCounts !== undefined;
  }

  get isWaiting(): boolean {
    return this.#finished < (this.#layout?.partitioning.earlierCounts?.length ?? 0);
  }

  update(layout: PartitionLayout | undefined): void {
    this.#layout = layout;
    this.#advance();
  }

  reached(partition: number, offset: number): void {
    this.#offsets[partition] = offset;
    this.#advance();
  }

  /** Resolves when the batch at this offset may be applied, or after an abort and {@link wake}. */
  async turnOf(partition: number, offset: number, signal: AbortSignal): Promise<void> {
    this.reached(partition, offset);
    while (this.generationOf({ partition, offset }) > this.#finished && !signal.aborted) await this.#changes.next();
  }

  wake(): void {
    this.#changes.notify();
  }

  /** The partition of a key in each generation. */
  homesOf(key: Uint8Array): readonly number[] {
    return this.#layout === undefined ? [0] : homesOf(key, this.#layout.partitioning);
  }

  /** The rows in other partitions that a record replaces. */
  replacedBy(
    key: Uint8Array,
    record: RecordPlace,
    rowIn: (partition: number) => RecordPlace | undefined,
  ): readonly RecordPlace[] {
    const generation = this.generationOf(record);
    const homes = generation === 0 ? [] : this.homesOf(key);
    if (homes[generation] !== record.partition) return [];
    const rows = homes.slice(0, generation).flatMap((home) => rowIn(home) ?? []);
    return rows.filter((row) => this.generationOf(row) < generation);
  }

  /** Where the newer records of a row's key begin in other partitions. */
  laterPlacesOf(key: Uint8Array, row: Row): readonly RecordPlace[] {
    return this.hasGrown ? laterPlacesOf(key, row, this.#layout!) : [];
  }

  generationOf(place: RecordPlace): number {
    return generationOf(place, this.#layout!);
  }

  #advance(): void {
    const isFinished = (generationEnds: readonly number[], partition: number): boolean =>
      hasFinished(this.#finished, { offset: this.#offsets[partition] ?? 0, generationEnds });
    while (this.isWaiting && this.#layout!.generationEnds.every(isFinished)) {
      this.#finished += 1;
      this.wake();
    }
  }
}
