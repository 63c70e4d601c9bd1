import { LogError } from '@commitlog/log';
import type { StorageOperation } from '@commitlog/raft';
import type { DiskBudget, DiskPlace } from '@commitlog/replicated-log';
import { bufferOf } from '@commitlog/runtime';
import { isEssentialBatch } from '../command-batch.js';

/** With less room for data than this, or than a segment if that is smaller, the disk is full. */
const roomBytesMax = 2 * 1024 * 1024;
/** A state may be longer than estimated. */
const stateFactor = 1.25;
/** For the files that describe the log and the snapshot, and for partly filled blocks. */
const spareBytes = 64 * 1024;

/**
 * Has the disk's budget keep space for the next state, because only its snapshot frees the space of
 * the log. Data may take the rest.
 */
export class SnapshotSpace {
  readonly #place: DiskPlace;
  readonly #budget: DiskBudget;
  readonly #bytesMin: number;
  /** Room at the last check, without the data since then. */
  #bytes = Number.POSITIVE_INFINITY;

  constructor(place: DiskPlace, segmentBytes: number, budget: DiskBudget) {
    this.#place = place;
    this.#budget = budget;
    this.#bytesMin = Math.min(segmentBytes, roomBytesMax);
  }

  /**
   * Returns whether there is room for data. Call this at intervals.
   *
   * @param stateBytes estimated size of the next state
   * @param writtenBytes the part of it that is already on the disk
   */
  async check(stateBytes: number, writtenBytes: number): Promise<boolean> {
    const keptBytes = Math.max(0, stateFactor * stateBytes - writtenBytes) + spareBytes;
    this.#bytes = await this.#budget.keepFree(keptBytes, this.#place);
    return this.#bytes >= this.#bytesMin;
  }

  /** The free space that the next state does not need. */
  get bytes(): number {
    return Math.max(0, this.#bytes);
  }

  /** @throws LogError `no-space` if the operation has more data than there is room for */
  take(operation: StorageOperation): void {
    if (operation.kind !== 'persist') return;
    let bytes = 0;
    for (const { type, data } of operation.entries) {
      if (type === 'data' && !isEssentialBatch(bufferOf(data))) bytes += data.byteLength;
    }
    if (bytes === 0) return;
    if (bytes > this.#bytes) {
      throw new LogError('no-space', 'the disk has only room for the next snapshot: free some space');
    }
    this.#bytes -= bytes;
  }
}
