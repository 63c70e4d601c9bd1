import { basename, dirname } from 'node:path';
import {
  type DiskSpace,
  type Files,
  hasErrorCode,
  type Lock,
  LockedError,
  type OpenFile,
  type OpenMode,
} from './files.js';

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
  readonly #defersDirectories: boolean;
  /** By absolute path, which has one spelling: on Windows, callers mix `/` and `\`. */
  readonly #made: Map<string, NewFile> = new Map();
  readonly #directories: Set<string> = new Set();
  /** By directory. Each gets its lock on the disk in `settle`. */
  readonly #locks: Map<string, { onDisk?: Promise<Lock> }> = new Map();
  #isSettled = false;

  /**
   * @param durable a directory above the new one, whose name is durable
   * @param options with `defersDirectories`, directories too are made and locked only in `settle`,
   * which saves disk operations. Use it only if another lock keeps other processes out until then
   */
  constructor(files: Files, durable: string, options: { readonly defersDirectories?: boolean } = {}) {
    this.#defersDirectories = options.defersDirectories ?? false;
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
    // A directory is made with those above it.
    const parents = new Set([...this.#directories].map((path) => dirname(path)));
    for (const path of this.#directories) if (!parents.has(path)) await this.#files.makeDirectory(path, this.#durable);
    for (const [path, lock] of this.#locks) {
      lock.onDisk = this.#files.lock(path);
      await lock.onDisk;
    }
    const made = [...this.#made];
    for (let at = 0; at < made.length; at += settlingMax) {
      await Promise.all(made.slice(at, at + settlingMax).map(([path, file]) => file.settle(path, this.#files)));
    }
    const directories = new Set([...this.#made.keys()].map((path) => dirname(path)));
    await Promise.all([...directories].map((path) => this.#files.syncDirectory(path)));
    this.#isSettled = true;
    this.#made.clear();
    this.#directories.clear();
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
    if (this.#isSettled) return await this.#files.list(directory);
    const listed = this.absolute(directory);
    const made = [...this.#made.keys(), ...this.#directories].filter((path) => dirname(path) === listed);
    const isMade = made.length > 0 || this.#directories.has(listed);
    const names = await this.#files.list(directory).catch((error: unknown) => {
      if (isMade && hasErrorCode(error, 'ENOENT')) return [];
      throw error;
    });
    return [...new Set([...names, ...made.map((path) => basename(path))])].sort();
  }

  async makeDirectory(directory: string): Promise<void> {
    if (this.#isDeferring) this.#directories.add(this.absolute(directory));
    else await this.#files.makeDirectory(directory, this.#durable);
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

  async space(directory: string): Promise<DiskSpace> {
    const space = await this.#files.space?.(this.#isDeferring ? this.#durable : directory);
    return space ?? { usedBytes: 0, freeBytes: Number.POSITIVE_INFINITY };
  }

  async freeBytes(directory: string): Promise<number> {
    return (await this.#files.freeBytes?.(this.#isDeferring ? this.#durable : directory)) ?? Number.POSITIVE_INFINITY;
  }

  async lock(directory: string): Promise<Lock> {
    if (!this.#isDeferring) return await this.#files.lock(directory);
    const path = this.absolute(directory);
    if (this.#locks.has(path)) throw new LockedError(path, 'this process');
    const lock: { onDisk?: Promise<Lock> } = {};
    this.#locks.set(path, lock);
    return {
      release: async () => {
        if (this.#locks.get(path) === lock) this.#locks.delete(path);
        // `settle` reports that the lock could not be taken.
        await (await lock.onDisk?.catch(() => undefined))?.release();
      },
    };
  }

  get #isDeferring(): boolean {
    return this.#defersDirectories && !this.#isSettled;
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
  /** The file grows by a chunk, so that its earlier bytes are not copied. */
  #chunks: Uint8Array[] = [];
  #length = 0;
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
      size: async () => (await this.#onDisk?.size()) ?? this.#length,
      permissions: async () => (await this.#onDisk?.permissions()) ?? this.#permissions ?? 0o600,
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
      file.write(this.#chunks.splice(0), 0);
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
    let count = 0;
    for (const view of this.#views(position, position + into.length)) {
      into.set(view, count);
      count += view.length;
    }
    return count;
  }

  #write(buffers: readonly Uint8Array[], position: number): void {
    const end = buffers.reduce((sum, { length }) => sum + length, position);
    if (end > this.#length) this.#resize(end);
    let at = position;
    for (const buffer of buffers) {
      const start = at;
      for (const view of this.#views(start, start + buffer.length)) {
        view.set(buffer.subarray(at - start, at - start + view.length));
        at += view.length;
      }
    }
  }

  #resize(length: number): void {
    if (length > this.#length) this.#chunks.push(new Uint8Array(length - this.#length));
    else this.#chunks = [...this.#views(0, length)];
    this.#length = length;
  }

  /** The parts of the chunks in a range of the file. */
  *#views(start: number, end: number): Generator<Uint8Array> {
    let at = 0;
    for (const chunk of this.#chunks) {
      if (at < end && at + chunk.length > start) yield chunk.subarray(Math.max(0, start - at), end - at);
      at += chunk.length;
    }
  }
}

function posixError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: '${path}'`), { code });
}
