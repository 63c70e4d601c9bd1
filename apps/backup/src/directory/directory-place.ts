import { join } from 'node:path';
import { type Verification, verifyLog } from '@commitlog/log';
import { type Clock, hasErrorCode } from '@commitlog/runtime';
import { type BackupContents, isKeptName, listName, onlyLogListName } from '../backup-contents.js';
import {
  type BackupChange,
  type BackupPlace,
  type ChangeOptions,
  copyNamed,
  type FoundContents,
  onlyCopy,
  type StoredCopy,
} from '../backup-place.js';
import type { BackupComponents } from '../components.js';
import { BackupError } from '../errors.js';
import { unreadable, whileLocked } from '../files.js';
import { storedIn } from '../log-copy.js';
import { dataDirectoryOf, logDirectoryIn } from '../log-directory.js';
import { DirectoryChange } from './directory-change.js';
import { readList, salvageContents } from './list-files.js';

type Components = Pick<BackupComponents, 'files' | 'clock'>;

/** A backup on a disk. Each copy is a subdirectory, but a single log uses the directory itself. */
export class DirectoryPlace implements BackupPlace {
  readonly name: string;
  readonly isLocal = true;
  readonly clock: Clock;
  readonly #with: Components;

  constructor(dir: string, components: Components) {
    this.name = dir;
    this.clock = components.clock;
    this.#with = components;
  }

  pathOf(copy: string): string {
    return copy === onlyCopy ? this.name : join(this.name, copy);
  }

  async kind(): ReturnType<BackupPlace['kind']> {
    // The first write explains why the directory is unusable.
    const names = await this.#with.files.list(this.name).catch((): string[] => []);
    if (names.includes('IDENTITY')) return 'node';
    // Concurrent runs with and without `--log` can leave both files. The list decides then.
    if (names.includes(listName)) return 'cluster';
    return names.includes('MANIFEST') ? 'one-log' : 'empty';
  }

  contents(): Promise<FoundContents | undefined> {
    return salvageContents(this.name, this.#with);
  }

  onlyLogContents(): Promise<BackupContents | undefined> {
    return readList(join(this.name, onlyLogListName), this.#with);
  }

  noBackupError(): BackupError {
    const message = `${this.name} is neither a backup nor the data directory of a node: expected BACKUP.json, MANIFEST or IDENTITY in it`;
    return new BackupError('wrong-file', message, { path: this.name });
  }

  async keptNames(): Promise<readonly string[]> {
    return (await this.#namesIn(this.name)).filter(isKeptName);
  }

  keptContents(name: string): Promise<BackupContents | undefined> {
    return readList(join(this.name, name), this.#with);
  }

  async copies(): Promise<readonly string[]> {
    // Subdirectories next to a single log are not part of its backup.
    if ((await this.kind()) === 'one-log') return [];
    const logs = await this.#namesIn(join(this.name, 'logs'));
    const damaged = await this.#namesIn(join(this.name, 'damaged'));
    return [...logs.map(copyNamed), ...damaged.map((name) => `damaged/${name}`)];
  }

  async read(copy: string): Promise<StoredCopy | undefined> {
    // The directory of a replica also serves as the backup of its log.
    const dir = copy === onlyCopy ? await logDirectoryIn(this.name, this.#with) : this.pathOf(copy);
    const node = dataDirectoryOf(this.#with.files.absolute(dir));
    if (node !== undefined && (await this.#namesIn(node)).includes('JOURNAL')) {
      const message = `${dir} may lack its last records, which are in the journal of ${node}: name that directory instead, or stop its node cleanly first`;
      throw new BackupError('wrong-file', message, { path: dir });
    }
    return (await this.#namesIn(dir)).includes('MANIFEST') ? await storedIn(dir, this.#with) : undefined;
  }

  verify(copy: string, progress: (bytes: number, allBytes: number) => void): Promise<Verification> {
    return verifyLog({ dir: this.pathOf(copy), progress }, this.#with);
  }

  change<T>(work: (change: BackupChange) => Promise<T>, { isOneLog }: ChangeOptions): Promise<T> {
    const run = (): Promise<T> => work(new DirectoryChange(this.name, this.#with, isOneLog));
    // A log locks its own directory.
    return isOneLog ? run() : whileLocked(this.name, this.#with, run);
  }

  async #namesIn(dir: string): Promise<readonly string[]> {
    try {
      return await this.#with.files.list(dir);
    } catch (error) {
      if (hasErrorCode(error, 'ENOENT')) return [];
      throw unreadable(error, dir);
    }
  }
}
