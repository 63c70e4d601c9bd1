import { ApiError, type ApiErrorCode, type groupsV1, requireInteger } from '@commitlog/api';
import { subjectOf } from '@commitlog/auth/server';
import type { Appended, Broker, Caller, Session } from '@commitlog/broker';
import { toApiError } from '@commitlog/broker';
import { setProducer } from '@commitlog/record/format';
import { bufferOf, type Clock, Pace } from '@commitlog/runtime';
import { requireGroupName } from '../requests.js';
import { writesPerTurn } from './markers.js';
import {
  busy,
  type ProducerClaim,
  type RequestCalls,
  type RequestResult,
  TransactionError,
  type TransactionErrorCode,
  type TransactionLog,
  transactionLimits,
} from './transaction-calls.js';

export interface AtomicAppendsComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly clock: Clock;
  /** Its calls outlast the caller, so that an attempt is also aborted if its client has left. */
  readonly coordinator: (caller: Caller) => RequestCalls;
  /** The size of the largest batch that the cluster accepts now. */
  readonly batchBytesMax: () => number;
}

interface Part extends TransactionLog {
  readonly batch: Buffer;
  readonly expectedOffset: number | undefined;
}

const codes: Readonly<Record<TransactionErrorCode, ApiErrorCode>> = {
  'invalid-id': 'INVALID_REQUEST',
  'invalid-timeout': 'INVALID_REQUEST',
  'unknown-id': 'UNKNOWN_PRODUCER',
  fenced: 'UNAVAILABLE',
  'invalid-state': 'UNAVAILABLE',
  'other-transaction': 'UNAVAILABLE',
  'too-large': 'MESSAGE_TOO_LARGE',
  'no-room': 'OVERLOADED',
  busy: 'OVERLOADED',
  'not-coordinator': 'NO_LEADER',
};

/**
 * Runs a whole transaction for one request, on the node that has received it, so that no client can
 * hold one open. An error with the metadata `aborted` says that no attempt at the request has
 * committed, and that no earlier one can.
 */
export class AtomicAppends {
  readonly #with: AtomicAppendsComponents;

  constructor(components: AtomicAppendsComponents) {
    this.#with = components;
  }

  async createId(caller: Caller): Promise<groupsV1.CreateTransactionalIdResponse> {
    const id = await this.#with.coordinator(caller).createId(subjectOf(caller.principal)).catch(rethrow);
    return { transactionalId: id };
  }

  async append(request: groupsV1.AppendAtomicallyRequest, caller: Caller): Promise<groupsV1.AppendAtomicallyResponse> {
    const session = this.#with.broker.session(caller);
    try {
      const results = await this.#attempt(request, session, caller);
      return {
        appended: results.map(({ baseOffset, term, appendTime }) => ({
          baseOffset: BigInt(baseOffset),
          term: BigInt(term),
          appendTimeMs: BigInt(appendTime),
        })),
      };
    } finally {
      session.close();
    }
  }

  async #attempt(
    { transactionalId: id, number, attempt, appends, cursor }: groupsV1.AppendAtomicallyRequest,
    session: Session,
    caller: Caller,
  ): Promise<readonly RequestResult[]> {
    const coordinator = this.#with.coordinator(caller);
    const sender = { id, subject: subjectOf(caller.principal) };
    const request = { ...sender, number: requireInteger('number', number), attempt };
    const [found] = await Promise.allSettled([this.#partsOf(appends, cursor, session)]);
    // A refused attempt must still learn whether an earlier one, or a proxy's copy, has committed.
    const parts = found.status === 'fulfilled' ? found.value : [];
    const logs = parts.map(({ name, id }) => ({ name, id }));
    let refusal: unknown = found.status === 'rejected' ? found.reason : undefined;
    const started = await coordinator.start({ ...request, logs }).catch((error: unknown) => {
      if (!(error instanceof TransactionError && error.code === 'too-large')) rethrow(error);
      refusal = error;
      return coordinator.start({ ...request, logs: [] }).catch(rethrow);
    });
    if ('results' in started) return started.results;
    if (refusal !== undefined) throw aborted(refusal);
    const claim = { ...sender, producerId: started.producerId, epoch: started.epoch };
    const abort = async (error: unknown): Promise<never> => {
      // Otherwise the timeout aborts it, because only this call could commit it.
      await coordinator.end(claim, 'abort').catch(() => {});
      throw aborted(error);
    };
    const appendToAll = async (): Promise<readonly RequestResult[]> => {
      const { refused } = started.added ?? (await coordinator.addLogs(claim, logs));
      if (refused === undefined) throw busy(id);
      if (refused[0] !== undefined) throw refusalOf(refused[0], logs);
      return await appendAll(parts, claim, { session, clock: this.#with.clock });
    };
    const results = await appendToAll().catch(abort);
    const moved = cursor && { ...cursor, nextOffset: Number(cursor.nextOffset) };
    await coordinator.commit(claim, results, moved).catch((cause: unknown) => {
      if (cause instanceof ApiError && cause.code === 'PRODUCER_FENCED') return abort(cause);
      const message = `the transaction may be committed or not: ${(cause as Error).message}. Repeat the request`;
      throw new ApiError('OUTCOME_UNKNOWN', message, { cause });
    });
    return results;
  }

  /** Checks the request and the permissions, and finds the logs. */
  async #partsOf(
    appends: groupsV1.AppendAtomicallyRequest['appends'],
    cursor: groupsV1.CommittedCursor | undefined,
    session: Session,
  ): Promise<Part[]> {
    this.#requireWithinLimits(appends);
    if (cursor !== undefined) {
      // As for dead letters: only a member that may consume a log can own it.
      session.permissions.requireGroup('join', requireGroupName(cursor.group));
      requireInteger('next_offset', cursor.nextOffset);
    }
    const names = appends.flatMap(({ log, logId }) => (logId === undefined ? [log] : []));
    // Creates logs, and explains missing ones, as for a plain append. An id names an existing one.
    const missing = (await session.locate(names, { isForAppend: true })).find((each) => each instanceof ApiError);
    if (missing !== undefined) throw missing;
    const parts = new Map<string, Part>();
    const pace = new Pace({ clock: this.#with.clock });
    for (const { log, logId, batch, expectedOffset } of appends) {
      if (!pace.tryNext()) await pace.next();
      const name = await session.names.requireProducer(log);
      const id = logId ?? (await session.names.ownerOf(name, 'confirmed'))?.id;
      if (id === undefined)
        throw new ApiError('LOG_NOT_FOUND', `there is no log "${name}"`, { metadata: { log: name } });
      if (parts.has(name)) throw invalid(`expected one batch for each log, got two for "${name}": join them`);
      const offset = expectedOffset === undefined ? undefined : requireInteger('expected_offset', expectedOffset);
      if (logId !== undefined) await requireId(name, logId, session);
      parts.set(name, { name, id, batch: bufferOf(batch), expectedOffset: offset });
    }
    return [...parts.values()];
  }

  #requireWithinLimits(appends: groupsV1.AppendAtomicallyRequest['appends']): void {
    if (appends.length === 0 || appends.length > transactionLimits.parts) {
      throw invalid(`expected 1 to ${transactionLimits.parts} logs in a transaction, got ${appends.length}`);
    }
    const [bytes, limit] = [appends.reduce((sum, { batch }) => sum + batch.length, 0), this.#with.batchBytesMax()];
    if (bytes <= limit) return;
    const message = `the transaction has ${bytes} bytes, and the cluster accepts at most ${limit}: send fewer or smaller records, or raise the limit with \`commitlog cluster record-limit SIZE\``;
    throw new ApiError('MESSAGE_TOO_LARGE', message, { metadata: { limit } });
  }
}

/** Markers find their log by its id, but the permission was checked for its name. */
async function requireId(name: string, id: string, { names }: Session): Promise<void> {
  for (const freshness of ['known', 'current'] as const) if ((await names.ownerOf(name, freshness))?.id === id) return;
  throw new ApiError('LOG_NOT_FOUND', `the log "${name}" no longer has the id ${id}`, { metadata: { log: name } });
}

/**
 * An open batch fails the conditions of other writers. So conditional batches go one by one, in the
 * order of their logs' ids: otherwise two rivals could each take one log, and both fail.
 */
async function appendAll(
  parts: readonly Part[],
  claim: ProducerClaim,
  { session, clock }: { readonly session: Session; readonly clock: Clock },
): Promise<RequestResult[]> {
  const appended = new Map<Part, Appended>();
  const append = async (part: Part): Promise<void> => {
    const { name: log, id: logId, batch, expectedOffset } = part;
    try {
      setProducer(batch, claim.producerId, claim.epoch);
      const options = { expectedOffset, registersProducer: true, isTransactional: true };
      appended.set(part, await session.append({ log, logId }, batch, options));
    } catch (error) {
      throw inLog(toApiError(error), log);
    }
  };
  const conditional = parts.filter(({ expectedOffset }) => expectedOffset !== undefined);
  for (const part of conditional.sort((one, other) => (one.id < other.id ? -1 : 1))) await append(part);
  const failed = new AbortController();
  const pace = new Pace({ clock, signal: failed.signal }, writesPerTurn);
  const others = parts.filter(({ expectedOffset }) => expectedOffset === undefined);
  try {
    await Promise.all(others.map((part) => pace.next().then(() => append(part))));
  } catch (error) {
    failed.abort(error);
    throw error;
  }
  return parts.map((part) => {
    const { baseOffset, term, appendTime } = appended.get(part)!;
    return { baseOffset, term, appendTime };
  });
}

function refusalOf(
  { id, code, message }: { readonly id: string; readonly code: ApiErrorCode; readonly message: string },
  logs: readonly TransactionLog[],
): unknown {
  return inLog(new ApiError(code, message), logs.find((log) => log.id === id)!.name);
}

/** The errors of an append do not say to which log it went. */
function inLog(error: unknown, log: string): unknown {
  if (!(error instanceof ApiError)) return error;
  // The transaction has timed out, so another attempt may succeed.
  const code = error.code === 'PRODUCER_FENCED' ? 'UNAVAILABLE' : error.code;
  return new ApiError(code, `in log "${log}": ${error.message}`, {
    metadata: { log, ...error.metadata },
    cause: error,
  });
}

function aborted(cause: unknown): unknown {
  const error = toCallError(cause);
  if (!(error instanceof ApiError)) return error;
  const { code, message, metadata, retryAfterMs } = error;
  return new ApiError(code, message, { metadata: { ...metadata, aborted: 'true' }, retryAfterMs, cause });
}

function toCallError(error: unknown): unknown {
  return error instanceof TransactionError ? new ApiError(codes[error.code], error.message, { cause: error }) : error;
}

function rethrow(error: unknown): never {
  throw toCallError(error);
}

function invalid(message: string): ApiError {
  return new ApiError('INVALID_REQUEST', message, { metadata: { field: 'appends' } });
}
