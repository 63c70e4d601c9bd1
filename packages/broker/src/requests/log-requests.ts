import { ApiError } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import { subjectOf } from '@commitlog/auth/server';
import type { Forwarding } from '@commitlog/cluster';
import { ofThisNode } from '@commitlog/cluster/internal';
import { BatchError, batchBytesMaxLargest } from '@commitlog/record';
import { encodeRequest, type LogRequest, type RequestProducer, type RequestResult } from '@commitlog/replicated-log';
import { hasErrorCode, type Random, untilAborted } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import { toApiError, withApiErrors } from '../routing/errors.js';
import { type HoldComponents, repeatUntilDeadline } from '../routing/hold.js';
import type { LogRouter } from '../routing/log-router.js';
import type { LocalAppender } from '../routing/routes.js';
import type { Admission } from './admission.js';
import { type ForwardedRequest, requestWire } from './append-wires.js';
import { Forwarder } from './forwarder.js';
import { GatewayProducers, isGatewayProducer } from './gateway-producers.js';

export interface LogRequestsComponents extends HoldComponents {
  readonly router: LogRouter;
  readonly admission: Admission;
  readonly forwarding: Pick<Forwarding, 'open'>;
  readonly features: Features;
  readonly random: Random;
}

/** The log that a request is for. Another log with its name does not get the request. */
export interface RequestedLog {
  readonly name: string;
  /** Absent in requests that earlier releases pass on. */
  readonly id: string | undefined;
}

/** The replica that leads a log, on this node. */
export interface LocalLeader extends LocalAppender {
  /** Whether the log still has its name. */
  readonly isNamed: Promise<boolean>;
}

/**
 * Appends HTTP requests, from any node. Unlike batches they keep no order, and are also repeated
 * after a fault. That is safe because each has a producer: the client's, or one of this node.
 */
export class LogRequests {
  readonly #with: LogRequestsComponents;
  readonly #producers: GatewayProducers;
  readonly #forwarder: Forwarder<ForwardedRequest, RequestResult>;

  constructor(components: LogRequestsComponents) {
    this.#with = components;
    const { router, forwarding, random } = components;
    this.#producers = new GatewayProducers(random);
    // All requests to another node share a stream, which does not end with one of them.
    this.#forwarder = new Forwarder(router, (node) => requestWire(forwarding.open(node, ofThisNode)));
  }

  /**
   * Appends a request, or closes the log.
   *
   * @param leader takes the first attempt, without a search for the log
   * @throws ApiError `LOG_NOT_FOUND`, `MESSAGE_TOO_LARGE`, `NO_SPACE`,
   *   `INVALID_REQUEST`, and others when the deadline has passed. The request may have been
   *   appended unless `error.retry` is `yes` or `no`. The signal's reason
   */
  async append(log: RequestedLog, request: LogRequest, caller: Caller, leader?: LocalLeader): Promise<RequestResult> {
    const { producer, records = [] } = request;
    if (producer !== undefined)
      return await this.#append(log, { ...request, producer: this.#owned(producer, caller) }, caller, leader);
    // Closing a log twice has the effect of closing it once.
    if (records.length === 0) return await this.#append(log, request, caller, leader);
    const key = log.id ?? log.name;
    for (;;) {
      const own = this.#producers.take(key);
      try {
        const result = await this.#append(log, { ...request, producer: own }, caller, leader);
        const isDuplicate = result.outcome === 'duplicate';
        this.#producers.release(key, own, isDuplicate || result.outcome === 'appended' ? 'appended' : 'refused');
        return isDuplicate ? { outcome: 'appended', end: result.end, isClosed: result.isClosed } : result;
      } catch (error) {
        this.#producers.release(key, own, 'failed');
        if (!hasErrorCode(error, 'UNKNOWN_PRODUCER')) throw error;
      }
    }
  }

  /**
   * Appends an encoded request once, here or on the node that leads the log.
   *
   * @param batch owned by the log from now on
   */
  async appendOnce({ name: log, id: logId }: RequestedLog, batch: Buffer, caller: Caller): Promise<RequestResult> {
    // The replicas of a new log may take longer than the client waits.
    const appender = await untilAborted(this.#with.admission.appenderOf(log, caller, { logId }), caller.signal);
    if (appender.replica !== undefined) return await this.#appendHere(appender, batch, caller);
    const request = { log, logId, batch, isRepeatable: true, timesForwarded: caller.timesForwarded + 1 };
    return await this.#forwarder.passOn(appender, request, caller, caller.signal);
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

  #append(log: RequestedLog, request: LogRequest, caller: Caller, leader?: LocalLeader): Promise<RequestResult> {
    const isOwn = request.producer !== undefined && isGatewayProducer(request.producer);
    let local = leader;
    return repeatUntilDeadline(log.name, caller, this.#with, async (limited) => {
      // Encoded for each attempt, because a log changes the batch.
      const batch = encoded(request);
      const first = local;
      local = undefined;
      // The caller appends again if the name is not confirmed.
      if (first === undefined && leader !== undefined && !(await leader.isNamed)) {
        throw new ApiError('LOG_NOT_FOUND', `there is no log "${log.name}" any more`, { metadata: { log: log.name } });
      }
      const result = await (first === undefined
        ? this.appendOnce(log, batch, limited)
        : this.#appendHere(first, batch, limited));
      // Such a log cannot tell whether it has an earlier attempt. That attempt's error replaces
      // this one, so that the records are not appended again with another producer.
      if (isOwn && isForgotten(result)) throw new ApiError('UNKNOWN_PRODUCER', 'the log has forgotten the producer');
      return result;
    });
  }

  #appendHere(appender: LocalAppender, batch: Buffer, { signal }: Caller): Promise<RequestResult> {
    const { replica, expectedMetadata } = appender;
    const refusalIfNew = this.#with.admission.admit(appender, batch, { isRequest: true });
    return withApiErrors(replica.appendRequest(batch, { expectedMetadata, refusalIfNew, signal }));
  }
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
