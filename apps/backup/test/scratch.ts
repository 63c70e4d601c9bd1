import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

/** An empty directory, which is removed when the test ends. */
export async function scratch(): Promise<{ readonly dir: string }> {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-backup-test-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  return { dir };
}
