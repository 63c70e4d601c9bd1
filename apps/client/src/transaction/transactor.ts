import { ApiError, type groupsV1 } from '@commitlog/api/client';
import { batchBytesMaxLargest, compressBatch, encodeBatch } from '@commitlog/record';
import { Backoff, sleep, TaskLimit } from '@commitlog/runtime';
import { type CallRole, roleKey } from '../cluster/balancer.js';
import { askAnyServer, type CallTimeout } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { toCommitlogError, tooLarge, tooLate, unencodable } from '../failures.js';
import { findPartitioned, type OpenPartitions } from '../logs/partitions-client.js';
import type { Codec } from '../public/codec.js';
import type { Appended } from '../public/record.js';
import type { TransactionPart } from '../public/transactions.js';
import { IdPool } from './id-pool.js';
import { type EncodedPart, encodedParts, RoutedParts, type Target } from './routed-parts.js';
import { type CallState, SharedRequests } from './shared-requests.js';

/** The records of a consumer whose results a transaction has. */
export interface ConsumerInput {
  readonly cursor: groupsV1.CommittedCursor;
  /**
   * Asked when a deadline has passed with an unknown outcome. If it resolves with true, the same
   * request is repeated, because another one could commit the results twice.
   */
  readonly goesOn: (error: CommitlogError) => Promise<boolean>;
}

interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  readonly input?: ConsumerInput;
}

type Call = CallState & CallOptions;

/**
 * Further transactions of a client wait, so that it takes a limited number of the cluster's ids.
 */
const runningMax = 64;
/** The coordinator waits 5 s for markers, so a faster answer shows that it lacks none. */
const lateMs = 4000;
/** A request has this much space in addition to the largest batch, less some for its header. */
const spareBytes = 60 * 1024;
/** Maximum size of the fields of one log in a request, without its batch, its name and its id. */
const fieldBytes = 24;
/**
 * Up to this size, a transaction goes to the coordinator's node, which saves the calls to it.
 * Larger ones go to all nodes in turn, so that their records do not all pass through one.
 */
const smallBytesMax = 16 * 1024;
const toCoordinator = { metadata: { [roleKey]: 'coordinator' satisfies CallRole } };
const transactors = new WeakMap<ClientScope, Transactor>();

/** The one that all handles of a client share. */
export function transactorOf(scope: ClientScope): Transactor {
  return transactors.getOrInsertComputed(scope, () => new Transactor(scope));
}

/**
 * Sends each transaction in one request, and repeats that until it knows the outcome. Requests and
 * their attempts are numbered, so the coordinator commits each at most once.
 */
export class Transactor {
  readonly #scope: ClientScope;
  readonly #running = new TaskLimit(runningMax);
  /** Apart from the others, because they keep their turns beyond any deadline. */
  readonly #ofConsumers = new TaskLimit(runningMax);
  readonly #ids: IdPool;
  readonly #shared: SharedRequests;
  readonly #partitioned: Map<string, OpenPartitions> = new Map();

  constructor(scope: ClientScope) {
    this.#scope = scope;
    const { clock } = scope.components;
    this.#ids = new IdPool(clock);
    this.#shared = new SharedRequests({ clock, send: (targets, call) => this.#send(targets, call) });
  }

  /** Call this in the span that the records belong to. @throws CommitlogError `INVALID_ARGUMENT` */
  encode<T>(parts: readonly TransactionPart<T>[], codec: Codec<T>): EncodedPart[] {
    const { clock, random, withTrace } = this.#scope.components;
    const encoded = encodedParts(parts, codec, { nowMs: clock.wallMs(), random });
    if (withTrace === undefined) return encoded;
    return encoded.map((part) => ({ ...part, records: part.records.map((record) => withTrace(record)) }));
  }

  /** @throws CommitlogError with an `outcome` */
  async run(parts: readonly EncodedPart[], options: CallOptions): Promise<Appended[][]> {
    if (parts.every(({ records }) => records.length === 0)) return parts.map(() => []);
    const call: Call = { ...options, endMs: this.#nextEndMs, isInDoubt: false };
    const limit = options.input === undefined ? this.#running : this.#ofConsumers;
    try {
      return await this.#scope.finishBeforeClose(limit.run(() => this.#routeAndSend(parts, call)));
    } catch (error) {
      throw error instanceof CommitlogError ? withOutcome(error, call) : error;
    }
  }

  get #nextEndMs(): number {
    const { init, components } = this.#scope;
    return components.clock.monotonicMs() + init.deadlineMs;
  }

  async #routeAndSend(parts: readonly EncodedPart[], call: Call): Promise<Appended[][]> {
    const { clock, random } = this.#scope.components;
    const backoff = new Backoff(random);
    // Several partitions rule out a condition, so check that the log still has them.
    for (const { log, expectedOffset } of parts) {
      if (expectedOffset !== undefined && this.#partitioned.get(log)?.logs.length !== 1) this.#partitioned.delete(log);
    }
    // A signal, a cursor or a condition would also decide the outcome of the other transactions.
    const isAlone =
      call.signal !== undefined || call.input !== undefined || parts.some((part) => part.expectedOffset !== undefined);
    for (;;) {
      const known = new Map<string, OpenPartitions>();
      for (const { log } of parts) if (this.#partitioned.has(log)) known.set(log, this.#partitioned.get(log)!);
      const routed = new RoutedParts(parts, known, random.uint32());
      const { targets } = routed;
      try {
        return routed.placesAfter(await (isAlone ? this.#send(targets, call) : this.#shared.send(targets, call)));
      } catch (error) {
        const refusal = error instanceof CommitlogError && !call.isInDoubt ? error.cause : undefined;
        if (!(refusal instanceof ApiError)) throw error;
        const hasMoved = refusal.metadata.problem === 'key-moved' && known.has(refusal.metadata.partitioned!);
        if (!hasMoved && refusal.code !== 'UNKNOWN_PRODUCER' && refusal.code !== 'LOG_NOT_FOUND') throw error;
        // The refusal may come from outdated routes, so it must not look final.
        if (clock.monotonicMs() >= call.endMs) throw tooLate(this.#scope.init.deadlineMs, 'not-applied', error);
        if (refusal.code === 'UNKNOWN_PRODUCER' || (await this.#hasNewRoutes(refusal, parts, known))) continue;
        if (!hasMoved) throw error;
        // The server that has described the log does not know of its growth yet.
        await sleep(backoff.nextMs(), clock);
      }
    }
  }

  /** @throws CommitlogError `INVALID_ARGUMENT`, `TOO_LARGE` */
  #appendsOf(targets: readonly Target[]): groupsV1.AtomicAppend[] {
    const batches = targets.map(({ records, ...target }) => {
      try {
        return { ...target, batch: encodeBatch(records, { batchBytesMax: batchBytesMaxLargest }) };
      } catch (error) {
        throw unencodable(error, records);
      }
    });
    const { init, connections } = this.#scope;
    const namesBytes = batches.reduce((sum, { log, logId = '' }) => sum + log.length + logId.length + fieldBytes, 0);
    const bytes = batches.reduce((sum, { batch }) => sum + batch.length, Math.max(0, namesBytes - spareBytes));
    // The server checks the limit of the cluster, but gRPC would refuse this without an
    // explanation.
    if (bytes > batchBytesMaxLargest) {
      const count = targets.reduce((sum, { records }) => sum + records.length, 0);
      throw tooLarge({ bytes, count }, connections.cluster.batchBytesMax);
    }
    return batches.map(({ log, logId, batch, expectedOffset }) => ({
      log,
      logId,
      batch: init.compression === 'lz4' ? compressBatch(batch) : batch,
      expectedOffset: expectedOffset === undefined ? undefined : BigInt(expectedOffset),
    }));
  }

  /** Asks for the partitions of the log that a refusal names. @returns whether they have changed */
  async #hasNewRoutes(
    { code, metadata: { log = '', partitions } }: ApiError,
    parts: readonly EncodedPart[],
    known: ReadonlyMap<string, OpenPartitions>,
  ): Promise<boolean> {
    const name = partitions === undefined ? log.replace(/\/\d+$/, '') : log;
    if (code !== 'LOG_NOT_FOUND' || !parts.some((part) => part.log === name)) return false;
    const found = await findPartitioned(this.#scope, name);
    if (found === undefined) this.#partitioned.delete(name);
    else this.#partitioned.set(name, found);
    const idsOf = (opened?: OpenPartitions): string | undefined => opened?.logs.map(({ id }) => id).join();
    return idsOf(found) !== idsOf(known.get(name));
  }

  /** @returns the place of the first record of each target */
  async #send(targets: readonly Target[], call: Call): Promise<Appended[]> {
    const { groups, components, connections } = this.#scope;
    const startedMs = components.clock.monotonicMs();
    if (startedMs >= call.endMs) {
      throw tooLate(this.#scope.init.deadlineMs, 'not-applied', new Error('earlier transactions were still running'));
    }
    const appends = this.#appendsOf(targets);
    const logs = appends.map(({ log }) => log);
    const slot = this.#ids.take(logs) ?? {
      id: (await this.#ask(call, (how) => groups.createTransactionalId({}, how))).transactionalId,
      number: 0,
      lateLogs: [],
    };
    slot.number += 1;
    const request = { transactionalId: slot.id, number: BigInt(slot.number), appends, cursor: call.input?.cursor };
    const isSmall = appends.reduce((sum, { batch }) => sum + batch.length, 0) <= smallBytesMax;
    let [attempt, isForgotten] = [0, false];
    const noteFailure = (error: unknown): never => {
      if (!(error instanceof ApiError)) throw error;
      isForgotten = error.code === 'UNKNOWN_PRODUCER';
      // Other refusals prove nothing, because a proxy may have delivered the same call before.
      call.isInDoubt = error.metadata.aborted === undefined && (call.isInDoubt || !isForgotten);
      // A full disk stays full until an operator acts.
      throw error.code === 'NO_SPACE' ? toCommitlogError(error, { retryable: true }) : error;
    };
    const untilSettled = async (): Promise<groupsV1.AppendAtomicallyResponse> => {
      for (; ; call.endMs = this.#nextEndMs) {
        try {
          return await this.#ask(call, (how) => {
            attempt += 1;
            // Retries go to any server, because that node may be the reason for them.
            const settings = isSmall && attempt === 1 ? { ...how, ...toCoordinator } : how;
            return groups.appendAtomically({ ...request, attempt }, settings).catch(noteFailure);
          });
        } catch (error) {
          const mayLearn = call.isInDoubt && !isForgotten && error instanceof CommitlogError && error.retryable;
          if (!mayLearn || !(await call.input?.goesOn(error))) throw error;
        }
      }
    };
    try {
      const { appended, coordinator } = await untilSettled();
      if (coordinator !== undefined) connections.cluster.coordinatorId = coordinator;
      // Only a commit shows that the earlier markers are written. A refusal does not wait for them.
      slot.lateLogs = [];
      return appended.map(({ baseOffset, term, appendTimeMs }) => ({
        offset: Number(baseOffset),
        term: Number(term),
        timeMs: Number(appendTimeMs),
      }));
    } finally {
      if (call.isInDoubt || components.clock.monotonicMs() - startedMs >= lateMs) slot.lateLogs = logs;
      // Its next request also aborts this one, if that is still open.
      if (!isForgotten) this.#ids.put(slot);
    }
  }

  #ask<T>({ signal, endMs }: Call, call: (how: CallTimeout) => Promise<T>): Promise<T> {
    const deadlineMs = endMs - this.#scope.components.clock.monotonicMs();
    return askAnyServer(this.#scope, call, { kind: 'transaction', signal, deadlineMs });
  }
}

function withOutcome(error: CommitlogError, { isInDoubt }: Call): CommitlogError {
  const { code, message, retryable, log, expected, actual, end, partition, cause } = error;
  const doubt = isInDoubt
    ? 'the transaction may be committed, because an attempt got no answer; the last one failed: '
    : '';
  return new CommitlogError(code, doubt + message, {
    outcome: isInDoubt ? 'unknown' : 'not-applied',
    retryable: retryable && !isInDoubt,
    log,
    expected,
    actual,
    end,
    partition,
    cause,
  });
}
