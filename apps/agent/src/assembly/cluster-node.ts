import {
  ApiError,
  adminV1,
  type CallContext,
  type CompleteHandlers,
  type groupsV1,
  type Handlers,
  type logsV1,
  type manyLogsV1,
  type replicasV1,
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
import type { NodeLogs } from '@commitlog/broker';
import { Broker, withAddress } from '@commitlog/broker';
import { toApiError } from '@commitlog/broker/internal';
import { partitionedNameOf } from '@commitlog/catalog/internal';
import { type Forwarding, type Gossip, type Identity, Reconciler, type SystemGroup } from '@commitlog/cluster';
import {
  GossipKeys,
  isMissing,
  type NodeAddresses,
  openRepaired,
  PeerConnections,
  ProtocolUpgrade,
  Removals,
} from '@commitlog/cluster/internal';
import { DeadLetters, GroupCoordinator } from '@commitlog/groups';
import {
  cursorsAhead,
  GroupAccess,
  type GroupLag,
  groupLags,
  type PendingLetters,
  RoutedPositions,
} from '@commitlog/groups/internal';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Configuration } from '../configuration/settings.js';
import { type ClientServices, clientServices } from '../grpc/client-services.js';
import { ClusterView } from '../grpc/cluster-view.js';
import { coordinatorService } from '../grpc/coordinator-service.js';
import type { LogHandlers } from '../grpc/log-service.js';
import { membershipService } from '../grpc/membership-service.js';
import { inspectionService, replicasService } from '../grpc/replicas-service.js';
import { requestService } from '../grpc/request-service.js';
import { ClusterStreams } from '../http/cluster-streams.js';
import type { LogRun } from '../observability/compaction-metrics.js';
import { DiskGauge } from '../observability/disk-gauge.js';
import type { LogSample } from '../observability/log-activity.js';
import { Departure } from './departure.js';
import { batchBytesMaxUnder, foundingState, reconcilerInit } from './group-settings.js';
import { type ClusterNodeComponents, logName, type NodeParts, openParts, otherNodesOf } from './node-parts.js';
import { answerClaim } from './space-claims.js';

/**
 * This node's part in a cluster: its log, gossip, membership changes, and the services for them.
 */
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
  readonly #parts: NodeParts;
  readonly #with: ClusterNodeComponents;
  readonly #removals: Removals;
  readonly #reconciler: Reconciler;
  readonly #departure: Departure;
  readonly #connections: PeerConnections;
  readonly #upgrade: ProtocolUpgrade;
  readonly #deadLetters: DeadLetters;

  private constructor(configuration: Configuration, parts: NodeParts, components: ClusterNodeComponents) {
    this.#parts = parts;
    this.#with = components;
    const { identity, self, features, log, system, logs, roster, wakeup, gossip, transport } = parts;
    const { clock, random, logger, version, peers, tokens, keyring, directory, security } = components;
    const { clusterId, clusterName, nodeId } = identity;
    const founding = foundingState(configuration, identity);
    const view = new ClusterView({ log, roster, gossip: () => gossip.members() });
    const removals = new Removals({
      ...{ log, roster, wakeup },
      isSilent: (node) => parts.host.isSilent(node),
      hasReplicas: (node) => logs.hasReplicas(node),
    });
    const gossipKeys = new GossipKeys({
      ...{ self, keyring, peers, logger, newChannel: components.network.newChannel },
      nodes: () => view.nodes().filter((node) => !removals.removed.has(node)),
      addressOf: (node) => roster.addressOf(node),
    });
    this.view = view;
    this.#removals = removals;
    this.#reconciler = new Reconciler(reconcilerInit(configuration, identity), {
      ...{ group: log, log, roster, clock, logger, wakeup },
      zones: () => logs.nodeRecords.zones,
      leavesFirst: () => system.opened,
    });
    this.#departure = new Departure({
      ...{ self, log, system, logs, gossip, wakeup, clock, logger, dialer: parts.dialer },
      reconciler: this.#reconciler,
      leaderAddress: () => view.leader?.address,
      remove: (node, signal) => this.#remove(node, signal),
    });
    this.#connections = new PeerConnections({ log, transport, wakeup });
    components.alarms.watch(() => logs.catchUp.alarms());
    this.#upgrade = new ProtocolUpgrade({
      ...{ log, directory, roster, wakeup, logger },
      nodes: () => view.nodes(),
      gossipOf: (node) => gossip.member(node),
      prove: parts.prove,
    });
    const namedLogs = () => (features.has('system') ? logs : undefined);
    const { forwarding, host } = parts;
    const broker = new Broker({
      ...{ self: nodeId, main: log, logs: namedLogs, features, forwarding, security, wakeup, clock, random },
      catalogReplica: () => system.opened!.member,
      isSilent: (node) => host.isSilent(node),
      isDown: (node) => host.isSilent(node) || (gossip.member(node) !== undefined && this.isMissing(node)),
      isStopping: () => this.#departure.hasBegun,
      reportUse: (ids) => system.reportUse(ids),
      createsLogs: configuration['auto-create'],
    });
    this.broker = broker;
    const principal = { kind: 'node', cluster: clusterName, nodeId } as const;
    this.groups = new GroupCoordinator(nodeId, {
      ...{ store: system.store, security, clock, logger },
      isUpgraded: () => features.has('latestCursors'),
      hasKafka: () => features.has('kafka'),
      hasCompaction: () => features.has('compaction'),
      hasSingleLetters: () => features.has('singleLetters'),
      isLeading: () => system.opened?.member.isLeader === true,
      memberTimeoutMs: configuration['group-member-timeout'],
      positions: new RoutedPositions({ broker, principal, clock }),
    });
    this.#deadLetters = new DeadLetters({
      ...{ coordinator: this.groups, store: system.store, catalog: logs.catalog, broker, principal, clock, random },
      hasGroupReplays: () => features.has('groupReplays'),
      hasSingleLetters: () => features.has('singleLetters'),
    });
    this.batchBytesMax = () => batchBytesMaxUnder(log.metadata, founding);
    const ofServices = {
      ...{ broker, clusterId, features, gossip, tokens, clock },
      batchBytesMax: this.batchBytesMax,
      observeAppend: components.metrics.observeAppend,
      legacyClients: configuration['legacy-clients'],
      groups: {
        ...{ self: nodeId, coordinator: this.groups, deadLetters: this.#deadLetters, forwarding },
        system: () => system.opened,
        logs: () => (features.has('requests') ? logs : undefined),
      },
      admin: {
        ...{ clusterId, log, nodeId, version, removals, wakeup, gossipKeys, upgrade: this.#upgrade },
        catchUp: logs.catchUp,
        alarms: components.alarms,
        disk: new DiskGauge(configuration['data-dir'], components),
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
    this.coordinatorService = coordinatorService(this.groups, system);
    const inspector = inspectionService({ store: system.store, replicas: logs.replicas, clock });
    this.inspectionService = { ...inspector, claimSpace: (request) => answerClaim(request, parts.space) };
    this.replicasService = replicasService({
      ...{ self: nodeId, features, forwarding, clock, random },
      ...{ store: system.store, catalog: logs.catalog, inspector, logger },
      cursorsAhead: (ends) => cursorsAhead(ends, { store: system.store, clock }),
      isUp: (node) => node === nodeId || ['alive', 'suspect'].includes(gossip.member(node)?.status ?? ''),
    });
    this.membershipService = membershipService({
      self,
      clock,
      gossip: gossip.exchanges.gossip,
      onQuarantined: (node) => components.quarantine.generations.noteQuarantined(node),
      gossipKeys,
      remove: (node, signal) => this.#remove(node, signal),
      logger,
    });
  }

  /** Opens this node's log. The node takes part in the cluster after `start`. */
  static async open(configuration: Configuration, components: ClusterNodeComponents): Promise<ClusterNode> {
    const parts = await openRepaired((identity) => openParts(configuration, identity, components), components);
    return new ClusterNode(configuration, parts, components);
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
    return this.#parts.logs;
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
    const { log, logs, system } = this.#parts;
    if (system.opened === undefined) return [];
    const main = log.member.isLeader ? { name: logName, log } : undefined;
    const stored = Array.from(logs.replicas.open(), ([described]) => {
      const { id, name, createdMs, deadLettersOf } = described;
      const partitioned = partitionedNameOf(described);
      return { id, name, partitioned, createdMs, deadLettersOf, isForDeadLetters: deadLettersOf !== undefined };
    });
    return await groupLags({
      access: new GroupAccess(this.#with.security),
      logs: [{ id: logName, name: logName, createdMs: 0, isForDeadLetters: false }, ...stored],
      ...{ store: system.store, clock: this.#with.clock },
      ledLog: (id) => (id === logName ? main : logs.replicas.ledLog(id)),
    });
  }

  /** The dead letters of consumer groups from the logs that this node leads. */
  async pendingLetters(): Promise<readonly PendingLetters[]> {
    const { log, logs, system } = this.#parts;
    if (system.opened === undefined) return [];
    const main = log.member.isLeader ? { name: logName } : undefined;
    return await this.#deadLetters.pending((id) => (id === logName ? main : logs.replicas.ledLog(id)));
  }

  /** The logs that this node stores, for metrics. */
  *logSamples(): Generator<LogSample, void, undefined> {
    const { log: main, logs } = this.#parts;
    const ofMain = { id: logName, name: logName, createdMs: 0 };
    for (const [{ id, name, createdMs }, log] of [[ofMain, main] as const, ...logs.replicas.open()]) {
      const { isLeader, appliedIndex } = log.member;
      // After a start, the node learns from the leader what is committed. Until then, the end is 0.
      if (appliedIndex === 0) continue;
      yield { id, name, createdMs, isLeader, endOffset: log.endOffset, bytes: log.describe().bytes };
    }
  }

  /** The last runs of compaction on the logs that this node leads, for metrics. */
  *lastRuns(): Generator<LogRun, void, undefined> {
    for (const [{ name }, { member, compactionStatus }] of this.#parts.logs.replicas.groups()) {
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

  /** The nodes that were removed from the cluster, as far as this one knows. */
  get removed(): ReadonlySet<string> {
    return this.#removals.removed;
  }

  /** Whether this node was removed. It does not learn of a removal while it is disconnected. */
  get isRemoved(): boolean {
    return this.removed.has(this.identity.nodeId);
  }

  /** Whether a node is down or cut off, and not merely slow. */
  isMissing(node: string): boolean {
    return isMissing(this.gossip.member(node), this.#parts.host.isHeard(node));
  }

  /** Takes part in the cluster. Call this when the services are served. */
  start(addresses: NodeAddresses): Promise<void>;
  /** @deprecated Pass one object. */
  start(port: number, address: string): Promise<void>;
  async start(given: NodeAddresses | number, address = ''): Promise<void> {
    const { gossip, host, system, logs } = this.#parts;
    await gossip.start(typeof given === 'number' ? { port: given, address, externalAddress: undefined } : given);
    this.#parts.transport.contactFirst(otherNodesOf(this.log, system));
    this.#with.quarantine.watch();
    host.start();
    this.#connections.start();
    this.#reconciler.start();
    system.start();
    logs.start();
    this.#parts.clocks.start();
    this.#upgrade.start();
  }

  /**
   * Transfers the leadership of all groups to other nodes, where this node leads. Returns normally
   * if no node takes over in time.
   */
  async handOver(): Promise<void> {
    await this.#departure.handOver();
  }

  /** Removes this node from the cluster permanently. @throws if no leader does so in time */
  async leave(): Promise<void> {
    await this.#departure.leave();
  }

  /** Resolves when everything is synced. */
  async close(): Promise<void> {
    const { gossip, log, system, logs, host, transport } = this.#parts;
    this.#reconciler.stop();
    this.#connections.stop();
    this.#parts.clocks.stop();
    this.#upgrade.stop();
    this.groups.close();
    this.broker.stop();
    this.#parts.forwarding.close();
    await this.#parts.check.close();
    await gossip.stop();
    const others = await Promise.allSettled([logs.close(), system.close()]);
    const [main] = await Promise.allSettled([log.close()]);
    await host.stop();
    transport.close();
    for (const closed of [main, ...others]) if (closed.status === 'rejected') throw closed.reason;
  }

  async #remove(node: string, signal: AbortSignal): Promise<void> {
    try {
      await this.#removals.remove(node, signal);
    } catch (error) {
      throw withAddress(toApiError(error), (id) => this.view.addressOf(id));
    }
  }
}
