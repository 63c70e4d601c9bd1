import {
  adminV1,
  type CallContext,
  type groupsV1,
  type Handlers,
  type logsV1,
  type manyLogsV1,
  type Security,
} from '@commitlog/api';
import {
  checkHandshake,
  type FramesHandler,
  type membershipV1,
  type peerV1,
  protocolNumbers,
  type raftV1,
  type requestsV1,
  type systemV1,
} from '@commitlog/api/peer';
import type { Tokens } from '@commitlog/auth/server';
import { memberId, type Problem, RaftHost } from '@commitlog/raft';
import { ReplicatedLog, ScrubPace, type ScrubProblem } from '@commitlog/replicated-log';
import type { Clock, Datagrams, Files, Random } from '@commitlog/runtime';
import { CatchUp } from './cluster/catch-up.js';
import { decodeClusterState } from './cluster/cluster-state.js';
import { Departure } from './cluster/departure.js';
import { Gossip, type NodeAddresses } from './cluster/gossip.js';
import type { HostNames } from './cluster/gossip-address.js';
import { GossipKeys } from './cluster/gossip-keys.js';
import {
  batchBytesMaxUnder,
  defaultLogSettings,
  defaultRetention,
  foundingState,
  raftSettings,
  reconcilerInit,
  sharedLogSettings,
} from './cluster/group-settings.js';
import { PeerConnections } from './cluster/peer-connections.js';
import { ProtocolUpgrade } from './cluster/protocol-upgrade.js';
import { Reconciler } from './cluster/reconciler.js';
import { Removals } from './cluster/removals.js';
import { isDiskFull, Roster } from './cluster/roster.js';
import { Wakeup } from './cluster/wakeup.js';
import type { Configuration } from './configuration/settings.js';
import { AgentError } from './errors.js';
import { GroupCoordinator } from './groups/coordinator.js';
import { type GroupLag, groupLags } from './groups/group-lag.js';
import { RoutedPositions } from './groups/log-positions.js';
import { ClusterStreams } from './http/cluster-streams.js';
import { StreamUses } from './http/stream-uses.js';
import type { DataDirectory, Identity } from './identity/data-directory.js';
import { NodeLogs } from './logs/node-logs.js';
import type { LogSample } from './observability/log-activity.js';
import type { Logger } from './observability/logger.js';
import type { Metrics } from './observability/metrics.js';
import { Forwarding } from './peers/forwarding.js';
import { memberHandshake } from './peers/handshake.js';
import { identify } from './peers/identify.js';
import type { KeyringFile } from './peers/keyring-file.js';
import type { PeerCredentials } from './peers/peer-credentials.js';
import { GrpcTransport } from './peers/raft-transport.js';
import { type ClientServices, clientServices, routerWith } from './service/client-services.js';
import { ClusterView } from './service/cluster-view.js';
import { toApiError } from './service/errors.js';
import { membershipService } from './service/membership-service.js';
import { requestService } from './service/request-service.js';
import type { RoutedLogService } from './service/routed-log-service.js';
import { GrpcSystemPeers } from './system/grpc-system-peers.js';
import { SystemGroup } from './system/system-group.js';

export interface ClusterNodeComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly datagrams: Datagrams;
  readonly hosts?: HostNames;
  readonly logger: Logger;
  readonly version: string;
  readonly directory: DataDirectory;
  readonly peers: PeerCredentials;
  readonly tokens: Tokens;
  /** The access control of this node. */
  readonly security: Security;
  readonly keyring: KeyringFile | undefined;
  readonly metrics: Metrics;
  /** Called when the disk or the protocol has failed permanently. */
  readonly onFailed: (error: unknown) => void;
}

/** The components of a node. */
interface Parts {
  readonly identity: Identity;
  /** This node's handshake. */
  readonly self: peerV1.Handshake;
  readonly gossip: Gossip;
  readonly roster: Roster;
  readonly wakeup: Wakeup;
  readonly transport: GrpcTransport;
  readonly host: RaftHost;
  readonly log: ReplicatedLog;
  readonly system: SystemGroup;
  /** The other logs. */
  readonly logs: NodeLogs;
}

/** The name of the log that every node stores. */
const logName = 'default';
/** Timeout of a handshake with a node. On a busy machine, TLS alone takes more than a second. */
const proveMs = 5000;
const entriesLost =
  'this node lacks records that it has acknowledged: is its data directory an older copy? See "A node was started from an older copy" in docs/operations.md';

/**
 * This node's part in a cluster: its log, gossip, membership changes, and the services for them.
 */
export class ClusterNode implements ClientServices {
  readonly view: ClusterView;
  readonly logService: RoutedLogService;
  readonly manyLogsService: Handlers<typeof manyLogsV1.ManyLogsDefinition>;
  readonly logsService: Handlers<typeof logsV1.LogsDefinition>;
  readonly groupsService: Handlers<typeof groupsV1.GroupsDefinition>;
  readonly adminService: Handlers<typeof adminV1.AdminServiceDefinition>;
  /** For clients outside the nodes' network. */
  readonly external: ClientServices;
  readonly raftService: Handlers<typeof raftV1.RaftServiceDefinition>;
  readonly raftFrames: FramesHandler;
  readonly membershipService: Handlers<typeof membershipV1.MembershipServiceDefinition>;
  readonly systemService: Handlers<typeof systemV1.SystemServiceDefinition>;
  readonly requestService: Handlers<typeof requestsV1.RequestServiceDefinition>;
  /** The logs for HTTP clients. */
  readonly streams: ClusterStreams;
  readonly #parts: Parts;
  readonly #with: ClusterNodeComponents;
  readonly #removals: Removals;
  readonly #reconciler: Reconciler;
  readonly #departure: Departure;
  readonly #connections: PeerConnections;
  readonly #upgrade: ProtocolUpgrade;
  readonly #catchUp: CatchUp;
  readonly #forwarding: Forwarding;
  readonly #groups: GroupCoordinator;
  readonly #uses: StreamUses;

  private constructor(configuration: Configuration, parts: Parts, components: ClusterNodeComponents) {
    this.#parts = parts;
    this.#with = components;
    const { identity, self, log, system, logs, roster, wakeup, gossip, transport } = parts;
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
      ...{ self, keyring, peers, logger },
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
      ...{ self, log, system, logs, gossip, peers, wakeup, clock, logger },
      reconciler: this.#reconciler,
      leaderAddress: () => view.leader?.address,
      remove: (node, signal) => this.#remove(node, signal),
    });
    this.#connections = new PeerConnections({ log, transport, wakeup });
    this.#catchUp = new CatchUp({
      ...{ log, wakeup, clock, logger },
      // Without the store, there are no other logs.
      confirmLogs: async (signal) => (system.opened ? await logs.replicas.confirm(signal) : undefined),
    });
    this.#upgrade = new ProtocolUpgrade({
      ...{ log, directory, roster, wakeup, logger },
      nodes: () => view.nodes(),
      gossipOf: (node) => gossip.member(node),
      prove: (node, address) => proved(node, address, self, peers),
    });
    this.#forwarding = new Forwarding({
      ...{ credentials: peers.ofAnyNode, clock },
      addressOf: (node) => roster.addressOf(node),
    });
    const routing = {
      ...{ self: nodeId, forwarding: this.#forwarding, gossip, wakeup, clock },
      logs: () => (self.protocolMin < protocolNumbers.system ? undefined : logs),
      isSilent: (node: string) => parts.host.isSilent(node),
      createsLogs: configuration['auto-create'],
    };
    this.#groups = new GroupCoordinator(nodeId, {
      ...{ store: system.store, security, clock, logger },
      isUpgraded: () => self.protocolMin >= protocolNumbers.latestCursors,
      positions: new RoutedPositions({
        router: routerWith((node) => roster.addressOf(node), routing),
        requests: { bounds: (name, context, wanted) => services.requests.bounds(name, context, wanted) },
        principal: { kind: 'node', cluster: clusterName, nodeId },
        clock,
      }),
    });
    const uses = new StreamUses({ clock, report: (ids) => system.reportUse(ids) });
    this.#uses = uses;
    const ofServices = {
      ...{ ...routing, log, random, tokens, uses, groups: this.#groups },
      logOf: async (id: string) => (await logs.streams.read(id))?.log,
      protocol: () => self.protocolMin,
      batchBytesMax: () => batchBytesMaxUnder(log.metadata, founding),
      legacyClients: configuration['legacy-clients'],
      isStopping: () => this.#departure.hasBegun,
      admin: {
        ...{ clusterId, nodeId, version, removals, wakeup, gossipKeys, upgrade: this.#upgrade },
        catchUp: this.#catchUp,
        system: () => system.opened,
        logs: routing.logs,
      },
    };
    const services = clientServices((node) => roster.addressOf(node), ofServices);
    this.logService = services.logService;
    this.manyLogsService = services.manyLogsService;
    this.logsService = services.logsService;
    this.groupsService = services.groupsService;
    this.adminService = services.adminService;
    this.streams = new ClusterStreams({
      ...{ self: nodeId, router: services.router, requests: services.requests, uses, clock },
      logs: () => (self.protocolMin < protocolNumbers.requests ? undefined : logs),
    });
    this.external = clientServices((node) => roster.externalAddressOf(node), ofServices);
    this.raftService = transport.handlers;
    this.raftFrames = (frames, principal) => transport.serveFrames(frames, principal);
    this.systemService = system.service;
    this.requestService = requestService(services.requests);
    this.membershipService = membershipService({
      self,
      gossip: gossip.exchanges.gossip,
      gossipKeys,
      remove: (node, signal) => this.#remove(node, signal),
      logger,
    });
  }

  /** Opens this node's log. The node takes part in the cluster after `start`. */
  static async open(
    configuration: Configuration,
    identity: Identity,
    components: ClusterNodeComponents,
  ): Promise<ClusterNode> {
    const { clock, logger, peers, metrics, directory } = components;
    let opened: ReplicatedLog | undefined;
    const agreedProtocol = (): number => decodeClusterState(opened?.metadata ?? '')?.protocol ?? 1;
    // The log of a new member is empty at first: then its data directory knows the number.
    const protocol = (): number => Math.max(agreedProtocol(), directory.identity?.protocol ?? 1);
    const self = memberHandshake(identity, protocol);
    const member = memberId(identity.nodeId, identity.storageId);
    const wakeup = new Wakeup({ clock });
    const onNews = (): void => wakeup.ring();
    const gossip = new Gossip(configuration, identity, {
      ...components,
      keyring: components.keyring?.keyring,
      credentials: peers.ofAnyNode,
      self,
      onNews,
    });
    const prove = (node: string, target: string) => proved(node, target, self, peers);
    const roster = new Roster(
      { self: member },
      {
        ...{ prove, clock, logger },
        gossip: () => gossip.members(),
        gossipOf: (node) => gossip.member(node),
        savedAddressOf: (node) => gossip.savedAddressOf(node),
      },
    );
    const transport = new GrpcTransport(
      { self },
      {
        addressOf: (node) => roster.addressOf(node),
        credentials: peers.ofAnyNode,
        isFramed: () => protocol() >= protocolNumbers.frames,
        allowsShortFrames: () => protocol() >= protocolNumbers.shortFrames,
        clock,
        onBroken: (node, lane, error) => logger.debug({ node, lane, error }, 'a stream to a peer has failed'),
      },
    );
    const onProblem = (problem: Problem | ScrubProblem): void => {
      metrics.problem(problem.kind);
      const fields = { problem, ...('error' in problem && { error: problem.error }) };
      if (problem.kind === 'entries-lost') logger.error(fields, entriesLost);
      else if (problem.kind === 'snapshot-unreadable') logger.error(fields, 'a snapshot on this disk was lost');
      else logger.warn(fields, 'a problem that the node recovers from');
    };
    const isUnderstood = (): boolean => protocol() >= protocolNumbers.sleepingGroups;
    const host = new RaftHost(
      { tickMs: configuration['raft.heartbeat'] / 2, electionTimeoutMs: configuration['raft.election-timeout'] },
      { transport, clock, onProblem, sleep: { random: components.random, isUnderstood } },
    );
    const scrubPace = new ScrubPace();
    const log = await ReplicatedLog.open(defaultLogSettings(configuration, identity, directory.logPath(logName)), {
      ...components,
      host,
      scrubPace,
      onRole: (role, term, leader, cause) => {
        logger.info({ role, term, leader }, `raft: ${role} in term ${term}, since ${cause}`);
        wakeup.ring();
      },
      onProblem,
    });
    opened = log;
    if (log.member.self !== member) {
      await log.close();
      const message = `the log in ${directory.path} belongs to "${log.member.self}", and the directory to "${member}": restore the right log, or join again with an empty directory`;
      throw new AgentError('identity-damaged', message);
    }
    const closeAndThrow = async (error: unknown): Promise<never> => {
      await log.close();
      throw error;
    };
    // If the log is missing from now on, it was lost.
    if (identity.state !== 'whole') await directory.change({ state: 'whole' }).catch(closeAndThrow);
    let known: NodeLogs | undefined;
    const system = await SystemGroup.open(
      { identity, raft: raftSettings(configuration), reconciler: reconcilerInit(configuration, identity) },
      {
        ...components,
        ...{ host, log, roster, wakeup, self, onProblem },
        zones: () => known?.nodeRecords.zones ?? new Map(),
        peers: new GrpcSystemPeers({ self, addressOf: (node) => roster.addressOf(node), credentials: peers.ofAnyNode }),
      },
    ).catch(closeAndThrow);
    const { nodeId: node, storageId: disk } = identity;
    const founding = foundingState(configuration, identity);
    const logs = new NodeLogs(
      {
        ...{ node, disk, dir: directory.logsPath },
        settings: {
          ...sharedLogSettings(configuration, identity),
          appendBytesMax: () => batchBytesMaxUnder(log.metadata, founding),
        },
        smallBytesMax: configuration['small-log.max-bytes'],
        graceMs: configuration['voter.replace-after'],
        zone: configuration.zone,
        defaultRetention: defaultRetention(configuration),
      },
      {
        ...components,
        ...{ host, log, system, scrubPace, onProblem, onLeader: () => wakeup.ring() },
        isUp: (other) => other === node || gossip.member(other)?.status === 'alive',
        isFull: (other) => isDiskFull(gossip.member(other)),
        announceDisk: (isFull) => gossip.announceDisk(isFull),
      },
    );
    known = logs;
    const parts = { identity, self, gossip, roster, wakeup, transport, host, log, system, logs };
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

  /** Asks another node for its view of the cluster, for a client of this one. */
  async statusOf(node: string, context: CallContext): Promise<adminV1.GetClusterStatusResponse> {
    const { channel, settings, release } = this.#forwarding.open(node, context);
    try {
      return await channel.client(adminV1.AdminServiceDefinition).getClusterStatus({}, settings);
    } finally {
      release();
    }
  }

  /** How far consumer groups are behind in the logs that this node leads. */
  async groupLags(): Promise<readonly GroupLag[]> {
    const { log, logs, system } = this.#parts;
    if (system.opened === undefined) return [];
    const main = log.member.isLeader ? { name: logName, log } : undefined;
    return await groupLags({
      ...{ store: system.store, clock: this.#with.clock },
      ledLog: (id) => (id === logName ? main : logs.replicas.ledLog(id)),
    });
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

  get gossip(): Gossip {
    return this.#parts.gossip;
  }

  get identity(): Identity {
    return this.#parts.identity;
  }

  /** Number of Raft groups on this node that have no work. */
  get sleepingGroups(): number {
    return this.#parts.host.sleeping;
  }

  /** Whether this node has caught up with the leader since its start. It stays true. */
  get hasCaughtUp(): boolean {
    return this.#catchUp.isDone;
  }

  /** The nodes that were removed from the cluster, as far as this one knows. */
  get removed(): ReadonlySet<string> {
    return this.#removals.removed;
  }

  /** Whether this node was removed. It does not learn of a removal while it is disconnected. */
  get isRemoved(): boolean {
    return this.removed.has(this.identity.nodeId);
  }

  /** Takes part in the cluster. Call this when the services are served. */
  async start(addresses: NodeAddresses): Promise<void> {
    const { gossip, host, system, logs } = this.#parts;
    await gossip.start(addresses);
    host.start();
    this.#connections.start();
    this.#reconciler.start();
    system.start();
    logs.start();
    this.#upgrade.start();
    this.#catchUp.start();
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
    this.#upgrade.stop();
    this.#catchUp.stop();
    this.#groups.close();
    this.#uses.stop();
    this.#forwarding.close();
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
      throw toApiError(error, (id) => (this.view.leader?.id === id ? this.view.leader : undefined));
    }
  }
}

/** Makes a handshake with a node. Rejects if its certificate belongs to another node. */
async function proved(node: string, target: string, self: peerV1.Handshake, peers: PeerCredentials) {
  const peer = await peers.ofNode(node);
  try {
    const { handshake: theirs } = await identify({ target, self, timeoutMs: proveMs }, peer);
    checkHandshake(theirs, { self, principal: { kind: 'node', cluster: '', nodeId: node } });
    return theirs;
  } finally {
    peer.close();
  }
}
