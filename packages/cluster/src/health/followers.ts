import { replicationAlarms } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';
import { type MemberSync, nodeOf, type RaftGroup, type RaftHost } from '@commitlog/raft';
import type { Alarm, AlarmLogging, AlarmWatch } from '../alarms.js';
import type { NodeLiveness } from '../members/node-liveness.js';

export interface FollowersComponents {
  /** This node's members of `default`, `system`, and the groups of all logs that are in use. */
  readonly groups: () => Iterable<Pick<RaftGroup, 'id' | 'self' | 'term' | 'isLeader' | 'sync'>>;
  readonly host: Pick<RaftHost, 'awakeGroups' | 'unreachable'>;
  /** A node that is down raises no alarm here, because gossip reports it. */
  readonly liveness: Pick<NodeLiveness, 'isRunning'>;
  readonly isRemoved: (node: string) => boolean;
}

/** Reports which followers of this node are in sync, and which nodes it cannot reach. */
export class Followers implements AlarmWatch {
  readonly logging: AlarmLogging = {
    headline: 'replication on this node is impaired',
    ended: 'replication to all running nodes works again',
    // A node that has just returned is behind for a moment.
    delayMs: 3000,
    onlyWarns: true,
  };
  readonly #with: FollowersComponents;

  constructor(components: FollowersComponents) {
    this.#with = components;
  }

  /** The groups that this node leads, except those with a voter that it cannot judge yet. */
  report(): inspectionV1.LedGroup[] {
    const report: inspectionV1.LedGroup[] = [];
    for (const { id, term, isLeader, sync } of this.#with.groups()) {
      if (!isLeader || this.#votersIn('unknown', sync).length > 0) continue;
      const inSync = sync.filter(({ state }) => state === 'in-sync').map(({ member }) => nodeOf(member));
      const quorum = Math.floor(sync.filter(({ isVoter }) => isVoter).length / 2) + 1;
      const voting = this.#votersIn('in-sync', sync);
      report.push({
        group: id,
        term,
        inSync: inSync.filter((node) => this.#with.liveness.isRunning(node)),
        outOfSync: this.#votersIn('out-of-sync', sync),
        needed: voting.length <= quorum ? voting : [],
      });
    }
    return report;
  }

  /** For each running follower, the number of groups in which it votes and is not in sync. */
  outOfSync(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const { self, sync } of this.#with.groups()) {
      for (const node of this.#votersIn('in-sync', sync)) counts.set(node, counts.get(node) ?? 0);
      for (const node of this.#votersIn('out-of-sync', sync)) counts.set(node, (counts.get(node) ?? 0) + 1);
      counts.delete(nodeOf(self));
    }
    return counts;
  }

  /**
   * The running nodes to which this one has no working link. Two followers without a link are in
   * sync, but cannot elect each other when their leader fails.
   */
  get unreachable(): readonly string[] {
    const { host, liveness, isRemoved } = this.#with;
    return host.unreachable.filter((node) => liveness.isRunning(node) && !isRemoved(node)).sort();
  }

  alarms(use: 'status' | 'log' = 'status'): Alarm[] {
    const { unreachable } = this;
    const alarms: Alarm[] = [];
    if (unreachable.length > 0) {
      const message = `It has no working connection with ${unreachable.join(' and ')}. Check that TCP passes between these nodes in both directions, and that their certificates are valid.`;
      alarms.push({ kind: replicationAlarms.noLink, subject: unreachable.join(), message });
    }
    // Sleeping groups usually cost nothing: a group stays awake while a reachable member is behind.
    const behind = this.#with.host.awakeGroups.flatMap(({ sync }) => this.#votersIn('out-of-sync', sync));
    if (use === 'log' && behind.every((node) => unreachable.includes(node))) return alarms;
    for (const [node, count] of this.outOfSync()) {
      if (count === 0 || unreachable.includes(node)) continue;
      const message = `It leads ${count} Raft ${count === 1 ? 'group' : 'groups'} in which ${node} is not in sync. Unless ${node} is catching up after a start, check its disk, CPU and network.`;
      alarms.push({ kind: replicationAlarms.outOfSync, subject: node, message });
    }
    return alarms;
  }

  /** The running nodes whose voters are in this state. */
  #votersIn(wanted: MemberSync['state'], sync: readonly MemberSync[]): string[] {
    const voters = sync.filter(({ isVoter, state }) => isVoter && state === wanted);
    return voters.map(({ member }) => nodeOf(member)).filter((node) => this.#with.liveness.isRunning(node));
  }
}
