import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const program = `
  import { connect, text } from 'commitlog';
  import { createTestCluster } from 'commitlog/testing';
  const cluster = await createTestCluster({ nodes: 1 });
  const client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '60s' });
  await client.logs.create('orders');
  const appended = await client.log('orders').append('tea');
  await cluster.stopNode('n1');
  await cluster.startNode('n1');
  console.log((await client.log('orders').get(appended)).value);
  await client.close();
  await cluster.stop();
`;

it('a node keeps a record across a restart under the file rules of Windows', async () => {
  const args = ['--import', './scripts/test-setup/like-windows.mjs', '--input-type=module', '--eval', program];
  const options = { cwd: new URL('../../..', import.meta.url), timeout: 90_000 };
  expect((await promisify(execFile)(process.execPath, args, options)).stdout).toBe('tea\n');
});
