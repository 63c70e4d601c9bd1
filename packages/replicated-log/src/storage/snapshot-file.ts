import { Buffer } from 'node:buffer';
import type { SnapshotMeta } from '@commitlog/raft';
import { type Files, removeIfThere, unpooled } from '@commitlog/runtime';
import { SideFile } from './side-file.js';

/** A snapshot and its content: the state that is derived from the log up to its index. */
export interface Snapshot {
  readonly meta: SnapshotMeta;
  readonly data: Buffer;
}

/**
 * The newest snapshot, in memory and in a file: the length of its description (u32, little-endian),
 * the description as JSON, and its bytes.
 */
export class SnapshotFile {
  readonly #file: SideFile;
  #stored: Snapshot | null = null;
  #held: Snapshot | null = null;

  private constructor(file: SideFile) {
    this.#file = file;
  }

  /** If the file is missing or damaged, there is no newest snapshot. */
  static async open(directory: string, files: Files): Promise<SnapshotFile> {
    const opened = new SnapshotFile(new SideFile(directory, 'SNAPSHOT', files));
    const content = await opened.#file.load();
    if (content !== undefined) {
      const dataAt = 4 + content.readUInt32LE(0);
      const meta = JSON.parse(content.toString('utf8', 4, dataAt)) as SnapshotMeta;
      opened.#stored = { meta, data: content.subarray(dataAt) };
    }
    return opened;
  }

  /** Removes what a crash has left of a snapshot. It may occupy the space of the reserve. */
  static async removeUnfinished(directory: string, files: Files): Promise<void> {
    await removeIfThere(files, `${directory}/SNAPSHOT.new`);
  }

  get path(): string {
    return this.#file.path;
  }

  /** Whether the file exists, and was unreadable when it was opened. */
  async isDamaged(): Promise<boolean> {
    return this.#stored === null && (await this.#file.exists());
  }

  get newest(): Snapshot | null {
    return this.#held ?? this.#stored;
  }

  /** The snapshot in the file. */
  get stored(): Snapshot | null {
    return this.#stored;
  }

  /** Makes a snapshot the newest until the process ends, if the disk has no space for it. */
  hold(snapshot: Snapshot): void {
    this.#held = withOwnMemory(snapshot);
  }

  /** Makes a snapshot the newest. */
  async save(snapshot: Snapshot): Promise<void> {
    const described = Buffer.from(JSON.stringify(snapshot.meta));
    const length = Buffer.alloc(4);
    length.writeUInt32LE(described.length);
    await this.#file.save(Buffer.concat([length, described, snapshot.data]));
    this.#stored = withOwnMemory(snapshot);
    this.#held = null;
  }
}

/** Each group keeps its newest snapshot, and most snapshots are small enough for the pool. */
function withOwnMemory({ meta, data }: Snapshot): Snapshot {
  return { meta, data: unpooled(data) };
}
