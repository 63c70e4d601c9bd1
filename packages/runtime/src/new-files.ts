import { basename, dirname } from 'node:path';
import type { Files, Lock, OpenFile, OpenMode } from './files.js';

/**
 * Maximum number of files that are written at the same time. Each takes a file descriptor, and the
 * copy of an old log can have thousands of segments.
 */
const settlingMax = 16;

/**
 * Files of a directory that is being created. If that fails, the directory is created again from
 * the beginning. So no file needs to be on the disk before the end: all are kept in memory, where a
 * new log replaces and reads them many times, and `settle` writes and syncs each of them once. From
 * then on, each call goes to the disk.
 */
export class NewFiles implements Files {
  readonly #files: Files;
  readonly #durable: string;
  /** By absolute path, which has one spelling: on Windows, callers mix `/` and `\`. */
  readonly #made: Map<string, NewFile> = new Map();
  #isSettled = false;

  /** @param durable a directory above the new one, whose name is durable */
  constructor(files: Files, durable: string) {
    this.#files = files;
    this.#durable = durable;
  }

  /**
   * Writes the files to the disk. Open files may be changed meanwhile, but none may be opened,
   * created or renamed.
   *
   * @throws errors of the disk: then the directory cannot be used
   */
  async settle(): Promise<void> {
    const made = [...this.#made];
    for (let at = 0; at < made.length; at += settlingMax) {
      await Promise.all(made.slice(at, at + settlingMax).map(([path, file]) => file.settle(path, this.#files)));
    }
    const directories = new Set([...this.#made.keys()].map((path) => dirname(path)));
    await Promise.all([...directories].map((path) => this.#files.syncDirectory(path)));
    this.#isSettled = true;
    this.#made.clear();
  }

  async open(path: string, mode: OpenMode, permissions?: number): Promise<OpenFile> {
    if (this.#isSettled) return await this.#files.open(path, mode, permissions);
    let file = this.#made.get(this.absolute(path));
    if (mode === 'create') {
      if (file !== undefined) throw posixError('EEXIST', path);
      file = new NewFile(permissions);
      this.#made.set(this.absolute(path), file);
    }
    if (file === undefined) throw posixError('ENOENT', path);
    return file.open();
  }

  absolute(path: string): string {
    return this.#files.absolute(path);
  }

  async list(directory: string): Promise<string[]> {
    const names = await this.#files.list(directory);
    if (this.#isSettled) return names;
    const made = [...this.#made.keys()].filter((path) => dirname(path) === this.absolute(directory));
    return [...names, ...made.map((path) => basename(path))].sort();
  }

  makeDirectory(directory: string): Promise<void> {
    return this.#files.makeDirectory(directory, this.#durable);
  }

  async rename(from: string, to: string): Promise<void> {
    if (this.#isSettled) return await this.#files.rename(from, to);
    this.#made.set(this.absolute(to), this.#take(from));
  }

  async remove(path: string): Promise<void> {
    if (this.#isSettled) return await this.#files.remove(path);
    this.#take(path);
  }

  async syncDirectory(directory: string): Promise<void> {
    if (this.#isSettled) await this.#files.syncDirectory(directory);
  }

  async freeBytes(directory: string): Promise<number> {
    return (await this.#files.freeBytes?.(directory)) ?? Number.POSITIVE_INFINITY;
  }

  lock(directory: string): Promise<Lock> {
    return this.#files.lock(directory);
  }

  #take(path: string): NewFile {
    const file = this.#made.get(this.absolute(path));
    if (file === undefined) throw posixError('ENOENT', path);
    this.#made.delete(this.absolute(path));
    return file;
  }
}

/** A file in memory, until it is written to the disk. */
class NewFile {
  readonly #permissions: number | undefined;
  #bytes: Uint8Array = new Uint8Array(0);
  #onDisk: OpenFile | undefined;
  /** Number of callers that have it open. They share one file on the disk. */
  #users = 0;

  constructor(permissions: number | undefined) {
    this.#permissions = permissions;
  }

  open(): OpenFile {
    this.#users += 1;
    let isClosed = false;
    return {
      size: async () => (await this.#onDisk?.size()) ?? this.#bytes.length,
      permissions: async () => (await this.#onDisk?.permissions()) ?? this.#permissions ?? 0o666,
      read: async (into, position) => this.#onDisk?.read(into, position) ?? this.#read(into, position),
      write: (buffers, position) => {
        if (this.#onDisk === undefined) this.#write(buffers, position);
        else this.#onDisk.write(buffers, position);
      },
      writeDirect: async (buffers, position) => (await this.#onDisk?.writeDirect?.(buffers, position)) ?? false,
      resize: async (bytes) => {
        if (this.#onDisk === undefined) this.#resize(bytes);
        else await this.#onDisk.resize(bytes);
      },
      sync: async () => await this.#onDisk?.sync(),
      close: async () => {
        if (isClosed) return;
        isClosed = true;
        await this.#leave();
      },
    };
  }

  async settle(path: string, files: Files): Promise<void> {
    this.#users += 1;
    try {
      const file = await files.open(path, 'create', this.#permissions);
      this.#onDisk = file;
      file.write([this.#bytes], 0);
      this.#bytes = new Uint8Array(0);
      await file.sync();
    } finally {
      await this.#leave();
    }
  }

  async #leave(): Promise<void> {
    this.#users -= 1;
    if (this.#users === 0) await this.#onDisk?.close();
  }

  #read(into: Uint8Array, position: number): number {
    const found = this.#bytes.subarray(position, position + into.length);
    into.set(found);
    return found.length;
  }

  #write(buffers: readonly Uint8Array[], position: number): void {
    const end = buffers.reduce((sum, { length }) => sum + length, position);
    if (end > this.#bytes.length) this.#resize(end);
    let at = position;
    for (const buffer of buffers) {
      this.#bytes.set(buffer, at);
      at += buffer.length;
    }
  }

  #resize(length: number): void {
    const resized = new Uint8Array(length);
    resized.set(this.#bytes.subarray(0, length));
    this.#bytes = resized;
  }
}

function posixError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: '${path}'`), { code });
}
