import type { OpenFile } from '@commitlog/runtime';
import type { LogDirectory } from './directory.js';
import { decodeSlot, encodeSlot, type SyncedMark, slotBytes, slotDistance } from './format/synced.js';
import { names } from './layout.js';
import { letGo } from './reclaim.js';

/** A mark as stored in the file. */
export interface NumberedMark extends SyncedMark {
  readonly sequence: number;
}

/**
 * The file that stores how far the log was synced. Writing a mark only copies it into the page
 * cache; it is durable after `sync`.
 *
 * One slot is always durable and is not modified. The other one is rewritten with every new mark,
 * and becomes the durable one when it is synced. So a power cut during a write leaves the older
 * mark intact.
 */
export class SyncedFile {
  readonly #directory: LogDirectory;
  /** `undefined` while the log rests. */
  #file: OpenFile | undefined;
  #opening: Promise<OpenFile> | undefined;
  #sequence: number;
  /** The slot that is not known to be durable, 0 or 1. */
  #scratchSlot = 1;
  #latest: SyncedMark;
  /** The mark in the durable slot. */
  #durable: SyncedMark;
  #syncing: Promise<void> | undefined;

  private constructor(directory: LogDirectory, file: OpenFile, sequence: number, mark: SyncedMark) {
    this.#directory = directory;
    this.#file = file;
    this.#sequence = sequence;
    this.#latest = mark;
    this.#durable = mark;
  }

  /** Creates the file without syncing its name. */
  static async create(directory: LogDirectory, mark: SyncedMark, sequence = 1): Promise<void> {
    await directory.replaceWith(names.synced, SyncedFile.contentOf(mark, sequence));
  }

  /** The bytes of a new file. */
  static contentOf(mark: SyncedMark, sequence: number): Buffer {
    const bytes = Buffer.alloc(slotDistance + slotBytes);
    // Twice, so that one damaged slot does not lose the mark.
    for (const at of [0, slotDistance]) encodeSlot({ sequence, ...mark }).copy(bytes, at);
    return bytes;
  }

  /**
   * Creates a new file with the newest mark, and opens it. The content that a killed process left
   * may be in the page cache only. If it were overwritten in place, a power cut could tear it. Then
   * an older mark would apply, and intact batches after it would count as torn.
   *
   * @param newest the result of `read`, or a mark that is known to follow it
   */
  static async open(directory: LogDirectory, newest: NumberedMark): Promise<SyncedFile> {
    const { segmentId, position, end } = newest;
    const sequence = newest.sequence + 1;
    await SyncedFile.create(directory, { segmentId, position, end }, sequence);
    await directory.syncNames();
    const file = await directory.open(names.synced, 'write');
    return new SyncedFile(directory, file, sequence, { segmentId, position, end });
  }

  /**
   * Reads the newest mark. Returns `undefined` if the file is missing or both slots are damaged.
   */
  static async read(directory: LogDirectory): Promise<NumberedMark | undefined> {
    const bytes = await directory.readAround(names.synced);
    if (bytes === undefined) return undefined;
    const slots = [decodeSlot(bytes), decodeSlot(bytes.subarray(slotDistance))].filter((slot) => slot !== undefined);
    const [newest] = slots.sort((a, b) => b.sequence - a.sequence);
    return newest;
  }

  /** The newest mark that is in the file, or that the next sync will write. */
  get latest(): SyncedMark {
    return this.#latest;
  }

  /** Whether the file is open. A mark that is written to a closed file waits for the next sync. */
  get isOpen(): boolean {
    return this.#file !== undefined;
  }

  /** Opens the file again after {@link rest}. */
  async wake(): Promise<OpenFile> {
    if (this.#file !== undefined) return this.#file;
    // A group and a sync in the background may both need it.
    this.#opening ??= this.#directory.open(names.synced, 'write');
    try {
      this.#file = await this.#opening;
      return this.#file;
    } finally {
      this.#opening = undefined;
    }
  }

  /** Makes the latest mark durable, and closes the file. The next sync of another mark opens it. */
  async rest(): Promise<void> {
    await this.sync();
    const file = this.#file;
    this.#file = undefined;
    await letGo(file);
  }

  /** Stores a new mark. */
  write(mark: SyncedMark): void {
    // Bytes that change during a sync may reach the disk partially, so the mark waits for the next
    // write.
    if (this.#syncing === undefined && this.#file !== undefined) this.#writeSlot(this.#file, mark);
    this.#latest = mark;
  }

  /** Makes the latest mark durable, or a later one. */
  async sync(): Promise<void> {
    // A sync in progress may have begun before that mark was written.
    await this.#syncing;
    if (this.#latest === this.#durable) return;
    this.#syncing ??= this.#syncSlot().finally(() => {
      this.#syncing = undefined;
    });
    await this.#syncing;
  }

  /** Makes a mark durable in both slots, so that no older one is left. */
  async syncBoth(mark: SyncedMark): Promise<void> {
    for (let slot = 0; slot < 2; slot += 1) {
      this.write({ ...mark });
      await this.sync();
    }
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  async #syncSlot(): Promise<void> {
    const file = this.#file ?? (await this.wake());
    const mark = this.#latest;
    this.#writeSlot(file, mark);
    await this.#directory.sync(file, names.synced);
    this.#scratchSlot = 1 - this.#scratchSlot;
    this.#durable = mark;
  }

  #writeSlot(file: OpenFile, { segmentId, position, end }: SyncedMark): void {
    this.#sequence += 1;
    const bytes = encodeSlot({ sequence: this.#sequence, segmentId, position, end });
    try {
      this.#directory.write(file, names.synced, [bytes], this.#scratchSlot * slotDistance);
    } catch (error) {
      // The content of that slot is unknown. The next write replaces it.
      this.#latest = this.#durable;
      throw error;
    }
  }
}
