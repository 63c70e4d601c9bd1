import { Buffer } from 'node:buffer';
import { headerBytes } from '@commitlog/record';
import type { OpenFile } from '@commitlog/runtime';
import type { WriteWay } from './cache-policy.js';
import { blockEnd, DirectWriter } from './direct-writer.js';
import type { LogDirectory } from './directory.js';
import type { SyncedMark } from './format/synced.js';
import { JournaledSegment } from './journal/journaled-segment.js';
import { reclaim } from './reclaim.js';
import type { Segment, SegmentHome } from './segment.js';

/** The padding is at most this long, and a quarter of the file. */
const paddingBytesMax = 64 * 1024;
/** Padding is written only if this many groups of the current size fit into it. */
const groupsMin = 4;

const zeros = Buffer.alloc(paddingBytesMax);

/**
 * The file of the active segment, open for writing.
 *
 * While groups are short, it has **padding** after its last batch: zeros, which the next groups
 * overwrite. A sync that does not make the file longer is faster, because the file system need not
 * store a new length. With long groups that would not outweigh writing every byte twice. The
 * padding is cut off when the file is closed. After a kill the next start does it, as with a torn
 * write.
 */
export class ActiveFile {
  readonly #directory: LogDirectory;
  readonly #segment: Segment;
  readonly #file: OpenFile;
  readonly #direct: DirectWriter;
  readonly #journaled: JournaledSegment | undefined;
  #paddingEnd = 0;
  /** Set once the disk had no space for the padding. */
  #isPaddingRefused = false;
  /** Where to cut off the part of the refused padding that was written. */
  #cutAt: number | undefined;

  /** @param onFlushed called when batches that only the journal had are synced in the file */
  constructor({ directory, journal: log }: SegmentHome, segment: Segment, file: OpenFile, onFlushed: () => void) {
    const durableEnd = (): SyncedMark => segment.durableEnd;
    this.#journaled = log && new JournaledSegment(segment, { log, directory, file, durableEnd, onFlushed });
    this.#directory = directory;
    this.#segment = segment;
    this.#file = file;
    this.#direct = new DirectWriter(directory, segment.file, file);
  }

  /** See `JournaledSegment.syncedEnd`. */
  get syncedEnd(): SyncedMark | undefined {
    return this.#journaled?.syncedEnd;
  }

  /**
   * Writes a group after the last batch.
   *
   * @param bytes its size
   * @param way the preferred one: a group is cached where a direct write is not possible
   * @returns a promise only if the write has not ended yet
   */
  write(batches: readonly Buffer[], bytes: number, way: WriteWay): Promise<void> | undefined {
    if (way === 'direct' && this.#direct.isPossible) return this.#writeDirect(batches, bytes);
    if (this.#direct.isEndUncached) return this.#writeAfterDirect(batches, bytes);
    this.#writeCached(batches, bytes);
    return undefined;
  }

  async #writeDirect(batches: readonly Buffer[], bytes: number): Promise<void> {
    const { bytes: position } = this.#segment;
    // The zeros in the last block count as padding. A refused write may leave zeros, too.
    this.#paddingEnd = Math.max(this.#paddingEnd, blockEnd(position + bytes));
    const isWritten = await this.#direct.write(batches, bytes, position);
    this.#directory.fence.check();
    if (!isWritten) await this.#writeAfterDirect(batches, bytes);
  }

  async #writeAfterDirect(batches: readonly Buffer[], bytes: number): Promise<void> {
    await this.#direct.cacheEnd(this.#segment.bytes);
    this.#writeCached(batches, bytes);
  }

  #writeCached(batches: readonly Buffer[], bytes: number): void {
    const { bytes: position, file: name } = this.#segment;
    const end = position + bytes;
    const padding = Math.min(paddingBytesMax, Math.floor(end / 4));
    if (end > this.#paddingEnd && bytes * groupsMin <= padding && !this.#isPaddingRefused) {
      try {
        this.#directory.write(this.#file, name, [...batches, zeros.subarray(0, padding)], position);
        this.#paddingEnd = end + padding;
        return;
      } catch {
        // The disk may have space for the batches alone.
        this.#isPaddingRefused = true;
        this.#cutAt = end;
      }
    }
    this.#directory.write(this.#file, name, batches, position);
  }

  /** Makes the group durable that was just written. The journal gets no padding. */
  commit(batches: readonly Buffer[], bytes: number): Promise<void> {
    if (this.#journaled === undefined || this.#cutAt !== undefined) return this.sync();
    return this.#journaled.commit(batches, bytes, this.#segment.bytes);
  }

  async sync(): Promise<void> {
    const end = this.#cutAt;
    this.#cutAt = undefined;
    // Others may need the space more urgently.
    if (end !== undefined) await reclaim(() => this.#file.resize(end));
    await (this.#journaled?.sync() ?? this.#directory.sync(this.#file, this.#segment.file));
  }

  /** Syncs the batches that are durable only in the journal. */
  async flush(): Promise<void> {
    await this.#journaled?.flush();
  }

  /** Whether nothing of a refused group was stored. */
  async isUntouched(): Promise<boolean> {
    const next = Buffer.alloc(headerBytes);
    await this.#file.read(next, this.#segment.bytes);
    return next.every((byte) => byte === 0);
  }

  /** Cuts off everything after the last batch. */
  async cut(): Promise<void> {
    this.#paddingEnd = 0;
    this.#cutAt = undefined;
    await this.#file.resize(this.#segment.bytes);
  }

  async close(): Promise<void> {
    // After a failed sync nothing may change any more.
    const isCut = this.#paddingEnd > this.#segment.bytes && this.#directory.fence.error === undefined;
    if (isCut) await reclaim(() => this.cut());
    try {
      await this.#journaled?.close();
    } finally {
      await this.#file.close();
    }
  }
}
