import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { type CommitlogError, connect, text } from '@commitlog/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lastLine, scratch, type TypedOptions, typed } from '../command-line.js';
import { openTransaction } from '../open-transaction.js';

let cluster: TestCluster;

/** @returns the directory with the data directories of the nodes */
async function start(): Promise<string> {
  const { dir } = await scratch();
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, dir);
  const settings = { 'target-voters': 5, 'http.addr': '127.0.0.1:0' };
  cluster = await createTestCluster({ nodes: 5, settings }).finally(() => vi.unstubAllEnvs());
  onTestFinished(() => cluster.stop());
  return join(dir, (await readdir(dir)).find((name) => name.startsWith('commitlog-cluster-'))!);
}

const run = (args: string, options: TypedOptions = {}) =>
  typed([...args.split(' '), '--insecure', '--servers', cluster.addresses.join(','), '--deadline', '1min'], options);
const answering = (answer: string): TypedOptions => ({ isTerminal: true, input: [Buffer.from(`${answer}\n`)] });
const patiently = { timeout: 60_000, interval: 200 };

/** Connects to the end of `orders` as an `EventSource` does. */
async function firstEvent(node: string, lastEventId = ''): Promise<string> {
  const headers = { accept: 'text/event-stream', 'last-event-id': lastEventId };
  const { body } = await fetch(`${cluster.agents.get(node)!.httpUrl}/streams/orders?offset=now&live=sse`, { headers });
  let event = '';
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    event += chunk;
    if (event.includes('\n\n')) break;
  }
  return event;
}

it('an operator verifies a cluster, loses two of five nodes, and recovers a log', async () => {
  const root = await start();
  const client = await connect({ servers: [...cluster.addresses], insecure: true, codec: text(), deadline: '1min' });
  onTestFinished(() => client.close());
  await expect
    .poll(async () => lastLine((await run('cluster status --json')).out), patiently)
    .toMatchObject({ mayBeLost: 2, store: { voters: 5 } });
  await client.logs.create('orders');
  await client.log('orders').append('tea');
  await client.log('default').append('coffee');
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
  await cluster.stopNode(survivor!);
  await client.log('orders').append('lost', { key: 'lost' });
  const table = await client.table('orders');
  const records = client
    .log('orders')
    .read({ from: { offset: 1 }, follow: true })
    [Symbol.asyncIterator]();
  await records.next();
  const bystander = [...cluster.agents.keys()].find((node) => ![survivor, ...lost].includes(node))!;
  const eventId = /^id:(.*)/m.exec(await firstEvent(bystander))![1]!;
  await expect.poll(() => [...cluster.agents.values()].some(({ node }) => node.system.isLeader), patiently).toBe(true);
  await openTransaction(cluster.agents.values(), 'torn', ['orders']);
  for (const node of lost) await cluster.stopNode(node);
  await cluster.startNode(survivor!);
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
    err: expect.stringMatching(/are lost, even if they were acknowledged.*transform.*group reset.*can be torn/s),
  });
  await expect.poll(async () => (await run('transaction list --all')).out, patiently).toMatch(/torn +shop +aborted/);
  const appendMilk = () => client.log('orders').append('milk', { key: 'new' });
  // If leader changes interrupted both this append and the lost one, its outcome is unknown.
  await appendMilk().catch((error: CommitlogError) => {
    if (error.code !== 'PRODUCER_FORGOTTEN' || error.outcome !== 'unknown') throw error;
    return appendMilk();
  });
  expect((await run('consume --log orders')).out).toBe('tea\nmilk\n');
  await expect(records.next()).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE', logWentBack: true });
  await expect.poll(() => [...table.keys()], patiently).toEqual(['new']);
  await expect.poll(() => firstEvent(bystander, eventId), patiently).toMatch(/event: error\n.*410.*went back/);

  // Only an old replica remains, on a node that knows of the recovery.
  await cluster.startNode(lost[0]!);
  await cluster.agents.get(lost[0]!)!.node.logs.catalog.find('orders', { isCurrent: true });
  await cluster.stopNode(lost[0]!);
  const added = (await readdir(join(dir, 'logs'))).filter((name) => !before.includes(name));
  for (const name of added) await rm(join(dir, 'logs', name), { recursive: true });
  const restored = await typed(['restore', dir, `${dir}-new`, '--node-id', 'n1', '--json']);
  expect(restored.err).toContain('only an outdated replica has the log "orders"');
  expect(lastLine(restored.out)).toMatchObject({ logs: [{ log: 'default' }, { log: 'orders', records: 2 }] });
});
