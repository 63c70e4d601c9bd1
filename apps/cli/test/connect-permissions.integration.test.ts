import { writeFile } from 'node:fs/promises';
import { connect, text } from '@commitlog/client';
import { expect, it } from 'vitest';
import { secured } from './secured-node.js';

it('a client that may use only some logs connects without naming one', async () => {
  const { dir, start } = await secured('127.0.0.1');
  await writeFile(`${dir}/policy.csv`, 'p, root, orders/*, admin, allow\np, root, orders/*, produce, allow\n');
  const { address: servers } = await start();
  const tls = { ca: `${dir}/ca/ca.crt`, cert: `${dir}/root.crt`, key: `${dir}/root.key` };
  await using client = await connect({ servers, tls, codec: text() });
  await client.logs.create('orders/eu');
  expect(await client.log('orders/eu').append('tea')).toMatchObject({ offset: 0 });

  const denied = { code: 'PERMISSION_DENIED' };
  await expect(client.log('default').append('tea')).rejects.toMatchObject(denied);
});
