import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from '@commitlog/client';
import { expect, it } from 'vitest';
import { secured } from './secured-node.js';

const policy = `p, root, *, produce, allow
p, writer, orders*, produce, allow
p, reader, default, consume, allow
`;

it('locate refuses a log that does not exist, or that the client may not use', async () => {
  const { dir, run, start } = await secured('127.0.0.1');
  await writeFile(join(dir, 'policy.csv'), policy);
  await run('cert', 'client', 'writer', 'reader', 'stranger');
  const { address } = await start();
  const refusal = async (subject: string, log?: string): Promise<string> => {
    const tls = { ca: `${dir}/ca/ca.crt`, cert: `${dir}/${subject}.crt`, key: `${dir}/${subject}.key` };
    try {
      await using client = await connect({ servers: address, tls });
      if (log !== undefined) await client.log(log).locate();
      return 'none';
    } catch (error) {
      const { code, message } = error as { code: string; message: string };
      return `${code}: ${message}`;
    }
  };

  expect(await refusal('root')).toBe('none');
  expect(await refusal('reader')).toBe('none');
  expect(await refusal('root', 'orders')).toBe('LOG_NOT_FOUND: there is no log "orders": use "default"');
  // A log that the client may not use is not named.
  expect(await refusal('writer', 'orders')).toBe('LOG_NOT_FOUND: there is no log "orders"');
  // Without a grant, the answer does not tell whether the log exists.
  for (const log of ['default', 'orders']) {
    expect(await refusal('stranger', log)).toBe(
      `PERMISSION_DENIED: "stranger" may neither append to log "${log}" nor read it`,
    );
  }

  const flags = ['--servers', address, '--tls-ca', 'ca/ca.crt', '--tls-cert', 'root.crt', '--tls-key', 'root.key'];
  expect(await run('tail', '--log', 'orders', ...flags)).toMatchObject({
    status: 4,
    err: 'commitlog: there is no log "orders": use "default"\n',
  });
});
