import { createTestCluster } from '@commitlog/agent';
import { peerProtocol } from '@commitlog/api/peer';
import { connect } from '@commitlog/client';
import { expect, it, onTestFinished } from 'vitest';
import { typed } from '../command-line.js';

const newest = peerProtocol.max;
const earlier = peerProtocol.min;
const manual = { 'upgrade.finalize': 'manual' } as const;
const patience = { timeout: 60_000 };

async function clusterOf(nodes: number, settings = {}) {
  const cluster = await createTestCluster({ nodes, settings });
  onTestFinished(() => cluster.stop());
  const run = (line: string) => typed([...line.split(' '), '--insecure', '--servers', cluster.addresses.join(',')]);
  return { cluster, run, status: async () => JSON.parse((await run('cluster status --json')).out) };
}

/** A cluster with the lowest number, whose nodes were upgraded. Only n3 is manual. */
async function upgradedCluster() {
  Object.assign(peerProtocol, { max: earlier });
  const created = await clusterOf(3).finally(() => Object.assign(peerProtocol, { max: newest }));
  for (const node of ['n3', 'n2', 'n1']) {
    await created.cluster.stopNode(node);
    await created.cluster.startNode(node, node === 'n3' ? manual : {});
  }
  await expect
    .poll(created.status, patience)
    .toMatchObject({ isWell: true, upgradeHeldBackBy: [], pendingUpgrade: { manualNodeIds: ['n3'] } });
  expect(await created.run('cluster transfer n1')).toMatchObject({ status: 0 });
  return created;
}

it('keeps the protocol number until the command, and says so', async () => {
  const { cluster, run, status } = await upgradedCluster();
  await run('log create orders --partitions 2 --compact');
  const { out } = await run('cluster status');
  expect(out).toMatch(/The upgrade waits for `commitlog cluster finalize --servers \S+ --insecure`\./);
  expect(out).toMatch(/protocol +18\n +upgrade +to protocol \d+; .* manual on n3\n +waiting +key placement, /);
  expect((await run('log change orders --key-placement any')).err).toContain('`commitlog cluster finalize --servers ');

  await cluster.stopNode('n3');
  expect(await run('cluster finalize')).toMatchObject({
    status: 4,
    err: expect.stringContaining('n3 does not answer'),
  });
  await cluster.startNode('n3', manual);
  await expect.poll(status, patience).toMatchObject({ isWell: true, protocol: earlier });

  expect(await run('cluster finalize')).toMatchObject({
    status: 0,
    out: `finalized the upgrade: the cluster uses protocol number ${newest} instead of ${earlier}\n`,
  });
  await expect.poll(status, patience).toMatchObject({ protocol: newest, pendingUpgrade: null });
});

it('finalizes with the SDK, which is given only a follower', async () => {
  const { cluster, status } = await upgradedCluster();
  await using client = await connect({ servers: [cluster.agents.get('n2')!.address], insecure: true });
  expect(await client.finalizeUpgrade()).toEqual({ protocol: newest });
  await expect.poll(status, patience).toMatchObject({ protocol: newest });
});

it('starts a new cluster with the highest number, so there is nothing to finalize', async () => {
  const { run } = await clusterOf(1, manual);
  expect(await run('cluster finalize')).toMatchObject({
    status: 0,
    out: `nothing to finalize: the cluster already uses protocol number ${newest}\n`,
  });
});
