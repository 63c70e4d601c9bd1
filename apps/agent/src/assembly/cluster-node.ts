import {
  ApiError,
  adminV1,
  type CallContext,
  type CompleteHandlers,
  defaultLog,
  type groupsV1,
  type Handlers,
  type logsV1,
  type manyLogsV1,
  type replicasV1,
  type Security,
} from '@commitlog/api';
import type {
  coordinatorV1,
  Features,
  FramesHandler,
  inspectionV1,
  membershipV1,
  raftV1,
  requestsV1,
  systemV1,
} from '@commitlog/api/peer';
import type { Tokens } from '@commitlog/auth/server';
import { Broker, type CatalogLog, type NodeLogs, withAddress } from '@commitlog/broker';
import { needsUpgrade, toApiError, withCatalog } from '@commitlog/broker/internal';
import { recoveryServices } from '@commitlog/catalog/internal';
import type { Forwarding, Gossip, Identity, NodeAddresses, SystemGroup } from '@commitlog/cluster';
import {
  type Alarm,
  type ClusterView,
  type Followers,
  type InSyncReplicas,
  type LimitUse,
  LocalNode,
  type NodeParts,
} from '@commitlog/cluster/internal';
import type { GroupCoordinator } from '@commitlog/groups';
import {
  abortBeforeRecovery,
  cursorsAhead,
  type GroupLag,
  NodeGroups,
  type PendingLetters,
  rewindRestored,
  storedOutcome,
} from '@commitlog/groups/internal';
import { nodeOf } from '@commitlog/raft';
import type { DiskBudget, ReplicatedLog } from '@commitlog/replicated-log';
import type { Configuration } from '../configuration/settings.js';
import { type ClientServices, clientServices } from '../grpc/client-services.js';
import type { LogHandlers } from '../grpc/log-service.js';
import { LogSizes } from '../grpc/log-sizes.js';
import { pausesOf, quotaHandlers } from '../grpc/quota-handlers.js';
import { requestService } from '../grpc/request-service.js';
import { ClusterStreams } from '../http/cluster-streams.js';
import { archiveAlarms } from '../observability/archives.js';
import { backgroundAlarms } from '../observability/background-work.js';
import type { LogRun } from '../observability/compaction-metrics.js';
import type { StoredReplica } from '../observability/disk-space.js';
import type { LogSample } from '../observability/log-activity.js';
import { batchBytesMaxUnder, foundingState, nodeSettings } from './group-settings.js';
import { type NamedLogsComponents, namedLogsOf } from './named-logs.js';

export interface ClusterNodeComponents extends NamedLogsComponents {
  readonly version: string;
  readonly tokens: Tokens;
  /** The access control of this node. */
  readonly security: Security;
}

/** This node's part in a cluster: its logs, its broker, and the services on top of them. */
export class ClusterNode implements ClientServices {
  readonly view: ClusterView;
  /** The way to all logs, for every protocol. */
  readonly broker: Broker;
  readonly logService: LogHandlers;
  readonly manyLogsService: Handlers<typeof manyLogsV1.ManyLogsDefinition>;
  readonly logsService: CompleteHandlers<typeof logsV1.LogsDefinition>;
  readonly groupsService: CompleteHandlers<typeof groupsV1.GroupsDefinition>;
  readonly adminService: CompleteHandlers<typeof adminV1.AdminServiceDefinition>;
  readonly replicasService: Handlers<typeof replicasV1.ReplicasServiceDefinition>;
  /** For clients outside the nodes' network. */
  readonly external: ClientServices;
  readonly raftService: Handlers<typeof raftV1.RaftServiceDefinition>;
  readonly raftFrames: FramesHandler;
  readonly membershipService: Handlers<typeof membershipV1.MembershipServiceDefinition>;
  readonly systemService: Handlers<typeof systemV1.SystemServiceDefinition>;
  readonly requestService: CompleteHandlers<typeof requestsV1.RequestServiceDefinition>;
  readonly coordinatorService: Handlers<typeof coordinatorV1.CoordinatorServiceDefinition>;
  readonly inspectionService: Handlers<typeof inspectionV1.InspectionServiceDefinition>;
  /** The logs for HTTP clients. */
  readonly streams: ClusterStreams;
  /** The size of the largest batch that the cluster accepts now. */
  readonly batchBytesMax: () => number;
  /** Only that of the system group's leader is used. */
  readonly groups: GroupCoordinator;
  /** @internal */
  readonly disk: DiskBudget;
  readonly #parts: NodeParts;
  readonly #local: LocalNode<NodeLogs>;
  readonly #nodeGroups: NodeGroups;

  private constructor(configuration: Configuration, local: LocalNode<NodeLogs>, components: ClusterNodeComponents) {
    const { parts, logs, removals, gossipKeys, upgrade } = local;
    this.#parts = parts;
    this.#local = local;
    const { identity, features, log, system, roster, wakeup, gossip, transport } = parts;
    const { clock, random, logger, version, tokens, security } = components;
    const { clusterId, clusterName, nodeId } = identity;
    const founding = foundingState(configuration, identity);
    this.view = local.view;
    local.alarms.watch(() => [...logs.sealer.alarms, ...logs.catchUp.alarms(), ...backgroundAlarms(logs.replicas)]);
    local.alarms.watch(() => [...logs.zoneAlarms, ...logs.restoreAlarms, ...archiveAlarms(logs)]);
    const namedLogs = () => (features.has('system') ? logs : undefined);
    const { forwarding, host } = parts;
    const broker = new Broker({
      ...{ self: nodeId, main: log, logs: namedLogs, features, forwarding, security, wakeup, clock, random },
      catalogReplica: () => system.opened!.member,
      isSilent: (node) => host.isSilent(node),
      isDown: (node) => host.isSilent(node) || (gossip.member(node) !== undefined && this.isMissing(node)),
      isStopping: () => this.#local.departure.hasBegun,
      reportUse: (ids) => system.reportUse(ids),
      observeWait: components.metrics.observeWait,
      rateOf: (kind, subject) => logs.quotas.rateOf(kind, subject),
      observeThrottle: components.metrics.observeThrottle,
      createsLogs: configuration['auto-create'],
      logger,
    });
    this.broker = broker;
    const principal = { kind: 'node', cluster: clusterName, nodeId } as const;
    const batchBytesMax = (): number => batchBytesMaxUnder(log.metadata, founding);
    this.batchBytesMax = batchBytesMax;
    const coordinatorNode = (): string | undefined => {
      const leader = system.opened?.member.leader;
      return leader ? nodeOf(leader) : undefined;
    };
    this.#nodeGroups = new NodeGroups(
      {
        principal,
        memberTimeoutMs: configuration['group-member-timeout'],
        transactionTimeoutMsMax: configuration['transactions.max-timeout'],
      },
      {
        log,
        system,
        logs,
        features,
        wakeup,
        forwarding,
        broker,
        coordinatorNode,
        hasFullDisk: parts.hasFullDisk,
        batchBytesMax,
        security,
        clock,
        random,
        logger,
      },
    );
    this.groups = this.#nodeGroups.coordinator;
    local.alarms.watch(() => (system.isLeader ? this.groups.transactionHealth.alarms() : []));
    this.disk = parts.diskBudget;
    const peers = (): string[] => this.view.nodes().filter((node) => node !== nodeId && parts.mayAnswer(node));
    const sizes = new LogSizes({ replicas: logs.replicas, peers, forwarding });
    const ofServices = {
      ...{ broker, clusterId, features, gossip, tokens, clock },
      batchBytesMax: this.batchBytesMax,
      observeAppend: components.metrics.observeAppend,
      followers: local.followers,
      zoneOf: (node: string) => this.zones.get(node),
      syncOfNodes: async () => {
        const behind = await local.inSync.recentlyBehind();
        return (node: string) => !this.isMissing(node) && !behind.includes(node);
      },
      sizes,
      quotas: quotaHandlers({ self: nodeId, logs: namedLogs, rates: broker.rates, peers, forwarding }),
      rewindRestored: (hidden: readonly CatalogLog[]) => rewindRestored(hidden, { store: system.store, clock, random }),
      legacyClients: configuration['legacy-clients'],
      groups: {
        ...{ self: nodeId, coordinator: this.groups, deadLetters: this.#nodeGroups.deadLetters, forwarding },
        jobs: this.#nodeGroups.jobs,
        transactions: this.#nodeGroups.transactions,
        atomicAppends: this.#nodeGroups.atomicAppends,
        system: () => system.opened,
        logs: () => (features.has('requests') ? logs : undefined),
      },
      admin: {
        ...{ clusterId, log, nodeId, version, removals, wakeup, gossipKeys, upgrade },
        catchUp: logs.catchUp,
        alarms: local.alarms,
        inSync: local.inSync,
        clock,
        disk: this.disk.forecast,
        statusOf: (node: string, context: CallContext) => this.statusOf(node, context),
        system: () => system.opened,
        logs: namedLogs,
      },
    };
    const services = clientServices((node) => roster.addressOf(node), ofServices);
    this.logService = services.logService;
    this.manyLogsService = services.manyLogsService;
    this.logsService = services.logsService;
    this.groupsService = services.groupsService;
    this.adminService = services.adminService;
    this.streams = new ClusterStreams({ clusterId, broker, features, clock });
    this.external = clientServices((node) => roster.externalAddressOf(node), ofServices);
    this.raftService = transport.handlers;
    this.raftFrames = (frames, principal) => transport.serveFrames(frames, principal);
    this.systemService = system.service;
    this.requestService = requestService(broker, logs.seals);
    this.coordinatorService = this.#nodeGroups.service;
    const { inspector, replicasService } = recoveryServices({
      ...{ self: nodeId, forwarding, clock, random, logger, withCatalog },
      ...{ store: system.store, catalog: logs.catalog, replicas: logs.replicas },
      requireUpgraded: () => {
        if (!features.has('logRecovery')) throw needsUpgrade('the comparison and recovery of replicas');
      },
      cursorsAhead: (ends) => cursorsAhead(ends, { store: system.store, clock }),
      abortTransactions: (logIds) => abortBeforeRecovery(logIds, { store: system.store, clock, random }),
      isUp: (node) => node === nodeId || parts.mayAnswer(node),
    });
    this.replicasService = {
      ...replicasService,
      claimArchive: async () => ({ deletedClaims: await withCatalog(() => logs.archive!.takeOver()) }),
    };
    this.inspectionService = {
      ...inspector,
      checkBucket: async ({ probe }) => ({ problem: await logs.archive!.access.answer(probe) }),
      listLedGroups: () => ({ groups: local.followers.report() }),
      getLogSizes: ({ logIds }) => ({ sizes: sizes.own(logIds) }),
      listThrottled: () => ({ pauses: pausesOf(broker.rates) }),
      // The field is a double, which may be NaN.
      claimSpace: async ({ node, bytes, leftOutOf }) => ({
        disk: await parts.diskBudget.answer(node, Math.max(bytes || 0, 0), leftOutOf),
      }),
    };
    this.membershipService = local.membershipService;
  }

  /** @internal Opens this node's log. The node takes part in the cluster after `start`. */
  static async open(configuration: Configuration, components: ClusterNodeComponents): Promise<ClusterNode> {
    const dir = components.directory.logPath(defaultLog);
    const { journal: _, ...ofOwnGroups } = components;
    const local = await LocalNode.open((identity) => nodeSettings(configuration, identity, dir), {
      ...ofOwnGroups,
      storedOutcome,
      newLogs: (parts) => namedLogsOf(configuration, parts, components),
      toCallError: (error, view) => withAddress(toApiError(error), (node) => view.addressOf(node)),
    });
    return new ClusterNode(configuration, local, components);
  }

  /** @internal */
  watchAlarms(source: () => Iterable<Alarm>): void {
    this.#local.alarms.watch(source);
  }

  /** @internal */
  get alarms(): readonly Alarm[] {
    return this.#local.alarms.current;
  }

  /** The limits of the whole cluster. Only the leader of the catalog reports them. @internal */
  limitUses(): LimitUse[] {
    if (!this.system.isLeader) return [];
    return [...this.logs.limitUses(), this.groups.parts.rounds.limitUse, this.#local.removals.limitUse];
  }

  /** @internal */
  get followers(): Followers {
    return this.#local.followers;
  }

  /** @internal */
  get inSync(): InSyncReplicas {
    return this.#local.inSync;
  }

  /** The zones of the nodes that have one. @internal */
  get zones(): ReadonlyMap<string, string> {
    return this.logs.nodeRecords.zones;
  }

  get log(): ReplicatedLog {
    return this.#parts.log;
  }

  /** The group `system`, with the key-value store of the cluster. */
  get system(): SystemGroup {
    return this.#parts.system;
  }

  /** The logs besides `default`. */
  get logs(): NodeLogs {
    return this.#local.logs;
  }

  /** The open replicas that are Raft groups: `default`, other logs, and carriers. */
  get replicas(): readonly ReplicatedLog[] {
    return [this.log, ...Array.from(this.logs.replicas.groups(), ([, log]) => log)];
  }

  /**
   * Asks another node for its view of the cluster, for a client of this one. A node of an earlier
   * release refuses that. Then this node answers, under its own id.
   */
  async statusOf(node: string, context: CallContext): Promise<adminV1.DecodedGetClusterStatusResponse> {
    const { channel, settings, release } = this.#parts.forwarding.open(node, context);
    try {
      return await channel.client(adminV1.AdminServiceDefinition).getClusterStatus({}, settings);
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 'PERMISSION_DENIED') throw error;
      return await this.adminService.getClusterStatus({}, context);
    } finally {
      release();
    }
  }

  /** How far consumer groups are behind in the logs that this node leads. */
  async groupLags(): Promise<readonly GroupLag[]> {
    return await this.#nodeGroups.lags();
  }

  /** The dead letters of consumer groups from the logs that this node leads. */
  async pendingLetters(): Promise<readonly PendingLetters[]> {
    return await this.#nodeGroups.pendingLetters();
  }

  /** The logs that this node stores, for metrics. */
  *logSamples(): Generator<LogSample, void, undefined> {
    const { log: main, logs } = this;
    const ofMain = { id: defaultLog, name: defaultLog, createdMs: 0 };
    for (const replicas of [[[ofMain, main] as const], logs.replicas.open()]) {
      for (const [{ id, name, createdMs }, log] of replicas) {
        const { isLeader, appliedIndex } = log.member;
        // After a start, the end is 0 until the node learns from the leader what is committed.
        if (appliedIndex === 0) continue;
        yield { id, name, createdMs, isLeader, endOffset: log.endOffset, bytes: log.describe().bytes };
      }
    }
  }

  /** The logs that this node stores, with their replicas. @internal */
  *storedReplicas(): Generator<StoredReplica, void, undefined> {
    yield [{ name: defaultLog }, this.log];
    yield* this.logs.replicas.open();
  }

  /** The last runs of compaction on the logs that this node leads, for metrics. */
  *lastRuns(): Generator<LogRun, void, undefined> {
    for (const [{ name }, { member, compactionStatus }] of this.logs.replicas.groups()) {
      const last = compactionStatus?.last;
      if (last !== undefined && member.isLeader) yield { ...last, log: name };
    }
  }

  get gossip(): Gossip {
    return this.#parts.gossip;
  }

  /** Passes calls on to other nodes. */
  get forwarding(): Forwarding {
    return this.#parts.forwarding;
  }

  /** What all nodes of the cluster can do. */
  get features(): Features {
    return this.#parts.features;
  }

  get identity(): Identity {
    return this.#parts.identity;
  }

  /** Number of Raft groups on this node that have no work. */
  get sleepingGroups(): number {
    return this.#parts.host.sleeping;
  }

  /** The share of the recent time in which due work has waited for the processor, from 0 to 1. */
  get processorShortage(): number {
    return this.#parts.host.lateness;
  }

  /** Whether this node has caught up since its start, and its lost replicas are replaced. */
  get hasCaughtUp(): boolean {
    return this.logs.catchUp.isDone;
  }

  /** Whether this node reaches no quorum, so that appends through it wait. @internal */
  get isCutOff(): boolean {
    return this.#local.isCutOff;
  }

  /** The nodes that were removed from the cluster, as far as this one knows. */
  get removed(): ReadonlySet<string> {
    return this.#local.removals.removed;
  }

  /** Whether this node was removed. It does not learn of a removal while it is disconnected. */
  get isRemoved(): boolean {
    return this.removed.has(this.identity.nodeId);
  }

  /** Whether a node is down or cut off, and not merely slow. */
  isMissing(node: string): boolean {
    return this.#local.isMissing(node);
  }

  /** Takes part in the cluster. Call this when the services are served. */
  start(addresses: NodeAddresses): Promise<void>;
  /** @deprecated Pass one object. */
  start(port: number, address: string): Promise<void>;
  async start(given: NodeAddresses | number, address = ''): Promise<void> {
    await this.#local.start(typeof given === 'number' ? { port: given, address, externalAddress: undefined } : given);
  }

  /**
   * Transfers the leadership of all groups to other nodes, where this node leads. Returns normally
   * if no node takes over in time.
   */
  async handOver(): Promise<void> {
    await this.#local.departure.handOver();
  }

  /** Removes this node from the cluster permanently. @throws if no leader does so in time */
  async leave(): Promise<void> {
    await this.#local.departure.leave();
  }

  /** Resolves when everything is synced. */
  async close(): Promise<void> {
    this.#nodeGroups.close();
    this.broker.stop();
    await this.#local.close();
  }
}
