import { chown, mkdtempDisposable, readdir, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeBatch } from '@commitlog/record';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { openLog } from '../src/index.js';

it.runIf(process.geteuid?.() === 0)("files that root adds to another user's log belong to that user", async () => {
  await using temporary = await mkdtempDisposable(join(tmpdir(), 'commitlog-owner-'));
  const dir = temporary.path;
  const open = () => openLog({ dir, segmentBytes: 65_536 }, { files: nodeFiles, clock: nodeClock });
  await (await open()).close();
  const before = await readdir(dir);
  for (const name of before) await chown(join(dir, name), 1234, 5678);

  const log = await open();
  for (let count = 0; count < 4; count++) await log.append(encodeBatch([{ value: Buffer.alloc(40_000) }]));
  await log.close();
  // The next owner replaces the lock file without reading it.
  const names = (await readdir(dir)).filter((name) => !name.startsWith('LOCK-'));
  expect(names.length).toBeGreaterThan(before.length);
  for (const name of names) {
    const { uid, gid, mode } = await stat(join(dir, name));
    expect([name, uid, gid, mode & 0o777]).toEqual([name, 1234, 5678, 0o600]);
  }
});
