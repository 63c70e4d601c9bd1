import { join } from 'node:path';
import { createAgent } from '@commitlog/agent';
import { connect, text } from '@commitlog/client';
import { expect, it, onTestFinished } from 'vitest';
import { scratch, typed } from '../command-line.js';

async function start(dir: string) {
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0' };
  const agent = createAgent(
    { 'node-id': 'n1', 'data-dir': dir, insecure: true, bootstrap: true, ...addresses },
    { logger: { debug() {}, info() {}, warn() {}, error() {} } },
  );
  onTestFinished(() => agent.stop());
  await agent.start();
  const client = await connect({ servers: agent.address, insecure: true, codec: text(), deadline: '1min' });
  onTestFinished(() => client.close());
  const create = async (log: string): Promise<void> => {
    await client.logs.create(log);
    await client.log(log).append('tea');
  };
  return { agent, client, create };
}

it('keeps the patterns of a group, and its lag in logs that no member has got', async () => {
  const { dir } = await scratch();
  const first = await start(join(dir, 'data'));
  const on = { progress: () => void consumer.close() };
  const consumer = first.client.consumer({ group: 'billing', logs: 'jobs/*', from: 'end', on });
  await consumer.run(() => {});
  await Promise.all(['jobs/a', 'other'].map(first.create));
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: first.agent.address };
  expect(await typed(['backup', join(dir, 'backup')], { environment })).toMatchObject({ status: 0 });
  await first.client.close();
  await first.agent.stop();

  for (const source of ['backup', 'data']) {
    const restored = join(dir, `from-${source}`);
    expect(await typed(['restore', join(dir, source), restored, '--node-id', 'n1'])).toMatchObject({ status: 0 });
    const { agent, client, create } = await start(restored);
    await create('jobs/b');
    const lags = ['jobs/a', 'jobs/b'].map((log) => ({ log, lag: 1 }));
    expect((await client.groups.describe('billing')).logs).toMatchObject(lags);
    await expect.poll(() => agent.node.groupLags()).toMatchObject(lags);
  }
});
