import { ApiError, scheduleTargetOf } from '@commitlog/api';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '@commitlog/catalog';
import { isPlaced, mayLackSeal, memberOf } from '@commitlog/catalog';
import type { Forwarding } from '@commitlog/cluster';
import { isReplaced, type NodeLiveness, PendingAnswers } from '@commitlog/cluster';
import { membersOf, nodeOf } from '@commitlog/raft';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Clock, Wakeup } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import { withCatalog } from '../calls/catalog-errors.js';
import { traitsOf } from '../calls/log-traits.js';
import { Permissions } from '../calls/permissions.js';
import { isMissing, isNoAnswer, ledBy, unstored } from './errors.js';
import { LogPeer } from './log-peer.js';
import { missingLog } from './missing-log.js';
import { NameWatch } from './name-watch.js';
import type { Answers, Appender, LocalAppender, LocatedLog, Logs, Target, WantedLog } from './routes.js';
import { createSchedule, requireOnTarget } from './schedule-targets.js';

export interface LogRouterComponents {
  /** The id of this node. */
  readonly self: string;
  readonly logs: Logs;
  readonly forwarding: Pick<Forwarding, 'open'>;
  /** The log `default`, which every node stores. */
  readonly main: ServedLog;
  readonly liveness: Pick<NodeLiveness, 'isDown' | 'isSilent'>;
  /** Rung when a log has a new leader. */
  readonly wakeup: Wakeup;
  readonly clock: Clock;
  /** Whether the first append to a log that does not exist creates it. Default: false. */
  readonly createsLogs?: boolean;
}

/**
 * Maximum number of times that a call is passed on: to a node that stores the log, and from there
 * to the log's leader.
 */
const forwardsMax = 2;

const retryAfterMs = 100;

/** The reason for which this node has cancelled a read that it had passed on. */
class SilentReplica extends Error {}

/** Finds logs through the catalog, and passes calls on to the nodes that store them. */
export class LogRouter {
  /** Tells readers that wait when a name no longer means their log. */
  readonly names: NameWatch;
  readonly #with: LogRouterComponents;
  readonly #pending: PendingAnswers;
  #turn = 0;

  constructor(components: LogRouterComponents) {
    this.#with = components;
    this.names = new NameWatch(components);
    this.#pending = new PendingAnswers(components);
  }

  /** The replica of a log that needs no lookup. So `default` works without the system group. */
  known(name: string): LocalAppender | undefined {
    const { fixed } = traitsOf(name);
    return fixed && { log: fixed, replica: this.#with.main };
  }

  /** As {@link appenderAt}, for a log that needs no lookup. */
  knownAppender(name: string, caller: Caller, { elsewhere }: WantedLog = {}): Appender | undefined {
    const known = this.known(name);
    // A follower refuses the append, and names the leader.
    if (known === undefined || elsewhere === 'redirect') return known;
    return leaderElsewhere(known.replica, [], caller) ?? known;
  }

  /** @throws ApiError `LOG_NOT_FOUND`, with similar names */
  async locate(
    name: string,
    caller: Caller,
    { logId, entry: found, isCurrent = false, freesSpace = false, hasForksOnly = false }: WantedLog = {},
  ): Promise<LocatedLog> {
    const local = this.known(name);
    if (local !== undefined) return { ...local, nodes: this.#otherMembersOf(local.replica) };
    const { logs } = this.#with;
    if (found !== undefined) return await this.#located(found, logs);
    const { catalog } = logs;
    const asksLeader = freesSpace && logs.isFullFollower === true && logs.hasCatalogLeader === true;
    const current = { isCurrent: true, asksLeader, hasForksOnly };
    return await withCatalog(async () => {
      const known = isCurrent || asksLeader ? undefined : await catalog.find(name, { hasForksOnly });
      let entry = isEnough(known, logId) ? known : await catalog.find(name, current);
      if (logId === undefined) entry ??= await this.createSchedule(name, caller);
      if (entry === undefined) throw await missingLog(name, caller, catalog);
      if (!isMeant(entry, logId)) {
        const message = `the log "${name}" has the id "${entry.log.id}", expected "${logId}": it was created again, or restored from a backup`;
        throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
      }
      return await this.#located(entry, logs);
    });
  }

  /** As {@link locate}, if that needs no waiting: the log was found before, and is open here. */
  locateAtOnce(name: string, { logId, entry: found, isCurrent = false }: WantedLog = {}): LocatedLog | undefined {
    const { logs } = this.#with;
    if (isCurrent || found !== undefined) return undefined;
    const entry = logs.catalog.cached?.(name);
    if (entry === undefined || !isEnough(entry, logId)) return undefined;
    const replica = logs.replicas.openReplicaOf(entry.log);
    return replica && this.#locatedWith(entry, replica);
  }

  /**
   * Finds the stored records of a log under any name, also after its deletion.
   *
   * @throws ApiError `LOG_NOT_FOUND` if the current catalog confirms that no node serves any
   */
  async locateStored(id: string): Promise<LocatedLog> {
    const { logs } = this.#with;
    const find = async (): Promise<LocatedLog | undefined> => {
      const entry = await logs.catalog.findById(id);
      return entry !== undefined && isStored(entry.log) ? await this.#located(entry, logs) : undefined;
    };
    return await withCatalog(async () => {
      const known = await find();
      // A carrier that has forgotten a purged log would take it for a new one.
      if (known !== undefined && !(known.replica && mayLackSeal(known.log, known.replica))) return known;
      // This makes this node's copy current.
      await logs.catalog.revision();
      const current = await find();
      if (current === undefined) throw new ApiError('LOG_NOT_FOUND', `no node stores a log with the id "${id}"`);
      return current;
    });
  }

  /** As {@link locate}. Another node may read the source of a fork here. */
  async locateForRead(name: string, caller: Caller, wanted: WantedLog): Promise<LocatedLog> {
    const hasForksOnly = wanted.hasForksOnly === true || caller.timesForwarded > 0;
    const found = await this.locate(name, caller, { ...wanted, hasForksOnly });
    if (found.log.scheduleOf !== undefined) await this.#requireTargetReader(name, caller);
    return found;
  }

  /** As `createSchedule`. Only the first node knows the permissions of the caller. */
  async createSchedule(name: string, caller: Caller): Promise<CatalogEntry | undefined> {
    if (caller.timesForwarded > 0) return undefined;
    return await createSchedule(name, new Permissions(caller), this.#with.logs.catalog);
  }

  /**
   * Whether an append to a log that does not exist creates it. Only the first node does that,
   * because it knows the permissions of the caller. An append to a schedule log creates its target.
   */
  wouldCreate(name: string, { timesForwarded, mayUse }: Caller): boolean {
    const { createsLogs = false } = this.#with;
    return createsLogs && timesForwarded === 0 && mayUse(scheduleTargetOf(name) ?? name, ['produce']);
  }

  /**
   * The error for an append that has failed. If the append would create its log, the log is missing
   * only because it was deleted during the call. Then the client can retry, which creates it again.
   */
  appendError(error: unknown, name: string, caller: Caller): unknown {
    if (!isMissing(error) || !this.wouldCreate(name, caller)) return error;
    // Clients know that nothing was appended after this code.
    return new ApiError('NO_LEADER', `the log "${name}" was deleted during the call: try again`, { retryAfterMs });
  }

  /** As {@link locate}. The first append chooses the nodes that store a log, and may create it. */
  async locateForAppend(name: string, caller: Caller, wanted?: WantedLog): Promise<LocatedLog> {
    const { logs } = this.#with;
    let found: LocatedLog;
    try {
      found = await this.locate(name, caller, wanted);
    } catch (error) {
      // A new log would not have the wanted id.
      if (!isMissing(error) || wanted?.logId !== undefined || !this.wouldCreate(name, caller)) throw error;
      const missing = scheduleTargetOf(name) ?? name;
      await withCatalog(() => logs.catalog.create(missing, {}, {}, { signal: caller.signal }), missing);
      found = await this.locate(name, caller, wanted);
    }
    if (found.log.state !== 'created') return found;
    return await withCatalog(async () => await this.#located(await logs.catalog.activate(found.log.id), logs));
  }

  /** The leader, if this node knows it; otherwise a node that may know it. */
  appenderAt({ log, replica, nodes }: LocatedLog, caller: Caller, { elsewhere }: WantedLog = {}): Appender {
    if (replica !== undefined) {
      const target = elsewhere === 'redirect' ? undefined : leaderElsewhere(replica, nodes, caller);
      return target ?? { replica, log, expectedMetadata: replica.metadata };
    }
    const [node] = this.#inTurn(nodes);
    if (node === undefined) throw unstored(log.name);
    if (elsewhere === 'redirect') throw ledBy(node);
    return { node, nodes };
  }

  /** Answers a request that every replica can answer. */
  async read<T>(name: string, caller: Caller, answers: Answers<T>): Promise<T> {
    const { here, there, empty, ...wanted } = answers;
    const known = wanted.elsewhere === 'redirect' ? this.known(name) : undefined;
    if (known !== undefined) return await here(known.replica, known.log);
    const found = await this.locateForRead(name, caller, wanted);
    const { log, replica } = found;
    if (log.state === 'created') return await empty(log);
    const { self } = this.#with;
    const readers = this.readersOf(found, caller);
    let failure: ApiError | undefined;
    for (const [at, node] of readers.entries()) {
      if (node === self) return await here(replica!, log);
      const others = readers.slice(at + 1).filter((each) => each !== self);
      try {
        return await this.#call(this.openRead(node, others, caller), there);
      } catch (error) {
        if (!isNoAnswer(error) || caller.signal.aborted) throw error;
        failure = error;
      }
    }
    throw failure ?? unstored(name);
  }

  /**
   * The nodes that can answer a read, the best first. That is this one, if it has a replica. But
   * with a full disk, it learns neither of new records nor of a deletion: then the leader is best.
   */
  readersOf({ replica, nodes }: LocatedLog, { timesForwarded }: Caller): readonly string[] {
    const { self, logs } = this.#with;
    const others = this.#inTurn(nodes);
    if (replica === undefined) return others;
    const { isLeader, leader } = replica.member;
    if (timesForwarded > 0 || !logs.isFullFollower || isLeader || leader === null) return [self, ...others];
    return [...new Set([nodeOf(leader), ...others, self])];
  }

  /**
   * Answers a request that only the log's leader can answer. It may remove records, so the leader
   * of the catalog confirms which log has the name.
   */
  async lead<T>(name: string, caller: Caller, answers: Answers<T>): Promise<T> {
    const { here, there, empty, logId } = answers;
    const found = await this.locate(name, caller, { logId, isCurrent: true, freesSpace: true });
    if (found.log.state === 'created') return await empty(found.log);
    const { replica, node } = this.knownAppender(name, caller, answers) ?? this.appenderAt(found, caller, answers);
    return await (replica === undefined ? this.passOn(node, caller, there) : here(replica, found.log));
  }

  /** Passes a call on. @throws ApiError the error of the other node */
  async passOn<T>(node: string, caller: Caller, call: Answers<T>['there']): Promise<T> {
    this.requireForwardable(caller);
    return await this.#call(new LogPeer(this.#with.forwarding.open(node, caller)), call);
  }

  /**
   * Waits for the answer to an append. Gives up when its node is silent and another node can take
   * the append. A node that has transferred its leadership is not silent, and still answers.
   *
   * Only for appends with a producer: a node that was only paused may still carry them out.
   *
   * @throws ApiError `OUTCOME_UNKNOWN` when it gives up
   */
  unlessSilent<T>({ node, follower, nodes }: Target, answer: Promise<T>): Promise<T> {
    const hasOther = (): boolean =>
      follower === undefined ? nodes.some((each) => !this.#with.liveness.isDown(each)) : isReplaced(node, follower);
    return this.#pending.wait(
      answer,
      () => this.isSilent(node) && hasOther(),
      () => new ApiError('OUTCOME_UNKNOWN', `node "${node}" has stopped answering: the append may be in the log`),
    );
  }

  /** Whether most nodes of a log respond, so that this node will soon reach a leader. */
  async expectsLeader(name: string): Promise<boolean> {
    const { self, logs, main, liveness } = this.#with;
    // If the lookup fails, so will the next attempt, with the better error.
    const entry = traitsOf(name).fixed ? undefined : await logs.catalog.find(name).catch(() => undefined);
    const voters = entry?.replicas.filter(({ state, isJoining }) => isKept(state) && !isJoining) ?? [];
    const nodes =
      voters.length > 0
        ? voters.map(({ node }) => node)
        : main.member.status.configuration.configuration.voters.map(nodeOf);
    return 2 * nodes.filter((node) => node === self || !liveness.isDown(node)).length > nodes.length;
  }

  /** Whether the heartbeats of a node have stopped for an election timeout. */
  isSilent(node: string): boolean {
    return this.#with.liveness.isSilent(node);
  }

  /** @throws ApiError `NO_LEADER` for a call that was passed on often enough */
  requireForwardable({ timesForwarded }: Caller): void {
    if (timesForwarded < forwardsMax) return;
    const message = `the call was passed on ${timesForwarded} times and did not reach the log: its nodes are changing, so try again`;
    throw new ApiError('NO_LEADER', message, { retryAfterMs });
  }

  /** An error of another node, without its address of the leader: the client may need another. */
  translated(error: unknown): unknown {
    if (!(error instanceof ApiError)) return error;
    if (error.cause instanceof SilentReplica) return new ApiError('UNAVAILABLE', error.cause.message);
    return error.leader === undefined ? error : ledBy(error.leader.id, retryAfterMs);
  }

  /** Opens a read, and cancels it when its node is silent and one of `others` responds. */
  openRead(node: string, others: readonly string[], caller: Caller): LogPeer {
    this.requireForwardable(caller);
    const { signal } = caller;
    signal.throwIfAborted();
    const read = new AbortController();
    const { channel, settings, release } = this.#with.forwarding.open(node, { ...caller, signal: read.signal });
    const abort = (): void => read.abort(signal.reason);
    signal.addEventListener('abort', abort, { once: true });
    const { promise: released, resolve: stopWaiting } = Promise.withResolvers<void>();
    const isLost = (): boolean => this.isSilent(node) && others.some((each) => !this.#with.liveness.isDown(each));
    const lostError = () => new SilentReplica(`node "${node}" has stopped answering: read again`);
    this.#pending.wait(released, isLost, lostError).catch((reason: unknown) => read.abort(reason));
    return new LogPeer({
      channel,
      settings,
      release: (isLeft) => {
        stopWaiting();
        signal.removeEventListener('abort', abort);
        release(isLeft);
      },
    });
  }

  /** A caller that may not read the schedule by its name only asks where it is, or how large. */
  async #requireTargetReader(name: string, caller: Caller): Promise<void> {
    const permissions = new Permissions(caller);
    if (caller.timesForwarded > 0 || caller.principal.kind === 'node' || !permissions.may('consume', name)) return;
    await requireOnTarget('consume', name, permissions, this.#with.logs.catalog);
  }

  async #call<T>(peer: LogPeer, call: Answers<T>['there']): Promise<T> {
    try {
      return await call(peer);
    } catch (error) {
      throw this.translated(error);
    } finally {
      peer.release();
    }
  }

  async #located(entry: CatalogEntry, logs: Logs): Promise<LocatedLog> {
    const { log } = entry;
    // If a replica cannot be opened, this node logs the reason, and the others answer.
    const replica = log.state === 'created' ? undefined : await logs.replicas.replicaOf(log).catch(() => undefined);
    return this.#locatedWith(entry, replica);
  }

  #locatedWith(entry: CatalogEntry, replica: ServedLog | undefined): LocatedLog {
    const { log, replicas } = entry;
    const isServing = replica !== undefined && !isFenced(replica, entry) && !isLearning(replica, entry);
    return { log, replica: isServing ? replica : undefined, nodes: this.#othersOf(replicas) };
  }

  /** The other nodes that store a log. Those that still copy it count only if no other is up. */
  #othersOf(replicas: readonly CatalogReplica[]): readonly string[] {
    const { self, liveness } = this.#with;
    const stored = replicas.filter(({ state, node }) => isKept(state) && node !== self);
    const voting = stored.filter(({ isJoining }) => !isJoining);
    const hasVoter = voting.length === stored.length || voting.some(({ node }) => !liveness.isDown(node));
    return (hasVoter ? voting : stored).map(({ node }) => node);
  }

  #otherMembersOf({ member }: ServedLog): readonly string[] {
    const nodes = new Set([...membersOf(member.status.configuration.configuration)].map(nodeOf));
    return [...nodes].filter((node) => node !== this.#with.self);
  }

  /** Nodes that respond come first, beginning with another one at each call. */
  #inTurn(nodes: readonly string[]): readonly string[] {
    this.#turn = (this.#turn + 1) % Number.MAX_SAFE_INTEGER;
    const start = nodes.length === 0 ? 0 : this.#turn % nodes.length;
    const rotated = [...nodes.slice(start), ...nodes.slice(0, start)];
    const { liveness } = this.#with;
    return [...rotated.filter((node) => !liveness.isDown(node)), ...rotated.filter((node) => liveness.isDown(node))];
  }
}

/** The leader that a replica follows, if a call can still be passed on to it. */
function leaderElsewhere({ member }: ServedLog, nodes: readonly string[], caller: Caller): Target | undefined {
  const { leader, self } = member;
  const isElsewhere = leader !== null && leader !== self && caller.timesForwarded < forwardsMax;
  return isElsewhere ? { node: nodeOf(leader), follower: member, nodes } : undefined;
}

function isMeant({ log }: CatalogEntry, logId: string | undefined): boolean {
  return logId === undefined || log.id === logId;
}

/** Only the current catalog can tell that a log does not exist, or that it is still empty. */
function isEnough(known: CatalogEntry | undefined, logId: string | undefined): boolean {
  return known?.log.state === 'active' && isMeant(known, logId);
}

/** A log that is being restored takes nothing but its backup. */
function isStored(log: CatalogLog): boolean {
  return isPlaced(log) && log.state !== 'purged' && log.restore === undefined;
}

function isKept(state: CatalogReplica['state']): boolean {
  return state === 'wanted' || state === 'leaving';
}

/** Whether a recovery has ended the group of a replica. This node is about to close it. */
function isFenced({ member }: ServedLog, { log, carrier }: CatalogEntry): boolean {
  const owner = carrier ?? log;
  return owner.recovery !== undefined && member.id !== owner.group && member.id !== log.group;
}

/** Whether a new replica still copies its log. Without a quorum it stays empty, unlike the log. */
function isLearning({ member }: ServedLog, { replicas }: CatalogEntry): boolean {
  const isJoining = replicas.some((replica) => replica.isJoining && memberOf(replica) === member.self);
  return isJoining && !member.status.configuration.configuration.voters.includes(member.self);
}
