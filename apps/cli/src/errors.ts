import { ApiError, type ApiErrorCode, TlsHandshakeError, TlsMaterialError } from '@commitlog/api';
import type { AuthError } from '@commitlog/auth';
import type { BackupError } from '@commitlog/backup';
import type { CommitlogError, CommitlogErrorCode } from '@commitlog/client';
import { LogError } from '@commitlog/log';

/** Exit statuses. */
export const exitStatus = {
  done: 0,
  /** A check found a problem, or the answer is no. */
  negative: 1,
  /** Nothing was done: wrong usage, invalid input, or a disk that fails or is full. */
  refused: 2,
  /** The cluster did not answer in time. The command can be run again. */
  unreached: 3,
  /** The cluster refused the request. */
  declined: 4,
  /** Ctrl-C, or another signal that asks a process to end. */
  interrupted: 130,
} as const;

export type CommandErrorCode =
  /** Wrong usage: an argument, a flag or an environment variable. */
  | 'usage'
  /** An agent would not start with these settings. */
  | 'wrong-settings'
  /** A named file cannot be read. */
  | 'unreadable-file'
  /** A file cannot be written. */
  | 'unwritable-file'
  /** The content of a file is not what the command expects. */
  | 'wrong-file'
  /** The input is not in the expected format. */
  | 'wrong-input'
  /** A piece of the input is too long for a record. */
  | 'record-too-long'
  /** The file exists already, and is not replaced. */
  | 'file-exists'
  /** An agent of a temporary cluster did not start, or ended unexpectedly. */
  | 'agent-failed'
  /** The key has no record, or was deleted. */
  | 'key-not-found'
  /** A signal ended the command early. */
  | 'interrupted';

/** A command that failed for an expected reason. The message is one line for users. */
export class CommandError extends Error {
  readonly code: CommandErrorCode;
  /** The file or directory that the error is about. */
  declare readonly path?: string;

  constructor(code: CommandErrorCode, message: string, { path, cause }: { path?: string; cause?: unknown } = {}) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'CommandError';
    this.code = code;
    if (path !== undefined) this.path = path;
  }
}

export type ExpectedError =
  CommandError | BackupError | LogError | AuthError | ApiError | TlsMaterialError | CommitlogError;

/** Whether to print this error as one line. Any other error is a bug in this program. */
export function isExpected(error: unknown): error is ExpectedError {
  return (
    [CommandError, LogError, ApiError, TlsMaterialError].some((kind) => error instanceof kind) ||
    // By name: their packages take long to load, and most commands never need them.
    (error instanceof Error && ['AuthError', 'BackupError', 'CommitlogError'].includes(error.name))
  );
}

function isCommitlogError(error: unknown): error is CommitlogError {
  return error instanceof Error && error.name === 'CommitlogError';
}

const unreached: ReadonlySet<ApiErrorCode> = new Set<ApiErrorCode>([
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'NO_LEADER',
  'NOT_LEADER',
  'STOPPING',
  'NODE_FAILED',
  'OUTCOME_UNKNOWN',
  'OVERLOADED',
]);

const clientStatus: Readonly<Partial<Record<CommitlogErrorCode, number>>> = {
  UNAVAILABLE: exitStatus.unreached,
  DEADLINE_EXCEEDED: exitStatus.unreached,
  OVERLOADED: exitStatus.unreached,
  INVALID_ARGUMENT: exitStatus.refused,
  TOO_LARGE: exitStatus.refused,
  DAMAGED: exitStatus.negative,
};

export function statusOf(error: ExpectedError): number {
  // The wrong certificates: running the command again does not help.
  if (error.cause instanceof TlsHandshakeError) return exitStatus.refused;
  if (isCommitlogError(error)) return clientStatus[error.code] ?? exitStatus.declined;
  if (error instanceof ApiError) return unreached.has(error.code) ? exitStatus.unreached : exitStatus.declined;
  if (['corrupt', 'damaged', 'key-not-found'].includes(error.code)) return exitStatus.negative;
  return error.code === 'interrupted' ? exitStatus.interrupted : exitStatus.refused;
}
