import { scheduleTargetOf } from '@commitlog/api';
import { subjectOf } from '@commitlog/auth/server';
import type { AppendChain, AppendOptions as ReplicaOptions } from '@commitlog/replicated-log';
import { type AppendPolicy, policies } from '../append/policy.js';
import type { Obstacle } from '../append/wait.js';
import type {
  AppendCall,
  Appended,
  AppendOptions,
  ProducerAnswer,
  ProducerRequest,
  WaitReason,
} from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import { traitsOf } from '../calls/log-traits.js';
import { ledBy } from '../routing/errors.js';
import type { LogLeaders } from '../routing/log-leaders.js';
import type { LogPeer } from '../routing/log-peer.js';
import type { LogRouter } from '../routing/log-router.js';
import type { Appender, LocalAppender, Target } from '../routing/routes.js';
import type { ScheduleAdmission, ScheduleTerms } from '../schedules/schedule-admission.js';
import type { Admission } from './admission.js';
import type { ForwardedBatch } from './append-wires.js';
import { EarlyBatch, type EarlyBatchComponents } from './early-batch.js';
import type { Forwarder, ForwardingStream } from './forwarder.js';
import type { OpenAttempts } from './open-attempts.js';
import {
  appendToReplica,
  batchOf,
  hasProducer,
  isUnstamped,
  openOnReplica,
  ownerOf,
  unstamped,
} from './replica-appends.js';
import { RoutedAppend } from './routed-append.js';

export interface RecordAppendComponents extends EarlyBatchComponents {
  readonly router: LogRouter;
  readonly admission: Admission;
  readonly scheduleAdmission: Pick<ScheduleAdmission, 'termsOf'>;
  readonly attempts: OpenAttempts;
  readonly leaders: Pick<LogLeaders, 'successorOf'>;
  /** Whether this node gives up its leaderships, because it stops. */
  readonly isStopping: () => boolean;
}

/** What the appends of one session share. */
export interface SessionContext {
  readonly caller: Caller;
  readonly forwarder: Forwarder<ForwardedBatch, Appended>;
  readonly early: Map<string, EarlyBatch>;
  readonly components: RecordAppendComponents;
}

/** How the records of a session reach a replica or another node. */
abstract class RecordAppend<Result> extends RoutedAppend<Result> {
  protected readonly session: SessionContext;
  /** Only for a batch to a schedule log, after its search. */
  protected scheduleTerms: ScheduleTerms | undefined;

  constructor(log: string, call: AppendCall, session: SessionContext) {
    super(log, call, session.caller, session.components.admission);
    this.session = session;
  }

  override get waitsFor(): AppendPolicy['waitsFor'] {
    const findsLeader = this.wanted.elsewhere === 'redirect' || this.#isSentAway;
    // Only the first node passes an append to a new leader.
    const passesOn = this.caller.timesForwarded === 0;
    return passesOn && !findsLeader ? this.policy.waitsFor : 'room';
  }

  /**
   * A node that stops names the leader to the clients that follow leaders, so that they leave
   * before it closes. Otherwise they would lose the answers to the appends that it has passed on.
   */
  get #isSentAway(): boolean {
    return this.session.components.isStopping() && (this.hasProducer || traitsOf(this.log).isRoutedByClients);
  }

  protected requireStaying({ node, follower }: Target): void {
    if (this.#isSentAway && this.caller.timesForwarded === 0 && follower !== undefined) throw ledBy(node);
  }

  protected appendHere(
    appender: LocalAppender,
    batch: Buffer,
    { group, expectedOffset, registersProducer, isTransactional, allowsMovedKeys }: AppendOptions,
    { signal, chain, beginsAnywhere }: Pick<ReplicaOptions, 'signal' | 'chain' | 'beginsAnywhere'>,
  ): Promise<Appended> {
    const { replica, expectedMetadata } = appender;
    const subject = ownerOf(this.caller.principal, group);
    return this.admission.admit(
      appender,
      batch,
      { allowsMovedKeys, scheduleTerms: this.scheduleTerms },
      (refusalIfNew) => {
        const options = {
          subject,
          expectedOffset,
          expectedMetadata,
          refusalIfNew,
          registersProducer,
          isTransactional,
          beginsAnywhere,
          chain,
          signal,
        };
        return appendToReplica(replica, batch, options, this.session.components.leaders);
      },
    );
  }
}

export class BatchAppend extends RecordAppend<Appended> {
  readonly policy: AppendPolicy;
  readonly bytes: number;
  readonly #batch: Buffer;
  readonly #options: AppendOptions;
  /** The log refuses a batch that the client has stamped. */
  readonly #wasUnstamped: boolean;
  readonly #early: EarlyBatch | undefined;

  /** Call this in the order in which the batches arrive, and then `until`. */
  constructor(log: string, call: AppendCall, batch: Buffer, options: AppendOptions, session: SessionContext) {
    super(log, call, session);
    const { registersProducer = false, needsPrevious = false } = options;
    this.hasProducer = hasProducer(batch);
    this.needsPrevious = needsPrevious;
    this.policy = this.hasProducer && !registersProducer ? policies.sdkBatch : policies.batch;
    this.bytes = batch.length;
    this.#batch = batch;
    this.#options = options;
    this.#wasUnstamped = isUnstamped(batch);
    if (this.hasProducer && registersProducer) {
      this.#early = new EarlyBatch(
        { log, batch, isAfterOwn: needsPrevious, waiting: session.early },
        session.components,
      );
    }
  }

  override known(): Appender | undefined {
    return scheduleTargetOf(this.log) === undefined ? super.known() : undefined;
  }

  override async search(onWait: (reason: WaitReason) => void): Promise<Appender> {
    const appender = await super.search(onWait);
    if (scheduleTargetOf(this.log) === undefined) return appender;
    const { scheduleAdmission } = this.session.components;
    this.scheduleTerms = await scheduleAdmission.termsOf(this.log, appender, this.caller, this.#options);
    return appender;
  }

  override streamTo(node: string): ForwardingStream | undefined {
    return this.session.forwarder.streamTo(node);
  }

  send(appender: Appender, chain: AppendChain, isChained: boolean): Promise<Appended> {
    const batch = this.#wasUnstamped ? unstamped(this.#batch) : this.#batch;
    if (appender.replica !== undefined) {
      return this.appendHere(appender, batch, this.#options, { chain, beginsAnywhere: this.#early?.beginAttempt() });
    }
    this.requireStaying(appender);
    const options = { ...this.#options, needsPrevious: isChained, mayChangeCrons: this.scheduleTerms?.mayChangeCrons };
    const passed = { log: this.log, logId: this.wanted.logId, batch, isRepeatable: this.hasProducer, options };
    return this.session.forwarder.passOn(appender, passed, this.caller);
  }

  override async obstacleAfter(error: unknown, appender: Appender | undefined): Promise<Obstacle | undefined> {
    const gap = appender?.replica && (await this.#early?.obstacleAfter(error, appender.replica));
    return gap ?? (await super.obstacleAfter(error, appender));
  }

  /** Lets later batches of its producer know of it until its answer. */
  until(answer: Promise<Appended>): Promise<Appended> {
    const early = this.#early;
    if (early === undefined) return answer;
    return answer.finally(() => early.end()).catch((cause: unknown) => Promise.reject(early.refusalFor(cause)));
  }
}

export class ValueAppend extends RecordAppend<number> {
  readonly policy: AppendPolicy = policies.value;
  readonly bytes: number;
  readonly #value: Uint8Array;

  constructor(log: string, call: AppendCall, value: Uint8Array, session: SessionContext) {
    super(log, call, session);
    this.bytes = value.length;
    this.#value = value;
  }

  async send(appender: Appender): Promise<number> {
    if (appender.replica !== undefined) {
      return (await this.appendHere(appender, batchOf(this.#value), {}, { signal: this.caller.signal })).baseOffset;
    }
    this.requireStaying(appender);
    return await passOn(this.log, appender, this.session, (peer) => peer.appendValue(this.log, this.#value));
  }
}

/** A producer's registration is an entry, too, and shares the proposal of its round. */
export class ProducerOpening extends RoutedAppend<ProducerAnswer> {
  readonly policy: AppendPolicy = policies.opening;
  readonly bytes: number = 0;
  readonly #request: ProducerRequest;
  readonly #session: SessionContext;

  constructor(log: string, call: AppendCall, request: ProducerRequest, session: SessionContext) {
    // The id of the producer is valid in one log only. It must not be a deleted log with this name.
    super(log, { ...call, isCurrent: true }, session.caller, session.components.admission);
    this.#request = request;
    this.#session = session;
  }

  /** A fence holds back only records. */
  override obstacleBefore(): undefined {
    return undefined;
  }

  async send(appender: Appender): Promise<ProducerAnswer> {
    const { log, caller } = this;
    if (appender.replica === undefined) {
      return await passOn(log, appender, this.#session, (peer) => peer.openProducer(log, this.#request));
    }
    // Without an `await` in between, the log gets the attempts in the order of their admission.
    this.#session.components.attempts.admit(subjectOf(caller.principal), { ...this.#request, log });
    const opened = await openOnReplica(appender.replica, this.#request, caller);
    const { partition } = appender.log;
    return partition === undefined ? opened : { ...opened, partitioning: partition, logId: appender.log.id };
  }
}

/** Passes on a call that may create its log. The other node may know of a later deletion. */
async function passOn<T>(
  log: string,
  { node }: Target,
  { caller, components: { router } }: SessionContext,
  ask: (peer: LogPeer) => Promise<T>,
): Promise<T> {
  try {
    return await router.passOn(node, caller, ask);
  } catch (error) {
    throw router.appendError(error, log, caller);
  }
}
