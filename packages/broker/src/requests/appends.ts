import { ApiError, defaultLog } from '@commitlog/api';
import { subjectOf } from '@commitlog/auth/server';
import { isCompressed } from '@commitlog/record';
import type { AppendCall, Appended, AppendOptions, ProducerAnswer, ProducerRequest } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import type { Permissions } from '../calls/permissions.js';
import { ledBy, needsUpgrade } from '../routing/errors.js';
import type { LogLeaders } from '../routing/log-leaders.js';
import type { LogPeer } from '../routing/log-peer.js';
import type { LocalAppender, Target } from '../routing/routes.js';
import { AppendOrder, type AppendOrderComponents } from './append-order.js';
import type { OpenAttempts } from './open-attempts.js';
import { requireContentType, requireKeys } from './record-rules.js';
import { appendToReplica, batchOf, hasProducer, openOnReplica, ownerOf } from './replica-appends.js';
import type { StreamUses } from './stream-uses.js';

export interface AppendsComponents extends AppendOrderComponents {
  /** An append starts the time to live of a log again. */
  readonly uses: Pick<StreamUses, 'use'>;
  readonly attempts: OpenAttempts;
  readonly leaders: Pick<LogLeaders, 'successorOf'>;
  /** Whether this node gives up its leaderships, because it stops. */
  readonly isStopping: () => boolean;
}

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
    return await this.#order.inTurn(log, call, (appender) => {
      if (appender.replica !== undefined) return this.#appendHere(appender, batch, options);
      this.#requireStaying(appender, log === defaultLog || hasProducer(batch));
      return this.#order.passOn(log, batch, { ...options, logId: call.logId }, appender);
    });
  }

  async appendValue(call: AppendCall, value: Uint8Array): Promise<number> {
    const { router } = this.#with;
    const caller = this.#caller;
    const log = this.#admit(call);
    const appender = router.knownAppender(log, caller, call) ?? (await router.appenderOf(log, caller, call));
    if (appender.replica !== undefined) {
      return (await this.#appendHere(appender, batchOf(value), {}, caller.signal)).baseOffset;
    }
    this.#requireStaying(appender, log === defaultLog);
    return await this.#passOn(log, appender, (peer) => peer.appendValue(log, value));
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

  close(): void {
    this.#order.close();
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
    signal?: AbortSignal,
  ): Promise<Appended> {
    const { uses, leaders, features } = this.#with;
    requireContentType(log, batch, features);
    requireKeys(log, batch);
    uses.use(log);
    const subject = ownerOf(this.#caller.principal, group);
    const options = { subject, expectedOffset, expectedMetadata, registersProducer, signal };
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
