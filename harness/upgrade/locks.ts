import { rejects } from 'node:assert';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Files } from '@commitlog/runtime';
import { nodeFiles } from '@commitlog/runtime/node';

/** Checks that a release and this source tree keep each other out of a new directory. */
export async function checkLocks(release: string, dir: string): Promise<void> {
  const url = pathToFileURL(join(release, 'packages/runtime/dist/node/index.js')).href;
  const older: Files = (await import(url)).nodeFiles;
  await mkdir(dir);
  for (const owner of [older, nodeFiles, older]) {
    const lock = await owner.lock(dir);
    await rejects((owner === older ? nodeFiles : older).lock(dir), { code: 'LOCKED' });
    await lock.release();
  }
}
