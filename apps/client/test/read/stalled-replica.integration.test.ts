import { createTestCluster } from '@commitlog/agent';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect, text } from '../../src/index.js';

test('following reads leave a follower whose disk is full', async () => {
  const disks = vi.spyOn(nodeFiles, 'freeBytes');
  onTestFinished(() => disks.mockRestore());
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2min' });
  onTestFinished(() => client.close());
  await client.logs.create('orders');
  const logs = [client.log('default'), client.log('orders')];
  const append = (value: string) => Promise.all(logs.map((log) => log.append(value)));
  await append('first');
  // The followers take turns, so each has reads of both logs.
  const reads = logs.flatMap((log) => [1, 2, 3, 4].map(() => log.read({ follow: true })[Symbol.asyncIterator]()));
  const next = async () => new Set(await Promise.all(reads.map(async (read) => (await read.next()).value?.value)));
  expect(await next()).toEqual(new Set(['first']));

  await client.logs.create('empty');
  const ofEmpty = [1, 2, 3, 4].map(() => client.log('empty').read({ follow: true }));
  const firsts = ofEmpty.map(async (read) => (await read[Symbol.asyncIterator]().next()).value?.value);
  await expect.poll(() => ofEmpty.every(({ caughtUp }) => caughtUp)).toBe(true);

  const leaders = logs.map((log) => log.cluster.servers.find(({ isLeader }) => isLeader)?.id);
  const [name, follower] = [...cluster.agents].find(([id]) => !leaders.includes(id))!;
  disks.mockImplementation(async (dir) => (dir.includes(`/${name}/`) ? 0 : 1e12));
  const fullReplicas = () => follower.node.replicas.filter(({ member }) => member.status.isStorageRefusing);
  while (fullReplicas().length < logs.length) {
    await append('more');
    expect(await next()).toEqual(new Set(['more']));
  }

  await append('last');
  expect(await next()).toEqual(new Set(['last']));

  // The catalog on that node does not learn of the first append.
  await expect.poll(() => follower.node.system.opened!.member.status.isStorageRefusing).toBe(true);
  await client.log('empty').append('only');
  expect(new Set(await Promise.all(firsts))).toEqual(new Set(['only']));
});
