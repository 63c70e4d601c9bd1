import { hasErrorCode, LockedError } from '@commitlog/runtime';
import type { Damage } from './damage.js';

/** Error codes, for programs. The message is for people and says what to do. */
export type LogErrorCode =
  /** A setting is out of range. */
  | 'settings'
  /** Another process, or another log in this process, has the directory open. */
  | 'locked'
  /** The directory holds something else: no log, another log, or the log of another cluster. */
  | 'wrong-directory'
  /** The directory was written by a newer version of this package. */
  | 'newer-format'
  /** A file that describes the log is missing or damaged. Opening the log could lose records. */
  | 'corrupt'
  /**
   * The requested batches cannot be read. `damage` says which; they can be fetched from a replica.
   */
  | 'damaged'
  /** The file system is read-only. */
  | 'read-only'
  /** This user may not read or write the directory or a file in it. */
  | 'permission'
  /** The disk or a quota is full. Nothing was stored; the log works again once there is space. */
  | 'no-space'
  /** The process or the machine has no file descriptors left. */
  | 'too-many-files'
  /** The operating system failed a read or write for another reason; `cause` has its error. */
  | 'io'
  /**
   * A sync failed, so it is unknown which data is durable. This log accepts no more writes until it
   * is opened again.
   */
  | 'fenced'
  /** The log is closed. */
  | 'closed'
  /** An index, offset or time outside the log. `first` and `last` are the bounds. */
  | 'out-of-range'
  /** The record package refused a batch; `cause` has its error. */
  | 'invalid-batch'
  /** A stamped batch does not follow the last batch of the log. */
  | 'not-contiguous'
  /** More bytes wait for the disk than `pendingBytesMax` allows. */
  | 'overloaded'
  /** A repaired segment does not match the manifest's description of the damaged one. */
  | 'mend';

/** Values that belong to an error. Each code sets the ones that apply. */
export interface LogErrorFields {
  readonly path?: string;
  /** The requested index, offset, time or number. */
  readonly requested?: number;
  readonly first?: number;
  readonly last?: number;
  readonly damage?: Damage;
}

/** The error class of this package. */
export class LogError extends Error implements LogErrorFields {
  readonly code: LogErrorCode;
  declare readonly path?: string;
  declare readonly requested?: number;
  declare readonly first?: number;
  declare readonly last?: number;
  declare readonly damage?: Damage;

  constructor(code: LogErrorCode, message: string, options: LogErrorFields & { readonly cause?: unknown } = {}) {
    const { cause, ...fields } = options;
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'LogError';
    this.code = code;
    Object.assign(this, fields);
  }
}

/**
 * Whether a write failed only because the disk is full: an error of the log or of the operating
 * system.
 */
export function isNoSpace(error: unknown): boolean {
  return error instanceof LogError ? error.code === 'no-space' : hasErrorCode(error, 'ENOSPC', 'EDQUOT', 'EFBIG');
}

/**
 * Converts an error of the file system.
 *
 * @param doing the failed action, such as `write MANIFEST`
 */
export function fileError(error: unknown, doing: string, path: string): LogError {
  if (error instanceof LogError) return error;
  const say = (code: LogErrorCode, advice: string): LogError =>
    new LogError(code, `cannot ${doing} (${path}): ${advice}`, { path, cause: error });
  if (error instanceof LockedError) return say('locked', error.message);
  if (isNoSpace(error)) {
    return say('no-space', 'the disk, a quota or the file size limit is exhausted. Free some space, then try again');
  }
  if (hasErrorCode(error, 'EROFS')) return say('read-only', 'the file system is mounted read-only. Mount it writable');
  if (hasErrorCode(error, 'EACCES', 'EPERM')) {
    return say('permission', 'permission denied. Check the owner and the mode of the file and of its directory');
  }
  if (hasErrorCode(error, 'EMFILE', 'ENFILE')) {
    return say('too-many-files', 'no file descriptors are left. Raise the limit (ulimit -n), or close other files');
  }
  if (hasErrorCode(error, 'ENOTDIR')) return say('wrong-directory', 'it is a file. Name a directory');
  return say('io', error instanceof Error ? error.message : String(error));
}

/** Whether a `LogError` was caused by a missing file. */
export function isMissing(error: unknown): boolean {
  return error instanceof LogError && hasErrorCode(error.cause, 'ENOENT');
}

/** Returns `undefined` for a missing file, and throws other errors again. */
export function undefinedIfMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error;
}
