import { ApiError, type ApiErrorCode } from '@commitlog/api/client';
import { BatchError, batchBytesMaxLargest, encodeBatch, type RecordInput } from '@commitlog/record';
import { type CommitlogErrorCode, sdkErrorTable } from './error-table.js';
import { type AppendOutcome, type ArchiveProblem, CommitlogError, type CommitlogErrorValues } from './errors.js';

/** The code in this library for the code of a server. */
function codeOf(serverCode: ApiErrorCode): CommitlogErrorCode {
  const codes = Object.keys(sdkErrorTable) as CommitlogErrorCode[];
  return codes.find((code) => sdkErrorTable[code].serverCodes?.includes(serverCode)) ?? 'INTERNAL';
}

/**
 * Whether a retry may succeed, on another server or later. A call that was cancelled by the server
 * side counts as a lost connection.
 */
export function isPassing({ code, retry }: ApiError): boolean {
  return retry !== 'no' || code === 'CANCELLED';
}

/**
 * Whether to try again within the deadline. A full disk stays full until an operator acts, so its
 * error is reported at once.
 */
export function isWorthWaiting(error: ApiError): boolean {
  return isPassing(error) && error.code !== 'NO_SPACE';
}

/** Whether a server has refused a call for one log, because its name has partitions. */
export function namesPartitions(error: unknown): boolean {
  const refusal = error instanceof CommitlogError ? error.cause : error;
  return refusal instanceof ApiError && refusal.code === 'LOG_NOT_FOUND' && 'partitions' in refusal.metadata;
}

/** Whether a gRPC server does not know the method. An HTTP server causes the same code. */
export function lacksMethod({ code, metadata }: ApiError): boolean {
  return code === 'UNIMPLEMENTED' && !('http_status' in metadata);
}

/** Ends a denial for a partition. A server must not reveal that the log is one. */
export function missingRuleText(name: string): string {
  return `: for the partitions of "${name}", a rule must name "${name}/*"`;
}

/** Whether a consumer must stop: it repeats all other calls until they succeed. */
export function isFinal({ code }: CommitlogError): boolean {
  return sdkErrorTable[code]?.isFinal === true;
}

/** Whether an append had no effect, because its records are invalid or too large. */
export function refusesRecords({ code, outcome }: CommitlogError): boolean {
  return outcome === 'not-applied' && (code === 'INVALID_ARGUMENT' || code === 'TOO_LARGE');
}

/** Converts an error of a server. */
export function toCommitlogError(
  cause: ApiError,
  values: CommitlogErrorValues = {},
  message: string = lacksMethod(cause) ? `${cause.message}: upgrade the servers` : cause.message,
): CommitlogError {
  const numberOf = (name: string): number | undefined => {
    const text = cause.metadata[name];
    return text === undefined ? undefined : Number(text);
  };
  return new CommitlogError(codeOf(cause.code), message, {
    offset: numberOf('offset'),
    log: cause.code === 'OFFSET_MISMATCH' ? cause.metadata.log : undefined,
    expected: numberOf('expected'),
    actual: numberOf('actual'),
    start: numberOf('start'),
    end: numberOf('end'),
    logWentBack: cause.metadata.problem === 'went-back' || undefined,
    archive: archiveProblemOf(cause),
    ...values,
    cause,
  });
}

/** `undefined` if the archive is not the cause. */
export function archiveProblemOf({ metadata }: ApiError): ArchiveProblem | undefined {
  if (metadata.archive === 'damaged') return { problem: 'damaged', continueAt: Number(metadata.continue_at) };
  return metadata.archive === undefined ? undefined : { problem: 'unavailable' };
}

/** The error for an append that a server refused. */
export function refused(cause: ApiError, outcome: AppendOutcome): CommitlogError {
  const reason =
    cause.code === 'SEQUENCE_GAP'
      ? 'the log has lost earlier records of this producer, as after `log recover`'
      : cause.message;
  // The server's "nothing was appended" holds only for the attempt that it has refused.
  const doubt =
    outcome === 'unknown'
      ? 'the append may be in the log, because one attempt got no response; the last one failed: '
      : '';
  return toCommitlogError(cause, { outcome, retryable: outcome === 'not-applied' && isPassing(cause) }, doubt + reason);
}

/** The error for an append whose records cannot be encoded. */
export function unencodable(error: unknown, records: readonly RecordInput[]): CommitlogError {
  if (error instanceof BatchError && error.code === 'too-large') {
    return tooLarge({ bytes: Number(error.found), count: records.length }, error.expected!, error);
  }
  const at = records.length > 1 ? records.findIndex(isInvalid) : -1;
  const message = `${at < 0 ? '' : `records[${at}]: `}${error instanceof Error ? error.message : String(error)}`;
  return invalidCall(message, error);
}

function isInvalid(record: RecordInput): boolean {
  try {
    encodeBatch([record], { batchBytesMax: batchBytesMaxLargest });
    return false;
  } catch (error) {
    return !(error instanceof BatchError && error.code === 'too-large');
  }
}

/**
 * An append that the cluster does not accept.
 *
 * @param append the number of its records, and the size of a batch with these alone
 * @param bytesMax the largest batch that the cluster accepts
 */
export function tooLarge(
  append: { readonly bytes: number; readonly count: number },
  bytesMax: number,
  cause?: unknown,
): CommitlogError {
  const { bytes, count } = append;
  const canBeRaised = bytesMax < batchBytesMaxLargest;
  const advice = canBeRaised ? ', or raise the limit with `commitlog cluster record-limit SIZE`' : '';
  const message =
    count === 1
      ? `the record takes ${bytes} bytes with its key and headers, and the cluster accepts at most ${bytesMax}: send smaller records${advice}`
      : `the ${count} records take ${bytes} bytes with their keys and headers, and the cluster accepts at most ${bytesMax} in one batch: send fewer or smaller records${advice}`;
  return new CommitlogError('TOO_LARGE', message, { outcome: 'not-applied', cause });
}

/** The error for an append whose deadline passed. @param trouble the last problem */
export function tooLate(deadlineMs: number, outcome: AppendOutcome, trouble: unknown): CommitlogError {
  const why = trouble instanceof Error ? `: ${trouble.message}` : '';
  const fate =
    outcome === 'unknown'
      ? 'not acknowledged within the deadline and may or may not be in the log'
      : 'not sent within the deadline and is not in the log';
  return new CommitlogError('DEADLINE_EXCEEDED', `the append was ${fate} (${deadlineMs} ms)${why}`, {
    outcome,
    retryable: outcome === 'not-applied',
    cause: trouble,
  });
}

export function invalid(message: string, cause?: unknown): CommitlogError {
  return new CommitlogError('INVALID_ARGUMENT', message, { cause });
}

/** As {@link invalid}, and also says that the call has appended nothing. */
export function invalidCall(message: string, cause?: unknown): CommitlogError {
  return new CommitlogError('INVALID_ARGUMENT', message, { outcome: 'not-applied', cause });
}

/** Refuses a call that needs one total order. @param other a call that needs none */
export function needsOnePartition(what: string, name: string, count: number, other?: string): CommitlogError {
  const alternative = other === undefined ? '' : `, or ${other}`;
  return invalidCall(
    `${what}: expected one partition, but "${name}" has ${count}, each with its own offsets. Use one of them, such as client.log('${name}/0')${alternative}`,
  );
}

export function aborted(signal: AbortSignal | undefined, values: CommitlogErrorValues = {}): CommitlogError {
  const fate = values.outcome === 'unknown' ? ' while the append was in flight: it may or may not be in the log' : '';
  return new CommitlogError('ABORTED', `the signal was aborted${fate}`, { ...values, cause: signal?.reason });
}

export function closed(what: string, values: CommitlogErrorValues = {}): CommitlogError {
  return new CommitlogError('CLOSED', `${what} was closed`, values);
}

/** A rejected promise that causes no unhandled rejection. */
export function rejected(error: unknown): Promise<never> {
  const promise = Promise.reject(error);
  promise.catch(() => {});
  return promise;
}

/** For a producer whose failure the program has not seen. */
export function writesFailed(log: string, cause: CommitlogError): CommitlogError {
  const message = `a producer of log "${log}" has stopped before all its records were acknowledged: ${cause.message}`;
  return new CommitlogError(cause.code, message, { cause });
}

/** The warning for a program without the `callback` that reports skipped records. */
export function skippedRecords(log: string, count: number, callback: string): CommitlogError {
  const message = `skipped ${count} ${count === 1 ? 'record' : 'records'} of log "${log}" that retention, a trim or the log's deletion has removed. Keep records for longer, or handle this in \`${callback}\``;
  return new CommitlogError('OFFSET_OUT_OF_RANGE', message);
}
