import { join } from 'node:path';
import { type Files, hasErrorCode } from '@commitlog/runtime';
import { isCopyDirectory } from '../backup-contents.js';
import { makeDirectory, unwritable } from '../files.js';

/** The directory of a log that the backup does not have yet. */
export interface Draft {
  readonly dir: string;
  /** Gives the directory its final name. Sync and close its log first. */
  publish(): Promise<void>;
  /** Removes the directory instead. Close its log first. */
  discard(): Promise<void>;
}

/**
 * Creates the directories of new logs below `drafts`. A crash leaves no incomplete log in `logs`,
 * so each file needs only one sync. All methods throw BackupError `unwritable-file`.
 */
export class Drafts {
  readonly #backup: string;
  readonly #dir: string;
  readonly #logs: string;
  readonly #files: Files;
  /** The names in `logs`. */
  #existing: Set<string> = new Set();

  /** @param backup the locked directory of a cluster's backup */
  constructor(backup: string, files: Files) {
    this.#backup = backup;
    this.#dir = join(backup, 'drafts');
    this.#logs = join(backup, 'logs');
    this.#files = files;
  }

  /** Removes the drafts of an earlier run. */
  async start(): Promise<void> {
    const files = this.#files;
    for (const dir of [this.#dir, this.#logs]) await makeDirectory(dir, { files });
    await this.#writing(async () => {
      this.#existing = new Set(await files.list(this.#logs));
      for (const name of await files.list(this.#dir)) {
        if (isCopyDirectory(name)) await removeCopy(join(this.#dir, name), files);
      }
    });
  }

  /** @returns `undefined` if the directory exists in `logs` */
  of(directory: string): Draft | undefined {
    if (this.#existing.has(directory)) return undefined;
    const dir = join(this.#dir, directory);
    const publish = async (): Promise<void> => {
      await this.#files.rename(dir, join(this.#logs, directory));
      this.#existing.add(directory);
    };
    const discard = (): Promise<void> =>
      removeCopy(dir, this.#files).catch((error: unknown) => {
        // The writer creates the directory only with its first write.
        if (!hasErrorCode(error, 'ENOENT')) throw error;
      });
    return {
      dir,
      publish: () => this.#writing(publish),
      discard: () => this.#writing(discard),
    };
  }

  /** Removes a directory from `logs`. After a crash, `start` deletes what is left of it. */
  async remove(directory: string): Promise<void> {
    const dir = join(this.#dir, directory);
    await this.#writing(async () => {
      await this.#files.rename(join(this.#logs, directory), dir);
      await this.#files.syncDirectory(this.#logs);
      this.forget(directory);
      await removeCopy(dir, this.#files);
      await this.#files.syncDirectory(this.#dir);
    });
  }

  /** Call this when a directory has left `logs`. */
  forget(directory: string): void {
    this.#existing.delete(directory);
  }

  /** Makes the final names durable. */
  async finish(): Promise<void> {
    await this.#writing(() => this.#files.syncDirectory(this.#logs));
    // It stays if it has other content.
    await this.#files.removeDirectory?.(this.#dir).catch(() => {});
  }

  async #writing(write: () => Promise<void>): Promise<void> {
    await write().catch((error: unknown) => {
      throw unwritable(error, this.#backup);
    });
  }
}

/** Removes the directory of a log with its files, or a single file such as a damaged list. */
export async function removeCopy(path: string, files: Files): Promise<void> {
  const names = await files.list(path).catch((error: unknown): undefined => {
    if (!hasErrorCode(error, 'ENOTDIR')) throw error;
  });
  if (names === undefined) return await files.remove(path);
  for (const name of names) await files.remove(join(path, name));
  await files.removeDirectory?.(path);
}
