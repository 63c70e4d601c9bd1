import { createTestCluster } from '@commitlog/agent';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect, text } from '../../src/index.js';

test('a client reads in its zone, unless a leader reports that node as behind', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  for (const node of ['n2', 'n3']) await cluster.startNode(node, { zone: `zone-${node}` });
  const nodes = [...cluster.agents.values()].map(({ node }) => node);
  await vi.waitUntil(() => nodes.every(({ zones }) => zones.size === 2), { timeout: 60_000 });
  const settings = { servers: cluster.addresses[0]!, insecure: true, codec: text(), deadline: '60s' } as const;
  await using writer = await connect(settings);
  await writer.log('default').append('one');
  const reads = nodes.map(({ log }) => vi.spyOn(log, 'read'));
  /** The nodes that serve four reads of a new client. */
  const readersFor = async (zone: string) => {
    for (const read of reads) read.mockClear();
    await using client = await connect({ ...settings, zone });
    for (let count = 0; count < 4; count += 1) {
      for await (const { value } of client.log('default').read({ follow: true, limit: 1 })) expect(value).toBe('one');
    }
    return [...cluster.agents.keys()].filter((_, at) => reads[at]!.mock.calls.length > 0);
  };
  await expect.poll(() => readersFor('zone-n3'), { timeout: 60_000 }).toEqual(['n3']);

  for (const { inSync } of nodes) vi.spyOn(inSync, 'recent').mockResolvedValue({ outOfSync: ['n3'] } as never);
  expect(await readersFor('zone-n3')).not.toContain('n3');
});

test.each(['', 'zone a', 7])('connect refuses the zone %j', async (zone) => {
  const connecting = connect({ servers: '127.0.0.1:1', insecure: true, lazy: true, zone: zone as string });
  await expect(connecting).rejects.toThrow('zone: expected 1 to 64 letters');
});
