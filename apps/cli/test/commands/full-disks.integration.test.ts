import { randomBytes } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestCluster } from '@commitlog/agent';
import { ApiChannel, ChannelCredentials, logV1 } from '@commitlog/api';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lastLine, typed } from '../command-line.js';

/**
 * Gives each log of each node that starts in this process a disk of its own.
 *
 * @returns sets the size of these disks, which is not limited before
 */
function givenDisks(): (bytes: number) => void {
  let capacityBytes = Number.POSITIVE_INFINITY;
  const spy = vi.spyOn(nodeFiles, 'freeBytes').mockImplementation(async (dir) => {
    const paths = (await readdir(dir, { recursive: true })).map((name) => join(dir, name));
    // A segment may be deleted meanwhile.
    const sizes = await Promise.all(
      paths.map((path) =>
        stat(path).then(
          ({ size }) => size,
          () => 0,
        ),
      ),
    );
    return capacityBytes - sizes.reduce((sum, size) => sum + size, 0);
  });
  onTestFinished(() => spy.mockRestore());
  return (bytes) => {
    capacityBytes = bytes;
  };
}

it('full disks refuse appends at once, the status says so, and a trim brings appends back', async () => {
  const limitDisks = givenDisks();
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join(',') };
  const run = (...args: string[]) => typed(args, { environment });
  // The deadline is longer than this test may take: an answer does not wait for it.
  const produce = (line: string) => typed(['produce', '--deadline', '1h'], { environment, input: [Buffer.from(line)] });

  const text = () => randomBytes(450_000).toString('base64');
  for (let count = 0; count < 8; count += 1) expect(await produce(text())).toMatchObject({ status: 0 });
  limitDisks(4_000_000);
  await expect.poll(() => produce('more')).toMatchObject({ status: 4, err: expect.stringMatching(/disk.* full/) });
  await expect.poll(async () => (await run('cluster', 'status')).out).toMatch(/^All 3 .*No disk space on n1, n2, n3: /);
  expect(await run('cluster', 'status')).toMatchObject({ status: 1 });

  const { offset } = lastLine((await run('consume', '--last', '1', '--output', 'ndjson')).out);
  expect(await run('log', 'trim', '--before', `${Number(offset) + 1}`)).toMatchObject({ status: 0 });
  expect(await run('cluster', 'status', '--wait', '5min')).toMatchObject({ status: 0 });
  expect(await produce('again')).toMatchObject({ status: 0 });
  expect((await run('consume')).out).toBe('again\n');
});

it('trims, deletes and purges a log on full disks, also after a restart of all nodes', async () => {
  const limitDisks = givenDisks();
  const cluster = await createTestCluster({ nodes: 3, settings: { 'small-log.max-bytes': 0 } });
  onTestFinished(() => cluster.stop());
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join(',') };
  const run = (...args: string[]) => typed(args, { environment });
  expect(await run('cluster', 'status', '--wait', '5min')).toMatchObject({ status: 0 });
  expect(await run('log', 'create', 'orders')).toMatchObject({ status: 0 });
  // A trim removes only whole batches.
  for (const line of 'abc') {
    const input = [Buffer.from(line)];
    expect(await typed(['produce', '--log', 'orders'], { environment, input })).toMatchObject({ status: 0 });
  }
  limitDisks(0);
  await expect.poll(async () => (await run('cluster', 'status')).out).toContain('No disk space on n1, n2, n3: ');
  expect(await run('log', 'trim', 'orders', '--before', '1', '--deadline', '1min')).toMatchObject({ status: 0 });

  const nodes = [...cluster.agents.keys()];
  await Promise.all(nodes.map((node) => cluster.stopNode(node)));
  await Promise.all(nodes.map((node) => cluster.startNode(node)));
  expect(await run('log', 'trim', 'orders', '--before', '2', '--deadline', '1min')).toMatchObject({ status: 0 });
  // A follower may answer before it has applied the trim.
  await expect.poll(async () => (await run('consume', '--log', 'orders')).out).toBe('c\n');

  for (const line of ['delete orders --yes', 'undelete orders', 'delete orders --yes', 'purge orders --yes']) {
    expect(await run('log', ...line.split(' '), '--deadline', '1min')).toMatchObject({ status: 0, err: '' });
  }
});

it('deletes and purges a log whose creation the full disk has stopped', async () => {
  const limitDisks = givenDisks();
  await using cluster = await createTestCluster({ nodes: 1, settings: { 'target-voters': 1 } });
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join(',') };
  const run = (line: string) => typed(line.split(' '), { environment });
  expect(await run('cluster status --wait 5min')).toMatchObject({ status: 0 });
  const { system, logs } = (await cluster.leader()).node;
  const transact = system.store.transact.bind(system.store);
  const stopping = vi.spyOn(system.store, 'transact').mockImplementation(async (transaction, options) => {
    if (transaction.do?.some((each) => each.kind === 'put' && each.key.endsWith('orders/16'))) throw new Error('stop');
    return await transact(transaction, options);
  });
  await expect(logs.catalog.partitioned.open('orders', { count: 1024 })).rejects.toThrow('stop');
  limitDisks(0);
  await expect.poll(() => system.opened?.member.status.isStorageRefusing).toBe(true);
  stopping.mockRestore();

  expect(await run('log delete orders --yes')).toMatchObject({ status: 0, err: '' });
  expect(await run('log purge orders --yes')).toMatchObject({ status: 0, err: '' });
  expect(await logs.catalog.find('orders/0')).toBeUndefined();
});

it('a follower with a full disk neither serves a deleted log nor prevents a drain', async () => {
  const disks = vi.spyOn(nodeFiles, 'freeBytes');
  onTestFinished(() => disks.mockRestore());
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join(',') };
  const run = (args: string[], line = '') =>
    typed([...args, '--deadline', '2min'], { environment, input: [Buffer.from(line)] });
  const create = async (line: string): Promise<void> => {
    expect(await run(['log', 'create', 'orders'])).toMatchObject({ status: 0 });
    expect(await run(['produce', '--log', 'orders'], line)).toMatchObject({ status: 0 });
  };
  await create('old');
  // There may be further carriers, if the first one could not take the log.
  const { log } = (await (await cluster.leader()).node.logs.catalog.find('orders', { isCurrent: true }))!;
  const [name, full] = [...cluster.agents].find(
    ([, { node }]) => !node.system.isLeader && !node.logs.replicas.openReplicaOf(log)?.member.isLeader,
  )!;
  await expect.poll(() => full.node.logs.replicas.openReplicaOf(log)?.endOffset).toBe(1);
  disks.mockImplementation(async (dir) => (dir.includes(`/${name}/`) ? 0 : 1e12));
  await expect.poll(() => full.node.system.isFullFollower).toBe(true);
  expect(await run(['log', 'delete', 'orders', '--yes'])).toMatchObject({ status: 0 });
  await create('new');

  const channel = new ApiChannel({ target: full.address }, { credentials: ChannelCredentials.createInsecure() });
  onTestFinished(() => channel.close());
  const first = () => channel.client(logV1.LogDefinition).consume({ log: 'orders', offset: 0n });
  await expect.poll(async () => `${(await first()).record?.value}`).toBe('new');

  environment.COMMITLOG_SERVERS = [...new Set([full.address, ...cluster.addresses])].join(',');
  expect(await run(['cluster', 'drain', name, '--cancel'])).toMatchObject({ status: 0 });
});
