import { basename, dirname, join } from 'node:path';
import { readLog } from '@commitlog/log';
import { removeIfThere } from '@commitlog/runtime';
import { type BackupContents, onlyLogListName } from '../backup-contents.js';
import { type BackupChange, onlyCopy } from '../backup-place.js';
import type { BackupComponents } from '../components.js';
import type { CopyWriter } from '../copy-writer.js';
import { makeDirectory, unwritable } from '../files.js';
import { DirectoryCopyWriter } from './directory-copy-writer.js';
import { Drafts, removeCopy } from './drafts.js';
import { writeContents, writeList } from './list-files.js';

type Components = Pick<BackupComponents, 'files' | 'clock'>;

/** Changes a backup in a locked directory. Each step takes effect at once. */
export class DirectoryChange implements BackupChange {
  readonly #dir: string;
  readonly #isOneLog: boolean;
  readonly #with: Components;
  readonly #drafts: Drafts;
  #starting: Promise<void> | undefined;

  constructor(dir: string, components: Components, isOneLog = false) {
    this.#dir = dir;
    this.#isOneLog = isOneLog;
    this.#with = components;
    this.#drafts = new Drafts(dir, components.files);
  }

  async begin(contents?: BackupContents): Promise<void> {
    if (contents !== undefined) await writeContents(this.#dir, contents, this.#with);
  }

  async open(copy: string): Promise<CopyWriter> {
    if (copy === onlyCopy) return await DirectoryCopyWriter.open(this.#dir, this.#with);
    await this.#startDrafts();
    return await DirectoryCopyWriter.open(join(this.#dir, copy), this.#with, this.#drafts.of(basename(copy)));
  }

  async setAside(copyOrList: string): Promise<string> {
    const { files, clock } = this.#with;
    const parent = join(this.#dir, 'damaged');
    const kept = join(parent, `${clock.wallMs()}-${basename(copyOrList)}`);
    await makeDirectory(parent, this.#with);
    try {
      await files.rename(join(this.#dir, copyOrList), kept);
      await files.syncDirectory(parent);
    } catch (error) {
      throw unwritable(error, kept);
    }
    // If the next copy fails, an empty directory would pass for a log that was trimmed to its end.
    this.#drafts.forget(basename(copyOrList));
    return kept;
  }

  /** A restore from a directory includes the records of unfinished runs. */
  setProgressAside(): undefined {}

  async remove(copy: string): Promise<void> {
    const { files } = this.#with;
    if (dirname(copy) === 'logs') {
      await this.#startDrafts();
      return await this.#drafts.remove(basename(copy));
    }
    const path = join(this.#dir, copy);
    try {
      await removeCopy(path, files);
      await files.syncDirectory(dirname(path));
    } catch (error) {
      throw unwritable(error, path);
    }
  }

  async trim(copy: string, offset: number): Promise<boolean> {
    const dir = copy === onlyCopy ? this.#dir : join(this.#dir, copy);
    // Opening would create a copy that is missing.
    if ((await readLog({ dir }, this.#with)).start.nextOffset >= offset) return false;
    const writer = await DirectoryCopyWriter.open(dir, this.#with);
    try {
      return await writer.trimBefore(offset);
    } finally {
      await writer.close({ isUsable: true });
    }
  }

  keep(name: string, contents: BackupContents): Promise<void> {
    return writeList(join(this.#dir, name), contents, this.#with);
  }

  async forget(names: readonly string[]): Promise<void> {
    const { files } = this.#with;
    if (names.length === 0) return;
    try {
      for (const name of names) await removeIfThere(files, join(this.#dir, name));
      // Otherwise a crash could bring a point back after its records were removed.
      await files.syncDirectory(this.#dir);
    } catch (error) {
      throw unwritable(error, this.#dir);
    }
  }

  async publish(contents?: BackupContents): Promise<void> {
    if (contents === undefined) return;
    if (this.#isOneLog) return await writeList(join(this.#dir, onlyLogListName), contents, this.#with);
    await this.#startDrafts();
    await this.#drafts.finish();
    await writeContents(this.#dir, contents, this.#with);
  }

  /** At the first use, so that a refused run leaves the directory as it was. */
  #startDrafts(): Promise<void> {
    this.#starting ??= this.#drafts.start();
    return this.#starting;
  }
}
