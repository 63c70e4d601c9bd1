import { ApiError } from '@commitlog/api';
import { subjectOf } from '@commitlog/auth/server';
import { isCompressed } from '@commitlog/record';
import type { AppendOptions as ReplicaOptions } from '@commitlog/replicated-log';
import type { AppendCall, Appended, AppendOptions, ProducerAnswer, ProducerRequest } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import { traitsOf } from '../calls/log-traits.js';
import type { Permissions } from '../calls/permissions.js';
import { ledBy, needsUpgrade } from '../routing/errors.js';
import { Hold, type Waits } from '../routing/hold.js';
import type { LogLeaders } from '../routing/log-leaders.js';
import type { LogPeer } from '../routing/log-peer.js';
import type { Appender, LocalAppender, Target } from '../routing/routes.js';
import { AppendOrder, type AppendOrderComponents } from './append-order.js';
import type { Attempt } from './append-queue.js';
import { EarlyBatch, type EarlyBatchComponents } from './early-batch.js';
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

export interface AppendsComponents extends Omit<AppendOrderComponents, 'logs'>, EarlyBatchComponents {
  readonly attempts: OpenAttempts;
  readonly leaders: Pick<LogLeaders, 'successorOf'>;
  /** Whether this node gives up its leaderships, because it stops. */
  readonly isStopping: () => boolean;
  /** The size of the unanswered appends of all sessions. */
  readonly unansweredBytes: Record<Sender, number>;
}

/** The SDK sends refused batches again in order, and learns of a new leader from a refusal. */
type Sender = 'sdk' | 'others';

/**
 * Up to these sizes, a node's appends wait for room in their logs. Beyond that, the SDK's wait in
 * the SDK. Other clients are slowed down long before, because the front ends stop reading.
 */
const waitingBytesMax: Readonly<Record<Sender, number>> = { sdk: 64 * 2 ** 20, others: 512 * 2 ** 20 };

/** The batches and single records that one session appends, and its producers. */
export class Appends {
  readonly #with: AppendsComponents;
  readonly #caller: Caller;
  readonly #permissions: Permissions;
  readonly #order: AppendOrder;
  readonly #early = new Map<string, EarlyBatch>();

  constructor(caller: Caller, permissions: Permissions, components: AppendsComponents) {
    this.#caller = caller;
    this.#permissions = permissions;
    this.#with = components;
    this.#order = new AppendOrder(caller, components);
  }

  async append(call: AppendCall, batch: Buffer, options: AppendOptions = {}): Promise<Appended> {
    const log = this.#permitted(call, options.group);
    const unknown = this.#unknownKind(batch, options);
    if (unknown !== undefined) return await this.#order.refuse(log, unknown);
    const { registersProducer = false, needsPrevious = false } = options;
    const isNumbered = hasProducer(batch);
    const followsLeaders = traitsOf(log).isRoutedByClients || isNumbered;
    const sender = isNumbered && !registersProducer ? 'sdk' : 'others';
    const waits = (): Waits => this.#waitsOf(sender, call, followsLeaders);
    const init = { log, batch, isAfterOwn: needsPrevious, waiting: this.#early };
    const early = registersProducer && isNumbered ? new EarlyBatch(init, this.#with) : undefined;
    // The log refuses a batch that the client has stamped.
    const isClean = isUnstamped(batch);
    const send = (appender: Appender, attempt: Attempt): Promise<Appended> => {
      const sent = isClean ? unstamped(batch) : batch;
      if (appender.replica === undefined) {
        this.#requireStaying(appender, followsLeaders);
        const chained = { ...options, needsPrevious: attempt.needsPrevious };
        const passed = { log, logId: call.logId, batch: sent, isRepeatable: isNumbered, options: chained };
        return this.#order.forwarder.passOn(appender, passed, this.#caller);
      }
      const here = (beginsAnywhere?: boolean): Promise<Appended> =>
        this.#appendHere(appender, sent, options, { chain: attempt.chain, beginsAnywhere });
      return early === undefined ? here() : early.attempt(here);
    };
    const { unansweredBytes } = this.#with;
    unansweredBytes[sender] += batch.length;
    try {
      const append = { wanted: call, bytes: batch.length, hasProducer: isNumbered, needsPrevious, waits, send };
      return await this.#order.add(log, append);
    } finally {
      unansweredBytes[sender] -= batch.length;
      early?.end();
    }
  }

  async appendValue(call: AppendCall, value: Uint8Array): Promise<number> {
    const log = this.#permitted(call);
    const { unansweredBytes } = this.#with;
    const waits = (): Waits => this.#waitsOf('others', call, traitsOf(log).isRoutedByClients);
    unansweredBytes.others += value.length;
    try {
      return await new Hold(log, this.#caller, this.#with).repeat(() => this.#appendValueOnce(log, call, value), waits);
    } finally {
      unansweredBytes.others -= value.length;
    }
  }

  async openProducer(call: AppendCall, request: ProducerRequest): Promise<ProducerAnswer> {
    const { admission, attempts } = this.#with;
    const log = this.#permitted(call, request.group);
    // The id of the producer is valid in one log only. It must not be a deleted log with this name.
    const appender = await admission.appenderOf(log, this.#caller, { ...call, isCurrent: true });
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
    const { admission } = this.#with;
    const caller = this.#caller;
    const appender = admission.knownAppender(log, caller, call) ?? (await admission.appenderOf(log, caller, call));
    if (appender.replica !== undefined) {
      return (await this.#appendHere(appender, batchOf(value), {}, { signal: caller.signal })).baseOffset;
    }
    this.#requireStaying(appender, traitsOf(log).isRoutedByClients);
    return await this.#passOn(log, appender, (peer) => peer.appendValue(log, value));
  }

  /** @param followsLeaders whether the client expects `NOT_LEADER` from a node that stops */
  #waitsOf(sender: Sender, { elsewhere }: AppendCall, followsLeaders: boolean): Waits {
    const { unansweredBytes, isStopping, logs } = this.#with;
    const mayWait = unansweredBytes[sender] <= waitingBytesMax[sender];
    const findsLeader = sender === 'sdk' || elsewhere === 'redirect' || (followsLeaders && isStopping());
    // Only the first node passes an append to a new leader. Releases with one log accept none.
    const passesOn = this.#caller.timesForwarded === 0 && logs() !== undefined;
    return { forRoom: mayWait, forLeader: mayWait && !findsLeader && passesOn };
  }

  /**
   * Checks the permissions. The next node does not know those of the client.
   *
   * @returns the name of the log
   */
  #permitted(call: AppendCall, group?: string): string {
    const log = this.#permissions.require('produce', call.log);
    if (group === undefined) return log;
    if (!this.#with.features.has('requests')) throw needsUpgrade('consumer groups');
    this.#permissions.requireGroup('join', group);
    return log;
  }

  /**
   * Refuses an append until all nodes know its kind. The error is retryable, because the
   * client may have learned of the upgrade from another node a moment earlier than this one.
   */
  #unknownKind(batch: Buffer, { registersProducer }: AppendOptions): ApiError | undefined {
    const { features } = this.#with;
    if (!features.has('compression') && isCompressed(batch)) return notYet('compressed batches');
    return registersProducer && !features.has('kafka') ? notYet("Kafka's producers") : undefined;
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
    appender: LocalAppender,
    batch: Buffer,
    { group, expectedOffset, registersProducer, allowsMovedKeys }: AppendOptions,
    { signal, chain, beginsAnywhere }: Pick<ReplicaOptions, 'signal' | 'chain' | 'beginsAnywhere'>,
  ): Promise<Appended> {
    const { admission, leaders } = this.#with;
    const { replica, expectedMetadata } = appender;
    const refusalIfNew = admission.admit(appender, batch, { allowsMovedKeys });
    const subject = ownerOf(this.#caller.principal, group);
    const options = {
      subject,
      expectedOffset,
      expectedMetadata,
      refusalIfNew,
      registersProducer,
      beginsAnywhere,
      chain,
      signal,
    };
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
