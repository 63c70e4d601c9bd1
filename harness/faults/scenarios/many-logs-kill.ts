import type { Scenario } from '../stage.js';

/** The node that leads most logs is killed. Most of them sleep at that moment. */
export const manyLogsKill: Scenario = {
  name: 'many-logs-kill',
  cycles: 10,
  logs: 100,
  isSdk: true,
  cycle: async ({ cluster, manyLogs, disturbAppends }) => {
    const node = await manyLogs!.busiestLeader();
    await disturbAppends(async () => {
      await cluster.signal(node, 'SIGKILL');
    });
    await cluster.start(node);
  },
};
