import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { directBlockBytes } from '@commitlog/runtime';
import type { NodeProcess } from '../../cluster/process-cluster.js';
import { until } from '../../cluster/waiting.js';
import { logOf } from '../damage.js';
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

/** Whether a node's last segment ends with a whole block, as it does after a direct write. */
async function writesDirectly(dataDir: string): Promise<boolean> {
  const dir = logOf(dataDir);
  const last = (await readdir(dir)).sort().findLast((name) => name.endsWith('.log'))!;
  return (await stat(join(dir, last))).size % directBlockBytes === 0;
}

async function cutPowerOf({ cluster, disturb, disks }: Stage, nodes: readonly NodeProcess[]): Promise<void> {
  await disturb(async () => {
    await Promise.all(nodes.map((node) => disks!.of(node).cutPower()));
    await Promise.all(nodes.map((node) => cluster.signal(node, 'SIGKILL')));
    for (const node of nodes) await disks!.of(node).restore();
    await cluster.start(...nodes);
  });
}
