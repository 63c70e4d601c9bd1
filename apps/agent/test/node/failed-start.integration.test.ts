import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DataDirectory } from '@commitlog/cluster';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createAgent } from '../../src/index.js';

it('starts again in the same process after it could not save its identity', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-start-'));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0' };
  const settings = { 'node-id': 'n1', 'data-dir': dir, insecure: true, bootstrap: true, 'log-level': 'error' } as const;
  const change = vi.spyOn(DataDirectory.prototype, 'change').mockRejectedValueOnce(new Error('the disk failed'));
  onTestFinished(() => change.mockRestore());
  await expect(createAgent({ ...settings, ...addresses }).start()).rejects.toThrow('the disk failed');

  const agent = createAgent({ ...settings, ...addresses });
  onTestFinished(() => agent.stop());
  await agent.start();

  await expect.poll(() => agent.node.log.member.isLeader).toBe(true);
});
