import { adminV1 } from '@commitlog/api';
import { until } from '../../cluster/waiting.js';
import { isCaughtUp, type Scenario } from '../stage.js';

/** A fourth node replaces one that is removed, and is then removed itself. */
export const addAndRemove: Scenario = {
  name: 'add-and-remove',
  cycles: 2,
  cycle: async ({ cluster, disturb }) => {
    const fourth = cluster.nodes.find(({ name }) => name === 'n4') ?? (await cluster.add('n4'));
    if (fourth.process === undefined) await cluster.start(fourth);
    const admin = async () => cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition);
    await until('n4 has caught up', async () => await isCaughtUp(cluster, 'n4'));
    const removed = cluster.running.find((node) => node.name !== 'n4' && node !== cluster.nodes[0])!.name;
    await disturb(async () => {
      await (await admin()).removeMember({ nodeId: removed }, { timeoutMs: 30_000 });
    });
    await (await admin()).addMember({ nodeId: removed });
    await until(`${removed} is a member again and has caught up`, async () => await isCaughtUp(cluster, removed));
    await (await admin()).removeMember({ nodeId: 'n4' }, { timeoutMs: 30_000 });
    await until('the first three nodes vote', async () => (await cluster.leader(3)) !== undefined);
    await (await admin()).addMember({ nodeId: 'n4' });
  },
};
