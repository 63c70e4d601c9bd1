import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { isNoSpace } from '@commitlog/log';
import { RaftError } from '@commitlog/raft';
import { type Files, readIfThere, removeIfThere, replaceFile } from '@commitlog/runtime';

const headerBytes = 8;

/**
 * A small file next to the log, replaced as a whole. Little-endian: u32 CRC-32 of all bytes after
 * it, u32 version of the content, and the content.
 */
export class SideFile {
  readonly path: string;
  readonly #files: Files;
  readonly #versionMax: number;

  /** @param versionMax the highest version of the content that the caller can read */
  constructor(directory: string, name: string, files: Files, versionMax = 1) {
    this.path = `${directory}/${name}`;
    this.#files = files;
    this.#versionMax = versionMax;
  }

  /**
   * Returns the content that was saved last; `undefined` if there is no file, or its checksum is
   * wrong.
   *
   * @throws RaftError `ERR_RAFT_STORAGE` if its version is above `versionMax`, because a later
   * release wrote it
   */
  async load(): Promise<Buffer | undefined> {
    const bytes = await readWhole(this.#files, this.path);
    if (bytes === undefined || bytes.length < headerBytes) return undefined;
    if (crc32(bytes.subarray(4)) !== bytes.readUInt32LE(0)) return undefined;
    const found = bytes.readUInt32LE(4);
    if (found >= 1 && found <= this.#versionMax) return bytes.subarray(headerBytes);
    const message = `${this.path} has version ${found}, and this release reads versions up to ${this.#versionMax}: start the release that wrote it, or a later one`;
    throw new RaftError('ERR_RAFT_STORAGE', message);
  }

  /** Whether there is a file, intact or not. */
  async exists(): Promise<boolean> {
    return (await readWhole(this.#files, this.path)) !== undefined;
  }

  /** Replaces the content durably. After a crash, the file has the old content or the new one. */
  async save(content: Uint8Array, version = 1): Promise<void> {
    const header = Buffer.alloc(headerBytes);
    header.writeUInt32LE(version, 4);
    header.writeUInt32LE(crc32(content, crc32(header.subarray(4))), 0);
    await replaceFile(this.#files, { path: this.path, text: Buffer.concat([header, content]) });
  }
}

/** Returns a file's bytes; `undefined` if there is no file. */
export async function readWhole(files: Files, path: string): Promise<Buffer | undefined> {
  return await readIfThere(files, path, async (file) => {
    const bytes = Buffer.alloc(await file.size());
    return bytes.subarray(0, await file.read(bytes, 0));
  });
}

/**
 * Creates a file and syncs its bytes, but not its name. If there is not enough space, the file is
 * removed.
 */
export async function writeNew(files: Files, path: string, buffers: readonly Uint8Array[]): Promise<void> {
  const file = await files.open(path, 'create');
  try {
    file.write(buffers, 0);
    await file.sync();
  } catch (error) {
    if (isNoSpace(error)) await removeIfThere(files, path);
    throw error;
  } finally {
    await file.close();
  }
}
