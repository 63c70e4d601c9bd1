import { ApiError, TlsHandshakeError } from '@commitlog/api';
import { BucketError } from '@commitlog/bucket';
import type { CommitlogError } from '@commitlog/client';
import { LogError } from '@commitlog/log';
import { hasErrorCode } from '@commitlog/runtime';

export type BackupErrorCode =
  /** The options contradict each other, or name something that the backup lacks. */
  | 'usage'
  /** A file or an object cannot be read. */
  | 'unreadable-file'
  /** A file or an object cannot be written. */
  | 'unwritable-file'
  /** A directory or prefix has something other than the expected backup. */
  | 'wrong-file'
  /** The cluster does not fit the backup. */
  | 'wrong-input'
  /** The directory for a restore is not empty. */
  | 'file-exists'
  /** The signal has ended a restore, which leaves an incomplete directory. */
  | 'interrupted';

/** A backup or restore that has failed for an expected reason. The message is one line. */
export class BackupError extends Error {
  readonly code: BackupErrorCode;
  /** The file, directory or address that the error is about. */
  declare readonly path?: string;

  constructor(code: BackupErrorCode, message: string, { path, cause }: { path?: string; cause?: unknown } = {}) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'BackupError';
    this.code = code;
    if (path !== undefined) this.path = path;
  }
}

/** An error of the backup or of the cluster. Any other error is a bug. */
export type ExpectedError = BackupError | LogError | ApiError | CommitlogError;

export function isExpected(error: unknown): error is ExpectedError {
  const isOfClient = error instanceof Error && error.name === 'CommitlogError';
  return isOfClient || [BackupError, LogError, ApiError].some((kind) => error instanceof kind);
}

/** Whether the cluster has not answered in time, so that a later attempt may succeed. */
export function isUnreached(error: unknown): error is ExpectedError {
  if (!isExpected(error) || error.cause instanceof TlsHandshakeError) return false;
  return hasErrorCode(error, 'UNAVAILABLE', 'DEADLINE_EXCEEDED', 'OVERLOADED');
}

/** Turns the failure of a bucket into an expected error. Other errors stay as they are. */
export function backupError(error: unknown, code: BackupErrorCode): unknown {
  return error instanceof BucketError ? new BackupError(code, error.message, { path: error.url, cause: error }) : error;
}
