import type { Verification } from '@commitlog/log';
import type { Clock } from '@commitlog/runtime';
import { type BackedUpLog, type BackupContents, directoriesOf, onlyDirectory } from './backup-contents.js';
import type { CopySummary, Entries } from './compacted-copy.js';
import type { CopyWriter } from './copy-writer.js';
import type { BackupError } from './errors.js';

/*
 * A backup has a list of logs and groups, and *copies*: the entries of one log each. A copy is
 * named `logs/<directory>`, or `damaged/<name>` once a repair has replaced it. The backup of a
 * single plain log has only the copy `log`, and a list under another name.
 */

/** The copy in the backup of a single log. */
export const onlyCopy = 'log';

/** The copy that an entry of the list refers to. */
export function copyNamed(directory: string): string {
  return directory === onlyDirectory ? onlyCopy : `logs/${directory}`;
}

/** The directories of the copies in `logs`, also of logs that the cluster no longer has. */
export async function directoriesIn(place: BackupPlace): Promise<readonly string[]> {
  return (await place.copies()).flatMap((copy) => /^logs\/(.+)/s.exec(copy)?.[1] ?? []);
}

/** The copies that no entry uses. */
export async function unusedCopies(logs: readonly BackedUpLog[], place: BackupPlace): Promise<readonly string[]> {
  const used = new Set(logs.flatMap(directoriesOf).map(copyNamed));
  return (await place.copies()).filter((copy) => !used.has(copy));
}

/** With `damage`, the list is unreadable. The rest is then from its spare copy, or empty. */
export interface FoundContents extends BackupContents {
  readonly damage?: BackupError;
}

/** Each iteration reads the entries again. Damage leaves gaps. */
export interface StoredCopy extends Entries {
  /** Of a compacted log, if the place has saved it. */
  readonly summary?: CopySummary | undefined;
  /** Whether damage hides where the copy ends. */
  readonly isEndLost?: boolean;
}

export interface ChangeOptions {
  /** Whether the backup has only {@link onlyCopy}. */
  readonly isOneLog: boolean;
  /** Whether the user has asked to look for damage. */
  readonly repairs: boolean;
}

/** Where a backup is stored: a directory, or a prefix in a bucket. */
export interface BackupPlace {
  /** Its path or address. */
  readonly name: string;
  /** Whether it is on a disk, where a command may also find a node or one of its logs. */
  readonly isLocal: boolean;
  /** Dates the restore points. */
  readonly clock: Clock;
  /** The path or address of a copy, for messages. */
  pathOf(copy: string): string;
  /** `node` is the data directory of a node. */
  kind(): Promise<'empty' | 'cluster' | 'one-log' | 'node'>;
  /** @returns `undefined` unless this is the backup of a cluster */
  contents(): Promise<FoundContents | undefined>;
  /**
   * The list in the backup of one plain log. A backup stored by an earlier release has none.
   *
   * @throws BackupError `wrong-file` if it is damaged
   */
  onlyLogContents(): Promise<BackupContents | undefined>;
  /** The error for a place that has neither a list nor {@link onlyCopy}. */
  noBackupError(): BackupError;
  /** The names of the lists that {@link BackupChange.keep} has saved. */
  keptNames(): Promise<readonly string[]>;
  /** @throws BackupError `wrong-file` if that list is damaged */
  keptContents(name: string): Promise<BackupContents | undefined>;
  /** All copies except {@link onlyCopy}, including unused ones and those of a running change. */
  copies(): Promise<readonly string[]>;
  /**
   * @param fromOffset the entries may omit the records before it
   * @returns `undefined` if the copy does not exist
   * @throws LogError if it cannot be opened
   */
  read(copy: string, fromOffset?: number): Promise<StoredCopy | undefined>;
  /** Reads every byte of a copy. The `file` of each finding is relative to the copy. */
  verify(copy: string, progress: (bytes: number, allBytes: number) => void): Promise<Verification>;
  /**
   * Runs a change. Read the list inside it, because another command may replace it until then.
   *
   * @throws LogError `locked` if another command changes the backup at the same time
   */
  change<T>(work: (change: BackupChange) => Promise<T>, options: ChangeOptions): Promise<T>;
}

/** All methods throw BackupError `unwritable-file`. */
export interface BackupChange {
  /** Stores a list at once, and deletes nothing. Call it first. A single log has no list. */
  begin(contents?: BackupContents): Promise<void>;
  /**
   * Opens a copy, or begins a new one.
   *
   * @throws LogError if it is too damaged for that
   */
  open(copy: string): Promise<CopyWriter>;
  /**
   * Moves an unreadable copy, or the list `BACKUP.json`, to `damaged/`. It may have the only copy
   * of records.
   *
   * @returns its new path or address
   */
  setAside(copyOrList: string): Promise<string>;
  /**
   * Moves what an unfinished run has added to a copy to `damaged/`. Close its writer first.
   *
   * @returns their new address, or `undefined` if the place hides no such records from a restore
   */
  setProgressAside(copy: string): string | undefined;
  /** Deletes a copy that the list does not use, at the latest in {@link publish}. */
  remove(copy: string): Promise<void>;
  /**
   * Removes the records before an offset from a copy that is not compacted. A directory keeps a
   * batch as long as it has a later record.
   *
   * @returns whether it has removed any
   * @throws LogError if damage prevents it
   */
  trim(copy: string, offset: number): Promise<boolean>;
  /** Saves a list as `BACKUP-<time>.json`, or replaces the one of that name. */
  keep(name: string, contents: BackupContents): Promise<void>;
  /** Deletes such lists, at the latest in {@link publish}. */
  forget(names: readonly string[]): Promise<void>;
  /** Completes the change, and replaces the list if it gets one. Close all writers first. */
  publish(contents?: BackupContents): Promise<void>;
}

/** A backup during a change. */
export interface OpenBackup {
  readonly place: BackupPlace;
  readonly change: BackupChange;
}
