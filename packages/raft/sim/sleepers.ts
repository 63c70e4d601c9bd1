import { type Effect, type Input, membersOf } from '../src/core/index.js';
import type { SimCluster } from './cluster.js';
import type { SimNode } from './node.js';
import { Violation } from './violation.js';

const everyMs = 20;

/**
 * Lets clients and the operator rest from time to time, so that the group sleeps. Checks that no
 * member sleeps for long without a leader, and no leader although a member lacks entries.
 */
export function watchSleepers(cluster: SimCluster): void {
  const random = cluster.random.fork('rests');
  const { electionTimeoutMs, heartbeatMs } = cluster.settings;
  const { late, lateMsMax } = cluster.network.quality;
  const sleptMsMax = 3 * electionTimeoutMs + 4 * heartbeatMs + (late > 0 ? 2 * lateMsMax : 0);
  const forgottenSinceMs = new Map<SimNode, number>();

  const sleeping = new Sleeping(cluster);
  cluster.watchers.push(sleeping.stepped);

  const check = (): void => {
    sleeping.look();
    for (const node of cluster.nodes) {
      const why = node.isPaused || node.core?.isAsleep !== true ? null : whyForgotten(cluster, node);
      const sinceMs = forgottenSinceMs.get(node) ?? cluster.nowMs;
      if (why === null) forgottenSinceMs.delete(node);
      else forgottenSinceMs.set(node, sinceMs);
      if (why !== null && cluster.nowMs - sinceMs > sleptMsMax) {
        throw new Violation('12 none sleeps forgotten', `${node.member} sleeps since ${sinceMs} ms, and ${why}`);
      }
    }
    cluster.events.after(everyMs, check);
  };
  cluster.events.after(everyMs, check);

  const end = (): void => {
    // A request would wake a member that others have forgotten.
    if (forgottenSinceMs.size > 0) {
      cluster.events.after(everyMs, end);
      return;
    }
    cluster.isResting = false;
    rest();
  };
  const rest = (): void => {
    cluster.events.after(1000 + random.below(3000), () => {
      cluster.isResting = true;
      cluster.events.after(4 * electionTimeoutMs + random.below(3000), end);
    });
  };
  rest();
}

/** Says why a sleeping member should wake, or returns null. */
function whyForgotten(cluster: SimCluster, node: SimNode): string | null {
  const core = node.core!;
  const isLinked = (other: SimNode): boolean => other.isUp && !other.isPaused;
  if (!core.isLeader) {
    const leader = cluster.nodes.find(({ member }) => member === core.leader);
    const isLed = leader !== undefined && isLinked(leader) && leader.isLeader && leader.core!.term === core.term;
    const isMember = isLed && membersOf(leader.core!.configuration.configuration).has(node.member);
    return isMember && !cluster.network.isCut(leader.name, node.name) ? null : `${core.leader} does not lead it`;
  }
  const members = membersOf(core.configuration.configuration);
  const behind = cluster.nodes.find(
    (other) =>
      members.has(other.member) &&
      isLinked(other) &&
      !cluster.network.isCut(other.name, node.name) &&
      !cluster.network.isCut(node.name, other.name) &&
      other.core!.commitIndex < core.commitIndex,
  );
  return behind === undefined ? null : `${behind.member} lacks entries`;
}

/** Counts the rare states of sleeping groups, and checks that a leader survives its waking. */
class Sleeping {
  readonly #cluster: SimCluster;
  readonly #members = new Set<SimNode>();
  readonly #wokenAtMs = new Map<SimNode, number>();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  /** Steps without effects are not seen, and most members fall asleep in one. */
  look(): void {
    for (const node of this.#cluster.nodes) {
      if (node.core?.isAsleep === true) this.#members.add(node);
      else this.#members.delete(node);
    }
  }

  readonly stepped = (node: SimNode, input: Input, effects: readonly Effect[]): void => {
    const { sometimes, nodes, settings, nowMs } = this.#cluster;
    const { isAsleep, isLeader } = node.core!;
    if (isAsleep && isLeader && !this.#members.has(node)) {
      sometimes.reached('a group without work slept');
      if (nodes.some((other) => !other.isUp)) sometimes.reached('a group slept while a node was down');
      this.#members.add(node);
    }
    if (!isAsleep && this.#members.delete(node)) {
      if (isLeader) this.#wokenAtMs.set(node, nowMs);
      if (input.kind === 'propose') sometimes.reached('an append woke a sleeping group');
      if (input.kind === 'peer-lost' && !isLeader) sometimes.reached('a sleeping follower lost its leader');
    }
    // A change of the members may need one that was away.
    if (input.kind === 'propose-membership') this.#wokenAtMs.delete(node);
    for (const effect of effects) {
      const isWaking = effect.kind === 'wake-others' && nodes.some((other) => other.core?.isAsleep === true);
      if (isWaking) sometimes.reached('a leader stepped down while others could sleep');
      const isDeaf = effect.kind === 'role' && effect.cause === 'heard from no quorum';
      const awakeMs = nowMs - (this.#wokenAtMs.get(node) ?? Number.NEGATIVE_INFINITY);
      // It is seen to be awake only at its next heartbeat.
      if (isDeaf && awakeMs < settings.electionTimeoutMs - settings.heartbeatMs) {
        throw new Violation('12 a woken leader stays', `${node.member} woke up and stepped down at once`);
      }
    }
  };
}
