import {
  ApiError,
  adminV1,
  type CallContext,
  encodeBlocking,
  type Handlers,
  notLeader,
  requireInteger,
  requireLogName,
} from '@commitlog/api';
import { type Broker, toApiError, withAddress, withCatalog } from '@commitlog/broker';
import {
  decodeClusterState,
  type GossipKeys,
  type Group,
  type InSyncReplicas,
  setRecordLimit,
  setTargetVoters,
  successorOf,
} from '@commitlog/cluster';
import { nodeOf } from '@commitlog/raft';
import type { DiskForecast } from '@commitlog/replicated-log';
import type { Clock, Wakeup } from '@commitlog/runtime';
import { callOf } from './listener.js';
import { describeMembers, isChanging, ownStatus, type StatusComponents } from './status-messages.js';

type Definition = typeof adminV1.AdminServiceDefinition;

export interface AdminServiceComponents extends StatusComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly gossipKeys: GossipKeys;
  readonly wakeup: Wakeup;
  readonly inSync: Pick<InSyncReplicas, 'current' | 'requireDispensable'>;
  readonly clock: Clock;
  readonly disk: Pick<DiskForecast, 'lookAhead'>;
  /** Asks another node, for a client whose permission this node has checked. */
  readonly statusOf: (node: string, context: CallContext) => Promise<adminV1.GetClusterStatusResponse>;
}

/** Number of logs that the answer to a removal names. */
const examplesMax = 20;
/** The longest wait for a node's report on its followers. */
const reportMsMax = 10_000;
/** Interval between checks whether leadership has moved, in addition to checks after each event. */
const everyMs = 20;

/**
 * The admin API. Every node answers. If only the leader can do something, the others refuse, and
 * name the leader.
 */
export class AdminService implements Handlers<Definition> {
  readonly #with: AdminServiceComponents;

  constructor(components: AdminServiceComponents) {
    this.#with = components;
  }

  async getClusterStatus(
    { nodeId }: adminV1.GetClusterStatusRequest,
    context: CallContext,
  ): Promise<adminV1.GetClusterStatusResponse> {
    const { nodeId: self, statusOf, view, disk } = this.#with;
    if (nodeId && nodeId !== self) {
      const status = await statusOf(nodeId, context);
      // The other node names the leader's address inside the nodes' network.
      return { ...status, leaderAddress: view.addressOf(status.leaderId) ?? '' };
    }
    const space = await disk.lookAhead();
    return {
      ...ownStatus(this.#with),
      ledLogs: this.#with.logs.replicas.ledCount,
      ...(space && { diskUsedBytes: BigInt(space.usedBytes), diskFreeBytes: BigInt(space.freeBytes) }),
    };
  }

  listMembers(): adminV1.ListMembersResponse {
    const { view, removals } = this.#with;
    const known = [...view.members].map(nodeOf);
    const nodes = new Set([...known, ...view.gossip().map(({ name }) => name), ...removals.removed]);
    return { members: [...nodes].sort().flatMap((node) => describeMembers(node, this.#with)) };
  }

  async addMember({ nodeId }: adminV1.AddMemberRequest, { signal }: CallContext): Promise<adminV1.AddMemberResponse> {
    const { removals, logs } = this.#with;
    await this.#asLeader(async () => {
      const records = logs.nodeRecords;
      // A node that was drained before its removal can store logs again.
      if (removals.removed.has(nodeId) && records.draining.has(nodeId)) {
        await withCatalog(() => records.setDraining(nodeId, false, signal));
      }
      await removals.add(requireNode(nodeId));
    });
    return { member: describeMembers(nodeId, this.#with)[0] };
  }

  async removeMember(
    { nodeId, force }: adminV1.RemoveMemberRequest,
    { signal }: CallContext,
  ): Promise<adminV1.RemoveMemberResponse> {
    const { removals, inSync } = this.#with;
    await this.#asLeader(async () => {
      if (!force && !removals.removed.has(nodeId)) await inSync.requireDispensable(nodeId);
      await removals.remove(requireNode(nodeId), signal, force ? [] : await this.#onlyCopiesOn(nodeId));
    });
    const found = await this.#onlyCopiesOn(nodeId);
    const names = found === 'unknown' ? [] : found;
    return { onlyCopies: names.length, examples: names.slice(0, examplesMax), logsLeft: await this.#logsLeft(nodeId) };
  }

  async #onlyCopiesOn(node: string): Promise<readonly string[] | 'unknown'> {
    const { log, logs } = this.#with;
    try {
      return await logs.onlyCopiesOn(node);
    } catch {
      // A new cluster has no catalog yet, and so no logs in it.
      return decodeClusterState(log.metadata)?.system === undefined ? [] : 'unknown';
    }
  }

  /** Number of logs that a removed node has not left, the catalog included. */
  async #logsLeft(node: string): Promise<number | undefined> {
    const system = this.#with.system();
    const progress = await this.#with.logs.drainProgress(node).catch(() => undefined);
    if (progress === undefined || system === undefined) return undefined;
    return progress.logsLeft + (mayVote(node, system) ? 1 : 0);
  }

  async drainNode(
    { nodeId, cancel, isDryRun }: adminV1.DrainNodeRequest,
    { signal }: CallContext,
  ): Promise<adminV1.DrainNodeResponse> {
    const { view, removals, logs } = this.#with;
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

  async getLogsHealth(
    _: adminV1.GetLogsHealthRequest,
    { deadlineMs }: CallContext,
  ): Promise<adminV1.GetLogsHealthResponse> {
    const { inSync, logs, clock } = this.#with;
    // Busy nodes need seconds for an answer, but a silent one must not use up the caller's time.
    const leftMs = Math.max(deadlineMs - clock.wallMs(), 1);
    const sync = await inSync.current(
      Number.isFinite(leftMs) ? Math.min(Math.ceil(leftMs / 4), reportMsMax) : undefined,
    );
    const health = await withCatalog(() => logs.health(sync));
    return adminV1.GetLogsHealthResponse.fromPartial({
      ...health,
      examples: [...health.examples],
      outOfSync: { nodeIds: [...sync.outOfSync] },
    });
  }

  async getLogInfo(request: adminV1.GetLogInfoRequest, context: CallContext): Promise<adminV1.GetLogInfoResponse> {
    const log = requireLogName(request.log);
    const info = await this.#with.broker.session(context).logs.info(callOf(log));
    const { firstIndex, commitIndex, lastIndex, bytes, segments, producers, firstAppendTimeMs, lastAppendTimeMs } =
      info;
    return {
      log,
      logId: info.logId,
      isCompacted: info.isCompacted,
      blockedBy: info.blockedBy && encodeBlocking(info.blockedBy),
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
      ...(info.archive && {
        archivedBytes: BigInt(info.archive.bytes),
        archiveBacklogBytes: BigInt(info.archive.backlogBytes),
        localStartOffset: BigInt(info.archive.endOffset),
        archiveProblem: info.archive.problem,
      }),
    };
  }

  async trimLog(request: adminV1.TrimLogRequest, context: CallContext): Promise<adminV1.TrimLogResponse> {
    const { logs } = this.#with.broker.session(context);
    const call = callOf(request.log, request.logId);
    const before = requireInteger('before_offset', request.beforeOffset);
    const trim = () => logs.trim(call, before, { isExact: request.isExact });
    return {
      startOffset: BigInt(await (call.elsewhere === 'redirect' ? this.#asLeader(trim) : this.#translated(trim))),
    };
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

  finalizeUpgrade(): Promise<adminV1.FinalizeUpgradeResponse> {
    return this.#asLeader(() => this.#with.upgrade.finalize());
  }

  async setTargetVoters({ targetVoters }: adminV1.SetTargetVotersRequest): Promise<adminV1.SetTargetVotersResponse> {
    const { log, wakeup } = this.#with;
    await this.#asLeader(() => setTargetVoters(log, targetVoters));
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

  async #asLeader<T>(work: () => Promise<T>): Promise<T> {
    const { log, view } = this.#with;
    if (!log.member.isLeader) throw notLeader(view.leader);
    return await this.#translated(work);
  }

  /** Converts the errors of a log to those that clients get. */
  async #translated<T>(work: () => Promise<T>): Promise<T> {
    const { view } = this.#with;
    try {
      return await work();
    } catch (error) {
      throw withAddress(toApiError(error), (node) => view.addressOf(node));
    }
  }
}

function mayVote(node: string, group: Group): boolean {
  const { voters } = group.member.status.configuration.configuration;
  return isChanging(group) || voters.some((voter) => nodeOf(voter) === node);
}

function requireNode(nodeId: string): string {
  if (nodeId !== '') return nodeId;
  throw new ApiError('INVALID_REQUEST', 'expected the id of a node, got none', { metadata: { field: 'node_id' } });
}
