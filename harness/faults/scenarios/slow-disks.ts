import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog } from '@commitlog/client';
import { percentile } from '../../../scripts/kit/statistics.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { until, within } from '../../cluster/waiting.js';
import type { DiskSpeed } from '../disk-throttle.js';
import { electionsOf } from '../overload/overload.js';
import type { Scenario, Stage } from '../stage.js';

/** Compacted partitions have Raft groups of their own, and often begin a segment. */
const partitions = 60;
const calmMs = 20_000;
/** After a kill, each partition must take a record within this time. */
const recoveredWithinMs = 15_000;

interface Phase {
  readonly speed: DiskSpeed;
  /** Between two appends to a partition. */
  readonly pauseMs: number;
}

const phases: readonly Phase[] = [
  { speed: { syncMs: 50 }, pauseMs: 500 },
  { speed: { syncMs: 2, operationsPerSecond: 3000 }, pauseMs: 0 },
];

/**
 * etcd 5870, 2370: all disks are slow. No append may fail, and no group may elect. Then a node is
 * killed, and all groups must soon have leaders again.
 */
export const slowDisks: Scenario = {
  name: 'slow-disks',
  cycles: 1,
  needs: 'throttle',
  isSdk: true,
  cycle: async (stage) => {
    const { cluster, throttle } = stage;
    await cluster.untilAllVote();
    const client = await connectSdk(cluster);
    try {
      if (stage.number === 1) await client.logs.create('tables', { partitions, compact: true });
      await appendToAll(client);
      for (const phase of phases) await runPhase(stage, client, phase);
    } finally {
      await throttle!.set({ syncMs: 0 });
      await client.close();
    }
  },
};

async function runPhase({ cluster, throttle, disturb }: Stage, client: Commitlog, phase: Phase): Promise<void> {
  const { speed, pauseMs } = phase;
  const elections = await electionsOf(cluster);
  await throttle!.set(speed);
  const timesMs: number[] = [];
  let isStopped = false;
  const writing = forEachPartition(async (partition) => {
    while (!isStopped) {
      const beganMs = performance.now();
      await append(client, partition);
      timesMs.push(performance.now() - beganMs);
      await sleep(2 * pauseMs * Math.random());
    }
  });
  try {
    await Promise.race([writing, calm(cluster, speed)]);
    assert.equal(await electionsOf(cluster), elections, 'slow disks cause no election');
    const [count, medianMs] = [timesMs.length, Math.round(percentile(timesMs, 50))];
    assert.ok(medianMs >= speed.syncMs, 'the disks are slow');

    const victim = await cluster.leader(3);
    const killedAtMs = performance.now();
    await disturb(async () => {
      await cluster.signal(victim, 'SIGKILL');
    });
    await within(recoveredWithinMs, 'an append to each partition', Promise.race([writing, appendToAll(client)]));
    const recoveredMs = Math.round(performance.now() - killedAtMs);
    console.log(
      `slow-disks ${JSON.stringify(speed)}: ${count} appends took ${medianMs} ms (p50); all partitions worked ${recoveredMs} ms after a kill`,
    );
    isStopped = true;
    await writing;
    await throttle!.set({ syncMs: 0 });
    await cluster.start(victim);
    await until('all groups have leaders', async () => (await cluster.total('commitlog_raft_leaderless_groups')) === 0);
  } finally {
    isStopped = true;
  }
}

/** Lets the load run. With very slow disks, that lasts until a node has warned about its own. */
async function calm(cluster: ProcessCluster, { syncMs }: DiskSpeed): Promise<void> {
  await sleep(calmMs);
  if (syncMs < 50) return;
  const path = cluster.logPath(cluster.nodes[0]!);
  const hasWarned = async (): Promise<boolean> => (await readFile(path, 'utf8')).includes('"slow-disk"');
  await until('a node warns about its disk', hasWarned, { timeoutMs: 60_000, pauseMs: 500 });
}

function appendToAll(client: Commitlog): Promise<unknown> {
  return forEachPartition((partition) => append(client, partition));
}

function append(client: Commitlog, partition: number): Promise<unknown> {
  return client.log(`tables/${partition}`).append(Buffer.alloc(100), { key: `key-${partition}` });
}

function forEachPartition(run: (partition: number) => Promise<unknown>): Promise<unknown> {
  return Promise.all(Array.from({ length: partitions }, (_, partition) => run(partition)));
}
