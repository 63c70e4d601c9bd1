import { SideFile } from '@commitlog/replicated-log';
import { type Files, removeIfThere } from '@commitlog/runtime';
import type { DataDirectory } from '../identity/data-directory.js';

type Directory = Pick<DataDirectory, 'path' | 'identity'>;

/**
 * The file `ACCEPTED`: an operator has accepted a directory that may lack acknowledged records, and
 * the cursors and producers of its logs do not allow for that yet. It names the disk, so that it
 * ends when the directory is discarded.
 *
 * @internal
 */
export class AcceptedMark {
  readonly #directory: Directory;
  readonly #file: SideFile;
  readonly #files: Files;
  #storageId: string | undefined;

  private constructor(directory: Directory, files: Files) {
    this.#directory = directory;
    this.#file = new SideFile(directory.path, 'ACCEPTED', files);
    this.#files = files;
  }

  static async open(directory: Directory, { files }: { readonly files: Files }): Promise<AcceptedMark> {
    const mark = new AcceptedMark(directory, files);
    mark.#storageId = (await mark.#file.load())?.toString();
    return mark;
  }

  get isSet(): boolean {
    return this.#storageId === this.#directory.identity!.storageId;
  }

  async set(): Promise<void> {
    const { storageId } = this.#directory.identity!;
    await this.#file.save(Buffer.from(storageId));
    this.#storageId = storageId;
  }

  async clear(): Promise<void> {
    await removeIfThere(this.#files, this.#file.path);
    await this.#files.syncDirectory(this.#directory.path);
    this.#storageId = undefined;
  }
}
