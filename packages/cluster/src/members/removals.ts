import { ApiError } from '@commitlog/api';
import { isJoint, type MemberId, type MemberSync, membersOf, nodeOf } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Wakeup } from '@commitlog/runtime';
import type { LimitUse } from '../alarms.js';
import { type ClusterState, decodeClusterState, encodeClusterState, removedMax } from './cluster-state.js';
import type { NodeLiveness } from './node-liveness.js';
import { isRunning } from './reconcile.js';
import type { Roster } from './roster.js';

export interface RemovalsComponents {
  readonly log: Pick<ReplicatedLog, 'member' | 'metadata' | 'changeMetadata'>;
  readonly roster: Pick<Roster, 'known'>;
  /** Notices a failure sooner than the roster, which follows gossip. */
  readonly liveness: Pick<NodeLiveness, 'isSilent'>;
  /** Which members of `default` are in sync. */
  readonly sync: () => readonly MemberSync[];
  /** Whether the catalog has replicas on a node. */
  readonly hasReplicas: (node: string) => Promise<boolean>;
  readonly wakeup: Wakeup;
}

/** Maximum interval between two checks whether a change is committed. */
const everyMs = 50;
/** Maximum number of logs that a refusal names. */
const namesMax = 5;

/**
 * Records which nodes are removed. The reconciler then changes the membership. Only the leader does
 * either.
 */
export class Removals {
  readonly #with: RemovalsComponents;

  constructor(components: RemovalsComponents) {
    this.#with = components;
  }

  /** As far as this node knows. */
  get removed(): ReadonlySet<string> {
    return decodeClusterState(this.#with.log.metadata)?.removed ?? new Set();
  }

  get limitUse(): LimitUse {
    const advice = (): string =>
      'At the limit, no node can be removed. Revoke the certificates of some, and forget them with `commitlog cluster add NODE`.';
    return { what: 'removed nodes', used: this.removed.size, max: removedMax, advice };
  }

  /**
   * Removes a node. Resolves when the configuration without it is committed.
   *
   * @param onlyCopies logs that would stop without the node. They keep a running node in, as does
   * `unknown`
   * @throws ApiError `MEMBER_NOT_FOUND`; `FAILED_PRECONDITION` for the only voter, if the other
   * voters would have no quorum, or if too many nodes are removed already; ReplicatedLogError as
   * `changeMetadata` does; the signal's reason
   */
  async remove(node: string, signal: AbortSignal, onlyCopies: readonly string[] | 'unknown' = []): Promise<void> {
    const { log, wakeup, hasReplicas } = this.#with;
    // Only the catalog knows a node that was added again, but has not returned.
    if (!this.#isKnown(node) && !(await hasReplicas(node))) {
      throw new ApiError('MEMBER_NOT_FOUND', `there is no node "${node}" in this cluster`, { metadata: { node } });
    }
    const { voters } = log.member.status.configuration.configuration;
    if (voters.every((voter) => nodeOf(voter) === node) && log.member.isLeader) {
      const message = `"${node}" is the only voter: the cluster cannot work without it`;
      throw new ApiError('FAILED_PRECONDITION', message, { metadata: { node } });
    }
    await this.#change((removed) => {
      if (removed.has(node)) return;
      this.#requireQuorumWithout(node, removed);
      this.#requireDrained(node, onlyCopies);
      removed.add(node);
    });
    await wakeup.until(() => this.#isOut(node), { everyMs, signal });
  }

  /**
   * Allows a node to return. It becomes a learner as soon as it is running.
   *
   * @throws ApiError `MEMBER_EXISTS`, `MEMBER_NOT_FOUND`; ReplicatedLogError as `changeMetadata`
   * does
   */
  async add(node: string): Promise<void> {
    if (!this.removed.has(node)) {
      const [code, message] = this.#isKnown(node)
        ? (['MEMBER_EXISTS', `"${node}" is a member already, or about to become one`] as const)
        : (['MEMBER_NOT_FOUND', `"${node}" was not removed: start it with --join, and it joins by itself`] as const);
      throw new ApiError(code, message, { metadata: { node } });
    }
    await this.#change((removed) => removed.delete(node));
  }

  async #change(change: (removed: Set<string>) => void): Promise<void> {
    const { log, wakeup } = this.#with;
    await log.changeMetadata((current) => {
      const state: ClusterState | undefined = decodeClusterState(current);
      if (state === undefined) throw new ApiError('NO_LEADER', 'the cluster is being created: try again');
      const removed = new Set(state.removed);
      change(removed);
      if (removed.size > removedMax) {
        const message = `${removedMax} nodes are removed already: add some of them again. Revoke their certificates first, so that they cannot return`;
        throw new ApiError('FAILED_PRECONDITION', message, { metadata: { removed: removedMax } });
      }
      return encodeClusterState({ ...state, removed });
    });
    wakeup.ring();
  }

  /**
   * A removal takes effect when it is appended. Without a quorum of the remaining voters, the
   * cluster stops, and cannot undo it (etcd: strict reconfiguration check).
   */
  #requireQuorumWithout(node: string, removed: ReadonlySet<string>): void {
    const { log, roster, liveness, sync } = this.#with;
    const { configuration } = log.member.status.configuration;
    if (!configuration.voters.some((voter) => nodeOf(voter) === node)) return;
    const known = roster.known(membersOf(configuration));
    const stays = (member: MemberId): boolean => nodeOf(member) !== node && !removed.has(nodeOf(member));
    const behind = sync().filter(({ state, isVoter }) => isVoter && state === 'out-of-sync');
    const isUp = (member: MemberId): boolean =>
      isRunning(member, known) && !liveness.isSilent(nodeOf(member)) && !behind.some((each) => each.member === member);
    const voters = configuration.voters.filter(stays);
    const down = voters.filter((voter) => !isUp(voter)).map(nodeOf);
    const successors = configuration.learners
      .filter((learner) => stays(learner) && isUp(learner) && !down.includes(nodeOf(learner)))
      .slice(0, configuration.voters.length - voters.length);
    if (voters.length + successors.length > 2 * down.length) return;
    const message =
      down.length === 0
        ? `"${node}" is the last voter that is not being removed: the cluster cannot work without it`
        : `without "${node}", too few voters are running and in sync, and the cluster would stop: start or remove ${down.join(' and ')} first`;
    throw new ApiError('FAILED_PRECONDITION', message, { metadata: { node } });
  }

  /** A node that is down cannot be drained, and its logs have stopped already. */
  #requireDrained(node: string, onlyCopies: readonly string[] | 'unknown'): void {
    const { log, roster, liveness } = this.#with;
    const known = roster.known(membersOf(log.member.status.configuration.configuration)).get(node);
    if (known === undefined || known.failedSinceMs !== undefined || liveness.isSilent(node)) return;
    if (onlyCopies === 'unknown') {
      const message = `the catalog of logs cannot be read, so "${node}" may have the only copy of a log: try again, or add --force to do without such records`;
      throw new ApiError('FAILED_PRECONDITION', message, { metadata: { node } });
    }
    if (onlyCopies.length === 0) return;
    const logs = onlyCopies.length === 1 ? '1 log' : `${onlyCopies.length} logs`;
    const names = `${onlyCopies.slice(0, namesMax).join(', ')}${onlyCopies.length > namesMax ? ', …' : ''}`;
    const message = `"${node}" has the only copy of ${logs} (${names}): first run \`commitlog cluster drain ${node}\`, or add --force to do without these records`;
    throw new ApiError('FAILED_PRECONDITION', message, { metadata: { node, only_copies: onlyCopies.length } });
  }

  #isKnown(node: string): boolean {
    const { log, roster } = this.#with;
    const members = membersOf(log.member.status.configuration.configuration);
    return this.removed.has(node) || roster.known().has(node) || [...members].some((member) => nodeOf(member) === node);
  }

  #isOut(node: string): boolean {
    const { configuration, commitIndex } = this.#with.log.member.status;
    const members = membersOf(configuration.configuration);
    const isIn = [...members].some((member) => nodeOf(member) === node);
    return !isIn && !isJoint(configuration.configuration) && configuration.index <= commitIndex;
  }
}
