import type { NodeProcess } from '../cluster.js';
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
};

async function cutPowerOf({ cluster, disturb, disks }: Stage, nodes: readonly NodeProcess[]): Promise<void> {
  await disturb(async () => {
    await Promise.all(nodes.map((node) => disks!.of(node).cutPower()));
    await Promise.all(nodes.map((node) => cluster.signal(node, 'SIGKILL')));
    for (const node of nodes) await disks!.of(node).restore();
    await cluster.start(...nodes);
  });
}
