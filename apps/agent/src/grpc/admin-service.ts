import {
  ApiError,
  adminV1,
  type CallContext,
  type CompleteHandlers,
  notLeader,
  requireInteger,
  requireLogName,
} from '@commitlog/api';
import { protocolNumbers } from '@commitlog/api/peer';
import { type Broker, type NodeLogs, withAddress } from '@commitlog/broker';
import { needsUpgrade, toApiError, withCatalog } from '@commitlog/broker/internal';
import { type CatchUp, examplesMax } from '@commitlog/catalog/internal';
import {
  type Alarms,
  type ClusterView,
  decodeClusterState,
  type GossipKeys,
  type Group,
  type ProtocolUpgrade,
  type Removals,
  setRecordLimit,
  setTargetVoters,
  storageHintOf,
  successorOf,
} from '@commitlog/cluster/internal';
import type { MemberStatus } from '@commitlog/membership';
import { isJoint, nodeOf, storageOf } from '@commitlog/raft';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Wakeup } from '@commitlog/runtime';
import type { DiskGauge } from '../observability/disk-gauge.js';
import { callOf, guarded } from './listener.js';

type Definition = typeof adminV1.AdminServiceDefinition;

export interface AdminServiceComponents {
  readonly clusterId: string;
  readonly nodeId: string;
  readonly version: string;
  readonly log: ServedLog;
  /** The group `system`, once this node has opened it. */
  readonly system: () => Group | undefined;
  readonly broker: Pick<Broker, 'session'>;
  /** The logs besides `default`; `undefined` until every node knows them. */
  readonly logs: () =>
    | Pick<NodeLogs, 'nodeRecords' | 'drainProgress' | 'health' | 'onlyCopiesOn' | 'replicas'>
    | undefined;
  readonly view: ClusterView;
  readonly removals: Pick<Removals, 'removed' | 'add' | 'remove'>;
  readonly wakeup: Wakeup;
  readonly gossipKeys: GossipKeys;
  readonly upgrade: Pick<ProtocolUpgrade, 'heldBackBy'>;
  readonly catchUp: Pick<CatchUp, 'isDone'>;
  readonly alarms: Pick<Alarms, 'current'>;
  readonly disk: Pick<DiskGauge, 'measure'>;
  /** Asks another node, for a client whose permission this node has checked. */
  readonly statusOf: (node: string, context: CallContext) => Promise<adminV1.DecodedGetClusterStatusResponse>;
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

/**
 * The admin API. Every node answers. If only the leader can do something, the others refuse, and
 * name the leader.
 */
export class AdminService implements CompleteHandlers<Definition> {
  readonly #with: AdminServiceComponents;

  constructor(components: AdminServiceComponents) {
    this.#with = components;
  }

  async getClusterStatus(
    { nodeId }: adminV1.GetClusterStatusRequest,
    context: CallContext,
  ): Promise<adminV1.DecodedGetClusterStatusResponse> {
    const { nodeId: self, statusOf, view, disk } = this.#with;
    if (nodeId && nodeId !== self) {
      const status = await statusOf(nodeId, context);
      // The other node names the leader's address inside the nodes' network.
      return { ...status, leaderAddress: view.addressOf(status.leaderId) ?? '' };
    }
    const space = await disk.measure();
    return {
      ...this.ownStatus(),
      ...(space && { diskUsedBytes: BigInt(space.usedBytes), diskFreeBytes: BigInt(space.freeBytes) }),
    };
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
      recordBytesMax: state?.recordBytesMax,
      isDiskFull: isStorageRefusing,
      isRefusingAppends: isRefusingData,
      store: this.#storeStatus(system()),
      isCatchingUp: !catchUp.isDone,
      unavailableReplicas: logs()?.replicas.unavailable ?? 0,
      alarms: alarms.current.map((alarm) => ({ isWarning: false, ...alarm })),
    };
  }

  listMembers(): adminV1.DecodedListMembersResponse {
    const { view, removals } = this.#with;
    const known = [...view.members].map(nodeOf);
    const nodes = new Set([...known, ...view.gossip().map(({ name }) => name), ...removals.removed]);
    return { members: [...nodes].sort().flatMap((node) => this.#membersOf(node)) };
  }

  async addMember(
    { nodeId }: adminV1.AddMemberRequest,
    { signal }: CallContext,
  ): Promise<adminV1.DecodedAddMemberResponse> {
    const { removals, logs } = this.#with;
    await this.#asLeader(async () => {
      const records = logs()?.nodeRecords;
      // A node that was drained before its removal can store logs again.
      if (removals.removed.has(nodeId) && records?.draining.has(nodeId)) {
        await withCatalog(() => records.setDraining(nodeId, false, signal));
      }
      await removals.add(requireNode(nodeId));
    });
    return { member: this.#membersOf(nodeId)[0] };
  }

  async removeMember(
    { nodeId, force }: adminV1.RemoveMemberRequest,
    { signal }: CallContext,
  ): Promise<adminV1.DecodedRemoveMemberResponse> {
    const { removals } = this.#with;
    await this.#asLeader(async () =>
      removals.remove(requireNode(nodeId), signal, force ? [] : await this.#onlyCopiesOn(nodeId)),
    );
    const found = await this.#onlyCopiesOn(nodeId);
    const names = found === 'unknown' ? [] : found;
    return { onlyCopies: names.length, examples: names.slice(0, examplesMax), logsLeft: await this.#logsLeft(nodeId) };
  }

  async #onlyCopiesOn(node: string): Promise<readonly string[] | 'unknown'> {
    const { log, logs } = this.#with;
    try {
      return (await logs()?.onlyCopiesOn(node)) ?? [];
    } catch {
      // A new cluster has no catalog yet, and so no logs in it.
      return decodeClusterState(log.metadata)?.system === undefined ? [] : 'unknown';
    }
  }

  /** Number of logs that a removed node has not left, the catalog included. */
  async #logsLeft(node: string): Promise<number | undefined> {
    const [logs, system] = [this.#with.logs(), this.#with.system()];
    const progress = await logs?.drainProgress(node).catch(() => undefined);
    if (progress === undefined || system === undefined) return undefined;
    const { voters } = system.member.status.configuration.configuration;
    const mayVote = isChanging(system) || voters.some((voter) => nodeOf(voter) === node);
    return progress.logsLeft + (mayVote ? 1 : 0);
  }

  async drainNode(
    { nodeId, cancel, isDryRun }: adminV1.DrainNodeRequest,
    { signal }: CallContext,
  ): Promise<adminV1.DrainNodeResponse> {
    const { log, view, removals, logs: logsOf } = this.#with;
    const logs = logsOf();
    const protocol = decodeClusterState(log.metadata)?.protocol ?? 1;
    // An older leader of the catalog would move nothing.
    if (logs === undefined || protocol < protocolNumbers.joiningReplicas) throw needsUpgrade('drained nodes');
    if (!view.nodes().includes(requireNode(nodeId)) || removals.removed.has(nodeId)) {
      const message = `there is no node "${nodeId}" in this cluster: \`commitlog cluster members\` lists them`;
      throw new ApiError('MEMBER_NOT_FOUND', message, { metadata: { node: nodeId } });
    }
    return await withCatalog(async () => {
      if (!isDryRun) await logs.nodeRecords.setDraining(nodeId, !cancel, signal);
      const isDraining = isDryRun ? await logs.nodeRecords.isDraining(nodeId, signal) : !cancel;
      return { ...(await logs.drainProgress(nodeId)), isDraining };
    });
  }

  async getLogsHealth(): Promise<adminV1.DecodedGetLogsHealthResponse> {
    const health = await withCatalog(async () => await this.#with.logs()?.health());
    return adminV1.GetLogsHealthResponse.fromPartial({ ...health, examples: [...(health?.examples ?? [])] });
  }

  async transferLeadership(
    { toNodeId }: adminV1.TransferLeadershipRequest,
    { signal }: CallContext,
  ): Promise<adminV1.TransferLeadershipResponse> {
    const { log, wakeup } = this.#with;
    await this.#asLeader(async () => {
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
    await this.#asLeader(() => setRecordLimit(this.#with.log, recordBytesMax));
    return {};
  }

  async setTargetVoters({ targetVoters }: adminV1.SetTargetVotersRequest): Promise<adminV1.SetTargetVotersResponse> {
    const { log, wakeup } = this.#with;
    await this.#asLeader(() => setTargetVoters(log, targetVoters));
    wakeup.ring();
    return {};
  }

  async getLogInfo(request: adminV1.GetLogInfoRequest, context: CallContext): Promise<adminV1.GetLogInfoResponse> {
    const log = requireLogName(request.log);
    const info = await this.#with.broker.session(context, guarded).logs.info(callOf(log));
    const { firstIndex, commitIndex, lastIndex, bytes, segments, producers, firstAppendTimeMs, lastAppendTimeMs } =
      info;
    return {
      log,
      logId: info.logId,
      isCompacted: info.isCompacted,
      startOffset: BigInt(info.startOffset),
      endOffset: BigInt(info.endOffset),
      startIndex: BigInt(firstIndex),
      commitIndex: BigInt(commitIndex),
      lastIndex: BigInt(lastIndex),
      bytes: BigInt(bytes),
      segments,
      producers,
      ...(firstAppendTimeMs !== undefined && { firstAppendTimeMs: BigInt(firstAppendTimeMs) }),
      ...(lastAppendTimeMs !== undefined && { lastAppendTimeMs: BigInt(lastAppendTimeMs) }),
    };
  }

  async trimLog(request: adminV1.TrimLogRequest, context: CallContext): Promise<adminV1.TrimLogResponse> {
    const { logs } = this.#with.broker.session(context, guarded);
    const call = callOf(request.log, request.logId);
    const before = requireInteger('before_offset', request.beforeOffset);
    const trim = () => logs.trim(call, before);
    return {
      startOffset: BigInt(await (call.elsewhere === 'redirect' ? this.#asLeader(trim) : this.#translated(trim))),
    };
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
  #membersOf(node: string): adminV1.DecodedMember[] {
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

  async #asLeader<T>(work: () => Promise<T>): Promise<T> {
    const { log, view } = this.#with;
    if (!log.member.isLeader) throw notLeader(view.leader);
    return await this.#translated(work);
  }

  async #translated<T>(work: () => Promise<T>): Promise<T> {
    const { view } = this.#with;
    try {
      return await work();
    } catch (error) {
      throw withAddress(toApiError(error), (node) => view.addressOf(node));
    }
  }
}

function isChanging({ member }: Group): boolean {
  const { configuration, commitIndex } = member.status;
  return isJoint(configuration.configuration) || configuration.index > commitIndex;
}

function requireNode(nodeId: string): string {
  if (nodeId !== '') return nodeId;
  throw new ApiError('INVALID_REQUEST', 'expected the id of a node, got none', { metadata: { field: 'node_id' } });
}
