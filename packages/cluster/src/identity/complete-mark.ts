import { type Files, removeIfThere } from '@commitlog/runtime';

const name = 'COMPLETE';

/**
 * An empty file that says: no replica that this node has lost still awaits its replacement. A new
 * disk lacks it. The catalog cannot tell this, because it forgets a lost replica before another one
 * is added, possibly on another node.
 */
export class CompleteMark {
  readonly #dir: string;
  readonly #files: Files;

  /** @param dir the data directory */
  constructor(dir: string, { files }: { readonly files: Files }) {
    this.#dir = dir;
    this.#files = files;
  }

  async isSet(): Promise<boolean> {
    return (await this.#files.list(this.#dir)).includes(name);
  }

  /** Needs no sync: without the file, the next start only checks more. */
  async set(): Promise<void> {
    if (await this.isSet()) return;
    const file = await this.#files.open(`${this.#dir}/${name}`, 'create');
    await file.close();
  }

  /** Resolves when the removal is durable. Works on a full disk. */
  async clear(): Promise<void> {
    if (await removeIfThere(this.#files, `${this.#dir}/${name}`)) await this.#files.syncDirectory(this.#dir);
  }
}
