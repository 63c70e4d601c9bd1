import { adminV1 } from '@commitlog/api';
import { until } from '../../cluster/waiting.js';
import type { Scenario } from '../stage.js';

/** The node that leads most logs gives all of its replicas away, and may then store logs again. */
export const drainUnderLoad: Scenario = {
  name: 'drain-under-load',
  cycles: 3,
  logs: 100,
  isSdk: true,
  cycle: async ({ cluster, manyLogs, disturbAppends }) => {
    const { name } = await manyLogs!.busiestLeader();
    const drain = async (cancel: boolean) =>
      cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition).drainNode({ nodeId: name, cancel });
    await disturbAppends(() => until(`${name} stores no logs`, async () => (await drain(false)).logsLeft === 0));
    await drain(true);
  },
};
