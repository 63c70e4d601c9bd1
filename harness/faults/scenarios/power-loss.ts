import type { NodeProcess } from '../../cluster/process-cluster.js';
import { pause, type Scenario, type Stage } from '../stage.js';

/** The leader's machine loses power: its connections do not close, and are silent. */
export const leaderPowerLoss: Scenario = {
  name: 'leader-power-loss',
  cycles: 20,
  needs: 'network',
  isSdk: true,
  cycle: async (stage) => {
    const leader = await stage.cluster.leader(3);
    await stage.disturb(() => losePower(stage, [leader]));
    await stage.network!.heal();
    await stage.cluster.start(leader);
  },
};

/** All machines lose power. Time counts from the start of their processes. */
export const totalPowerLoss: Scenario = {
  name: 'total-power-loss',
  cycles: 20,
  needs: 'network',
  isSdk: true,
  cycle: async (stage) => {
    const { cluster, network, disturb } = stage;
    await cluster.leader(3);
    await losePower(stage, cluster.nodes);
    // No machine starts faster.
    await pause();
    await network!.heal();
    // Asking the nodes whether they serve would take processor time from their start.
    await disturb(async () => {
      for (const node of cluster.nodes) await cluster.spawn(node);
    });
    for (const node of cluster.nodes) await cluster.serving(node);
  },
};

async function losePower({ cluster, network }: Stage, nodes: readonly NodeProcess[]): Promise<void> {
  await network!.unplug(...nodes.map(({ name }) => name));
  await Promise.all(nodes.map((node) => cluster.signal(node, 'SIGKILL')));
}
