import { followerOf, type Scenario } from '../stage.js';

export const rotateCertificates: Scenario = {
  name: 'rotate-certificates',
  cycles: 3,
  cycle: async ({ cluster, disturb }) => {
    await disturb(async () => {
      for (const node of cluster.nodes) await cluster.certify(node);
      for (const node of cluster.running) await cluster.signal(node, 'SIGHUP');
    });
    const restarted = await followerOf(cluster);
    await cluster.signal(restarted, 'SIGKILL');
    await cluster.start(restarted);
  },
};
