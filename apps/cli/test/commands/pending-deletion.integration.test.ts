import { createTestCluster } from '@commitlog/agent';
import { connect } from '@commitlog/client';
import { expect, it, onTestFinished } from 'vitest';
import { typed } from '../command-line.js';

it('deletes logs whose node is down, and gives their names away only by force', async () => {
  const cluster = await createTestCluster({ nodes: 2 });
  onTestFinished(() => cluster.stop());
  const servers = cluster.addresses[0]!;
  const client = await connect({ servers, insecure: true, deadline: '1min' });
  onTestFinished(() => client.close());
  const run = (...args: string[]) =>
    typed(['log', ...args, '--insecure', '--servers', servers], { environment: { COMMITLOG_DEADLINE: '60s' } });
  const names = ['tea', 'milk', 'orders/0'];
  const createOnSecondNode = async (name: string): Promise<void> => {
    for (; ; await client.logs.delete(name)) {
      await client.logs.create(name, { replicas: 1 });
      await client.log(name).append(Buffer.from('old'));
      if ((await client.logs.describe(name)).servers[0] === 'n2') return;
    }
  };
  await Promise.all(names.map(createOnSecondNode));
  await cluster.stopNode('n2');

  // Together, because each of these calls waits for a seal.
  const deletions = Promise.all(names.map((name) => run('delete', name, '--yes')));
  await expect.poll(async () => (await run('list', 'tea')).out, { timeout: 60_000 }).toBe('no logs\n');
  await expect(client.logs.create('tea')).rejects.toMatchObject({ code: 'DELETION_PENDING' });
  for (const deleted of await deletions)
    expect(deleted).toMatchObject({ status: 0, out: expect.stringContaining('the name is not free') });

  expect(await run('create', 'tea', '--force')).toMatchObject({ status: 0 });
  expect(await run('create', 'orders', '--partitions', '2', '--force')).toMatchObject({ status: 0 });
  expect(await run('undelete', 'tea', '--as', 'milk', '--force')).toMatchObject({ status: 0 });
}, 180_000);
