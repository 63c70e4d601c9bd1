import { adminV1 } from '@commitlog/api';
import type { NodeLogs } from '@commitlog/broker';
import {
  type Alarms,
  type ClusterView,
  decodeClusterState,
  type Group,
  type ProtocolUpgrade,
  type Removals,
  storageHintOf,
} from '@commitlog/cluster';
import type { MemberStatus } from '@commitlog/membership';
import { isJoint, nodeOf, storageOf } from '@commitlog/raft';
import type { ServedLog } from '@commitlog/replicated-log';

export interface StatusComponents {
  readonly clusterId: string;
  readonly nodeId: string;
  readonly version: string;
  readonly log: ServedLog;
  /** The group `system`, once this node has opened it. */
  readonly system: () => Group | undefined;
  /** The logs besides `default`. */
  readonly logs: NodeLogs;
  readonly view: ClusterView;
  readonly removals: Removals;
  readonly upgrade: ProtocolUpgrade;
  readonly catchUp: { readonly isDone: boolean };
  readonly alarms: Pick<Alarms, 'current'>;
}

const { Role, Health } = adminV1;

const healthOf: { readonly [S in MemberStatus]: adminV1.Health } = {
  alive: Health.ALIVE,
  suspect: Health.SUSPECT,
  failed: Health.FAILED,
  left: Health.LEFT,
};

/** The cluster as this node sees it. */
export function ownStatus(components: StatusComponents): adminV1.GetClusterStatusResponse {
  const { clusterId, nodeId, version, log, logs, system, view, upgrade, catchUp, alarms } = components;
  const { leader, term, commitIndex, configuration, isStorageRefusing, isRefusingData } = log.member.status;
  const { voters, learners } = configuration.configuration;
  const state = decodeClusterState(log.metadata);
  return {
    clusterId,
    nodeId,
    leaderId: leader === null ? '' : nodeOf(leader),
    leaderAddress: view.leader?.address ?? '',
    term: BigInt(term),
    commitIndex: BigInt(commitIndex),
    targetVoters: state?.targetVoters ?? 0,
    voters: voters.length,
    learners: learners.length,
    isChanging: isChanging(log),
    version,
    protocol: state?.protocol,
    upgradeHeldBackBy: [...upgrade.heldBackBy],
    pendingUpgrade: upgrade.pending,
    recordBytesMax: state?.recordBytesMax,
    isDiskFull: isStorageRefusing,
    isRefusingAppends: isRefusingData,
    store: storeStatus(system(), view),
    checksReplication: true,
    isCatchingUp: !catchUp.isDone,
    unavailableReplicas: logs.replicas.unavailable,
    alarms: alarms.current.map(({ kind, message, isWarning = false }) => ({ kind, message, isWarning })),
  };
}

function storeStatus(system: Group | undefined, view: ClusterView): adminV1.StoreStatus | undefined {
  if (system === undefined) return undefined;
  const { leader, configuration } = system.member.status;
  const { voters, learners } = configuration.configuration;
  const alive = view.gossip().filter(({ status }) => status === 'alive');
  const disks = new Map(alive.map((node) => [node.name, storageHintOf(node, 'system')]));
  return {
    leaderId: leader === null ? '' : nodeOf(leader),
    voters: voters.length,
    votersUp: voters.filter((voter) => disks.get(nodeOf(voter)) === storageOf(voter)).length,
    learners: learners.length,
    isChanging: isChanging(system),
  };
}

/** One entry for each disk of a member, or one entry for a node that is not a member. */
export function describeMembers(node: string, { log, logs, view, removals }: StatusComponents): adminV1.Member[] {
  const { status } = log.member;
  const gossiped = view.gossip().find(({ name }) => name === node);
  const common = {
    nodeId: node,
    address: view.addressOf(node) ?? '',
    health: gossiped === undefined ? Health.UNSPECIFIED : healthOf[gossiped.status],
    zone: logs.nodeRecords.zones.get(node),
  };
  const runsOn = gossiped === undefined ? '' : storageHintOf(gossiped, 'default');
  const members = [...view.members].filter((member) => nodeOf(member) === node);
  if (members.length === 0) {
    const role = removals.removed.has(node) ? Role.REMOVED : Role.UNSPECIFIED;
    return [{ ...common, storageId: '', role, isLeader: false, isDataLost: false }];
  }
  return members.map((member) => {
    const match = status.members.find((each) => each.member === member)?.match;
    const isVoter = status.configuration.configuration.voters.includes(member);
    // If a node returns with another disk, the vote of the lost disk does not return.
    const isDataLost = runsOn !== '' && runsOn !== storageOf(member);
    return {
      ...common,
      ...(isDataLost && { health: Health.FAILED }),
      isDataLost,
      storageId: storageOf(member),
      role: isVoter ? Role.VOTER : Role.LEARNER,
      isLeader: status.leader === member,
      ...(match !== undefined && { matchIndex: BigInt(match) }),
    };
  });
}

/** Whether the members of a group are being changed. */
export function isChanging({ member }: Group): boolean {
  const { configuration, commitIndex } = member.status;
  return isJoint(configuration.configuration) || configuration.index > commitIndex;
}
