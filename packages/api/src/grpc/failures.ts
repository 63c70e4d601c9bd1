import { randomBytes } from 'node:crypto';
import { ApiError, internalError } from '../errors.js';
import type { CallContext } from './call-context.js';
import type { Security } from './security.js';
import { type ErrorTrailer, toTrailer } from './trailer.js';

/** An internal error. Its details are not sent to clients. */
export interface Defect {
  /** The id that the client received, if a call was affected. */
  readonly id?: string;
  readonly method?: string;
  readonly error: unknown;
}

/** Decides which errors are sent to clients. Its methods do not throw, even if a callback does. */
export class Failures {
  readonly #security: Security;
  readonly #onDefect: (defect: Defect) => void;

  constructor(security: Security, onDefect: (defect: Defect) => void) {
    this.#security = security;
    this.#onDefect = onDefect;
  }

  /** Reports a defect. */
  report(defect: Defect): void {
    try {
      this.#onDefect(defect);
    } catch (error) {
      warn(error);
    }
  }

  /** Converts an error for sending. An error that cannot be encoded is reported as a defect. */
  trailerOf(method: string, error: ApiError): ErrorTrailer {
    try {
      return toTrailer(error);
    } catch (thrown) {
      return toTrailer(this.#internal(method, thrown));
    }
  }

  /**
   * Converts an exception in the processing of a call. Other exceptions than {@link ApiError} are
   * reported, and the client receives an id.
   */
  errorOf(method: string, thrown: unknown): ApiError {
    return thrown instanceof ApiError ? thrown : this.#internal(method, thrown);
  }

  /** Converts an exception of a handler. Also reports refusals to the auditor. */
  errorOfHandler(
    { method, peer, principal }: Pick<CallContext, 'method' | 'peer' | 'principal'>,
    thrown: unknown,
  ): ApiError {
    const error = this.errorOf(method, thrown);
    if (error.code === 'PERMISSION_DENIED' && this.#security !== 'insecure') {
      this.#security.onRefused?.({ method, peer, principal, why: error.message });
    }
    return error;
  }

  #internal(method: string, error: unknown): ApiError {
    const id = randomBytes(8).toString('hex');
    this.report({ id, method, error });
    return internalError(id);
  }
}

/** Wraps the security so that an exception of its auditor has no effect on the call. */
export function withSafeAuditor(security: Security, onError: (error: unknown) => void): Security {
  if (security === 'insecure' || security.onRefused === undefined) return security;
  const { authenticator, authorizer } = security;
  return {
    authenticator,
    authorizer,
    onRefused(refusal) {
      try {
        security.onRefused?.(refusal);
      } catch (error) {
        onError(error);
      }
    },
  };
}

/** For exceptions of callbacks that report errors: there is no further place to report them. */
export function warn(error: unknown): void {
  process.emitWarning(error instanceof Error ? error : `thrown by a callback: ${error}`);
}
