import { ApiError, adminV1, type CallContext, notLeader } from '@commitlog/api';
import type { MemberStatus } from '@commitlog/membership';
import { isJoint, nodeOf, storageOf } from '@commitlog/raft';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Wakeup } from '@commitlog/runtime';
import type { Alarms } from '../alarms.js';
import { decodeClusterState } from '../members/cluster-state.js';
import type { GossipKeys } from '../members/gossip-keys.js';
import { type Group, successorOf } from '../members/hand-over.js';
import type { ProtocolUpgrade } from '../members/protocol-upgrade.js';
import { setRecordLimit } from '../members/record-limit.js';
import type { Removals } from '../members/removals.js';
import { storageHintOf } from '../members/roster.js';
import { setTargetVoters } from '../members/target-voters.js';
import type { ClusterView } from './cluster-view.js';

export interface MemberServiceComponents {
  readonly clusterId: string;
  readonly nodeId: string;
  readonly version: string;
  readonly log: ServedLog;
  /** The group `system`, once this node has opened it. */
  readonly system: () => Group | undefined;
  readonly logs: () =>
    | {
        readonly nodeRecords: { readonly zones: ReadonlyMap<string, string> };
        readonly replicas: { readonly unavailable: number };
      }
    | undefined;
  readonly view: ClusterView;
  readonly removals: Pick<Removals, 'removed' | 'add' | 'remove'>;
  readonly wakeup: Wakeup;
  readonly gossipKeys: GossipKeys;
  readonly upgrade: Pick<ProtocolUpgrade, 'heldBackBy' | 'pending' | 'finalize'>;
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

/** Interval between checks whether leadership has moved, in addition to checks after each event. */
const everyMs = 20;

/** The calls of the admin API that need neither the catalog nor the broker. */
export abstract class MemberService {
  readonly #with: MemberServiceComponents;

  constructor(components: MemberServiceComponents) {
    this.#with = components;
  }

  /** The cluster as this node sees it. */
  ownStatus(): adminV1.DecodedGetClusterStatusResponse {
    const { clusterId, nodeId, version, log, logs, system, view, upgrade, catchUp, alarms } = this.#with;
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
      store: this.#storeStatus(system()),
      checksReplication: true,
      isCatchingUp: !catchUp.isDone,
      unavailableReplicas: logs()?.replicas.unavailable ?? 0,
      alarms: alarms.current.map((alarm) => ({ isWarning: false, ...alarm })),
    };
  }

  listMembers(): adminV1.DecodedListMembersResponse {
    const { view, removals } = this.#with;
    const known = [...view.members].map(nodeOf);
    const nodes = new Set([...known, ...view.gossip().map(({ name }) => name), ...removals.removed]);
    return { members: [...nodes].sort().flatMap((node) => this.membersOf(node)) };
  }

  async transferLeadership(
    { toNodeId }: adminV1.TransferLeadershipRequest,
    { signal }: CallContext,
  ): Promise<adminV1.TransferLeadershipResponse> {
    const { log, wakeup } = this.#with;
    await this.asLeader(async () => {
      const target = successorOf(log, toNodeId);
      if (target === log.member.self) return;
      await log.member.transfer(target);
      await wakeup.until(() => log.member.leader !== null, { everyMs, signal });
      if (log.member.leader !== target) {
        throw new ApiError('ABORTED', `"${nodeOf(target)}" did not take over in time, and is not the leader`);
      }
    });
    return { leaderId: nodeOf(log.member.leader ?? log.member.self), term: BigInt(log.member.status.term) };
  }

  async setRecordLimit({ recordBytesMax }: adminV1.SetRecordLimitRequest): Promise<adminV1.SetRecordLimitResponse> {
    await this.asLeader(() => setRecordLimit(this.#with.log, recordBytesMax));
    return {};
  }

  finalizeUpgrade(): Promise<adminV1.FinalizeUpgradeResponse> {
    return this.asLeader(() => this.#with.upgrade.finalize());
  }

  async setTargetVoters({ targetVoters }: adminV1.SetTargetVotersRequest): Promise<adminV1.SetTargetVotersResponse> {
    const { log, wakeup } = this.#with;
    await this.asLeader(() => setTargetVoters(log, targetVoters));
    wakeup.ring();
    return {};
  }

  async listGossipKeys(
    _: adminV1.ListGossipKeysRequest,
    { signal }: CallContext,
  ): Promise<adminV1.ListGossipKeysResponse> {
    const { keys, unreachable } = await this.#with.gossipKeys.list(signal);
    return {
      keys: keys.map(({ id, nodes, encrypting }) => ({ id, nodeIds: [...nodes], sealingNodeIds: [...encrypting] })),
      unreachableNodeIds: [...unreachable],
    };
  }

  async installGossipKey(
    { key }: adminV1.InstallGossipKeyRequest,
    { signal }: CallContext,
  ): Promise<adminV1.InstallGossipKeyResponse> {
    const { id, unreachable } = await this.#with.gossipKeys.install(key, signal);
    return { keyId: id, unreachableNodeIds: [...unreachable] };
  }

  async useGossipKey(
    { keyId }: adminV1.UseGossipKeyRequest,
    { signal }: CallContext,
  ): Promise<adminV1.UseGossipKeyResponse> {
    return { unreachableNodeIds: [...(await this.#with.gossipKeys.use(keyId, signal))] };
  }

  async removeGossipKey(
    { keyId }: adminV1.RemoveGossipKeyRequest,
    { signal }: CallContext,
  ): Promise<adminV1.RemoveGossipKeyResponse> {
    return { unreachableNodeIds: [...(await this.#with.gossipKeys.remove(keyId, signal))] };
  }

  #storeStatus(system: Group | undefined): adminV1.StoreStatus | undefined {
    if (system === undefined) return undefined;
    const { leader, configuration } = system.member.status;
    const { voters, learners } = configuration.configuration;
    const alive = this.#with.view.gossip().filter(({ status }) => status === 'alive');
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
  protected membersOf(node: string): adminV1.DecodedMember[] {
    const { log, view, removals } = this.#with;
    const { status } = log.member;
    const gossiped = view.gossip().find(({ name }) => name === node);
    const common = {
      nodeId: node,
      address: view.addressOf(node) ?? '',
      health: gossiped === undefined ? Health.UNSPECIFIED : healthOf[gossiped.status],
      zone: this.#with.logs()?.nodeRecords.zones.get(node),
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

  protected async asLeader<T>(work: () => Promise<T>): Promise<T> {
    const { log, view } = this.#with;
    if (!log.member.isLeader) throw notLeader(view.leader);
    return await this.translated(work);
  }

  protected mayVote(node: string, group: Group): boolean {
    const { voters } = group.member.status.configuration.configuration;
    return isChanging(group) || voters.some((voter) => nodeOf(voter) === node);
  }

  /** Converts the errors of a log to those that clients get. */
  protected abstract translated<T>(work: () => Promise<T>): Promise<T>;
}

function isChanging({ member }: Group): boolean {
  const { configuration, commitIndex } = member.status;
  return isJoint(configuration.configuration) || configuration.index > commitIndex;
}
