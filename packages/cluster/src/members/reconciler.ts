import { type MemberId, membersOf, nodeOf, type Term } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Clock, Logger, Wakeup } from '@commitlog/runtime';
import { type ClusterState, decodeClusterState, encodeClusterState } from './cluster-state.js';
import type { Group } from './hand-over.js';
import { type ClusterView, type ReconcileSettings, reconcile } from './reconcile.js';
import type { Roster } from './roster.js';

export interface ReconcilerInit extends ReconcileSettings {
  /** Maximum interval between two checks. */
  readonly everyMs: number;
  /** The first state of a cluster that this node creates. */
  readonly founding: Omit<ClusterState, 'removed'>;
}

export interface ReconcilerComponents {
  /** The Raft group whose members it changes. */
  readonly group: Group;
  /** The log `default`, which has the state of the cluster. */
  readonly log: Pick<ReplicatedLog, 'metadata' | 'changeMetadata' | 'confirm'>;
  /**
   * A group that a removed node leaves first while it is running. It may lead that group, and
   * learns from the log that it was removed.
   */
  readonly leavesFirst?: () => Group | undefined;
  readonly roster: Pick<Roster, 'refresh' | 'known' | 'forgetEndedFailures'>;
  /** The zones of the nodes. Default: all nodes are in the same zone. */
  readonly zones?: () => ClusterView['zones'];
  /** The node that alone votes for `default`, for other groups. */
  readonly onlyVoter?: () => string | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Notified when gossip has news, or the leader changes. */
  readonly wakeup: Wakeup;
}

/**
 * How long a removed node may take to leave the other group first. Without a quorum, that group
 * cannot change.
 */
const leavesFirstMsMax = 5000;

/** A follower changes nothing, and is woken when it becomes the leader. */
const followerEveryMs = 1000;

/**
 * One change often leads to the next: a new learner of a short log catches up within milliseconds.
 * So the checks are more frequent for a while after a change.
 */
const afterChange = { everyMs: 10, forMs: 500 };

/**
 * Keeps the members of a Raft group as they should be, while this node leads it. It runs on a
 * timer, on news from gossip, and after elections. Each pass looks only at the present state, so
 * that a missed event does no harm.
 */
export class Reconciler {
  readonly #init: ReconcilerInit;
  readonly #with: ReconcilerComponents;
  readonly #stopped = new AbortController();
  readonly #caughtUpSinceMs: Map<MemberId, number> = new Map();
  /** Since when each removed node has been leaving the other group. */
  readonly #leavingSinceMs: Map<string, number> = new Map();
  /** The term for which this node has confirmed that it has all earlier commits. */
  #confirmedTerm: Term = 0;
  #changedMs = Number.NEGATIVE_INFINITY;
  #isStarted = false;

  constructor(init: ReconcilerInit, components: ReconcilerComponents) {
    this.#init = init;
    this.#with = components;
  }

  start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    void this.#run();
  }

  /** Starts no further changes. A change in progress may still be committed by the next leader. */
  stop(): void {
    this.#stopped.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      try {
        if (await this.#pass()) {
          this.#changedMs = this.#with.clock.monotonicMs();
          continue;
        }
      } catch (error) {
        if (!signal.aborted) this.#with.logger.warn({ error }, 'could not check the members: trying again');
      }
      await this.#with.wakeup.next(this.#pauseMs, signal);
    }
  }

  get #pauseMs(): number {
    const { group, clock } = this.#with;
    if (!group.member.isLeader) return followerEveryMs;
    return clock.monotonicMs() - this.#changedMs < afterChange.forMs ? afterChange.everyMs : this.#init.everyMs;
  }

  /** @returns whether the members were changed; then the next pass follows at once */
  async #pass(): Promise<boolean> {
    const { group, log, roster, logger } = this.#with;
    const { member } = group;
    if (!member.isLeader) {
      this.#caughtUpSinceMs.clear();
      roster.forgetEndedFailures();
      return false;
    }
    const { term } = member.status;
    if (this.#confirmedTerm !== term) {
      this.#caughtUpSinceMs.clear();
      await log.confirm();
      this.#confirmedTerm = term;
    }
    const state = await this.#agreed();
    await roster.refresh(membersOf(member.status.configuration.configuration), state.removed);
    const view = this.#view(state);
    const change = reconcile(view, this.#init);
    if (change === undefined || this.#stopped.signal.aborted) return false;
    const { index } = member.status.configuration;
    const { voters, learners } = change.wanted;
    logger.info({ group: member.id, voters, learners }, `members change: ${change.why}`);
    const outcome = await member.changeMembers(index, voters, learners);
    if (outcome.kind === 'committed') return true;
    logger.info({ outcome }, 'the members were not changed: checking again');
    return false;
  }

  /**
   * The state of the cluster. If there is none, this node has just created the cluster, and writes
   * the first one.
   */
  async #agreed(): Promise<ClusterState> {
    const { log } = this.#with;
    const state = decodeClusterState(log.metadata);
    if (state !== undefined) return state;
    const first = encodeClusterState({ ...this.#init.founding, removed: new Set() });
    await log.changeMetadata((current) => current || first);
    return decodeClusterState(log.metadata)!;
  }

  #view({ targetVoters, removed }: ClusterState): ClusterView {
    const { group, roster, clock } = this.#with;
    const nowMs = clock.monotonicMs();
    const { self, configuration, members } = group.member.status;
    const current = membersOf(configuration.configuration);
    for (const { member, isCaughtUp } of members) {
      if (!isCaughtUp) this.#caughtUpSinceMs.delete(member);
      else if (!this.#caughtUpSinceMs.has(member)) this.#caughtUpSinceMs.set(member, nowMs);
    }
    for (const member of this.#caughtUpSinceMs.keys()) if (!current.has(member)) this.#caughtUpSinceMs.delete(member);
    const nodes = roster.known(current);
    for (const node of this.#leavingSinceMs.keys()) if (!removed.has(node)) this.#leavingSinceMs.delete(node);
    const others = this.#with.leavesFirst?.();
    const isStaying = (node: string): boolean => {
      const known = nodes.get(node);
      const isRunning = known !== undefined && known.failedSinceMs === undefined;
      if (others === undefined || !isRunning || !hasNode(current, node) || !isToLeave(node, others)) return false;
      const sinceMs = this.#leavingSinceMs.getOrInsert(node, nowMs);
      return nowMs - sinceMs < leavesFirstMsMax;
    };
    return {
      nowMs,
      self,
      configuration: configuration.configuration,
      targetVoters,
      nodes,
      zones: this.#with.zones?.() ?? new Map(),
      onlyVoter: this.#with.onlyVoter?.(),
      removed: new Set([...removed].filter((node) => !isStaying(node))),
      caughtUpSinceMs: this.#caughtUpSinceMs,
    };
  }
}

/**
 * Whether a node has yet to leave a group, as far as this node knows. A member that the others
 * remove learns that it will not vote any more, but not when the change is complete.
 */
function isToLeave(node: string, { member }: Group): boolean {
  const { self, configuration } = member.status;
  if (nodeOf(self) === node && !member.isLeader) return configuration.configuration.voters.includes(self);
  return hasNode(membersOf(configuration.configuration), node);
}

function hasNode(members: Iterable<MemberId>, node: string): boolean {
  return [...members].some((member) => nodeOf(member) === node);
}
