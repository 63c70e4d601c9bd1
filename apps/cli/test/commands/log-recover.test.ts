import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { connect, text } from '@commitlog/client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { lastLine, type TypedOptions, typed } from '../command-line.js';

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 5, settings: { 'target-voters': 5 } });
});

afterAll(() => cluster.stop());

const run = (args: string, options: TypedOptions = {}) =>
  typed([...args.split(' '), '--insecure', '--servers', cluster.addresses.join(','), '--deadline', '1min'], options);
const answering = (answer: string): TypedOptions => ({ isTerminal: true, input: [Buffer.from(`${answer}\n`)] });
const patiently = { timeout: 60_000, interval: 200 };

it('an operator verifies a cluster, loses two of five nodes, and recovers a log', async () => {
  const client = await connect({ servers: [...cluster.addresses], insecure: true, codec: text(), deadlineMs: 60_000 });
  onTestFinished(() => client.close());
  await expect
    .poll(async () => lastLine((await run('cluster status --json')).out), patiently)
    .toMatchObject({ mayBeLost: 2, store: { voters: 5 } });
  await client.logs.create('orders');
  await client.log('orders').append('tea');
  await client.append('coffee');
  const verified = await run('cluster verify --json');
  expect(verified.status).toBe(0);
  expect(lastLine(verified.out)).toMatchObject({ logs: 2, records: 2, differences: [], notCompared: [] });
  expect(await run('log recover orders --yes')).toMatchObject({
    status: 4,
    err: expect.stringContaining('has a quorum'),
  });

  const [survivor, ...lost] = lastLine((await run('log describe orders --json')).out).servers as string[];
  for (const node of lost) await cluster.stopNode(node);
  await expect
    .poll(() => run('log recover orders --dry-run'), patiently)
    .toMatchObject({
      status: 0,
      out: expect.stringContaining(`It can continue from the replica on ${survivor}`),
    });
  expect(await run('cluster verify --log default')).toMatchObject({
    status: 3,
    out: expect.stringContaining(`not compared on ${lost[0]}: the node is down (default)`),
  });
  expect(await run('log recover orders')).toMatchObject({ status: 2, err: expect.stringContaining('--yes') });
  expect(await run('log recover orders', answering('orders'))).toMatchObject({
    status: 0,
    err: expect.stringContaining('are lost, even if they were acknowledged'),
  });
  await client.log('orders').append('milk');
  expect((await run('consume --log orders')).out).toBe('tea\nmilk\n');
});
