import { ApiError, type ApiErrorCode } from '@commitlog/api';
import { CatalogError, type CatalogErrorCode } from '@commitlog/catalog';
import { KvError, type KvErrorCode } from '@commitlog/kv';

const codes: Readonly<Record<CatalogErrorCode, ApiErrorCode>> = {
  'not-found': 'LOG_NOT_FOUND',
  exists: 'LOG_EXISTS',
  unsealed: 'DELETION_PENDING',
  changed: 'ABORTED',
  invalid: 'INVALID_REQUEST',
  'default-log': 'INVALID_REQUEST',
  'too-many-logs': 'RESOURCE_EXHAUSTED',
  'needs-upgrade': 'FAILED_PRECONDITION',
  unfinished: 'OUTCOME_UNKNOWN',
  unavailable: 'UNAVAILABLE',
};

/** Errors of the store that callers can do something about. The others are defects. */
const storeCodes: Partial<Readonly<Record<KvErrorCode, ApiErrorCode>>> = {
  'not-leader': 'NO_LEADER',
  unavailable: 'NO_LEADER',
  unknown: 'OUTCOME_UNKNOWN',
  full: 'RESOURCE_EXHAUSTED',
  closed: 'STOPPING',
  failed: 'NODE_FAILED',
};

/**
 * Runs an operation of the catalog, and converts its errors to those that clients get.
 *
 * @param log the name that the operation looks for or creates, for the error
 * @throws ApiError; errors that are defects are thrown unchanged
 */
export async function withCatalog<T>(work: () => Promise<T>, log?: string): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof CatalogError) {
      const { code, field, message } = error;
      const isAboutLog = code === 'exists' || code === 'unsealed' || code === 'not-found';
      const metadata = { ...(field !== undefined && { field }), ...(isAboutLog && log !== undefined && { log }) };
      throw new ApiError(codes[code], message, { metadata, cause: error });
    }
    throw toStoreError(error, 'the catalog of logs');
  }
}

/**
 * Converts an error of the cluster's store to the error that a client gets. Others are returned
 * unchanged.
 *
 * @param what needs the store
 */
export function toStoreError(error: unknown, what: string): unknown {
  const code = error instanceof KvError ? storeCodes[error.code] : undefined;
  if (code === undefined) return error;
  return new ApiError(code, `${what} is not available: ${(error as KvError).message}`, { cause: error });
}
