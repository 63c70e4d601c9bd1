import {
  ApiError,
  adminV1,
  type CallContext,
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
  FramesHandler,
  inspectionV1,
  membershipV1,
  requestsV1,
  systemV1,
} from '@commitlog/api/peer';
import type { Tokens } from '@commitlog/auth/server';
import { Broker, type ScheduleStatus, toApiError, withAddress, withCatalog } from '@commitlog/broker';
import type { Bucket } from '@commitlog/bucket';
import { ClusterArchive, memberAsker, NodeLogs, probeSender, recoveryServices, sealSender } from '@commitlog/catalog';
import type { Forwarding, Gossip, Identity, NodeAddresses, SystemGroup } from '@commitlog/cluster';
import {
  type Alarm,
  Alarms,
  type AlarmWatch,
  askNode,
  type ClusterView,
  clockAlarms,
  clockToleranceMs,
  Departure,
  type Followers,
  type InSyncReplicas,
  isCutOff,
  type LimitUse,
  membershipService,
  type NodeComponents,
  type NodeLiveness,
  type NodeParts,
  openParts,
  openRepaired,
  otherNodesOf,
  processorAlarms,
  Removals,
  syncReports,
  throttleAlarms,
} from '@commitlog/cluster';
import type { GroupCoordinator } from '@commitlog/groups';
import {
  abortBeforeRecovery,
  cursorsAhead,
  type GroupLag,
  NodeGroups,
  type PendingLetters,
  rewindLogs,
  rewindRestored,
  storedOutcome,
} from '@commitlog/groups';
import type { Journal } from '@commitlog/log';
import { nodeOf } from '@commitlog/raft';
import type { DiskBudget, ReplicatedLog } from '@commitlog/replicated-log';
import type { Configuration } from '../configuration/settings.js';
import { cutService, otherNode, ownNode } from '../cuts/cut-nodes.js';
import { Cuts } from '../cuts/cuts.js';
import { NodeCuts } from '../cuts/node-cuts.js';
import { type ClientServices, type ClientServicesComponents, clientServices } from '../grpc/client-services.js';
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
import type { Metrics } from '../observability/metrics.js';
import { scheduleAlarms } from '../observability/schedules.js';
import { batchBytesMaxUnder, foundingState, type LogLimits, nodeLogsSettings, nodeSettings } from './group-settings.js';

export interface ClusterNodeComponents extends NodeComponents, LogLimits {
  readonly metrics: Pick<Metrics, 'problem' | 'observeAppend' | 'observeCompaction'> &
    Partial<Pick<Metrics, 'observeWait' | 'observeThrottle'>>;
  readonly version: string;
  readonly tokens: Tokens;
  /** The access control of this node. */
  readonly security: Security;
  /** The bucket of the archive. */
  readonly bucket?: Bucket | undefined;
  /** Replaces the time between two claims on the archive, so that a simulation reaches it. */
  readonly archiveRoundMs?: number | undefined;
  /**
   * Not for `default` and `system`. They have the state of the cluster, by which replicas are
   * deleted and cursors are moved back, so damage to the journal must not reach them.
   */
  readonly journal?: Journal | undefined;
}

/** This node's part in a cluster: its logs, its broker, and the services on top of them. */
export class ClusterNode implements ClientServices {
  readonly view: ClusterView;
  /** The logs besides `default`. */
  readonly logs: NodeLogs;
  /** The way to all logs, for every protocol. */
  readonly broker: Broker;
  readonly logService: LogHandlers;
  readonly manyLogsService: Handlers<typeof manyLogsV1.ManyLogsDefinition>;
  readonly logsService: Handlers<typeof logsV1.LogsDefinition>;
  readonly groupsService: Handlers<typeof groupsV1.GroupsDefinition>;
  readonly adminService: Handlers<typeof adminV1.AdminServiceDefinition>;
  readonly replicasService: Handlers<typeof replicasV1.ReplicasServiceDefinition>;
  /** For clients outside the nodes' network. */
  readonly external: ClientServices;
  readonly raftFrames: FramesHandler;
  readonly membershipService: Handlers<typeof membershipV1.MembershipServiceDefinition>;
  readonly systemService: Handlers<typeof systemV1.SystemServiceDefinition>;
  readonly requestService: Handlers<typeof requestsV1.RequestServiceDefinition>;
  readonly coordinatorService: Handlers<typeof coordinatorV1.CoordinatorServiceDefinition>;
  readonly inspectionService: Handlers<typeof inspectionV1.InspectionServiceDefinition>;
  /** The logs for HTTP clients. */
  readonly streams: ClusterStreams;
  /** The size of the largest batch that the cluster accepts now. */
  readonly batchBytesMax: () => number;
  /** Only that of the system group's leader is used. */
  readonly groups: GroupCoordinator;
  readonly disk: DiskBudget;
  readonly liveness: NodeLiveness;
  readonly followers: Followers;
  readonly inSync: InSyncReplicas;
  readonly #configuration: Configuration;
  readonly #with: ClusterNodeComponents;
  readonly #parts: NodeParts;
  readonly #removals: Removals;
  readonly #departure: Departure;
  readonly #nodeGroups: NodeGroups;
  readonly #sizes: LogSizes;
  readonly #cuts: NodeCuts;
  readonly #alarms: Alarms;

  /** Opens this node's log. The node takes part in the cluster after `start`. */
  static async open(configuration: Configuration, components: ClusterNodeComponents): Promise<ClusterNode> {
    const dir = components.directory.logPath(defaultLog);
    const { journal: _, ...ofOwnGroups } = components;
    // The catalog has the zones, and is opened after the parts.
    let node: ClusterNode | undefined;
    const zones = (): ReadonlyMap<string, string> => node?.zones ?? new Map();
    const parts = await openRepaired(
      (identity) => openParts(nodeSettings(configuration, identity, dir), { ...ofOwnGroups, storedOutcome, zones }),
      components,
    );
    node = new ClusterNode(configuration, parts, components);
    return node;
  }

  private constructor(configuration: Configuration, parts: NodeParts, components: ClusterNodeComponents) {
    const { identity, log, system, roster, transport, forwarding } = parts;
    const { clock } = components;
    const founding = foundingState(configuration, identity);
    this.#configuration = configuration;
    this.#with = components;
    this.#parts = parts;
    this.view = parts.view;
    this.disk = parts.diskBudget;
    this.liveness = parts.liveness;
    this.batchBytesMax = () => batchBytesMaxUnder(log.metadata, founding);

    this.#cuts = new NodeCuts({
      groups: () => [[{ id: defaultLog, name: defaultLog }, log], ...this.logs.replicas.groups()],
      holdAppends: (isHeld) => this.broker.holdAppends(isHeld),
      clock,
    });
    this.logs = this.#newLogs();
    const { followers, inSync } = syncReports(parts, this.logs, clock);
    this.followers = followers;
    this.inSync = inSync;
    this.#removals = this.#newRemovals();
    this.#departure = this.#newDeparture();
    this.broker = this.#newBroker();
    this.#nodeGroups = this.#newGroups();
    this.groups = this.#nodeGroups.coordinator;
    this.#alarms = this.#newAlarms();

    // The services for clients.
    this.#sizes = new LogSizes({ replicas: this.logs.replicas, peers: () => this.#peers, forwarding });
    const ofServices = this.#clientServicesComponents();
    const services = clientServices((node) => roster.addressOf(node), ofServices);
    this.logService = services.logService;
    this.manyLogsService = services.manyLogsService;
    this.logsService = services.logsService;
    this.groupsService = services.groupsService;
    this.adminService = services.adminService;
    this.external = clientServices((node) => roster.externalAddressOf(node), ofServices);
    this.streams = new ClusterStreams({ clusterId: identity.clusterId, broker: this.broker, clock });
    const { replicasService, inspectionService } = this.#replicaServices();
    this.replicasService = replicasService;

    // The services for other nodes.
    this.inspectionService = inspectionService;
    this.raftFrames = (frames, principal) => transport.serveFrames(frames, principal);
    this.membershipService = this.#newMembershipService();
    this.systemService = system.service;
    this.requestService = requestService(this.broker, this.logs.seals);
    this.coordinatorService = this.#nodeGroups.service;
  }

  /** Takes part in the cluster. Call this when the services are served. */
  async start(addresses: NodeAddresses): Promise<void> {
    const { gossip, transport, host, connections, reconciler, log, system, clocks, upgrade } = this.#parts;
    await gossip.start(addresses);
    transport.contactFirst(otherNodesOf(log, system));
    this.#with.quarantine.watch();
    host.start();
    // It would campaign only at its first tick.
    if (this.identity.state === 'founding') log.found();
    connections.start();
    reconciler.start();
    system.start();
    this.logs.start();
    clocks.start();
    upgrade.start();
    this.#alarms.start();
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
    const { gossip, transport, host, connections, reconciler, log, system, clocks, upgrade } = this.#parts;
    this.#nodeGroups.close();
    this.broker.stop();
    reconciler.stop();
    connections.stop();
    clocks.stop();
    upgrade.stop();
    this.#alarms.stop();
    this.#parts.forwarding.close();
    await this.#parts.check.close();
    await gossip.stop();
    const others = await Promise.allSettled([this.logs.close(), system.close()]);
    const [main] = await Promise.allSettled([log.close()]);
    await host.stop();
    transport.close();
    for (const closed of [main, ...others]) if (closed.status === 'rejected') throw closed.reason;
  }

  watchAlarms(watch: AlarmWatch): void {
    this.#alarms.watch(watch);
  }

  get alarms(): readonly Alarm[] {
    return this.#alarms.current;
  }

  /** The limits of the whole cluster. Only the leader of the catalog reports them. */
  limitUses(): LimitUse[] {
    if (!this.system.isLeader) return [];
    return [...this.logs.limitUses(), this.groups.parts.rounds.limitUse, this.#removals.limitUse];
  }

  /** The zones of the nodes that have one. */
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

  /** The open replicas that are Raft groups: `default`, other logs, and carriers. */
  get replicas(): readonly ReplicatedLog[] {
    return [this.log, ...Array.from(this.logs.replicas.groups(), ([, log]) => log)];
  }

  /**
   * Asks another node for its view of the cluster, for a client of this one. If that node denies
   * the client permission, this node answers, under its own id.
   */
  async statusOf(node: string, context: CallContext): Promise<adminV1.GetClusterStatusResponse> {
    const call = { node, service: adminV1.AdminServiceDefinition, onBehalfOf: context };
    try {
      return await askNode(call, this.#parts.forwarding, (client, settings) => client.getClusterStatus({}, settings));
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 'PERMISSION_DENIED') throw error;
      return await this.adminService.getClusterStatus({}, context);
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

  /** The schedules that this node runs. */
  get schedules(): readonly ScheduleStatus[] {
    return [...this.broker.schedulers.statuses()];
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

  /** The logs that this node stores, with their replicas. */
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

  /** Whether this node reaches no quorum, so that appends through it wait. */
  get isCutOff(): boolean {
    const { host, log, system } = this.#parts;
    return isCutOff({
      voters: log.member.status.configuration.configuration.voters.map(nodeOf),
      leaders: [log.member.leader, system.opened?.member.leader].flatMap((leader) => (leader ? [nodeOf(leader)] : [])),
      unreachable: host.unreachable,
    });
  }

  /** The nodes that were removed from the cluster, as far as this one knows. */
  get removed(): ReadonlySet<string> {
    return this.#removals.removed;
  }

  /** Whether this node was removed. It does not learn of a removal while it is disconnected. */
  get isRemoved(): boolean {
    return this.removed.has(this.identity.nodeId);
  }

  #newLogs(): NodeLogs {
    const { log, system, host, features, gossip, liveness, clocks, wakeup, forwarding } = this.#parts;
    const { housekeeper, diskBudget, isFull, outcomeOfOverdue, onProblem } = this.#parts;
    const { directory, files, journal, quarantine, metrics, clock, random, logger } = this.#with;
    return new NodeLogs(
      { ...nodeLogsSettings(this.#configuration, this.#parts, this.#with), dir: directory.logsPath },
      {
        log,
        system,
        host,
        features,
        liveness,
        files,
        journal,
        quarantine,
        housekeeper,
        diskBudget,
        isFull,
        outcomeOfOverdue,
        onProblem,
        metrics,
        clock,
        random,
        logger,
        onLeader: () => {
          wakeup.ring();
          this.broker.schedulers.checkSoon();
        },
        onLog: (changed) => this.broker.noteLog(changed),
        isClockTrusted: () => clocks.isTrusted,
        nodeCompaction: {
          onRun: (outcome, compacted) => {
            metrics.observeCompaction(outcome);
            this.#cuts.noteRun(compacted);
          },
          isPostponed: (compacted) => this.#cuts.needs(compacted),
          findHiding: (partition, tombstones, signal) => this.broker.findHiding(partition, tombstones, signal),
        },
        archive: this.#newArchive(),
        rewindCursors: (ends) => rewindLogs(ends, { store: system.store, clock, random }),
        catalogClock: clocks.corrected,
        latestMs: () => clocks.latestMs,
        sendSeal: sealSender(forwarding),
        accepted: { mark: quarantine.accepted, askMember: memberAsker(forwarding), liveness },
        announceDisk: (isFull) => gossip.announceDisk(isFull),
      },
    );
  }

  #newArchive(): ClusterArchive {
    const { identity, log, system, gossip, roster, forwarding, check } = this.#parts;
    const { bucket, archiveRoundMs: roundMs, quarantine, clock, random, logger } = this.#with;
    const { clusterId, nodeId } = identity;
    // The address of a node that is not alive may be the one that was saved on a copied disk.
    const addressOf = (node: string) => (gossip.member(node)?.status === 'alive' ? roster.addressOf(node) : undefined);
    return new ClusterArchive(
      { clusterId, node: nodeId, readBytesMax: this.#configuration['archive.read-memory'], roundMs },
      {
        ...{ bucket, store: system.store, sendProbe: probeSender(forwarding), clock, random, logger },
        isLeader: () => system.isLeader,
        nodes: () => {
          const { voters, learners } = log.member.status.configuration.configuration;
          return [...voters, ...learners].map((member) => {
            const id = nodeOf(member);
            return { id, isVoter: voters.includes(member), address: addressOf(id) };
          });
        },
        nodesToRescue: () => (quarantine.hasReplicas ? [nodeId, ...check.quarantinedNodes] : check.quarantinedNodes),
        isRemoved: (node) => this.logs.isRemoved(node),
      },
    );
  }

  #newRemovals(): Removals {
    const { log, roster, host, liveness, wakeup } = this.#parts;
    return new Removals({
      log,
      roster,
      liveness,
      wakeup,
      sync: () => host.groupOf(defaultLog)?.sync ?? [],
      hasReplicas: (node) => this.logs.hasReplicas(node),
    });
  }

  #newDeparture(): Departure {
    const { self, log, system, gossip, reconciler, dialer, wakeup } = this.#parts;
    const { clock, logger } = this.#with;
    return new Departure({
      self,
      log,
      system,
      gossip,
      reconciler,
      dialer,
      wakeup,
      clock,
      logger,
      logs: this.logs,
      requireDispensable: () => this.#requireDispensable(this.identity.nodeId),
      leaderAddress: () => this.view.leader?.address,
      remove: (node, signal) => this.#remove(node, signal),
    });
  }

  #newBroker(): Broker {
    const { identity, log, system, features, liveness, forwarding, wakeup, clocks } = this.#parts;
    const { security, metrics, clock, random, logger } = this.#with;
    return new Broker({
      ...{ self: identity.nodeId, main: log, features, forwarding, security, wakeup, clock, random, logger },
      logs: this.logs,
      catalogReplica: () => system.opened!.member,
      liveness,
      isStopping: () => this.#departure.hasBegun,
      reportUse: (ids) => system.reportUse(ids),
      observeWait: metrics.observeWait,
      rateOf: (kind, subject) => this.logs.quotas.rateOf(kind, subject),
      observeThrottle: metrics.observeThrottle,
      createsLogs: this.#configuration['auto-create'],
      keyIndexBytesMax: this.#configuration['lookup.index-memory'],
      confirmedMs: () => clocks.reachedMs,
      isNeededByBackup: (schedule) => this.#cuts.needs(schedule),
      onScheduleTrim: (schedule) => this.#cuts.noteRun(schedule),
    });
  }

  #newGroups(): NodeGroups {
    const { identity, log, system, features, forwarding, wakeup, hasFullDisk } = this.#parts;
    const { security, clock, random, logger } = this.#with;
    const { logs, broker, batchBytesMax } = this;
    return new NodeGroups(
      {
        principal: { kind: 'node', cluster: identity.clusterName, nodeId: identity.nodeId },
        memberTimeoutMs: this.#configuration['group-member-timeout'],
        transactionTimeoutMsMax: this.#configuration['transactions.max-timeout'],
      },
      {
        ...{ log, system, logs, broker, features, forwarding, wakeup, hasFullDisk, batchBytesMax },
        ...{ security, clock, random, logger },
        coordinatorNode: () => {
          const leader = system.opened?.member.leader;
          return leader ? nodeOf(leader) : undefined;
        },
      },
    );
  }

  #newAlarms(): Alarms {
    const { log, system, host, clocks, check, liveness } = this.#parts;
    const { logs } = this;
    const alarms = new Alarms(this.#with);
    const main = [{ name: defaultLog }, log] as const;
    alarms.watch(this.followers);
    alarms.add(() =>
      throttleAlarms({ groups: host.awakeGroups, logs: () => [main, ...logs.replicas.open()], liveness }),
    );
    alarms.add(() => {
      const maybeAhead = logs.replicas.open(clocks.corrected.wallMs() + clockToleranceMs);
      return clockAlarms(clocks, [main, ...maybeAhead]);
    });
    alarms.add(() => [...this.#with.quarantine.alarms(), ...check.alarms(), ...processorAlarms(host.lateness)]);
    alarms.add(() => [...logs.sealer.alarms, ...logs.catchUp.alarms(), ...backgroundAlarms(logs.replicas)]);
    alarms.add(() => [...logs.zoneAlarms, ...logs.restoreAlarms, ...archiveAlarms(logs)]);
    alarms.add(() => scheduleAlarms(this.schedules));
    alarms.add(() => (system.isLeader ? this.groups.transactionHealth.alarms() : []));
    return alarms;
  }

  #clientServicesComponents(): ClientServicesComponents {
    const { identity, log, system, gossip, gossipKeys, upgrade, forwarding, wakeup } = this.#parts;
    const { version, tokens, metrics, clock, random } = this.#with;
    const { logs, broker, followers, inSync, batchBytesMax } = this;
    const { coordinator, deadLetters, jobs, transactions, atomicAppends } = this.#nodeGroups;
    const { clusterId, nodeId } = identity;
    return {
      ...{ broker, clusterId, gossip, followers, batchBytesMax, tokens, clock },
      observeAppend: metrics.observeAppend,
      zoneOf: (node) => this.zones.get(node),
      syncOfNodes: async () => {
        const behind = await inSync.recentlyBehind();
        return (node) => !this.liveness.isMissing(node) && !behind.includes(node);
      },
      sizes: this.#sizes,
      cuts: this.#newCuts(),
      quotas: quotaHandlers({
        self: nodeId,
        logs,
        rates: broker.rates,
        peers: () => this.#peers,
        forwarding,
      }),
      rewindRestored: (hidden) => rewindRestored(hidden, { store: system.store, clock, random }),
      legacyClients: this.#configuration['legacy-clients'],
      groups: {
        ...{ self: nodeId, coordinator, deadLetters, jobs, transactions, atomicAppends, forwarding },
        system: () => system.opened,
      },
      admin: {
        ...{ clusterId, nodeId, version, log, inSync, gossipKeys, upgrade, wakeup, clock },
        removals: this.#removals,
        catchUp: logs.catchUp,
        alarms: this.#alarms,
        disk: this.disk.forecast,
        statusOf: (node, context) => this.statusOf(node, context),
        system: () => system.opened,
        logs,
      },
    };
  }

  #newCuts(): Cuts {
    const { system, features, forwarding } = this.#parts;
    const { clock, random } = this.#with;
    return new Cuts({
      ...{ broker: this.broker, catalog: this.logs.catalog, features, clock, random },
      copyStore: (signal) => system.copy(signal),
      groupsIn: (copy, catalog) => this.#nodeGroups.inCopy(copy, catalog),
      nodes: () => [ownNode(this.#cuts), ...this.#peers.map((node) => otherNode(node, forwarding))],
    });
  }

  /** The service with which operators compare and recover replicas, and the one that it asks. */
  #replicaServices(): Pick<ClusterNode, 'replicasService' | 'inspectionService'> {
    const { identity, system, forwarding, liveness } = this.#parts;
    const { clock, random, logger } = this.#with;
    const { logs } = this;
    const { inspector, replicasService } = recoveryServices({
      ...{ self: identity.nodeId, forwarding, clock, random, logger, withCatalog },
      ...{ store: system.store, catalog: logs.catalog, replicas: logs.replicas },
      cursorsAhead: (ends) => cursorsAhead(ends, { store: system.store, clock }),
      abortTransactions: (logIds) => abortBeforeRecovery(logIds, { store: system.store, clock, random }),
      liveness,
    });
    return {
      replicasService: {
        ...replicasService,
        claimArchive: async () => ({ deletedClaims: await withCatalog(() => logs.archive!.takeOver()) }),
      },
      inspectionService: {
        ...inspector,
        ...cutService(this.#cuts),
        checkBucket: async ({ probe }) => ({ problem: await logs.archive!.access.answer(probe) }),
        listLedGroups: () => ({ groups: this.followers.report() }),
        getLogSizes: ({ logIds }) => ({ sizes: this.#sizes.own(logIds) }),
        listThrottled: () => ({ pauses: pausesOf(this.broker.rates) }),
        // The field is a double, which may be NaN.
        claimSpace: async ({ node, bytes, leftOutOf }) => ({
          disk: await this.disk.answer(node, Math.max(bytes || 0, 0), leftOutOf),
        }),
      },
    };
  }

  #newMembershipService(): ClusterNode['membershipService'] {
    const { self, gossip, gossipKeys } = this.#parts;
    const { quarantine, clock, logger } = this.#with;
    return membershipService({
      ...{ self, gossip: gossip.exchanges.gossip, gossipKeys, clock, logger },
      onQuarantined: (node) => quarantine.generations.noteQuarantined(node),
      remove: (node, signal) => this.#remove(node, signal),
    });
  }

  /** The other nodes that may answer. */
  get #peers(): string[] {
    return this.view.nodes().filter((node) => node !== this.identity.nodeId && this.liveness.mayAnswer(node));
  }

  async #requireDispensable(node: string): Promise<void> {
    if (!this.removed.has(node)) await this.inSync.requireDispensable(node);
  }

  async #remove(node: string, signal: AbortSignal): Promise<void> {
    try {
      await this.#requireDispensable(node);
      await this.#removals.remove(node, signal);
    } catch (error) {
      throw withAddress(toApiError(error), (other) => this.view.addressOf(other));
    }
  }
}
