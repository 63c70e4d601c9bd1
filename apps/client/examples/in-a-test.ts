import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTestCluster } from '@commitlog/agent';
import { connect, text } from '@commitlog/client';

await test('a record outlives its leader', async () => {
  await using cluster = await createTestCluster({ nodes: 3 });
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text() });
  const log = client.log('default');

  const appended = await log.append('tea'); // on the disks of a quorum
  await (await cluster.leader()).stop();
  assert.equal((await log.get(appended)).value, 'tea');
});
