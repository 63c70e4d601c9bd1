import { writeFile } from 'node:fs/promises';
import { createTestCluster } from '@commitlog/agent';
import { connect, text } from '@commitlog/client';
import { expect, it, onTestFinished } from 'vitest';
import { lastLine, typed } from '../command-line.js';
import { secured } from '../secured-node.js';

it('ignores logs that it may not consume, and completes the JSON when refused', async () => {
  const { dir, run, start } = await secured('127.0.0.1');
  const grants = ['billing, join', 'o/read, consume', 'o/read, admin', 'o/other, admin'];
  await writeFile(`${dir}/policy.csv`, grants.map((grant) => `p, root, ${grant}, allow\n`).join(''));
  const { address } = await start();
  const flags = ['--servers', address, '--tls-ca', 'ca/ca.crt', '--tls-cert', 'root.crt', '--tls-key', 'root.key'];
  for (const log of ['o/read', 'o/other']) expect((await run('log', 'create', log, ...flags)).status).toBe(0);
  const consume = (group: string) =>
    run('consume', '--group', group, '--log', '*', '--no-follow', '--json', '--deadline', '1min', ...flags);

  // The cluster lists `o/other` for this client, but never assigns it.
  expect(await consume('billing')).toMatchObject({ status: 0, err: '' });

  const { status, out } = await consume('forbidden');
  expect(status).toBe(4);
  expect(out.trim().split('\n').map(lastLine)).toMatchObject([{ records: [] }, { error: {} }]);
});

it('exits with 3 and saves its cursors when a log is down, assigned or not', async () => {
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '1min' });
  await client.logs.create('o/down', { replicas: 1 });
  for (const log of ['default', 'o/down']) await client.log(log).append(log);
  // The coordinator assigns a log at once if it knows where the group starts.
  await client.groups.reset('old', { to: 'start', logs: ['o/down'] });
  await cluster.stopNode((await client.logs.describe('o/down')).servers[0]!);
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join() };
  const check = async (group: string): Promise<void> => {
    // On a busy machine, a short deadline may pass for another reason.
    for (let seconds = 1; ; seconds *= 2) {
      const args = ['consume', '--group', group, '--log', '*', '--no-follow', '--deadline', `${seconds}s`];
      const { status, err } = await typed(args, { environment });
      expect(status).toBe(3);
      if (!err.includes('1 log ("o/down")')) continue;
      const [moved] = await client.groups.reset(group, { to: 'start', logs: ['default'], dryRun: true });
      if (moved?.oldCursor === 1) return;
    }
  };
  await Promise.all([check('new'), check('old')]);
});

it('exits with 3 when it cannot save its cursors at the end', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text() });
  await client.log('default').append('tea');
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join() };
  const args = ['consume', '--group', 'billing', '--limit', '1'];
  expect(await typed(args, { environment, drained: () => cluster.stop() })).toMatchObject({
    status: 3,
    out: expect.stringContaining('tea'),
    err: expect.stringContaining('could not save the cursor of group "billing" in log "default"'),
  });
});

it('refuses one offset as the start of several logs, and moves no cursor', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '1min' });
  await client.logs.create('orders', { partitions: 2 });
  for (const log of ['orders/0', 'orders/1']) await client.log(log).appendBatch([{ value: 'tea' }, { value: 'jam' }]);
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join() };
  const consume = (...args: string[]) => typed(['consume', '--group', 'g', '--no-follow', ...args], { environment });

  for (const log of ['orders', 'orders/*']) {
    const refusal = { status: 2, out: '', err: expect.stringContaining('each log has its own offsets') };
    expect(await consume('--log', log, '--from', '1')).toMatchObject(refusal);
  }
  expect(await consume('--log', 'orders/0', '--from', '1')).toMatchObject({ status: 0, out: 'jam\n' });
  expect(await consume('--log', 'orders', '--from', '0')).toMatchObject({ status: 0, out: 'tea\njam\n' });
});
