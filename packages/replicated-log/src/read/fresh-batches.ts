import { Buffer } from 'node:buffer';
import type { Slice } from '@commitlog/log';
import type { Entry, Index } from '@commitlog/raft';
import { batchTypes, typeOf } from '@commitlog/record';
import { bufferOf } from '@commitlog/runtime';

/** With more bytes than this, the fixed cost of a read from the disk does not matter. */
const bytesMax = 256 * 1024;
/** Each small copy can keep a block of the buffer pool in memory. */
const copiesMax = 16;

/**
 * Passes newly applied batches to one reader that follows the log. A read from the disk would wait
 * in the thread pool, behind the syncs of all logs. A reader that falls behind reads from the disk
 * until it has reached the end again.
 */
export class FreshBatches {
  readonly #bytesMax: number;
  #copies: Buffer[] = [];
  #bytes = 0;
  /** The index after the copied batches; `undefined` while the reader is behind. */
  #next: Index | undefined;

  /** @param maxBytes the reader's limit for one slice */
  constructor(maxBytes: number = bytesMax) {
    this.#bytesMax = Math.min(maxBytes, bytesMax);
  }

  /** The reader has read everything before `index`, which is not applied yet. */
  waitAt(index: Index): void {
    this.#restart(index);
  }

  /** The reader continues elsewhere. */
  drop(): void {
    this.#restart(undefined);
  }

  /** Copies entries that were just applied, if they are the reader's next ones and fit. */
  add(entries: readonly Entry[]): void {
    if (this.#next === undefined) return;
    const batches: Uint8Array[] = [];
    for (const { data } of entries) {
      // The copies of a compaction would send every reader to the disk.
      if (typeOf(bufferOf(data)) === batchTypes.kept) continue;
      batches.push(data);
      this.#bytes += data.length;
    }
    this.#next += entries.length;
    // Raft's own entries and snapshots leave gaps.
    const isConsecutive = entries.at(-1)?.index === this.#next - 1;
    if (!isConsecutive || this.#bytes > this.#bytesMax || this.#copies.length >= copiesMax) this.drop();
    else if (batches.length > 0) this.#copies.push(Buffer.concat(batches));
  }

  /**
   * Removes and returns the reader's next batches.
   *
   * @returns `undefined` unless they end at `throughIndex`. The reader then uses the disk
   */
  take(throughIndex: Index): Slice | undefined {
    const copies = this.#copies;
    const index = throughIndex + 1;
    const isComplete = this.#next === index && copies.length > 0;
    this.#restart(isComplete ? index : undefined);
    if (!isComplete) return undefined;
    return { bytes: copies.length === 1 ? copies[0]! : Buffer.concat(copies), next: { index } };
  }

  #restart(next: Index | undefined): void {
    this.#copies = [];
    this.#bytes = 0;
    this.#next = next;
  }
}
