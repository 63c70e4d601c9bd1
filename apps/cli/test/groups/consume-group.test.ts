import { writeFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { lastLine } from '../command-line.js';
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
