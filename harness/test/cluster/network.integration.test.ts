import { execFile } from 'node:child_process';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { whyNotIsolated } from '../../cluster/isolation.js';

const whyNot = await whyNotIsolated();

it.skipIf(whyNot !== undefined)('drops packets in one direction until the network is healed', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-network-'));
  try {
    const program = fileURLToPath(new URL('network-program.ts', import.meta.url));
    const node = [process.execPath, '--conditions=@commitlog/source', '--import', 'tsx', program, dir];
    const { stdout } = await promisify(execFile)('unshare', ['--net', '--mount', ...node], { timeout: 120_000 });
    const all = ['a to b', 'a to client', 'b to a', 'client to a'];
    expect(JSON.parse(stdout)).toEqual({
      before: all,
      whileCut: ['a to client', 'b to a', 'client to a'],
      withoutAnswers: ['a to b', 'b to a', 'client to a'],
      healed: all,
    });
    // A file can only be removed once nothing is mounted on it.
    expect(await readdir(dir)).toEqual(['a', 'b']);
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
});
