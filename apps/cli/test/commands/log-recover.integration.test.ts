import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { connect, text } from '@commitlog/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lastLine, scratch, type TypedOptions, typed } from '../command-line.js';

let cluster: TestCluster;

/** @returns the directory with the data directories of the nodes */
async function start(): Promise<string> {
  const { dir } = await scratch();
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, dir);
  cluster = await createTestCluster({ nodes: 5, settings: { 'target-voters': 5 } }).finally(() => vi.unstubAllEnvs());
  onTestFinished(() => cluster.stop());
  return join(dir, (await readdir(dir)).find((name) => name.startsWith('commitlog-cluster-'))!);
}

const run = (args: string, options: TypedOptions = {}) =>
  typed([...args.split(' '), '--insecure', '--servers', cluster.addresses.join(','), '--deadline', '1min'], options);
const answering = (answer: string): TypedOptions => ({ isTerminal: true, input: [Buffer.from(`${answer}\n`)] });
const patiently = { timeout: 60_000, interval: 200 };

it('an operator verifies a cluster, loses two of five nodes, and recovers a log', async () => {
  const root = await start();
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
  const dir = join(root, lost[0]!);
  const before = await readdir(join(dir, 'logs'));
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
    err: expect.stringMatching(/are lost, even if they were acknowledged.*transform.*group reset/s),
  });
  await client.log('orders').append('milk');
  expect((await run('consume --log orders')).out).toBe('tea\nmilk\n');

  // Only an old replica remains, on a node that knows of the recovery.
  await cluster.startNode(lost[0]!);
  await cluster.agents.get(lost[0]!)!.node.logs.catalog.find('orders', { isCurrent: true });
  await cluster.stopNode(lost[0]!);
  const added = (await readdir(join(dir, 'logs'))).filter((name) => !before.includes(name));
  for (const name of added) await rm(join(dir, 'logs', name), { recursive: true });
  const restored = await typed(['restore', dir, `${dir}-new`, '--node-id', 'n1', '--json']);
  expect(restored.err).toContain('only an outdated replica has the log "orders"');
  expect(lastLine(restored.out)).toMatchObject({ logs: [{ log: 'default' }, { log: 'orders', records: 1 }] });
});
