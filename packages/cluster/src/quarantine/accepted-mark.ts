import { isNoSpace, Reserve, SideFile } from '@commitlog/replicated-log';
import { type Files, removeIfThere } from '@commitlog/runtime';
import type { DataDirectory } from '../identity/data-directory.js';

type Directory = Pick<DataDirectory, 'path' | 'identity'>;

interface Content {
  /** Of the disk, so that the mark ends when the directory is discarded. */
  readonly storageId: string;
  readonly hasEnds: boolean;
  readonly ends: readonly (readonly [logId: string, endOffset: number])[];
}

/**
 * The file `ACCEPTED`: an operator has accepted a directory that may lack acknowledged records, and
 * its logs are not rewound yet.
 */
export class AcceptedMark {
  readonly #directory: Directory;
  readonly #file: SideFile;
  readonly #files: Files;
  #content: Content | undefined;

  private constructor(directory: Directory, files: Files) {
    this.#directory = directory;
    this.#file = new SideFile(directory.path, 'ACCEPTED', files);
    this.#files = files;
  }

  static async open(directory: Directory, { files }: { readonly files: Files }): Promise<AcceptedMark> {
    const mark = new AcceptedMark(directory, files);
    const stored = await mark.#file.load();
    mark.#content = stored && JSON.parse(`${stored}`);
    return mark;
  }

  get isSet(): boolean {
    return this.#content?.storageId === this.#directory.identity!.storageId;
  }

  /** Whether {@link addEnds} was called since the last {@link set}. */
  get hasEnds(): boolean {
    return this.#content?.hasEnds === true;
  }

  /** The offsets to which logs must be rewound, by their ids. */
  get ends(): ReadonlyMap<string, number> {
    return new Map(this.isSet ? this.#content!.ends : []);
  }

  /** Keeps the ends of an earlier decision that is not carried out yet. */
  async set(): Promise<void> {
    await this.#save(false, this.ends);
  }

  /** If even the reserve has no space for the ends, they are only in memory. */
  async addEnds(found: ReadonlyMap<string, number>): Promise<void> {
    const ends = new Map(this.ends);
    for (const [id, end] of found) ends.set(id, Math.min(end, ends.get(id) ?? end));
    await new Reserve(this.#directory.path, this.#files)
      .spend(() => this.#save(true, ends))
      .catch((error: unknown) => {
        if (!isNoSpace(error)) throw error;
      });
  }

  async clear(): Promise<void> {
    await removeIfThere(this.#files, this.#file.path);
    await this.#files.syncDirectory(this.#directory.path);
    this.#content = undefined;
  }

  async #save(hasEnds: boolean, ends: ReadonlyMap<string, number>): Promise<void> {
    this.#content = { storageId: this.#directory.identity!.storageId, hasEnds, ends: [...ends] };
    await this.#file.save(Buffer.from(`${JSON.stringify(this.#content)}\n`));
  }
}
