import { ApiError, scheduleTargetOf } from '@commitlog/api';
import { subjectOf } from '@commitlog/auth/server';
import type { Forwarding } from '@commitlog/cluster';
import { ofThisNode } from '@commitlog/cluster';
import { BatchError, batchBytesMaxLargest } from '@commitlog/record';
import { encodeRequest, type LogRequest, type RequestProducer, type RequestResult } from '@commitlog/replicated-log';
import { type Clock, hasErrorCode, type Random } from '@commitlog/runtime';
import { type AppendPolicy, policies } from '../append/policy.js';
import type { AppendScheduler } from '../append/scheduler.js';
import type { ForwardedRights, WaitReason } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import { toApiError, withApiErrors } from '../routing/errors.js';
import type { LogRouter } from '../routing/log-router.js';
import { withDeadline } from '../routing/repeat.js';
import type { Appender, LocalAppender } from '../routing/routes.js';
import type { ScheduleAdmission, ScheduleTerms } from '../schedules/schedule-admission.js';
import type { Admission } from './admission.js';
import { type ForwardedRequest, requestWire } from './append-wires.js';
import { Forwarder, type ForwardingStream } from './forwarder.js';
import { GatewayProducers, isGatewayProducer } from './gateway-producers.js';
import { unstamped } from './replica-appends.js';
import { RoutedAppend } from './routed-append.js';

export interface LogRequestsComponents {
  readonly scheduler: AppendScheduler;
  readonly clock: Clock;
  readonly router: LogRouter;
  readonly admission: Admission;
  readonly scheduleAdmission: Pick<ScheduleAdmission, 'termsOf'>;
  readonly forwarding: Pick<Forwarding, 'openStream'>;
  readonly random: Random;
}

/** The log that a request is for. Another log with its name does not get the request. */
export interface RequestedLog {
  readonly name: string;
  /** Without it, any log with this name gets the request. */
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
    this.#forwarder = new Forwarder(router, (node) => requestWire(forwarding.openStream(node, ofThisNode)));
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
  appendOnce(log: RequestedLog, batch: Buffer, caller: Caller, rights?: ForwardedRights): Promise<RequestResult> {
    return this.#submit({ log, batch, caller, rights, policy: policies.forwardedRequest });
  }

  /**
   * The producer of a client, which belongs to the client's subject. Otherwise every client that
   * may append could continue the producers of others.
   */
  #owned(producer: RequestProducer, { principal }: Caller): RequestProducer {
    if (isGatewayProducer(producer)) {
      throw new ApiError('INVALID_REQUEST', 'the id of a producer cannot begin with a space');
    }
    const { id, epoch, sequence } = producer;
    return { id, epoch, sequence, owner: subjectOf(principal) };
  }

  #append(log: RequestedLog, request: LogRequest, caller: Caller, leader?: LocalLeader): Promise<RequestResult> {
    const hasOwnProducer = request.producer !== undefined && isGatewayProducer(request.producer);
    return withDeadline(caller, this.#with.clock, (limited) =>
      this.#submit({ log, batch: encoded(request), caller: limited, policy: policies.request, hasOwnProducer, leader }),
    );
  }

  #submit(init: RequestAppendInit): Promise<RequestResult> {
    return this.#with.scheduler.client().submit(new RequestAppend(init, this.#with, this.#forwarder));
  }
}

interface RequestAppendInit {
  readonly log: RequestedLog;
  readonly batch: Buffer;
  readonly caller: Caller;
  readonly policy: AppendPolicy;
  /** Whether its producer is one of this node. */
  readonly hasOwnProducer?: boolean;
  readonly leader?: LocalLeader | undefined;
  readonly rights?: ForwardedRights | undefined;
}

/** How an HTTP request reaches a replica or another node. */
class RequestAppend extends RoutedAppend<RequestResult> {
  readonly policy: AppendPolicy;
  readonly bytes: number;
  readonly #init: RequestAppendInit;
  readonly #forwarder: Forwarder<ForwardedRequest, RequestResult>;
  readonly #scheduleAdmission: LogRequestsComponents['scheduleAdmission'];
  /** Only for a request to a schedule log, after its search. */
  #scheduleTerms: ScheduleTerms | undefined;
  #wasSent = false;

  constructor(
    init: RequestAppendInit,
    { admission, scheduleAdmission }: Pick<LogRequestsComponents, 'admission' | 'scheduleAdmission'>,
    forwarder: Forwarder<ForwardedRequest, RequestResult>,
  ) {
    super(init.log.name, { logId: init.log.id }, init.caller, admission);
    this.policy = init.policy;
    this.bytes = init.batch.length;
    this.#init = init;
    this.#forwarder = forwarder;
    this.#scheduleAdmission = scheduleAdmission;
  }

  override known(): Appender | undefined {
    const { leader } = this.#init;
    if (scheduleTargetOf(this.log) !== undefined) return undefined;
    if (leader === undefined) return super.known();
    // Only a search finds out whether a fence has ended.
    return this.#wasSent || this.admission.fenceOf(leader) !== undefined ? undefined : leader;
  }

  override async search(onWait: (reason: WaitReason) => void): Promise<Appender> {
    const { log } = this;
    // The caller appends again if the name is not confirmed.
    if ((await this.#init.leader?.isNamed) === false) {
      throw new ApiError('LOG_NOT_FOUND', `there is no log "${log}" any more`, { metadata: { log } });
    }
    const appender = await super.search(onWait);
    if (scheduleTargetOf(log) !== undefined)
      this.#scheduleTerms = await this.#scheduleAdmission.termsOf(log, appender, this.caller, this.#init.rights ?? {});
    return appender;
  }

  override streamTo(node: string): ForwardingStream | undefined {
    return this.#forwarder.streamTo(node);
  }

  async send(appender: Appender): Promise<RequestResult> {
    const batch = this.#wasSent ? unstamped(this.#init.batch) : this.#init.batch;
    this.#wasSent = true;
    const result = await this.#sendTo(appender, batch);
    // Such a log cannot tell whether it has an earlier attempt. That attempt's error replaces this
    // one, so that the records are not appended again with another producer.
    if (this.#init.hasOwnProducer && isForgotten(result)) {
      throw new ApiError('UNKNOWN_PRODUCER', 'the log has forgotten the producer');
    }
    return result;
  }

  #sendTo(appender: Appender, batch: Buffer): Promise<RequestResult> {
    const { log, caller } = this;
    const { signal, timesForwarded } = caller;
    const scheduleTerms = this.#scheduleTerms;
    if (appender.replica === undefined) {
      const request = {
        log,
        logId: this.wanted.logId,
        batch,
        isRepeatable: true,
        timesForwarded: timesForwarded + 1,
        mayChangeCrons: scheduleTerms?.mayChangeCrons,
      };
      return this.#forwarder.passOn(appender, request, caller, signal);
    }
    const { replica, expectedMetadata } = appender;
    return this.admission.admit(appender, batch, { isRequest: true, scheduleTerms }, (refusalIfNew) =>
      withApiErrors(replica.appendRequest(batch, { expectedMetadata, refusalIfNew, signal })),
    );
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
