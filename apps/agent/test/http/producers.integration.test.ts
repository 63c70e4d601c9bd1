import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TokenKeys, Tokens } from '@commitlog/auth';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { createAgent } from '../../src/index.js';

it('a client continues its producers with a new token, and not those of other subjects', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-producers-'));
  const keyFile = join(dir, 'tokens.keyring');
  await writeFile(keyFile, `${'5a'.repeat(32)}\n`, { mode: 0o600 });
  const settings = {
    ...{ 'node-id': 'n1', 'data-dir': join(dir, 'n1'), bootstrap: true, insecure: true, 'target-voters': 1 },
    ...{ listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'http.addr': '127.0.0.1:0', 'gossip.profile': 'local' },
    'http.token-keys': keyFile,
  } as const;
  const agent = createAgent(settings, { logger: { debug() {}, info() {}, warn() {}, error: console.error } });
  onTestFinished(async () => {
    await agent.stop();
    await rm(dir, { recursive: true });
  });
  await agent.start();
  const keys = await TokenKeys.open(keyFile, { files, clock, onRefused: () => {} });
  const tokens = new Tokens({ cluster: 'commitlog' }, { clock, random, keys });

  /** Sends a request with a new token. */
  const post = async (subject: string, epoch: number, sequence: number): Promise<number> => {
    const { token } = await tokens.create({ subject, ttlMs: 60_000 });
    const headers = {
      ...{ authorization: `Bearer ${token}`, 'content-type': 'text/plain' },
      ...{ 'producer-id': 'browser', 'producer-epoch': `${epoch}`, 'producer-seq': `${sequence}` },
    };
    return (await fetch(`${agent.httpUrl}/streams/chat`, { method: 'POST', headers, body: subject })).status;
  };
  await fetch(`${agent.httpUrl}/streams/chat`, { method: 'PUT', headers: { 'content-type': 'text/plain' } });
  expect(await post('alice', 0, 0)).toBe(200);
  expect(await post('eve', 7, 0)).toBe(200);
  expect(await post('alice', 0, 1)).toBe(200);
  // A repeated request is stored once.
  expect(await post('alice', 0, 1)).toBe(204);
  expect(await post('alice', 1, 0)).toBe(200);
  expect(await post('alice', 0, 2)).toBe(403);
  expect(await (await fetch(`${agent.httpUrl}/streams/chat`)).text()).toBe('aliceevealicealice');
});
