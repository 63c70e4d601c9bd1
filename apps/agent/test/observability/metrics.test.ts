import { nodeClock } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { type MeasuredNode, Metrics, type MetricsComponents } from '../../src/observability/metrics.js';

const starting: MetricsComponents = {
  node: () => undefined,
  isReady: () => false,
  trace: { viewers: 0 },
  tls: undefined,
  audit: undefined,
  clock: nodeClock,
};

const emptyNode = {
  replicas: [],
  system: {},
  logs: { replicas: { groups: () => [], housekeeper: { costs: [] } } },
  groups: { transactionHealth: { endings: {} } },
  gossip: {},
  followers: { outOfSync: () => new Map() },
  disk: { forecast: {} },
  alarms: [],
  logSamples: () => [],
  lastRuns: () => [],
  groupLags: async () => [],
  pendingLetters: async () => [],
};

type NodeStub = { readonly [K in keyof MeasuredNode]?: unknown };

function metricsOf(components: Partial<MetricsComponents>): Metrics {
  return new Metrics({ node: 'n1', version: '1' }, { ...starting, ...components });
}

function metricsOfNode(node: NodeStub): Metrics {
  return metricsOf({ node: () => ({ ...emptyNode, ...node }) as unknown as MeasuredNode });
}

function scraped(node: NodeStub): Promise<ReadonlyMap<string, number>> {
  return valuesOf(metricsOfNode(node));
}

async function valuesOf({ registry }: Metrics): Promise<ReadonlyMap<string, number>> {
  const lines = (await registry.metrics()).split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(lines.map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.split(' ').at(-1))]));
}

it('has no value of the log, Raft or gossip while the node starts', async () => {
  const names = [...(await valuesOf(metricsOf({}))).keys()].filter((name) => name.startsWith('commitlog_'));
  expect(names.filter((name) => !name.includes('_bucket')).sort()).toEqual([
    'commitlog_append_seconds_count',
    'commitlog_append_seconds_sum',
    'commitlog_build_info{version="1",node="n1"}',
    'commitlog_fsync_duration_seconds_count',
    'commitlog_fsync_duration_seconds_sum',
    'commitlog_fsync_wait_seconds_count',
    'commitlog_fsync_wait_seconds_sum',
    'commitlog_ready',
    'commitlog_rpc_framed_calls',
    'commitlog_trace_viewers',
  ]);
});

it.each([undefined, 12.5])('has the time left of the revocation list only if there is one: %s', async (daysLeft) => {
  const status = { certificateDaysLeft: 80, authorityDaysLeft: 3000, revocationsDaysLeft: daysLeft, connections: 0 };
  const tls = { status } as unknown as NonNullable<MetricsComponents['tls']>;
  const audit = { counts: { 'policy-refused': 2 } } as unknown as NonNullable<MetricsComponents['audit']>;
  const values = await valuesOf(metricsOf({ tls, audit }));
  expect(values.get('commitlog_tls_revocations_remaining_seconds')).toBe(daysLeft && daysLeft * 86_400);
  expect(values.get('commitlog_tls_certificate_remaining_seconds')).toBe(6_912_000);
  expect(values.get('commitlog_audit_events_total{kind="policy-refused"}')).toBe(2);
});

it('counts the warnings about zones separately', async () => {
  const alarms = ['zone-majority', 'clock-ahead'].map((kind) => ({ kind, message: '', isWarning: true }));
  const values = await scraped({ alarms });
  expect(values.get('commitlog_warnings')).toBe(2);
  expect(values.get('commitlog_zone_warnings')).toBe(1);
});

it.each([true, false])('reports the age of transactions only on their coordinator (%s)', async (isCoordinator) => {
  const health = { endings: { committed: 3, aborted: 2, timed_out: 1 }, oldestAgeMs: 1500 };
  const values = await scraped({ groups: { transactionHealth: health }, system: { isLeader: isCoordinator } });
  expect(values.get('commitlog_transactions_total{outcome="timed_out"}')).toBe(1);
  expect(values.get('commitlog_oldest_transaction_age_seconds')).toBe(isCoordinator ? 1.5 : undefined);
});

function replicaOf({ leader = 'n1@a' as string | null, unreadable = 0, bytes = 0 }) {
  const status = { unreadable, configuration: { configuration: { voters: [] } } };
  return { member: { leader, status }, producerCount: 2, scrubbed: { bytes, rounds: 0, damagedBatches: 0 } };
}

it('counts damage and missing leaders in all logs and in the store', async () => {
  const values = await scraped({
    replicas: [replicaOf({}), replicaOf({ unreadable: 2 }), replicaOf({ leader: null })],
    system: { opened: replicaOf({ leader: null, unreadable: 1 }) },
  });
  expect(values.get('commitlog_raft_unreadable_batches')).toBe(3);
  expect(values.get('commitlog_raft_leaderless_groups')).toBe(2);
});

it('counts the producers of all logs', async () => {
  const values = await scraped({ replicas: [replicaOf({}), replicaOf({})] });
  expect(values.get('commitlog_producers')).toBe(4);
});

it('keeps the checked bytes of a replica that has left this node', async () => {
  const replicas = [replicaOf({ bytes: 10 }), replicaOf({ bytes: 200 })];
  const metrics = metricsOfNode({ replicas });
  expect((await valuesOf(metrics)).get('commitlog_scrub_bytes_total')).toBe(210);
  replicas[1] = replicaOf({ bytes: 5 });
  expect((await valuesOf(metrics)).get('commitlog_scrub_bytes_total')).toBe(215);
});

it('counts a removed node that is down as one that has left', async () => {
  const members = () => ['n2', 'n3'].map((name) => ({ name, status: 'failed' }));
  const values = await scraped({ gossip: { membership: { members } }, removed: new Set(['n3']) });
  expect(values.get('commitlog_gossip_members{status="failed"}')).toBe(1);
  expect(values.get('commitlog_gossip_members{status="left"}')).toBe(1);
});

it('has the lag of each consumer group and log', async () => {
  const values = await scraped({
    groupLags: async () => [{ group: 'billing', log: 'orders', lag: 5, unfinished: 0, skipped: 3 }],
  });
  expect(values.get('commitlog_group_unfinished_records{group="billing",log="orders"}')).toBe(0);
  expect(values.get('commitlog_group_lag_records{group="billing",log="orders"}')).toBe(5);
  expect(values.get('commitlog_group_skipped_records_total{group="billing",log="orders"}')).toBe(3);
});

it('has the front and the waiting lanes of a group with stored progress', async () => {
  const lag = { group: 'billing', log: 'orders', lag: 5, skipped: 0 };
  const values = await scraped({
    groupLags: async () => [
      { ...lag, front: 9, waitingLanes: 2 },
      { ...lag, log: 'mails' },
    ],
  });
  expect([...values].filter(([name]) => /^commitlog_group_(front|waiting)/.test(name))).toEqual([
    ['commitlog_group_front_offset{group="billing",log="orders"}', 9],
    ['commitlog_group_waiting_lanes{group="billing",log="orders"}', 2],
  ]);
});

it('has values of single logs, which are read once for each scrape', async () => {
  let reads = 0;
  const logSamples = () => {
    reads += 1;
    return [{ id: 'a', name: 'orders', createdMs: Date.now() + 1000, isLeader: true, endOffset: 5, bytes: 300 }];
  };
  const values = await scraped({ logSamples });
  expect(values.get('commitlog_log_appended_records_total{log="orders"}')).toBe(5);
  expect(values.get('commitlog_log_stored_bytes{log="orders"}')).toBe(300);
  expect(reads).toBe(1);
});

it('has the last compaction of the 100 largest logs', async () => {
  const runs = Array.from({ length: 101 }, (_, at) => ({
    log: `l${at}`,
    timeMs: 5000,
    bytesBefore: 900,
    bytesAfter: at,
  }));
  const values = await scraped({ lastRuns: () => runs });
  expect(values.get('commitlog_compaction_last_run_timestamp_seconds{log="l100"}')).toBe(5);
  expect(values.get('commitlog_compaction_before_bytes{log="l100"}')).toBe(900);
  expect(values.get('commitlog_compaction_after_bytes{log="l1"}')).toBe(1);
  expect(values.has('commitlog_compaction_after_bytes{log="l0"}')).toBe(false);
});

it('has metrics of the process, also for several agents in one process', async () => {
  for (const values of [await scraped({}), await scraped({})]) {
    expect(values.get('process_start_time_seconds')).toBeGreaterThan(1.7e9);
    expect(values.get('process_resident_memory_bytes')).toBeGreaterThan(1e7);
    expect(values.has('process_cpu_seconds_total')).toBe(true);
    expect(values.has('nodejs_eventloop_lag_p99_seconds')).toBe(true);
    if (process.platform !== 'linux') continue;
    expect(values.get('process_open_fds')).toBeGreaterThan(2);
    expect(values.get('process_max_fds')).toBeGreaterThan(2);
  }
});

it('counts followers that are not in sync apart from the alarms', async () => {
  const values = await scraped({
    followers: { outOfSync: () => new Map([['n2', 4]]) },
    alarms: ['out-of-sync', 'no-link'].map((kind) => ({ kind, message: '' })),
  });
  expect(values.get('commitlog_out_of_sync_replicas{follower="n2"}')).toBe(4);
  expect(values.get('commitlog_alarms')).toBe(1);
});
