import { ApiError, defaultLog, type Handlers } from '@commitlog/api';
import { inspectionV1, type membershipV1, protocolNumbers } from '@commitlog/api/peer';
import { nodeOf, type RaftGroup } from '@commitlog/raft';
import { Alarms } from '../alarms.js';
import { isCutOff } from '../health/cut-off.js';
import { Followers } from '../health/followers.js';
import { InSyncReplicas } from '../health/in-sync-replicas.js';
import type { SyncReport } from '../health/sync-survey.js';
import { throttleAlarms } from '../health/throttle-alarms.js';
import type { Identity } from '../identity/data-directory.js';
import { openRepaired } from '../identity/member-repair.js';
import { clockAlarms, type NamedLog } from '../members/clock-alarms.js';
import type { NodeAddresses } from '../members/gossip.js';
import { GossipKeys } from '../members/gossip-keys.js';
import type { Group } from '../members/hand-over.js';
import { PeerConnections } from '../members/peer-connections.js';
import { ProtocolUpgrade } from '../members/protocol-upgrade.js';
import { Reconciler } from '../members/reconciler.js';
import { Removals } from '../members/removals.js';
import { isMissing, protocolHintOf } from '../members/roster.js';
import { clockToleranceMs } from '../members/voter-clocks.js';
import { ofThisNode } from '../peers/forwarding.js';
import { systemId } from '../system/system-group.js';
import { ClusterView } from './cluster-view.js';
import { Departure, type DepartureComponents } from './departure.js';
import { membershipService } from './membership-service.js';
import { type NodeComponents, type NodeParts, type NodeSettings, openParts, otherNodesOf } from './node-parts.js';
import { processorAlarms } from './processor-alarms.js';

/** What the members of a cluster need to know of the logs besides `default`. */
type NamedLogs = DepartureComponents['logs'] & {
  readonly nodeRecords: { readonly zones: ReadonlyMap<string, string> };
  readonly replicas: { open(sinceMs?: number): Iterable<NamedLog>; groups(): Iterable<readonly [unknown, Group]> };
  hasReplicas(node: string): Promise<boolean>;
  unconfirmedOn(node: string, report: SyncReport): Promise<ReadonlySet<string>>;
  start(): void;
  close(): Promise<void>;
};

export interface LocalNodeComponents<Logs> extends NodeComponents {
  readonly newLogs: (parts: NodeParts) => Logs;
  /** Converts an error of a log to the one that the caller of an RPC gets. */
  readonly toCallError: (error: unknown, view: ClusterView) => unknown;
}

/** This node as a member of its cluster: starts its parts, changes the members, and departs. */
export class LocalNode<Logs extends NamedLogs> {
  readonly parts: NodeParts;
  readonly logs: Logs;
  readonly view: ClusterView;
  readonly alarms: Alarms = new Alarms();
  readonly followers: Followers;
  readonly inSync: InSyncReplicas;
  readonly removals: Removals;
  readonly gossipKeys: GossipKeys;
  readonly upgrade: ProtocolUpgrade;
  readonly departure: Departure;
  readonly membershipService: Handlers<typeof membershipV1.MembershipServiceDefinition>;
  readonly #with: LocalNodeComponents<Logs>;
  readonly #reconciler: Reconciler;
  readonly #connections: PeerConnections;

  private constructor(settings: NodeSettings, parts: NodeParts, components: LocalNodeComponents<Logs>) {
    const { self, log, system, roster, wakeup, gossip, transport } = parts;
    const { clock, logger, peers, keyring, directory, quarantine } = components;
    const logs = components.newLogs(parts);
    this.parts = parts;
    this.logs = logs;
    this.#with = components;
    const view = new ClusterView({ log, roster, gossip: () => gossip.members() });
    const removals = new Removals({
      ...{ log, roster, wakeup },
      isSilent: (node) => parts.host.isSilent(node),
      sync: () => parts.host.groupOf(defaultLog)?.sync ?? [],
      hasReplicas: (node) => logs.hasReplicas(node),
    });
    const gossipKeys = new GossipKeys({
      ...{ self, keyring, peers, logger, newChannel: parts.dialer.newChannel },
      nodes: () => view.nodes().filter((node) => !removals.removed.has(node)),
      addressOf: (node) => roster.addressOf(node),
    });
    this.view = view;
    this.gossipKeys = gossipKeys;
    this.removals = removals;
    const isUp = (node: string): boolean => node === self.nodeId || !this.isMissing(node);
    const isRemoved = (node: string): boolean => removals.removed.has(node);
    this.followers = new Followers({
      groups: () => this.#groupsInUse(),
      host: parts.host,
      isUp,
      isRemoved,
      clock,
      logger,
    });
    this.inSync = new InSyncReplicas({
      nodes: () => view.nodes().filter(isUp),
      // During an upgrade, the nodes that have the new release already ask each other.
      canReport: (node) =>
        parts.features.has('syncReports') || protocolHintOf(gossip.member(node)) >= protocolNumbers.syncReports,
      ask: (node, timeoutMs) => this.#groupsLedBy(node, timeoutMs),
      unconfirmedOn: (node, report) => this.#unconfirmedOn(node, report),
      clock,
    });
    this.alarms.watch(() => this.followers.alarms());
    const allLogs = (): NamedLog[] => [[{ name: defaultLog }, log], ...logs.replicas.open()];
    this.alarms.watch(() => throttleAlarms({ groups: parts.host.awakeGroups, logs: allLogs, isUp }));
    this.#reconciler = new Reconciler(settings.system.reconciler, {
      ...{ group: log, log, roster, clock, logger, wakeup },
      zones: () => logs.nodeRecords.zones,
      leavesFirst: () => system.opened,
    });
    this.departure = new Departure({
      ...{ self, log, system, logs, gossip, wakeup, clock, logger, dialer: parts.dialer },
      reconciler: this.#reconciler,
      requireDispensable: () => this.#requireDispensable(self.nodeId),
      leaderAddress: () => view.leader?.address,
      remove: (node, signal) => this.#remove(node, signal),
    });
    this.#connections = new PeerConnections({ log, transport, wakeup });
    this.upgrade = new ProtocolUpgrade({
      ...{ self, log, directory, roster, wakeup, logger },
      nodes: () => view.nodes(),
      gossipOf: (node) => gossip.member(node),
      prove: parts.prove,
    });
    this.membershipService = membershipService({
      self,
      clock,
      gossip: gossip.exchanges.gossip,
      onQuarantined: (node) => quarantine.generations.noteQuarantined(node),
      gossipKeys,
      remove: (node, signal) => this.#remove(node, signal),
      logger,
    });
    this.alarms.watch(() => {
      const maybeAhead = logs.replicas.open(parts.clocks.corrected.wallMs() + clockToleranceMs);
      return clockAlarms(parts.clocks, [[{ name: defaultLog }, log], ...maybeAhead]);
    });
    this.alarms.watch(() => [...quarantine.alarms(), ...parts.check.alarms(), ...processorAlarms(parts.host.lateness)]);
  }

  /** @param settingsOf is called again after a repair, which changes the identity */
  static async open<Logs extends NamedLogs>(
    settingsOf: (identity: Identity) => NodeSettings,
    components: LocalNodeComponents<Logs>,
  ): Promise<LocalNode<Logs>> {
    let node: LocalNode<Logs> | undefined;
    const zones = (): ReadonlyMap<string, string> => node?.logs.nodeRecords.zones ?? new Map();
    return await openRepaired(async (identity) => {
      const settings = settingsOf(identity);
      node = new LocalNode(settings, await openParts(settings, { ...components, zones }), components);
      return node;
    }, components);
  }

  /** Whether a node is down or cut off, and not merely slow. */
  isMissing(node: string): boolean {
    return isMissing(this.parts.gossip.member(node), this.parts.host.isHeard(node));
  }

  get isCutOff(): boolean {
    const { host, log, system } = this.parts;
    return isCutOff({
      voters: log.member.status.configuration.configuration.voters.map(nodeOf),
      leaders: [log.member.leader, system.opened?.member.leader].flatMap((leader) => (leader ? [nodeOf(leader)] : [])),
      unreachable: host.unreachable,
    });
  }

  async start(addresses: NodeAddresses): Promise<void> {
    const { gossip, host, log, system } = this.parts;
    await gossip.start(addresses);
    this.parts.transport.contactFirst(otherNodesOf(log, system));
    this.#with.quarantine.watch();
    host.start();
    this.#connections.start();
    this.#reconciler.start();
    system.start();
    this.logs.start();
    this.parts.clocks.start();
    this.upgrade.start();
    this.followers.start();
  }

  /** Resolves when everything is synced. */
  async close(): Promise<void> {
    const { gossip, log, system, host, transport } = this.parts;
    this.#reconciler.stop();
    this.#connections.stop();
    this.parts.clocks.stop();
    this.upgrade.stop();
    this.followers.stop();
    this.parts.forwarding.close();
    await this.parts.check.close();
    await gossip.stop();
    const others = await Promise.allSettled([this.logs.close(), system.close()]);
    const [main] = await Promise.allSettled([log.close()]);
    await host.stop();
    transport.close();
    for (const closed of [main, ...others]) if (closed.status === 'rejected') throw closed.reason;
  }

  /** The host also has those of deleted logs, and of moves that are not complete. */
  #groupsInUse(): readonly RaftGroup[] {
    const named = Array.from(this.logs.replicas.groups(), ([, { member }]) => member.id);
    return [defaultLog, systemId, ...named].flatMap((id) => this.parts.host.groupOf(id) ?? []);
  }

  async #groupsLedBy(node: string, timeoutMs: number): Promise<readonly inspectionV1.LedGroup[]> {
    const { self, host, forwarding } = this.parts;
    if (node === self.nodeId) return this.followers.report();
    if (host.unreachable.includes(node)) throw new ApiError('UNAVAILABLE', `there is no connection to "${node}"`);
    const { channel, release } = forwarding.open(node, ofThisNode);
    const client = channel.client(inspectionV1.InspectionServiceDefinition);
    return (await client.listLedGroups({}, { timeoutMs }).finally(release)).groups;
  }

  /** Leaves out `default`, whose leader checks its quorum when it removes the node. */
  async #unconfirmedOn(node: string, report: SyncReport): Promise<ReadonlySet<string>> {
    const groups = new Set(await this.logs.unconfirmedOn(node, report));
    const voters = this.parts.host.groupOf(systemId)?.status.configuration.configuration.voters ?? [];
    const isExpected = report.unchecked.length === 0 && voters.some((voter) => nodeOf(voter) === node);
    if (isExpected && report.of(systemId) === undefined) groups.add(systemId);
    return groups;
  }

  async #requireDispensable(node: string): Promise<void> {
    if (!this.removals.removed.has(node)) await this.inSync.requireDispensable(node);
  }

  async #remove(node: string, signal: AbortSignal): Promise<void> {
    try {
      await this.#requireDispensable(node);
      await this.removals.remove(node, signal);
    } catch (error) {
      throw this.#with.toCallError(error, this.view);
    }
  }
}
