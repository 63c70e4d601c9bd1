import { ApiError, type ApiErrorCode } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import { subjectOf } from '@commitlog/auth/server';
import { startOf } from '@commitlog/catalog/internal';
import type { Forwarding } from '@commitlog/cluster';
import { ofThisNode } from '@commitlog/cluster/internal';
import { BatchError, batchBytesMaxLargest } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { encodeRequest, type LogRequest, type RequestProducer, type RequestResult } from '@commitlog/replicated-log';
import { type Clock, type Random, untilAborted, type Wakeup } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import type { LogBounds } from '../calls/read-types.js';
import { needsUpgrade, toApiError, withApiErrors } from '../routing/errors.js';
import type { LogRouter } from '../routing/log-router.js';
import type { LocalAppender, WantedLog } from '../routing/routes.js';
import { GatewayProducers, isGatewayProducer } from './gateway-producers.js';
import { requireKeys } from './record-rules.js';
import { RequestStream } from './request-stream.js';

export interface LogRequestsComponents {
  readonly router: LogRouter;
  readonly forwarding: Pick<Forwarding, 'open'>;
  readonly features: Features;
  /** Rung when a log has a new leader. */
  readonly wakeup: Wakeup;
  readonly clock: Clock;
  readonly random: Random;
}

/** The log that a request is for. Another log with its name does not get the request. */
export interface NamedLog {
  readonly name: string;
  /** Absent in requests that earlier releases pass on. */
  readonly id: string | undefined;
}

/** The replica that leads a log, on this node. */
export interface LocalLeader extends LocalAppender {
  /** Whether the log still has its name. */
  readonly isNamed: Promise<boolean>;
}

/** After these errors a request is repeated, on another node if possible. */
const passing: readonly ApiErrorCode[] = [
  'NOT_LEADER',
  'NO_LEADER',
  'OVERLOADED',
  'OUTCOME_UNKNOWN',
  'STOPPING',
  'NODE_FAILED',
  'UNAVAILABLE',
];
const retryMs = 50;
const unusedMax = 1024;

/**
 * HTTP requests to logs, from any node. They wait for room, and for a leader. A repeated request
 * takes effect once, because each has a producer: the client's, or one of this node.
 */
export class LogRequests {
  readonly #with: LogRequestsComponents;
  readonly #producers: GatewayProducers;
  /** By node. */
  readonly #streams: Map<string, RequestStream> = new Map();
  /** Controllers that were not aborted, for later requests: a signal takes long to create. */
  readonly #unused: AbortController[] = [];

  constructor(components: LogRequestsComponents) {
    this.#with = components;
    this.#producers = new GatewayProducers(components.random);
  }

  /**
   * Appends a request, or closes the log.
   *
   * @param leader takes the first attempt, without a search for the log
   * @throws ApiError `LOG_NOT_FOUND`, `MESSAGE_TOO_LARGE`, `NO_SPACE`,
   *   `INVALID_REQUEST`, and others when the deadline has passed. The request may have been
   *   appended unless `error.retry` is `yes` or `no`. The signal's reason
   */
  async append(log: NamedLog, request: LogRequest, caller: Caller, leader?: LocalLeader): Promise<RequestResult> {
    this.#requireUpgraded();
    const { producer, records = [] } = request;
    if (producer !== undefined)
      return await this.#append(log, { ...request, producer: this.#owned(producer, caller) }, caller, leader);
    // Closing a log twice has the effect of closing it once.
    if (records.length === 0) return await this.#append(log, request, caller, leader);
    const key = log.id ?? log.name;
    for (;;) {
      const own = this.#producers.take(key);
      const result = await this.#append(log, { ...request, producer: own }, caller, leader);
      const answer = this.#answerOf(key, own, result);
      if (answer !== undefined) return answer;
    }
  }

  /** The bounds of a log, as its leader confirms them after the call. */
  async bounds(log: string, caller: Caller, options: WantedLog = {}): Promise<LogBounds> {
    this.#requireUpgraded();
    let { entry } = options;
    return await this.#persist(caller, async (limited) => {
      const wanted = { ...options, entry };
      // The log may have moved before the next attempt.
      entry = undefined;
      return await this.#with.router.read<LogBounds>(log, limited, {
        ...wanted,
        here: confirmedBounds,
        there: (peer) => peer.bounds({ log, logId: options.logId }),
        empty: (found) => ({ startOffset: startOf(found), endOffset: startOf(found), isClosed: false }),
      });
    });
  }

  /**
   * Appends an encoded request once, here or on the node that leads the log.
   *
   * @param batch owned by the log from now on
   */
  async appendOnce({ name: log, id: logId }: NamedLog, batch: Buffer, caller: Caller): Promise<RequestResult> {
    const { router } = this.#with;
    // The replicas of a new log may take longer than the client waits. Nothing is appended before.
    const appender = await untilAborted(router.appenderOf(log, caller, { logId }), caller.signal);
    if (appender.replica !== undefined) return await this.#appendHere(appender, batch, caller);
    router.requireForwardable(caller);
    const timesForwarded = caller.timesForwarded + 1;
    const answer = this.#streamTo(appender.node).append({ log, logId, batch, timesForwarded }, caller.signal);
    return await router.unlessSilent(appender, answer);
  }

  /**
   * The producer of a client, which belongs to the client's subject. Otherwise every client that
   * may append could continue the producers of others.
   */
  #owned(producer: RequestProducer, { principal }: Caller): RequestProducer {
    if (isGatewayProducer(producer)) {
      throw new ApiError('INVALID_REQUEST', 'the id of a producer cannot begin with a space');
    }
    if (!this.#with.features.has('producerOwners')) return producer;
    const { id, epoch, sequence } = producer;
    return { id, epoch, sequence, owner: subjectOf(principal) };
  }

  async #append(log: NamedLog, request: LogRequest, caller: Caller, leader?: LocalLeader): Promise<RequestResult> {
    let local = leader;
    const attempt = async (limited: Caller): Promise<RequestResult> => {
      // Encoded for each attempt, because a log changes the batch.
      const batch = encoded(request);
      const first = local;
      local = undefined;
      if (first !== undefined) return await this.#appendHere(first, batch, limited);
      // The caller appends again if the name is not confirmed.
      if (leader !== undefined && !(await leader.isNamed)) {
        throw new ApiError('LOG_NOT_FOUND', `there is no log "${log.name}" any more`, { metadata: { log: log.name } });
      }
      return await this.appendOnce(log, batch, limited);
    };
    // A log that has forgotten the producer cannot tell whether it has an earlier attempt. The
    // caller would continue with another producer, and could append the records twice.
    const isOwn = request.producer !== undefined && isGatewayProducer(request.producer);
    return await this.#persist(caller, attempt, (result) => isOwn && isForgotten(result));
  }

  /** The result of a request with a producer of this node; `undefined` if it needs another one. */
  #answerOf(log: string, own: RequestProducer, result: RequestResult): RequestResult | undefined {
    if (isForgotten(result)) return undefined;
    const answer: RequestResult =
      result.outcome === 'duplicate' ? { outcome: 'appended', end: result.end, isClosed: result.isClosed } : result;
    this.#producers.release(log, own, answer.outcome === 'appended');
    return answer;
  }

  async #appendHere(
    { log, replica, expectedMetadata }: LocalAppender,
    batch: Buffer,
    { signal }: Caller,
  ): Promise<RequestResult> {
    requireKeys(log, batch);
    return await withApiErrors(replica.appendRequest(batch, { expectedMetadata, signal }));
  }

  /**
   * Repeats an attempt while the log has no leader, at most until the deadline.
   *
   * @param isInconclusive whether a result leaves open if an earlier attempt took effect. If there
   *   was such an attempt, its error is thrown instead
   */
  async #persist<T>(
    caller: Caller,
    attempt: (limited: Caller) => Promise<T>,
    isInconclusive: (result: T) => boolean = () => false,
  ): Promise<T> {
    const { clock, wakeup } = this.#with;
    const { signal, deadlineMs } = caller;
    const limit = this.#unused.pop() ?? new AbortController();
    const abort = (): void => limit.abort(signal.reason);
    signal.addEventListener('abort', abort, { once: true });
    const leftMs = Math.min(Math.max(deadlineMs - clock.wallMs(), 0), 2 ** 31 - 1);
    const timer = clock.after(leftMs, () => limit.abort(new ApiError('DEADLINE_EXCEEDED', 'the log did not answer')));
    const limited = { ...caller, signal: limit.signal };
    /** The error of an attempt that may have taken effect. A later error does not change that. */
    let doubt: ApiError | undefined;
    let isUnused = false;
    try {
      for (;;) {
        signal.throwIfAborted();
        try {
          const result = await attempt(limited);
          if (doubt !== undefined && isInconclusive(result)) break;
          isUnused = !limit.signal.aborted;
          return result;
        } catch (error) {
          if (!(error instanceof ApiError)) throw error;
          if (!passing.includes(error.code) || limit.signal.aborted) throw doubt ?? error;
          if (error.retry !== 'yes') doubt = error;
        }
        await wakeup.next(retryMs, limit.signal);
      }
      throw doubt;
    } finally {
      timer.cancel();
      signal.removeEventListener('abort', abort);
      if (isUnused && this.#unused.length < unusedMax) this.#unused.push(limit);
    }
  }

  #streamTo(node: string): RequestStream {
    const open = this.#streams.get(node);
    if (open !== undefined && !open.isOver) return open;
    // All requests to another node share a stream, which does not end with one of them.
    const stream = new RequestStream(this.#with.forwarding.open(node, ofThisNode));
    this.#streams.set(node, stream);
    return stream;
  }

  #requireUpgraded(): void {
    if (!this.#with.features.has('requests')) throw needsUpgrade('HTTP requests to logs');
  }
}

/** The bounds of a replica, once it has everything that was committed before the call. */
export async function confirmedBounds(replica: ServedLog): Promise<LogBounds> {
  await withApiErrors(replica.confirm());
  const { firstOffset: startOffset, endOffset, isClosed } = replica;
  return { startOffset, endOffset, isClosed };
}

/** Whether the result of a request with a producer of this node shows that the log forgot it. */
function isForgotten({ outcome }: RequestResult): boolean {
  return outcome === 'gap' || outcome === 'fenced' || outcome === 'epoch-start';
}

/** @throws ApiError `MESSAGE_TOO_LARGE`, `INVALID_REQUEST` */
function encoded(request: LogRequest): Buffer {
  try {
    return encodeRequest(request, { batchBytesMax: batchBytesMaxLargest });
  } catch (error) {
    if (!(error instanceof BatchError && error.code === 'too-large')) throw toApiError(error);
    throw new ApiError('MESSAGE_TOO_LARGE', error.message, { metadata: { limit: batchBytesMaxLargest }, cause: error });
  }
}
