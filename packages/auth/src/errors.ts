import { hasErrorCode } from '@commitlog/runtime';

/** Machine-readable cause of an {@link AuthError}. The message says what to do. */
export type AuthErrorCode =
  /** A setting is outside its range. */
  | 'settings'
  /** A file is missing, or cannot be read or written. `cause` is the system's error. */
  | 'file'
  /** A private key that all users of the machine can access. */
  | 'key-exposed'
  /** An unusable certificate, private key, CA bundle or revocation list. */
  | 'certificates'
  /** An invalid, empty or incomplete model or policy. */
  | 'policy'
  /** A name that a certificate of this cluster cannot have. */
  | 'identity'
  /** The directory already contains a CA. */
  | 'authority-exists'
  /** This CA has issued no certificate with this serial number. */
  | 'unknown-certificate'
  /**
   * The certificate was revoked before. It is on the revocation list, or expired too long ago to be
   * listed.
   */
  | 'already-revoked'
  /** A token cannot have these rights or this time to live. */
  | 'token'
  /** No keys for tokens, or an invalid file of them. */
  | 'token-keys'
  /** The keys of the external issuer of tokens cannot be fetched. Try again later. */
  | 'issuer';

/** The error class of this package. */
export class AuthError extends Error {
  readonly code: AuthErrorCode;
  /** The file that caused the error. */
  declare readonly path?: string;
  /**
   * When the same files may become valid, in ms since 1970. Set for a certificate that is not valid
   * yet.
   */
  declare readonly againAtMs?: number;
  /** Until when the same files were valid, in ms since 1970. Try again if the clock is set back. */
  declare readonly againUntilMs?: number;

  constructor(
    code: AuthErrorCode,
    message: string,
    options: {
      readonly path?: string;
      readonly againAtMs?: number;
      readonly againUntilMs?: number;
      readonly cause?: unknown;
    } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'AuthError';
    this.code = code;
    if (options.path !== undefined) this.path = options.path;
    if (options.againAtMs !== undefined) this.againAtMs = options.againAtMs;
    if (options.againUntilMs !== undefined) this.againUntilMs = options.againUntilMs;
  }
}

/** Converts a file system error. @param doing what failed: `read`, for example */
export function fileError(error: unknown, doing: string, path: string): AuthError {
  if (error instanceof AuthError) return error;
  const why = hasErrorCode(error, 'ENOENT')
    ? 'no such file or directory'
    : hasErrorCode(error, 'EACCES')
      ? 'permission denied'
      : wordsOf(error);
  return new AuthError('file', `cannot ${doing} ${path}: ${why}`, { path, cause: error });
}

/** The message of an error of unknown type. */
export function wordsOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
