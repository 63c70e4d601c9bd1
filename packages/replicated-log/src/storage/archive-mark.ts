import type { Files } from '@commitlog/runtime';
import { readWhole, writeNew } from './side-file.js';

/**
 * The empty file `ARCHIVED`, which is durable before archived batches leave the disk. Without it, a
 * member that has lost its snapshot would take them for trimmed, and as leader delete them.
 */
export class ArchiveMark {
  readonly #directory: string;
  readonly #files: Files;

  constructor(directory: string, files: Files) {
    this.#directory = directory;
    this.#files = files;
  }

  async isSet(): Promise<boolean> {
    return (await readWhole(this.#files, this.#path)) !== undefined;
  }

  async set(): Promise<void> {
    if (!(await this.isSet())) await writeNew(this.#files, this.#path, []);
    // A killed process may have left the file without syncing its name.
    await this.#files.syncDirectory(this.#directory);
  }

  get #path(): string {
    return `${this.#directory}/ARCHIVED`;
  }
}
