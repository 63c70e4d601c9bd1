import { Buffer } from 'node:buffer';
import { RaftError, type SnapshotMeta } from '@commitlog/raft';
import { bufferOf, type Files, type OpenFile, removeIfThere } from '@commitlog/runtime';
import type { Reserve } from './reserve.js';

/** Part of the reserve for the installation of the snapshot. */
const leftBytes = 128 * 1024;

/**
 * A snapshot that arrives in parts. The parts are in memory. A file with the same content reserves
 * the disk space: without enough space a part is refused, and the complete snapshot can be
 * installed even if the disk is full when the last part arrives.
 */
export class StagedSnapshot {
  readonly #files: Files;
  readonly #reserve: Reserve;
  readonly #path: string;
  #file: OpenFile | undefined;
  #id: string | undefined;
  #parts: Buffer[] = [];
  #bytes = 0;

  constructor(directory: string, files: Files, reserve: Reserve) {
    this.#files = files;
    this.#reserve = reserve;
    this.#path = `${directory}/STAGED`;
  }

  /**
   * Adds the next part. `offset` 0 starts a new snapshot. On a full disk this uses the reserve,
   * because a snapshot may be what frees space. If a part finds no space, the earlier ones are
   * discarded, as Raft expects.
   */
  async add({ id }: SnapshotMeta, offset: number, data: Uint8Array): Promise<void> {
    if (offset === 0) {
      await this.clear();
      this.#file = await this.#reserve.spend(() => this.#files.open(this.#path, 'create'));
      this.#id = id;
    }
    const file = this.#file;
    if (file === undefined) return;
    const part = bufferOf(data);
    try {
      await this.#reserve.spend(async () => {
        file.write([part], this.#bytes);
        await file.sync();
      }, leftBytes);
    } catch (error) {
      await this.clear().catch(() => {});
      // Before another program takes the space.
      await this.#reserve.fill().catch(() => {});
      throw error;
    }
    this.#parts.push(part);
    this.#bytes += part.length;
  }

  /**
   * Returns the complete snapshot, and frees its disk space.
   *
   * @throws RaftError `ERR_RAFT_STORAGE` if another snapshot was staged
   */
  async take(id: string): Promise<Buffer> {
    if (this.#id !== id) throw new RaftError('ERR_RAFT_STORAGE', `snapshot ${id} was never staged`);
    const whole = Buffer.concat(this.#parts);
    await this.clear();
    return whole;
  }

  /** Discards staged parts, including those of a previous process. */
  async clear(): Promise<void> {
    await this.close();
    await removeIfThere(this.#files, this.#path);
  }

  /** Discards the parts in memory. The next start removes the file. */
  async close(): Promise<void> {
    const file = this.#file;
    [this.#file, this.#id, this.#parts, this.#bytes] = [undefined, undefined, [], 0];
    await file?.close();
  }
}
