import { isError } from './is-error.js';

/**
 * The disk, for programs that must survive a power cut. Written data is durable only after a sync.
 * This applies to names (`syncDirectory`) as well as to bytes (`sync`).
 *
 * Every method fails with an `Error` whose `code` is the POSIX name: `ENOENT`, `EEXIST`, `ENOSPC`,
 * `EROFS`…
 */
export interface Files {
  /**
   * Opens one file. The caller must close it.
   *
   * @param permissions nine POSIX permission bits of a created file, reduced by the process's
   *   umask. Default: 0o600, so that only the owner can read it
   */
  open(path: string, mode: OpenMode, permissions?: number): Promise<OpenFile>;

  /**
   * Returns an absolute path, which stays valid if the process changes its working directory. The
   * file need not exist.
   */
  absolute(path: string): string;

  /**
   * Returns the regular file that a symbolic link leads to, and otherwise `path`. Replace that file
   * to keep the link. Missing in file systems without links.
   *
   * A link counts only if it belongs to root or to this process's user. Otherwise another user
   * could direct a write of root to any file.
   */
  followLinks?(path: string): Promise<string>;

  /** The names in a directory, without `.` and `..`, in the order of their UTF-16 code units. */
  list(directory: string): Promise<string[]>;

  /**
   * Creates a directory and its missing parents. An existing one is not changed. Its name is
   * durable on return.
   *
   * @param durable a directory above it whose name is known to be durable. Then only the names
   *   below it are synced, and not those of the whole path
   * @param permissions of the created directories, reduced by the umask. Default: 0o700
   */
  makeDirectory(directory: string, durable?: string, permissions?: number): Promise<void>;

  /**
   * Renames a file within a file system, atomically, and replaces an existing file with the new
   * name.
   */
  rename(from: string, to: string): Promise<void>;

  /** Removes a file's name. Open handles keep working until they are closed. */
  remove(path: string): Promise<void>;

  /**
   * Removes an empty directory. Fails with `ENOTEMPTY` if it is not empty. Optional, because only
   * programs that delete whole directories need it.
   */
  removeDirectory?(directory: string): Promise<void>;

  /** Syncs a directory: all files created, renamed and removed in it so far survive a power cut. */
  syncDirectory(directory: string): Promise<void>;

  /**
   * Returns the number of bytes that this process may still write to the file system of
   * `directory`. A write may find less space: quotas and shared blocks are not included. Without
   * this method, a full disk is noticed when a write fails.
   */
  freeBytes?(directory: string): Promise<number>;

  /** Returns how full the file system of `directory` is, for operators. */
  space?(directory: string): Promise<DiskSpace>;

  /**
   * Returns a text that changes whenever a file is changed or replaced. It costs much less than
   * reading the file.
   *
   * @returns `undefined` if that is not certain, as for a file that was changed a moment ago
   */
  versionOf?(path: string): Promise<string | undefined>;

  /**
   * Locks a directory for one owner until `release`, or until the owner's process ends in any way.
   * A copy of the directory is not locked.
   *
   * @throws LockedError if another owner, in this process or another, has locked it
   */
  lock(directory: string): Promise<Lock>;

  /**
   * Checks that a directory is not locked, without writing to it. An owner may lock it right
   * afterwards. Optional, because only programs that read without a lock need it.
   *
   * @throws LockedError if an owner, in this process or another, has locked it
   */
  requireUnlocked?(directory: string): Promise<void>;

  /**
   * Calls `watcher` after each sync of a file or a directory, until the returned function is
   * called. Optional, because only metrics need it.
   */
  watchSyncs?(watcher: (timing: SyncTiming) => void): () => void;
}

/** How long a sync took, in milliseconds. */
export interface SyncTiming {
  /** The wait for a thread. */
  readonly waitMs: number;
  /** The system call. It may include time in which the process was too busy to notice its end. */
  readonly syncMs: number;
  /** The part of both that is known to be caused by the disk, and not by a busy process. */
  readonly diskMs: number;
}

/**
 * `read`: the file must exist, and is opened for reading. `write`: it must exist, for reading and
 * writing. `create`: it must not exist, for reading and writing.
 */
export type OpenMode = 'read' | 'write' | 'create';

/** Owner and permissions of a file. */
export interface FileAccess {
  readonly userId: number;
  readonly groupId: number;
  /** Nine permission bits, for example 0o640. */
  readonly permissions: number;
}

/** An open file. Positions and sizes are in bytes. */
export interface OpenFile {
  size(): Promise<number>;

  /**
   * Permission bits, for example 0o640. If the file has an ACL, the group's bits are the mask of
   * the ACL.
   */
  permissions(): Promise<number>;

  /** Owner, group and permission bits. Missing in file systems without owners. */
  access?(): Promise<FileAccess>;

  /**
   * Sets owner, group and permission bits, regardless of the umask.
   *
   * @throws `EPERM` if this process may not give the file to that owner or group
   */
  setAccess?(access: FileAccess): Promise<void>;

  /**
   * Fills `into` with the bytes from `position`. A pipe has no positions: reading continues where
   * the last read ended.
   *
   * @returns the number of bytes read, which is lower than the requested one only at the end of the
   *   file
   */
  read(into: Uint8Array, position: number): Promise<number>;

  /**
   * Writes the buffers one after the other at `position`. Synchronous, because copying into the
   * page cache is faster than using a thread. The data is not durable before `sync`. The caller may
   * reuse the buffers on return.
   *
   * @throws if not everything was written; it is unknown how much was
   */
  write(buffers: readonly Uint8Array[], position: number): void;

  /**
   * Like `write`, but to the disk instead of the page cache. The data is not durable before `sync`.
   * `position` and the total length must be multiples of {@link directBlockBytes}. The caller may
   * reuse the buffers when this call has ended.
   *
   * @returns false if not everything was written, as on a file system without direct I/O. Use
   *   `write` then
   * @throws errors of the disk; it is unknown how much was written
   */
  writeDirect?(buffers: readonly Uint8Array[], position: number): Promise<boolean>;

  /** Truncates the file, or extends it with zeros. */
  resize(bytes: number): Promise<void>;

  /**
   * Makes the file's bytes and length durable (`fdatasync`).
   *
   * A failure is final: the kernel may have dropped the pages that it could not write and marked
   * them clean, so a second call would succeed without writing them (Rebello et al., "Can
   * Applications Recover from fsync Failures?", ATC 2020).
   */
  sync(): Promise<void>;

  close(): Promise<void>;
}

/** The unit of `OpenFile.writeDirect`, in bytes. */
export const directBlockBytes = 4096;

/** A locked directory. */
export interface Lock {
  /** Releases the lock. Further calls do nothing. */
  release(): Promise<void>;
}

/** Another owner has locked the directory. */
export class LockedError extends Error {
  readonly code = 'LOCKED';
  readonly directory: string;
  /** The owner in words, such as `process 4711`. */
  readonly holder: string;

  constructor(directory: string, holder: string) {
    super(`${directory} is in use by ${holder}: stop it first, or use another directory`);
    this.name = 'LockedError';
    this.directory = directory;
    this.holder = holder;
  }
}

/** Whether `error` is a file-system error with one of these POSIX names. */
export function hasErrorCode(error: unknown, ...codes: readonly string[]): boolean {
  return isError(error) && 'code' in error && codes.includes(String(error.code));
}

/** Opens a file for `read`, and closes it afterwards. Returns `undefined` if there is no file. */
export async function readIfThere<T>(
  files: Files,
  path: string,
  read: (file: OpenFile) => Promise<T>,
): Promise<T | undefined> {
  const file = await files.open(path, 'read').catch((error: unknown): undefined => {
    if (!hasErrorCode(error, 'ENOENT')) throw error;
  });
  if (file === undefined) return undefined;
  try {
    return await read(file);
  } finally {
    await file.close();
  }
}

/** Removes a file, without a sync of its directory. Returns whether there was one. */
export async function removeIfThere(files: Files, path: string): Promise<boolean> {
  try {
    await files.remove(path);
    return true;
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) return false;
    throw error;
  }
}

/** The space of a file system, as `df` reports it. */
export interface DiskSpace {
  readonly usedBytes: number;
  readonly freeBytes: number;
}
