import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { inspectLog, readJournal, readLog } from '@commitlog/log';
import { directBlockBytes } from '@commitlog/runtime';
import { nodeFiles as files } from '@commitlog/runtime/node';
import type { NodeProcess } from '../../cluster/process-cluster.js';
import { until } from '../../cluster/waiting.js';
import { countInJournal, logOf } from '../damage.js';
import type { Scenario, Stage } from '../stage.js';

/** Jepsen on NATS 2.12.1: acknowledged records must be on the disks, not only in the page cache. */
export const powerCut: Scenario = {
  name: 'power-cut',
  cycles: 10,
  needs: 'disks',
  cycle: async (stage) => {
    const { cluster, load } = stage;
    await cutPowerOf(stage, [await cluster.leader(3)]);
    await load.acknowledge(100);
    await cutPowerOf(stage, cluster.nodes);
  },
};

/** The same while replicas without readers bypass the page cache, as those of busy logs do. */
export const directPowerCut: Scenario = {
  ...powerCut,
  name: 'direct-power-cut',
  flags: ['--direct-write-min-rate', '1 B'],
  hasReaders: false,
  cycle: async (stage) => {
    const dataDirs = stage.cluster.nodes.map(({ name }) => stage.cluster.dataDir(name));
    await until('all nodes write directly', async () =>
      (await Promise.all(dataDirs.map(writesDirectly))).every(Boolean),
    );
    await powerCut.cycle(stage);
  },
};

/** The same for many Raft groups, whose last appends are durable only in the nodes' journals. */
export const journalPowerCut: Scenario = {
  name: 'journal-power-cut',
  cycles: 5,
  needs: 'disks',
  // The journal needs 256 MiB of free space.
  diskMebibytes: 400,
  logs: 30,
  isSdk: true,
  flags: ['--small-log-max-bytes', '0'],
  cycle: async (stage) => {
    const { cluster, manyLogs } = stage;
    const dataDirs = cluster.nodes.map(({ name }) => cluster.dataDir(name));
    let isNeeded = false;
    // A cut just after the segments were synced proves nothing, so it is repeated.
    for (let cuts = 0; !isNeeded; cuts += 1) {
      if (cuts === 3) throw new Error('three power cuts have taken no batch from a segment');
      await until('all nodes use their journals', async () =>
        (await Promise.all(dataDirs.map(hasRound))).every(Boolean),
      );
      await manyLogs!.acknowledgeAll();
      await cutPowerOf(stage, cluster.nodes, async () => {
        isNeeded = (await Promise.all(dataDirs.map(needsJournal))).some(Boolean);
      });
    }
    await manyLogs!.acknowledgeAll();
  },
};

/** Whether a node's journal has a block with the magic of a round. */
async function hasRound(dataDir: string): Promise<boolean> {
  return (await countInJournal(dataDir, 'JRN1')) > 0;
}

/** Whether any segment lacks batches that the journal of a stopped node has. */
async function needsJournal(dataDir: string): Promise<boolean> {
  const journal = await readJournal({ dir: dataDir }, { files });
  for (const replica of await readdir(join(dataDir, 'logs'))) {
    const dir = join(dataDir, 'logs', replica, 'log');
    const place = { dir, cluster: (await inspectLog({ dir }, { files })).identity.cluster };
    const [whole, alone] = [await readLog(place, { files, journal }), await readLog(place, { files })];
    if (alone.end.index < whole.end.index) return true;
  }
  return false;
}

/** Whether a node's last segment ends with a whole block, as it does after a direct write. */
async function writesDirectly(dataDir: string): Promise<boolean> {
  const dir = logOf(dataDir);
  const last = (await readdir(dir)).sort().findLast((name) => name.endsWith('.log'))!;
  return (await stat(join(dir, last))).size % directBlockBytes === 0;
}

/** @param inspect runs before the nodes start again */
async function cutPowerOf(
  { cluster, disturb, disks }: Stage,
  nodes: readonly NodeProcess[],
  inspect?: () => Promise<void>,
): Promise<void> {
  await disturb(async () => {
    await Promise.all(nodes.map((node) => disks!.of(node).cutPower()));
    await Promise.all(nodes.map((node) => cluster.signal(node, 'SIGKILL')));
    for (const node of nodes) await disks!.of(node).restore();
    await inspect?.();
    await cluster.start(...nodes);
  });
}
