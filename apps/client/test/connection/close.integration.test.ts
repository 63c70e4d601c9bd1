import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Commitlog, connect, text } from '../../src/index.js';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1, settings: { 'auto-create': true } });
});
afterAll(() => cluster.stop());

function open(): Promise<Commitlog<string>> {
  return connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '30s' });
}

test('a client waits for the appends of a closing log whose name is in use again', async () => {
  const client = await open();
  const appended = client.log('orders').append('tea');
  void client.log('orders').close();
  client.log('orders');
  await client.close();
  expect(await Promise.race([appended, Promise.resolve('pending')])).toMatchObject({ offset: 0 });
});

test('a client accepts no appends while it waits for its other logs', async () => {
  const client = await open();
  const log = client.log('default');
  await log.append('first');
  const other = client.log('payments').append('paid');
  const closing = client.close();
  await expect(log.append('late')).rejects.toMatchObject({ code: 'CLOSED', outcome: 'not-applied' });
  await closing;
  expect(await other).toMatchObject({ offset: 0 });
});

test('a partitioned log of a closed client rejects schedule and cancel, and does not throw', async () => {
  const client = await open();
  const log = await client.partitioned('reminders', 2);
  await client.close();
  await expect(log.schedule('late', { after: '1h' })).rejects.toMatchObject({ code: 'CLOSED' });
  await expect(log.cancel('late')).rejects.toMatchObject({ code: 'CLOSED' });
});
