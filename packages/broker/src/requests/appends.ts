import { ApiError, defaultLog } from '@commitlog/api';
import { subjectOf } from '@commitlog/auth/server';
import { isCompressed } from '@commitlog/record';
import type { AppendOptions as ReplicaOptions } from '@commitlog/replicated-log';
import type { AppendCall, Appended, AppendOptions, ProducerAnswer, ProducerRequest } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import type { Permissions } from '../calls/permissions.js';
import { ledBy, needsUpgrade } from '../routing/errors.js';
import type { LogLeaders } from '../routing/log-leaders.js';
import type { LogPeer } from '../routing/log-peer.js';
import type { Appender, LocalAppender, Target } from '../routing/routes.js';
import { AppendOrder, type AppendOrderComponents } from './append-order.js';
import type { Attempt } from './append-queue.js';
import { FirstBatch } from './first-batch.js';
import type { OpenAttempts } from './open-attempts.js';
import { Patience, type Waits } from './patience.js';
import { requireContentType, requireKeys } from './record-rules.js';
import {
  appendToReplica,
  batchOf,
  hasProducer,
  isUnstamped,
  openOnReplica,
  ownerOf,
  unstamped,
} from './replica-appends.js';
import type { StreamUses } from './stream-uses.js';

export interface AppendsComponents extends AppendOrderComponents {
  /** An append starts the time to live of a log again. */
  readonly uses: Pick<StreamUses, 'use'>;
  readonly attempts: OpenAttempts;
  readonly leaders: Pick<LogLeaders, 'successorOf'>;
  /** Whether this node gives up its leaderships, because it stops. */
  readonly isStopping: () => boolean;
  /** The size of the SDK's unanswered batches, in all sessions. */
  readonly sdkBytes: { count: number };
}

/**
 * Up to this size, the SDK's batches wait for room in their log, as those of other clients do.
 * Beyond it, they wait in the SDK. The front ends limit the other batches: they stop reading.
 */
const sdkBytesMax = 64 * 2 ** 20;

/**
 * The appends of one session. Each passes the same checks, in this order: permission, protocol
 * number, lookup (deleted, expired, sealed), route, content type, keys, time to live.
 */
export class Appends {
  readonly #with: AppendsComponents;
  readonly #caller: Caller;
  readonly #permissions: Permissions;
  readonly #order: AppendOrder;

  constructor(caller: Caller, permissions: Permissions, components: AppendsComponents) {
    this.#caller = caller;
    this.#permissions = permissions;
    this.#with = components;
    this.#order = new AppendOrder(caller, components);
  }

  async append(call: AppendCall, batch: Buffer, options: AppendOptions = {}): Promise<Appended> {
    const log = this.#admit(call, options.group);
    this.#requireKnown(batch, options);
    const { sdkBytes } = this.#with;
    const isNumbered = hasProducer(batch);
    const followsLeaders = log === defaultLog || isNumbered;
    // The SDK sends its batches again in order, and learns of a new leader from a refusal.
    const isOfSdk = isNumbered && !options.registersProducer;
    const waits = (): Waits => ({
      forRoom: !isOfSdk || sdkBytes.count <= sdkBytesMax,
      forLeader: !isOfSdk && this.#findsLeader(call, followsLeaders),
    });
    const first = options.registersProducer ? new FirstBatch(this.#with) : undefined;
    // The log refuses a batch that the client has stamped.
    const isClean = isUnstamped(batch);
    const send = (appender: Appender, { chain, needsPrevious }: Attempt): Promise<Appended> => {
      const sent = isClean ? unstamped(batch) : batch;
      if (appender.replica === undefined) {
        this.#requireStaying(appender, followsLeaders);
        return this.#order.passOn(log, sent, { ...options, needsPrevious, logId: call.logId }, appender);
      }
      const here = (beginsAnywhere?: boolean): Promise<Appended> =>
        this.#appendHere(appender, sent, options, { chain, beginsAnywhere });
      return first === undefined ? here() : first.attempt(here);
    };
    const bytes = isOfSdk ? batch.length : 0;
    sdkBytes.count += bytes;
    try {
      const { needsPrevious = false } = options;
      return await this.#order.add(log, { wanted: call, hasProducer: isNumbered, needsPrevious, waits, send });
    } finally {
      sdkBytes.count -= bytes;
    }
  }

  async appendValue(call: AppendCall, value: Uint8Array): Promise<number> {
    const log = this.#admit(call);
    const patience = new Patience(log, this.#caller, this.#with);
    for (;;) {
      try {
        return await this.#appendValueOnce(log, call, value);
      } catch (error) {
        const waits = { forRoom: true, forLeader: this.#findsLeader(call, log === defaultLog) };
        if (!(await patience.wait(error, waits))) throw error;
      }
    }
  }

  async openProducer(call: AppendCall, request: ProducerRequest): Promise<ProducerAnswer> {
    const { router, attempts } = this.#with;
    const log = this.#admit(call, request.group);
    // The id of the producer is valid in one log only. It must not be a deleted log with this name.
    const appender = await router.appenderOf(log, this.#caller, { ...call, isCurrent: true });
    if (appender.replica === undefined) {
      return await this.#passOn(log, appender, (peer) => peer.openProducer(log, request));
    }
    // Without an `await` in between, the log gets the attempts in the order of their admission.
    attempts.admit(subjectOf(this.#caller.principal), { ...request, log });
    const opened = await openOnReplica(appender.replica, request, this.#caller);
    const { partition } = appender.log;
    return partition === undefined ? opened : { ...opened, partitioning: partition, logId: appender.log.id };
  }

  giveUp(log: string): void {
    const message = 'the append has waited too long for its turn, and was not appended: send it again';
    this.#order.giveUp(log, new ApiError('NO_LEADER', message));
  }

  close(): void {
    this.#order.close();
  }

  async #appendValueOnce(log: string, call: AppendCall, value: Uint8Array): Promise<number> {
    const { router } = this.#with;
    const caller = this.#caller;
    const appender = router.knownAppender(log, caller, call) ?? (await router.appenderOf(log, caller, call));
    if (appender.replica !== undefined) {
      return (await this.#appendHere(appender, batchOf(value), {}, { signal: caller.signal })).baseOffset;
    }
    this.#requireStaying(appender, log === defaultLog);
    return await this.#passOn(log, appender, (peer) => peer.appendValue(log, value));
  }

  /** Whether this node waits for a new leader, instead of the client or the node that asks. */
  #findsLeader({ elsewhere }: AppendCall, followsLeaders: boolean): boolean {
    const isSentAway = elsewhere === 'redirect' || (followsLeaders && this.#with.isStopping());
    return this.#caller.timesForwarded === 0 && !isSentAway;
  }

  /**
   * Checks the permissions. The next node does not know those of the client.
   *
   * @returns the name of the log
   */
  #admit(call: AppendCall, group?: string): string {
    const log = this.#permissions.require('produce', call.log);
    if (group === undefined) return log;
    if (!this.#with.features.has('requests')) throw needsUpgrade('consumer groups');
    this.#permissions.requireMember(group);
    return log;
  }

  /**
   * Refuses an append until all nodes know its kind. The error is retryable, because the
   * client may have learned of the upgrade from another node a moment earlier than this one.
   */
  #requireKnown(batch: Buffer, { registersProducer }: AppendOptions): void {
    const { features } = this.#with;
    if (!features.has('compression') && isCompressed(batch)) throw notYet('compressed batches');
    if (registersProducer && !features.has('kafka')) throw notYet("Kafka's producers");
  }

  /**
   * A node that stops names the leader, so that its clients leave before it closes. Otherwise
   * they would lose the answers to the appends that it has passed on.
   *
   * @param followsLeaders whether the client expects `NOT_LEADER`
   */
  #requireStaying({ node, follower }: Target, followsLeaders: boolean): void {
    const isOwnClient = this.#caller.timesForwarded === 0;
    if (followsLeaders && isOwnClient && follower !== undefined && this.#with.isStopping()) throw ledBy(node);
  }

  #appendHere(
    { log, replica, expectedMetadata }: LocalAppender,
    batch: Buffer,
    { group, expectedOffset, registersProducer }: AppendOptions,
    { signal, chain, beginsAnywhere }: Pick<ReplicaOptions, 'signal' | 'chain' | 'beginsAnywhere'>,
  ): Promise<Appended> {
    const { uses, leaders, features } = this.#with;
    requireContentType(log, batch, features);
    requireKeys(log, batch);
    uses.use(log);
    const subject = ownerOf(this.#caller.principal, group);
    const options = { subject, expectedOffset, expectedMetadata, registersProducer, beginsAnywhere, chain, signal };
    return appendToReplica(replica, batch, options, leaders);
  }

  /** Passes on a call that may create its log. The other node may know of a later deletion. */
  async #passOn<T>(log: string, { node }: Target, ask: (peer: LogPeer) => Promise<T>): Promise<T> {
    const { router } = this.#with;
    try {
      return await router.passOn(node, this.#caller, ask);
    } catch (error) {
      throw router.appendError(error, log, this.#caller);
    }
  }
}

function notYet(feature: string): ApiError {
  return new ApiError('UNAVAILABLE', needsUpgrade(feature).message, { retryAfterMs: 100 });
}
