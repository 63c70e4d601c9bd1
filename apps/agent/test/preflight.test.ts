import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createAuthority, saveIssued } from '@commitlog/auth';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { resolveConfiguration } from '../src/configuration/configuration.js';
import { preflight } from '../src/preflight.js';

const world = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };

async function prepared(): Promise<{ readonly dir: string; readonly check: () => Promise<unknown> }> {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-preflight-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const path = (name: string): string => join(dir, name);
  const authority = await createAuthority({ dir: path('ca'), name: 'test CA' }, world);
  const issued = await authority.issue({ kind: 'node', cluster: 'commitlog', nodeId: 'n1', hosts: ['localhost'] });
  await saveIssued(issued, { certificate: path('n1.crt'), key: path('n1.key') }, world);
  await writeFile(path('policy.csv'), 'p, root, *, *, allow\n');
  await writeFile(path('keyring'), `${'ab'.repeat(32)}\n`, { mode: 0o600 });
  const settings = {
    'tls.ca': path('ca/ca.crt'),
    'tls.cert': path('n1.crt'),
    'tls.key': path('n1.key'),
    'acl.policy': path('policy.csv'),
    'gossip.keyring': path('keyring'),
  };
  const { configuration } = resolveConfiguration({ settings });
  return { dir, check: () => preflight(configuration, world) };
}

it('returns the id of the node if its files are valid', async () => {
  const { check } = await prepared();
  expect(await check()).toEqual({ nodeId: 'n1' });
});

it('needs no source of random numbers, also for an insecure node', async () => {
  const { configuration } = resolveConfiguration({ settings: { insecure: true, 'node-id': 'n1' } });
  expect(await preflight(configuration, { files: nodeFiles, clock: nodeClock })).toEqual({ nodeId: 'n1' });
});

it.each([
  ['a policy that was cut short', 'policy.csv', 'p, root, *', /policy\.csv/],
  ['a keyring without a key', 'keyring', '# nothing\n', /keyring/],
  ['an invalid certificate', 'n1.crt', 'none', /n1\.crt/],
])('refuses %s', async (_, name, content, message) => {
  const { dir, check } = await prepared();
  await writeFile(join(dir, name), content);
  await expect(check()).rejects.toThrow(message);
});

it('refuses a key that all users can access, and accepts one that its group can read', async () => {
  const { dir, check } = await prepared();
  await chmod(join(dir, 'n1.key'), 0o644);
  await expect(check()).rejects.toThrow(/n1\.key.*chmod o-rwx/);
  for (const name of ['n1.key', 'keyring']) await chmod(join(dir, name), 0o440);
  expect(await check()).toEqual({ nodeId: 'n1' });
});
