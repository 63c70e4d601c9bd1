import { type FileAccess, type Files, hasErrorCode, type OpenFile } from '@commitlog/runtime';
import { fileError, LogError } from './errors.js';
import { Fence } from './fence.js';
import { draftOf, pathIn } from './layout.js';
import { letGo, reclaim } from './reclaim.js';
import { readExactly, readRange } from './scan.js';

/**
 * The directory of one log: files by name, with errors as `LogError`. After a failed sync of any
 * file it is unknown what is durable. So a failed sync becomes `fenced` and closes the log's fence
 * at once, even if the caller ignores the error. From then on, writes, renames and syncs throw that
 * error, which also stops changes that had begun before.
 */
export class LogDirectory {
  readonly path: string;
  readonly files: Files;
  readonly fence: Fence;
  #owner: FileAccess | undefined;

  /** @param fence not needed for reading */
  constructor(path: string, files: Files, fence: Fence = new Fence(() => {})) {
    this.path = path;
    this.files = files;
    this.fence = fence;
  }

  pathOf(name: string): string {
    return pathIn(this.path, name);
  }

  async open(name: string, mode: 'read' | 'write' | 'create'): Promise<OpenFile> {
    const path = this.pathOf(name);
    const file = await this.files.open(path, mode).catch((error: unknown) => {
      throw fileError(error, mode === 'create' ? `create ${name}` : `open ${name}`, path);
    });
    // Only root may give a file away. Any other user keeps it.
    if (mode === 'create' && this.#owner !== undefined) await file.setAccess?.(this.#owner).catch(() => {});
    return file;
  }

  /**
   * Gives new files to the owner of this one. They are private, so a log that root has opened, for
   * example to restore from it, would otherwise be unreadable for its node.
   */
  async keepOwnerOf(file: OpenFile): Promise<void> {
    const access = await file.access?.();
    this.#owner = access && { ...access, permissions: 0o600 };
  }

  /** Creates an empty file, in place of one that an unfinished attempt has left. */
  async create(name: string): Promise<OpenFile> {
    try {
      return await this.open(name, 'create');
    } catch (error) {
      if (!hasErrorCode((error as LogError).cause, 'EEXIST')) throw error;
      await this.removeIfThere(name);
      return await this.open(name, 'create');
    }
  }

  async sizeOf(name: string): Promise<number> {
    const file = await this.open(name, 'read');
    try {
      return await file.size();
    } finally {
      await letGo(file);
    }
  }

  /** Reads a whole file, or returns `undefined` if it does not exist. For small files. */
  async readWhole(name: string): Promise<Buffer | undefined> {
    return await this.#readWith(name, readExactly);
  }

  /**
   * Like `readWhole`, but blocks that the disk cannot read are returned as zeros. For files with
   * checksums that exist twice or can be rebuilt.
   */
  async readAround(name: string): Promise<Buffer | undefined> {
    return await this.#readWith(name, readRange);
  }

  async #readWith(name: string, read: typeof readRange): Promise<Buffer | undefined> {
    const path = this.pathOf(name);
    try {
      const file = await this.files.open(path, 'read');
      try {
        return await read(file, 0, await file.size());
      } finally {
        await letGo(file);
      }
    } catch (error) {
      if (hasErrorCode(error, 'ENOENT')) return undefined;
      throw fileError(error, `read ${name}`, path);
    }
  }

  /**
   * Creates a file and syncs its content. Its name is durable only after `syncNames`. The caller
   * closes the file.
   */
  async createWith(name: string, bytes: Buffer): Promise<OpenFile> {
    const file = await this.create(name);
    try {
      this.write(file, name, [bytes], 0);
      await this.sync(file, name);
      return file;
    } catch (error) {
      // The caller must see the first error.
      await letGo(file);
      await reclaim(() => this.removeIfThere(name));
      throw error;
    }
  }

  /**
   * Replaces a file atomically: writes a new one, syncs it and renames it. After a crash either the
   * old or the new file exists.
   */
  async replaceWith(name: string, bytes: Buffer): Promise<void> {
    await this.writeDraft(name, bytes);
    await this.publishDraft(name);
  }

  /** The first half of `replaceWith`, which changes nothing yet. */
  async writeDraft(name: string, bytes: Buffer): Promise<void> {
    await letGo(await this.createWith(draftOf(name), bytes));
  }

  /** The second half of `replaceWith`. */
  async publishDraft(name: string): Promise<void> {
    const draft = draftOf(name);
    this.fence.check();
    await this.files.rename(this.pathOf(draft), this.pathOf(name)).catch((error: unknown) => {
      throw fileError(error, `rename ${draft} to ${name}`, this.pathOf(name));
    });
  }

  write(file: OpenFile, name: string, buffers: readonly Uint8Array[], position: number): void {
    this.fence.check();
    try {
      file.write(buffers, position);
    } catch (error) {
      throw fileError(error, `write ${name}`, this.pathOf(name));
    }
  }

  async sync(file: OpenFile, name: string): Promise<void> {
    this.fence.check();
    await file.sync().catch((error: unknown) => {
      throw this.fail(error, name);
    });
  }

  /** Makes all creations, renames and removals in the directory durable. */
  async syncNames(): Promise<void> {
    this.fence.check();
    await this.files.syncDirectory(this.path).catch((error: unknown) => {
      // Opening the directory failed for lack of descriptors, so no sync was attempted.
      if (hasErrorCode(error, 'EMFILE', 'ENFILE')) throw fileError(error, 'sync the directory', this.path);
      throw this.fail(error, 'the directory');
    });
  }

  async removeIfThere(name: string): Promise<void> {
    await this.files.remove(this.pathOf(name)).catch((error: unknown) => {
      if (!hasErrorCode(error, 'ENOENT')) throw fileError(error, `remove ${name}`, this.pathOf(name));
    });
  }

  /** Closes the fence, because it is unknown what part of `what` is durable. Returns the error. */
  fail(cause: unknown, what: string): LogError {
    const why = cause instanceof Error ? cause.message : String(cause);
    const message = `syncing ${what} in ${this.path} failed (${why}): it is unknown which data is durable, so this log accepts no more writes. Check the disk, then start again`;
    const error = new LogError('fenced', message, { path: this.path, cause });
    this.fence.close(error);
    return error;
  }
}
