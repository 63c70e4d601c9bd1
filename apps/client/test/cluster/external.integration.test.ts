import { createTestCluster } from '@commitlog/agent';
import { expect, test } from 'vitest';
import { connect, text } from '../../src/index.js';
import { LoadPace } from '../load-pace.js';

const writers = 8;
const changes = 2;

test('a client outside loses and doubles no record while leaders change, and uses only outside addresses', async () => {
  await using cluster = await createTestCluster({ nodes: 3, settings: { 'external.listen': '127.0.0.1:0' } });
  const outside = [...cluster.agents.values()].map((agent) => agent.externalAddress!);
  // One address is enough to find the others.
  await using client = await connect({ servers: [outside[0]!], insecure: true, codec: text(), deadline: '1min' });
  const log = client.log('default');
  const used = new Set<string>();
  const acknowledged: string[] = [];
  const pace = new LoadPace();
  let isDone = false;
  const write = async (writer: number): Promise<void> => {
    for (let at = 0; !isDone; at += 1) {
      const value = `${writer} ${at}`;
      await log.append(value);
      acknowledged.push(value);
      for (const { address } of log.cluster.servers) used.add(address);
      await pace.next();
    }
  };
  const writing = Promise.all(Array.from({ length: writers }, (_, writer) => write(writer)));
  for (let change = 0; change < changes; change += 1) {
    const before = acknowledged.length;
    const leader = await cluster.leader();
    // A leader that stops ends streams, which leaves the outcome of their appends unknown.
    const [node, address] = [leader.node.identity.nodeId, leader.externalAddress!];
    await cluster.stopNode(node);
    await expect.poll(() => acknowledged.length).toBeGreaterThan(before + 100);
    await pace.slowDuring(cluster.startNode(node, { 'external.listen': address }));
  }
  isDone = true;
  await writing;
  const found: string[] = [];
  for await (const { value } of log.read({ from: 'start', consistency: 'linearizable' })) found.push(value);
  await log.close();
  expect(found.toSorted()).toEqual(acknowledged.toSorted());
  expect([...used].filter((address) => !outside.includes(address))).toEqual([]);
});
