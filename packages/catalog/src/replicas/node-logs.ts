import type { Features } from '@commitlog/api/peer';
import type { LimitUse, NodeLiveness, SyncReport, SystemGroup, SystemStore } from '@commitlog/cluster';
import { type Alarm, abortedAfter, CompleteMark, decodeClusterState, type Group } from '@commitlog/cluster';
import { type MemberId, membersOf, nodeOf, storageOf } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import { type Clock, repeat, type Timer } from '@commitlog/runtime';
import type { ClusterArchive } from '../archive/cluster-archive.js';
import { SystemCatalog } from '../catalog.js';
import { LogCount } from '../logs/log-count.js';
import { TaskSweeper } from '../partitioned/task-sweeper.js';
import { checkedHealthOf } from '../placement/checked-health.js';
import { type DrainProgress, drainProgress } from '../placement/drain-progress.js';
import {
  groupOf,
  healthOf,
  isUnconfirmed,
  isVoting,
  type LogRisk,
  type LogsHealth,
  onlyCopiesOn,
  riskOf,
} from '../placement/logs-health.js';
import { NodeRecords } from '../placement/node-records.js';
import { NodeStates } from '../placement/node-states.js';
import type { Nodes } from '../placement/placement.js';
import { Placer } from '../placer.js';
import { LogQuotas } from '../quotas/log-quotas.js';
import { QuotaRules } from '../quotas/quota-rules.js';
import { keys } from '../records/catalog-records.js';
import type { Catalog, CatalogEntry, CatalogLog, LogSettings } from '../records/catalog-types.js';
import { JoinedStore } from '../records/joined-store.js';
import { AwaitedGroups } from './awaited-groups.js';
import { CatchUp } from './catch-up.js';
import { GenerationEnds } from './generation-ends.js';
import { LogChanges } from './log-changes.js';
import { LogLoads } from './log-loads.js';
import type { HostedLogInit } from './replica-opener.js';
import { Replicas, type ReplicasComponents } from './replicas.js';
import { SealDelivery, type SendSeal } from './seal-delivery.js';
import { Sealer } from './sealer.js';

export interface NodeLogsInit extends HostedLogInit {
  /** How long a node must have been down before its replicas are replaced, in ms. */
  readonly graceMs: number;
  /** The rack or data center of this node. Default: none. Nodes without a zone share one. */
  readonly zone?: string | undefined;
  /** Retention of `default`, which the settings of the nodes decide. */
  readonly defaultRetention: LogSettings['retention'];
  /** Retention of a new log whose creator gives none. Default: no limits. */
  readonly newLogRetention?: LogSettings['retention'];
}

export interface NodeLogsComponents
  extends Pick<ReplicasComponents, 'journal'>,
    Required<
      Pick<
        ReplicasComponents,
        | 'host'
        | 'files'
        | 'quarantine'
        | 'accepted'
        | 'archive'
        | 'housekeeper'
        | 'diskBudget'
        | 'nodeCompaction'
        | 'isClockTrusted'
        | 'outcomeOfOverdue'
        | 'rewindCursors'
        | 'onLeader'
        | 'onProblem'
        | 'metrics'
        | 'clock'
        | 'random'
        | 'logger'
      >
    > {
  /** The log `default`, which every node stores. */
  readonly log: ReplicatedLog;
  readonly system: Pick<SystemGroup, 'store' | 'opened' | 'isLeader' | 'isFullFollower' | 'uses'>;
  /** Tells when logs are created and deleted, and whether they have expired. Default: `clock`. */
  readonly catalogClock?: Clock;
  /** The latest time that it may be now. Default: that of `catalogClock`. */
  readonly latestMs?: () => number;
  readonly liveness: Pick<NodeLiveness, 'isAlive'>;
  /** Whether a node has announced a full disk. */
  readonly isFull: (node: string) => boolean;
  /** Called every second, to tell all nodes whether this node's disk is full. */
  readonly announceDisk: (isFull: boolean) => void;
  readonly features: Features;
  readonly sendSeal: SendSeal;
  /** Called for each log at the start, and when its record changes. */
  readonly onLog?: (log: CatalogLog) => void;
}

/** How often the leader of the catalog checks whether replicas have to be replaced. */
const placeEveryMs = 1000;
const balanceAfterMs = 60_000;
const checkEveryMs = 1000;
/** Number of checks without a leader of `default` before this node hands over, and then again. */
const leaderless = { first: 10, every: 60 };
/** How long the status waits for the leader of the catalog. */
const confirmMs = 2000;
const dayMs = 86_400_000;

/** The logs of the cluster: the catalog, and the replicas on this node. */
export class NodeLogs {
  readonly catalog: Catalog;
  readonly replicas: Replicas;
  readonly changes: LogChanges;
  /** Takes the seals that other nodes send. */
  readonly seals: SealDelivery;
  readonly sealer: Sealer;
  /** What the catalog knows about the nodes. */
  readonly nodeRecords: NodeRecords;
  readonly quotas: QuotaRules;
  /** Whether this node has caught up in all groups, including `default` and `system`. */
  readonly catchUp: CatchUp;
  readonly archive: ClusterArchive | undefined;
  readonly #init: NodeLogsInit;
  readonly #with: NodeLogsComponents;
  readonly #store: SystemStore;
  readonly #states: NodeStates;
  readonly #count: LogCount;
  readonly #logQuotas: LogQuotas;
  readonly #catalog: SystemCatalog;
  readonly #placer: Placer;
  readonly #sweeper: TaskSweeper;
  readonly #loads: LogLoads;
  readonly #generationEnds: GenerationEnds;
  #isCatchingUp = true;
  #isRefreshing = false;
  #checksWithoutLeader = 0;
  #timer: Timer | undefined;
  readonly #closed = new AbortController();

  constructor(init: NodeLogsInit, components: NodeLogsComponents) {
    const { system, sendSeal, clock, catalogClock = clock, random, logger } = components;
    // Applications create many logs at once.
    const store = new JoinedStore(system.store, { clock });
    const mark = new CompleteMark(init.dir.slice(0, init.dir.lastIndexOf('/')), components);
    const isLeader = (): boolean => system.isLeader;
    this.#init = init;
    this.#with = components;
    this.#store = store;
    this.archive = components.archive;
    this.nodeRecords = new NodeRecords({ store });
    this.#states = this.#newStates();
    this.seals = new SealDelivery({ sendSeal, groupOf: (id) => this.replicas.groupOf(id) });
    this.sealer = new Sealer({
      ...{ self: init.node, store, delivery: this.seals, sendSeal, isLeader, clock, logger },
      nodes: () => this.#nodes().keys(),
    });
    this.quotas = new QuotaRules({ store });
    this.#logQuotas = new LogQuotas({}, { store, rules: this.quotas, clock, random });
    this.#count = new LogCount({}, { store, clock: catalogClock, quotas: this.#logQuotas });
    this.#catalog = this.#newCatalog();
    this.catalog = this.#catalog;
    this.#sweeper = new TaskSweeper({ partitioned: this.#catalog.partitioned, isLeader, clock, logger });
    this.changes = new LogChanges({ clock });
    this.#generationEnds = new GenerationEnds({
      ...{ store, isLeader, clock, logger },
      leaderOf: (partition) => this.replicas.leaderOf(partition),
    });
    this.replicas = this.#newReplicas(mark);
    this.catchUp = this.#newCatchUp(mark);
    this.#loads = new LogLoads({ store, clock, logger, replicas: () => this.replicas.groups() });
    this.#placer = this.#newPlacer();
  }

  /** Whether this node's copy of the catalog may lack changes from before its start. */
  get isCatchingUp(): boolean {
    return this.#isCatchingUp;
  }

  /** Whether that copy gets no changes, because the disk is full. */
  get isFullFollower(): boolean {
    return this.#with.system.isFullFollower;
  }

  /** Whether this node knows a leader of the catalog. */
  get hasCatalogLeader(): boolean {
    return Boolean(this.#with.system.opened?.member.leader);
  }

  start(): void {
    this.replicas.start();
    this.#placer.start();
    this.#loads.start();
    this.catchUp.start();
    this.sealer.start();
    this.#sweeper.start();
    this.archive?.start();
    this.#checkRegularly();
  }

  /**
   * How many logs are at risk. `isOutdated`: no leader has confirmed this copy of the catalog.
   *
   * @param sync without it, each replica on a running node counts as in sync
   */
  async health(sync?: SyncReport): Promise<LogsHealth & { readonly isOutdated: boolean }> {
    const confirm = (): Promise<boolean> =>
      this.#confirmCatalog(abortedAfter(this.#with.clock, confirmMs)).then(
        () => true,
        () => false,
      );
    const isCurrent = this.hasCatalogLeader && !this.isFullFollower && (await confirm());
    const nodes = this.#nodes();
    // An outdated copy may name groups that no longer exist.
    const health =
      sync && isCurrent ? checkedHealthOf(this.catalog, nodes, sync) : healthOf(this.catalog.entries(), nodes);
    return { isOutdated: !isCurrent, ...(await health) };
  }

  /** Number of logs with too few voters; `undefined` unless this node leads the catalog. */
  get underReplicated(): number | undefined {
    return this.#placer.underReplicated;
  }

  /** Warnings about zones that have the majority of a group, if this node leads the catalog. */
  get zoneAlarms(): readonly Alarm[] {
    return this.#placer.zoneAlarms;
  }

  /** A warning about unfinished restores, if this node leads the catalog. */
  get restoreAlarms(): readonly Alarm[] {
    return this.#placer.restoreAlarms;
  }

  limitUses(): LimitUse[] {
    return this.#catalog.limitUses();
  }

  /** The number of logs that count towards the quota for a pattern. */
  async logsMatching(pattern: string): Promise<number> {
    await this.#count.load();
    return this.#logQuotas.usedBy(pattern);
  }

  /** Whether a node was removed from the cluster. */
  isRemoved(node: string): boolean {
    return this.#nodes().get(node) === 'removed';
  }

  /** The risk of one log, as this node sees it. */
  riskOf(entry: CatalogEntry, sync?: SyncReport): LogRisk | undefined {
    const { log, replicas } = entry;
    // Every node stores `default`, but only some vote.
    const { voters } = this.#with.log.member.status.configuration.configuration;
    const voting = log.id === defaultId ? replicas.filter(({ id }) => voters.map(storageOf).includes(id)) : replicas;
    return riskOf({ ...entry, replicas: voting }, this.#nodes(), sync);
  }

  /** The names of the logs whose records only one node has, as this node sees it. */
  onlyCopiesOn(node: string): Promise<readonly string[]> {
    return onlyCopiesOn(node, this.catalog.entries());
  }

  /** Whether a node has replicas, as this node sees it. False without a copy of the catalog. */
  async hasReplicas(node: string): Promise<boolean> {
    if (this.#with.system.opened === undefined) return false;
    for await (const { replicas } of this.catalog.entries()) {
      if (replicas.some((replica) => replica.node === node)) return true;
    }
    return false;
  }

  /** The groups in which a node votes, and whose leaders have not reported. */
  async unconfirmedOn(node: string, sync: SyncReport): Promise<ReadonlySet<string>> {
    const groups = new Set<string>();
    if (this.#with.system.opened === undefined) return groups;
    const nodes = this.#nodes();
    for await (const entry of this.catalog.entries()) {
      const isVoter = entry.replicas.some((replica) => replica.node === node && isVoting(replica));
      if (isVoter && isUnconfirmed(entry, nodes, sync)) groups.add(groupOf(entry));
    }
    return groups;
  }

  /** How far a drained node is, as this node sees it. */
  drainProgress(node: string): Promise<DrainProgress> {
    return drainProgress(node, this.catalog.entries(), this.#nodes());
  }

  /**
   * Transfers the leadership of all logs to other nodes, and starts no further changes. Where that
   * fails, the other nodes elect a leader.
   */
  async handOver(signal?: AbortSignal): Promise<void> {
    this.#placer.stop();
    await this.#handOver(signal);
  }

  /** Resolves when everything is synced. Close the system group at the same time. */
  async close(): Promise<void> {
    this.#closed.abort(new Error('this node stops'));
    this.#timer?.cancel();
    this.#placer.stop();
    this.#loads.stop();
    this.catchUp.stop();
    this.sealer.stop();
    this.#sweeper.stop();
    this.archive?.stop();
    this.#generationEnds.stop();
    await this.replicas.close();
  }

  #newStates(): NodeStates {
    const { log, system, liveness, isFull, clock, random } = this.#with;
    return new NodeStates(this.#init, {
      liveness,
      isFull,
      clock,
      random,
      // A copy of `default` in progress passes through removals that were undone long ago.
      removed: () => {
        if (membersIn(log).includes(log.member.self) || system.opened === undefined) return removedIn(log);
        const present = membersIn(system.opened).map(nodeOf);
        return new Set([...removedIn(log)].filter((node) => !present.includes(node)));
      },
      draining: () => this.nodeRecords.draining,
      // A node that still copies a long `default` knows only the first members of that group.
      members: () => [log, system.opened ?? log].flatMap(membersIn).map(nodeOf),
    });
  }

  #newCatalog(): SystemCatalog {
    const { smallBytesMax = 0, defaultRetention, newLogRetention } = this.#init;
    const { log, system, features, liveness, isFull } = this.#with;
    return new SystemCatalog({
      ...this.#commonComponents(),
      zones: () => this.nodeRecords.readZones(),
      count: this.#count,
      newLogRetention,
      defaultEntry: () => entryOfDefault(log, defaultRetention),
      completeSeal: (seal) => this.sealer.complete(seal),
      isSharing: () => smallBytesMax > 0,
      features,
      isFull() {
        const member = system.opened?.member;
        if (!member?.leader) return false;
        return member.status.isStorageRefusing || isFull(nodeOf(member.leader));
      },
      requireBucket: async () => {
        const members = [...this.#nodes()].flatMap(([node, state]) => (state === 'removed' ? [] : node));
        await this.archive?.access.require(members.filter((node) => liveness.isAlive(node)));
      },
    });
  }

  #newPlacer(): Placer {
    const { log, system, logger } = this.#with;
    return new Placer(
      { everyMs: placeEveryMs, keepDeletedMs: dayMs, balanceAfterMs },
      {
        ...{ ...this.#commonComponents(), catalog: this.#catalog, uses: system.uses, logger },
        zones: () => this.nodeRecords.zones,
        clusterVoters: () => ({ system: votingNodesIn(system.opened), default: votingNodesIn(log) }),
        isFull: () => system.opened?.member.status.isStorageRefusing === true,
        goneAmong: (absent) => this.#states.goneAmong(absent),
        isLeader: () => system.isLeader,
      },
    );
  }

  /** The catalog and the placer both place and delete logs, and must agree on nodes and time. */
  #commonComponents() {
    const { clock, catalogClock = clock, latestMs, isClockTrusted, random } = this.#with;
    return {
      ...{ store: this.#store, clock: catalogClock, latestMs, isClockTrusted, random },
      nodes: () => this.#nodes(),
    };
  }

  #newReplicas(mark: CompleteMark): Replicas {
    const { log, host, files, journal, quarantine, accepted, archive } = this.#with;
    const { housekeeper, diskBudget, nodeCompaction, features, isFull, isClockTrusted } = this.#with;
    const { outcomeOfOverdue, rewindCursors, onLeader, onProblem, metrics, clock, random, logger } = this.#with;
    return new Replicas(this.#init, {
      host,
      files,
      journal,
      quarantine,
      accepted,
      archive,
      housekeeper,
      diskBudget,
      nodeCompaction,
      features,
      isFull,
      isClockTrusted,
      outcomeOfOverdue,
      rewindCursors,
      onLeader,
      onProblem,
      metrics,
      clock,
      random,
      logger,
      store: this.#store,
      catalog: this.#catalog,
      changes: this.changes,
      nodes: () => this.#nodes(),
      defaultLog: { id: defaultId, log },
      beforeLoss: () => mark.clear(),
      onLog: (changed) => {
        this.#generationEnds.note(changed);
        this.archive?.use.note(changed);
        this.#with.onLog?.(changed);
      },
    });
  }

  #newCatchUp(mark: CompleteMark): CatchUp {
    const { node: self, dir } = this.#init;
    const { log, system, files, clock, logger } = this.#with;
    return new CatchUp({
      ...{ log, mark, clock, logger },
      awaited: new AwaitedGroups(self, {
        ...{ store: this.#store, replicas: this.replicas, clock },
        nodes: () => this.#nodes(),
        isComplete: () => mark.isSet(),
        directories: () => files.list(dir),
      }),
      confirmCatalog: (signal) => this.#confirmCatalog(signal),
      system: () => system.opened,
      isGone: (node) => this.#nodes().get(node) === 'gone',
    });
  }

  #nodes(): Nodes {
    return this.#states.current();
  }

  /** Updates what this node knows about the others, and checks whether it was removed itself. */
  #checkRegularly(): void {
    const { log, announceDisk, clock } = this.#with;
    if (this.#closed.signal.aborted) return;
    this.#timer = repeat({ everyMs: checkEveryMs }, clock, async () => {
      // The catalog needs more free space than a log.
      announceDisk(log.member.status.isStorageRefusing || this.isFullFollower);
      this.#refresh();
      if (this.isFullFollower) {
        void this.replicas.pollLeader();
        this.replicas.yieldLeaderships();
      }
      // The leader of a log carries out that a replica leaves. A removed node that leads one
      // cannot, because it does not see the catalog any more. So it hands over the leadership.
      if (this.#mustHandOver()) await this.#handOver();
    });
  }

  /** After a linearizable read, this node's copy of the catalog is current. */
  async #confirmCatalog(signal: AbortSignal): Promise<void> {
    await this.#store.get(keys.log(defaultId), { signal });
  }

  /** Catches up once, learns the quotas and the records of the nodes, and adds this one's zone. */
  #refresh(): void {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    const { node, zone } = this.#init;
    const refresh = async (): Promise<void> => {
      await this.nodeRecords.refresh();
      await this.quotas.refresh();
      // A node must see the claims of the others before it makes its first one.
      if (this.quotas.ofLogs.length > 0) await this.#count.load();
      if (this.#isCatchingUp) await this.#confirmCatalog(this.#closed.signal);
      this.#isCatchingUp = false;
      if (this.nodeRecords.zones.get(node) === zone) return;
      await this.nodeRecords.setZone(node, zone, this.#closed.signal);
    };
    void refresh()
      // This node has no copy of the catalog yet, or the catalog has no leader.
      .catch((error: unknown) => this.#with.logger.debug({ error }, 'could not refresh the records of the nodes'))
      .finally(() => {
        this.#isRefreshing = false;
      });
  }

  /**
   * A slow node may have missed its own removal. It only notices that `default` has no leader any
   * more. That is also true for all nodes when `default` has lost its quorum, so this happens
   * rarely.
   */
  #mustHandOver(): boolean {
    const { log } = this.#with;
    if (removedIn(log).has(this.#init.node)) return true;
    this.#checksWithoutLeader = log.member.leader === null ? this.#checksWithoutLeader + 1 : 0;
    return this.#checksWithoutLeader % leaderless.every === leaderless.first;
  }

  async #handOver(signal?: AbortSignal): Promise<void> {
    await this.replicas.handOver(signal).catch((error: unknown) => {
      this.#with.logger.info({ error }, 'could not transfer the leadership of all logs');
    });
  }
}

const defaultId = 'default';

function removedIn({ metadata }: ReplicatedLog): ReadonlySet<string> {
  return decodeClusterState(metadata)?.removed ?? new Set();
}

function membersIn({ member }: Group): readonly MemberId[] {
  return [...membersOf(member.status.configuration.configuration)];
}

function votingNodesIn(group: Group | undefined): readonly string[] {
  return group?.member.status.configuration.configuration.voters.map(nodeOf) ?? [];
}

function entryOfDefault({ member, metadata }: ReplicatedLog, retention: LogSettings['retention']): CatalogEntry {
  const members = membersIn({ member });
  return {
    log: {
      ...{ id: defaultId, name: defaultId, group: member.id, state: 'active', createdMs: 0 },
      settings: { replicas: decodeClusterState(metadata)?.targetVoters ?? 1, retention },
    },
    replicas: members.map((each) => ({ log: defaultId, id: storageOf(each), node: nodeOf(each), state: 'wanted' })),
  };
}
