import type { CallObserver } from '@commitlog/api';
import { replicationAlarms } from '@commitlog/api';
import type { AuditTrail, ServerTls } from '@commitlog/auth/server';
import type { NodeLogs, ScheduleStatus, ThrottleObserver, WaitObserver } from '@commitlog/broker';
import type { Alarm, Followers, Gossip, NodeLiveness, SystemGroup } from '@commitlog/cluster';
import type { GroupCoordinator, GroupLag, PendingLetters } from '@commitlog/groups';
import type { EndedRequest } from '@commitlog/http';
import type { KvStore } from '@commitlog/kv';
import type { Member as GossipMember } from '@commitlog/membership';
import type { DiskBudget, ReplicatedLog, ScrubProgress } from '@commitlog/replicated-log';
import { type Clock, collectInTurns, type SyncTiming } from '@commitlog/runtime';
import { Counter, Gauge, Registry } from 'prom-client';
import { registerArchiveMetrics } from './archives.js';
import { registerBackgroundMetrics } from './background-work.js';
import { type CompactionObserver, type LogRun, registerCompactionMetrics } from './compaction-metrics.js';
import { registerDiskSpaceMetrics } from './disk-space.js';
import { registerSyncMetrics } from './disk-speed.js';
import { LogActivity, type LogSample } from './log-activity.js';
import { processMetrics } from './process-metrics.js';
import { ReplicationDelays } from './replication-delays.js';
import {
  type AppendObserver,
  registerAppendMetrics,
  registerCallMetrics,
  registerHttpMetrics,
  registerThrottleMetrics,
  registerWaitMetrics,
} from './request-metrics.js';
import { registerScheduleMetrics } from './schedules.js';
import { type Samples, ScrapedMetrics } from './scraped-metrics.js';
import type { TraceStreams } from './trace-streams.js';
import { registerTransactionMetrics } from './transaction-metrics.js';

/** What each scrape reads from the node. `ClusterNode` describes the members. */
export interface MeasuredNode {
  readonly log: ReplicatedLog;
  readonly replicas: readonly ReplicatedLog[];
  readonly system: Pick<SystemGroup, 'opened' | 'isLeader'>;
  readonly logs: Pick<NodeLogs, 'archive' | 'replicas' | 'underReplicated'>;
  readonly groups: Pick<GroupCoordinator, 'transactionHealth'>;
  readonly gossip: Pick<Gossip, 'membership'>;
  readonly liveness: Pick<NodeLiveness, 'mayAnswer'>;
  readonly schedules: readonly ScheduleStatus[];
  readonly followers: Pick<Followers, 'outOfSync'>;
  readonly disk: Pick<DiskBudget, 'forecast'>;
  readonly alarms: readonly Alarm[];
  readonly removed: ReadonlySet<string>;
  readonly sleepingGroups: number;
  readonly processorShortage: number;
  logSamples(): Iterable<LogSample>;
  lastRuns(): Iterable<LogRun>;
  groupLags(): Promise<readonly GroupLag[]>;
  pendingLetters(): Promise<readonly PendingLetters[]>;
}

export interface MetricsComponents {
  /** `undefined` until the node is open. */
  readonly node: () => MeasuredNode | undefined;
  readonly isReady: () => boolean;
  readonly trace: Pick<TraceStreams, 'viewers'>;
  readonly tls: ServerTls | undefined;
  readonly audit: AuditTrail | undefined;
  readonly clock: Clock;
}

const secondsPerDay = 86_400;

const gossipStatuses = ['alive', 'suspect', 'failed', 'left'] as const satisfies readonly GossipMember['status'][];

/**
 * Metrics of the agent and its process for Prometheus, listed in docs/reference/metrics.md. A value
 * that is not known is absent, never 0.
 */
export class Metrics {
  readonly registry: Registry = new Registry();
  /** Counts the RPCs of a server. */
  readonly observer: CallObserver;
  readonly observeAppend: AppendObserver;
  readonly observeWait: WaitObserver;
  readonly observeThrottle: ThrottleObserver;
  readonly observeCompaction: CompactionObserver;
  readonly observeHttp: (request: EndedRequest) => void;
  readonly observeSync: (timing: SyncTiming) => void;
  readonly #scraped: ScrapedMetrics = new ScrapedMetrics(this.registry);
  readonly #problems: Counter<'kind'>;

  constructor(labels: { readonly node: string; readonly version: string }, components: MetricsComponents) {
    const { node, isReady, trace, clock } = components;
    const registers = [this.registry];
    const ofProcess = processMetrics();
    for (const { name } of ofProcess.getMetricsAsArray())
      this.registry.registerMetric(ofProcess.getSingleMetric(name)!);
    const build = new Gauge({
      name: 'commitlog_build_info',
      help: 'Always 1. The labels are the version and the node id.',
      labelNames: ['version', 'node'],
      registers,
    });
    build.set({ version: labels.version, node: labels.node }, 1);
    this.observer = registerCallMetrics(this.registry);
    this.observeWait = registerWaitMetrics(this.registry);
    this.observeThrottle = registerThrottleMetrics(this.registry);
    this.observeAppend = registerAppendMetrics(this.registry, clock);
    this.observeCompaction = registerCompactionMetrics(this.registry, () => node()?.lastRuns() ?? []);
    registerBackgroundMetrics(this.registry, () => node()?.logs.replicas);
    registerArchiveMetrics(this.registry, () => node()?.logs);
    registerTransactionMetrics(this.registry, node);
    registerScheduleMetrics(this.registry, () => node()?.schedules);
    this.observeHttp = registerHttpMetrics(this.registry);
    this.observeSync = registerSyncMetrics(this.registry);
    registerDiskSpaceMetrics(this.registry, () => node()?.disk.forecast.outlook);
    this.#problems = new Counter({
      name: 'commitlog_problems_total',
      help: 'Problems that the node recovered from, by kind. Its log has the details.',
      labelNames: ['kind'],
      registers,
    });
    this.#scraped.gauge('commitlog_ready', '1 while this node serves requests and has caught up since its start.', () =>
      Number(isReady()),
    );
    this.#scraped.gauge(
      'commitlog_alarms',
      'Number of alarms of this node that make `commitlog cluster status` fail, except for followers that are not in sync.',
      // A follower that catches up after a restart needs no operator.
      () => node()?.alarms.filter(({ kind, isWarning }) => !isWarning && kind !== replicationAlarms.outOfSync).length,
    );
    this.#scraped.gauges(
      'commitlog_out_of_sync_replicas',
      'Number of Raft groups that this node leads, and in which the voter of a running node is not in sync.',
      ['follower'],
      () => Array.from(node()?.followers.outOfSync() ?? [], ([follower, value]) => ({ labels: { follower }, value })),
    );
    this.#scraped.gauge(
      'commitlog_warnings',
      'Number of warnings of this node in `commitlog cluster status`.',
      () => node()?.alarms.filter(({ isWarning }) => isWarning).length,
    );
    this.#scraped.gauge(
      'commitlog_zone_warnings',
      'Number of warnings of this node about a zone that has the majority of a Raft group.',
      () => node()?.alarms.filter(({ kind }) => kind === 'zone-majority').length,
    );
    this.#scraped.gauge(
      'commitlog_under_replicated_logs',
      'Number of logs with fewer voters than their settings and the members of the cluster allow.',
      () => node()?.logs.underReplicated,
    );
    this.#scraped.gauge('commitlog_trace_viewers', 'Number of open trace streams.', () => trace.viewers);
    this.#scraped.gauge(
      'commitlog_raft_sleeping_groups',
      'Number of Raft groups on this node that have no work, and exchange no messages.',
      () => node()?.sleepingGroups,
    );
    this.#scraped.gauge(
      'commitlog_processor_shortage_ratio',
      'Share of about the last 10 s in which work that was due has waited for the processor.',
      () => node()?.processorShortage,
    );
    this.#ofLog(components);
    this.#ofLogs(components);
    this.#ofStore(components);
    this.#ofReplicas(components);
    this.#ofDelays(components);
    this.#ofScrub(components);
    this.#ofGroups(components);
    this.#ofGossip(components);
    this.#ofSecurity(components);
  }

  problem(kind: string): void {
    this.#problems.inc({ kind });
  }

  #ofLog({ node }: MetricsComponents): void {
    const of = (name: string, help: string, read: (log: ReplicatedLog) => number | undefined) =>
      this.#scraped.gauge(name, help, () => {
        const open = node()?.log;
        return open && read(open);
      });
    // After a restart a node learns from the leader what is committed. Until then these would be 0.
    const ofApplied = (name: string, help: string, read: (log: ReplicatedLog) => number) =>
      of(name, help, (open) => (open.member.appliedIndex > 0 ? read(open) : undefined));
    of('commitlog_raft_is_leader', '1 if this node is the Raft leader.', ({ member }) => Number(member.isLeader));
    of('commitlog_raft_has_leader', '1 if this node knows the Raft leader.', ({ member }) =>
      Number(member.leader !== null),
    );
    of('commitlog_raft_term', 'Current Raft term.', ({ member }) => member.status.term);
    ofApplied(
      'commitlog_raft_commit_index',
      'Index of the last batch known to be committed.',
      ({ member }) => member.status.commitIndex,
    );
    ofApplied('commitlog_raft_applied_index', 'Index of the last applied batch.', ({ member }) => member.appliedIndex);
    of(
      'commitlog_raft_last_index',
      'Index of the last batch in the log, committed or not.',
      ({ member }) => member.status.lastIndex,
    );
    of(
      'commitlog_raft_voters',
      'Number of Raft voters.',
      ({ member }) => member.status.configuration.configuration.voters.length,
    );
    of(
      'commitlog_raft_learners',
      'Number of Raft learners.',
      ({ member }) => member.status.configuration.configuration.learners.length,
    );
    ofApplied('commitlog_log_start_offset', 'First offset that can be read.', ({ firstOffset }) => firstOffset);
    ofApplied('commitlog_log_end_offset', 'Offset after the last committed record.', ({ endOffset }) => endOffset);
    of('commitlog_log_bytes', 'Size of the log on disk in bytes.', (open) => open.describe().bytes);
    of('commitlog_log_segments', 'Number of segments on disk.', (open) => open.describe().segments);
    ofApplied(
      'commitlog_log_producers',
      'Number of producers whose last sequence is stored.',
      (open) => open.describe().producers,
    );
    of('commitlog_log_storage_refusing', '1 while the disk is full.', ({ member }) =>
      Number(member.status.isStorageRefusing),
    );
  }

  #ofLogs({ node, clock }: MetricsComponents): void {
    const activity = new LogActivity(clock);
    const logs = sharedInScrape(async () => activity.observe(await collectInTurns(node()?.logSamples() ?? [], clock)));
    this.#scraped.counters(
      'commitlog_log_appended_records_total',
      'Records that this node has appended since its start, as the leader of their logs.',
      ['log'],
      async () => (await logs()).map(({ log, appended }) => ({ labels: { log }, value: appended })),
    );
    this.#scraped.gauges(
      'commitlog_log_stored_bytes',
      'Size of a log on the disk of this node in bytes.',
      ['log'],
      async () => (await logs()).map(({ log, bytes }) => ({ labels: { log }, value: bytes })),
    );
  }

  #ofStore({ node }: MetricsComponents): void {
    const of = (name: string, help: string, read: (member: KvStore['member']) => number) =>
      this.#scraped.gauge(name, help, () => {
        const open = node()?.system.opened;
        return open && read(open.member);
      });
    of('commitlog_store_is_leader', "1 if this node leads the cluster's key-value store.", ({ isLeader }) =>
      Number(isLeader),
    );
    of('commitlog_store_has_leader', "1 if this node knows the leader of the cluster's key-value store.", (member) =>
      Number(member.leader !== null),
    );
    of(
      'commitlog_store_voters',
      "Number of Raft voters of the cluster's key-value store.",
      ({ status }) => status.configuration.configuration.voters.length,
    );
    this.#scraped.counter(
      'commitlog_store_written_bytes_total',
      "Bytes that this node has written to the log of the cluster's key-value store.",
      () => node()?.system.opened?.appliedBytes,
    );
  }

  /** Sums over all Raft groups on this node. */
  #ofReplicas({ node }: MetricsComponents): void {
    const sum = (name: string, help: string, read: (member: KvStore['member']) => number) =>
      this.#scraped.gauge(name, help, () => {
        const open = node();
        return open && raftMembersOf(open).reduce((total, member) => total + read(member), 0);
      });
    sum('commitlog_raft_leaderless_groups', 'Number of Raft groups on this node that know no leader.', ({ leader }) =>
      Number(leader === null),
    );
    sum(
      'commitlog_raft_unreadable_batches',
      'Damaged batches on this disk that other nodes are asked for.',
      ({ status }) => status.unreadable,
    );
    this.#scraped.gauge('commitlog_producers', 'Number of producers that the logs on this node remember.', () =>
      node()?.replicas.reduce((total, { producerCount }) => total + producerCount, 0),
    );
  }

  #ofDelays({ node, clock }: MetricsComponents): void {
    const delays = new ReplicationDelays(clock);
    const observe = () => {
      const open = node();
      if (open === undefined) return undefined;
      const isGossiping = open.gossip.membership !== undefined;
      // Gossip often suspects an overloaded node, whose delay must not begin again at 0 then.
      return delays.observe(raftMembersOf(open), (other) => isGossiping && open.liveness.mayAnswer(other));
    };
    this.#scraped.gauge(
      'commitlog_raft_commit_delay_seconds',
      'Longest wait of an uncommitted batch in the Raft groups that this node leads.',
      () => {
        const commitMs = observe()?.commitMs;
        return commitMs && commitMs / 1000;
      },
    );
    this.#scraped.gauges(
      'commitlog_raft_follower_delay_seconds',
      'Longest wait of a batch for a running node, in the Raft groups that this node leads.',
      ['follower'],
      () => [...(observe()?.followersMs ?? [])].map(([follower, ms]) => ({ labels: { follower }, value: ms / 1000 })),
    );
  }

  #ofScrub({ node }: MetricsComponents): void {
    const counter = (name: string, help: string, read: (progress: ScrubProgress) => number): void => {
      // The counter grows by differences, so that it does not fall when a replica leaves this node.
      const counted = new WeakMap<object, number>();
      let total: number | undefined;
      this.#scraped.counter(name, help, () => {
        for (const replica of node()?.replicas ?? []) {
          const value = read(replica.scrubbed);
          total = (total ?? 0) + value - (counted.get(replica) ?? 0);
          counted.set(replica, value);
        }
        return total;
      });
    };
    counter('commitlog_scrub_bytes_total', 'Undamaged bytes read by the background check.', ({ bytes }) => bytes);
    counter('commitlog_scrub_rounds_total', 'Completed background checks of a whole log.', ({ rounds }) => rounds);
    counter(
      'commitlog_scrub_damaged_batches_total',
      'Damaged batches found by the background check.',
      ({ damagedBatches }) => damagedBatches,
    );
  }

  #ofGroups({ node }: MetricsComponents): void {
    const lags = sharedInScrape(async () => (await node()?.groupLags()) ?? []);
    const pendingLetters = async () => (await node()?.pendingLetters()) ?? [];
    const skipping = async () => (await lags()).filter(({ skipped }) => skipped > 0);
    this.#scraped.gauges(
      'commitlog_group_lag_records',
      'Records from the cursor of a consumer group to the end, in the logs that this node leads.',
      ['group', 'log'],
      async () => (await lags()).map(({ group, log, lag }) => ({ labels: { group, log }, value: lag })),
    );
    this.#scraped.counters(
      'commitlog_group_skipped_records_total',
      'Records that retention removed before a consumer group has processed them.',
      ['group', 'log'],
      async () => (await skipping()).map(({ group, log, skipped }) => ({ labels: { group, log }, value: skipped })),
    );
    const ofProgress = (field: 'unfinished' | 'failing' | 'front' | 'waitingLanes') => async () =>
      (await lags()).flatMap(({ group, log, [field]: value }) =>
        value === undefined ? [] : { labels: { group, log }, value },
      );
    this.#scraped.gauges(
      'commitlog_group_unfinished_records',
      'Jobs that are due, and that a consumer group has not finished, in the logs that this node leads.',
      ['group', 'log'],
      ofProgress('unfinished'),
    );
    this.#scraped.gauges(
      'commitlog_group_failing_records',
      'Waiting jobs of a consumer group that have failed ten times, or all waiting jobs if they are at their limit.',
      ['group', 'log'],
      ofProgress('failing'),
    );
    this.#scraped.gauges(
      'commitlog_group_front_offset',
      'Offset up to which a consumer group has taken records, while earlier ones are unfinished.',
      ['group', 'log'],
      ofProgress('front'),
    );
    this.#scraped.gauges(
      'commitlog_group_waiting_lanes',
      'Keys or records of a consumer group that wait for another attempt.',
      ['group', 'log'],
      ofProgress('waitingLanes'),
    );
    this.#scraped.gauges(
      'commitlog_group_pending_dead_letters',
      'Dead letters of a consumer group that no replay has finished, from the logs that this node leads.',
      ['group', 'log'],
      async () => (await pendingLetters()).map(({ group, log, count }) => ({ labels: { group, log }, value: count })),
    );
  }

  #ofGossip({ node }: MetricsComponents): void {
    this.#scraped.gauges('commitlog_gossip_members', 'Nodes known to gossip, by status.', ['status'], () => {
      const members = node()?.gossip.membership?.members();
      if (members === undefined) return [];
      const { removed } = node()!;
      // Gossip remembers a removed node that was stopped, but the cluster does not miss it.
      const statuses = members.map(({ name, status }) => (status === 'failed' && removed.has(name) ? 'left' : status));
      const countOf = (status: string): number => statuses.filter((each) => each === status).length;
      return gossipStatuses.map((status) => ({ labels: { status }, value: countOf(status) }));
    });
    this.#scraped.gauge(
      'commitlog_gossip_health_score',
      'Lifeguard health score of this node: 0 is healthy, higher is slower.',
      () => node()?.gossip.membership?.healthScore,
    );
  }

  #ofSecurity({ tls, audit }: MetricsComponents): void {
    if (tls === undefined || audit === undefined) return;
    const remaining = (
      of: 'certificate' | 'authority' | 'revocations',
      what: string,
      read: () => number | undefined,
    ): void => {
      this.#scraped.gauge(`commitlog_tls_${of}_remaining_seconds`, `Seconds until ${what}.`, () => {
        const days = read();
        return days && days * secondsPerDay;
      });
    };
    remaining('certificate', 'the certificate of this node expires', () => tls.status.certificateDaysLeft);
    remaining('authority', 'the first CA certificate expires', () => tls.status.authorityDaysLeft);
    remaining(
      'revocations',
      'the first revocation list is out of date, absent without a list',
      () => tls.status.revocationsDaysLeft,
    );
    this.#scraped.gauge(
      'commitlog_tls_connections',
      'Open connections with a client certificate.',
      () => tls.status.connections,
    );
    const events = (): Samples => Object.entries(audit.counts).map(([kind, value]) => ({ labels: { kind }, value }));
    this.#scraped.counters(
      'commitlog_audit_events_total',
      'Security events since the start, by kind.',
      ['kind'],
      events,
    );
  }
}

/** The node's members of all Raft groups, including `system`. */
function raftMembersOf({ replicas, system }: MeasuredNode): readonly KvStore['member'][] {
  return [...replicas, system.opened].flatMap((group) => group?.member ?? []);
}

/** All metrics of a scrape are collected in the same turn, and share one call of `read`. */
function sharedInScrape<T>(read: () => Promise<T>): () => Promise<T> {
  let reading: Promise<T> | undefined;
  return () => {
    reading ??= read().finally(() => {
      reading = undefined;
    });
    return reading;
  };
}
