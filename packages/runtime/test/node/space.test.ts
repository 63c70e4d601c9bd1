import { expect, test, vi } from 'vitest';
import { nodeFiles } from '../../src/node/index.js';

// As on Docker Desktop's mounts, where the preferred size of a transfer is 256 blocks.
vi.mock('node:fs/promises', async (original) => ({
  ...(await original()),
  statfs: async () => ({ bsize: 1_048_576, frsize: 4096, blocks: 1000, bfree: 300, bavail: 200 }),
}));

test('measures a disk in its blocks, not in its preferred size of a transfer', async () => {
  expect(await nodeFiles.space!('/data')).toEqual({ usedBytes: 700 * 4096, freeBytes: 200 * 4096 });
});
