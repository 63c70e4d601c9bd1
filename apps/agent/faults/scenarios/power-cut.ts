import { constants } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import type { NodeProcess } from '../cluster.js';
import type { Scenario, Stage } from '../stage.js';
import { until } from '../until.js';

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
    await until('all nodes write directly', async () =>
      (await Promise.all(stage.cluster.nodes.map(writesDirectly))).every(Boolean),
    );
    await powerCut.cycle(stage);
  },
};

/** Whether a node has a file open for direct I/O. */
async function writesDirectly({ process: child }: NodeProcess): Promise<boolean> {
  const directory = `/proc/${child!.pid}/fdinfo`;
  for (const name of await readdir(directory)) {
    // The descriptor may have been closed meanwhile.
    const info = await readFile(`${directory}/${name}`, 'utf8').catch(() => '');
    if (Number.parseInt(/^flags:\s+(\d+)/m.exec(info)?.[1] ?? '0', 8) & constants.O_DIRECT) return true;
  }
  return false;
}

async function cutPowerOf({ cluster, disturb, disks }: Stage, nodes: readonly NodeProcess[]): Promise<void> {
  await disturb(async () => {
    await Promise.all(nodes.map((node) => disks!.of(node).cutPower()));
    await Promise.all(nodes.map((node) => cluster.signal(node, 'SIGKILL')));
    for (const node of nodes) await disks!.of(node).restore();
    await cluster.start(...nodes);
  });
}
