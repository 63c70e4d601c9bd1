import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../../../..', import.meta.url));
const cacheDirectory = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'commitlog', 'releases');

/**
 * Makes a released commit runnable, once: its files, dependencies and bundles, in a cache directory
 * outside the source tree.
 *
 * @returns the directory
 * @throws Error when the clone lacks the commit
 */
export async function runnableRelease(commit: string): Promise<string> {
  const hash = await fullHashOf(commit);
  const directory = join(cacheDirectory, hash);
  if (existsSync(directory)) return directory;
  const draft = `${directory}.${process.pid}`;
  try {
    await mkdir(draft, { recursive: true });
    const archive = join(draft, 'release.tar');
    await run('git', ['archive', '--output', archive, hash], { cwd: root });
    await run('tar', ['-xf', archive, '-C', draft]);
    await rm(archive);
    for (const script of ['setup', 'bundle']) await run('npm', ['run', '-s', script], { cwd: draft });
    // Another run may have been faster.
    await rename(draft, directory).catch((error: unknown) => {
      if (!existsSync(directory)) throw error;
    });
    return directory;
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

async function fullHashOf(commit: string): Promise<string> {
  try {
    const { stdout } = await run('git', ['rev-parse', '--verify', '--quiet', `${commit}^{commit}`], { cwd: root });
    return stdout.trim();
  } catch (cause) {
    const message = `this clone has no commit ${commit}, which scripts/released.json lists: fetch the whole history with \`git fetch --unshallow\``;
    throw new Error(message, { cause });
  }
}

/** The agent of a runnable release. */
export const programOf = (release: string): readonly string[] => [join(release, 'apps/agent/dist/main.js')];

/** Where this source tree is, which is built already. */
export const currentRelease: string = dirname(join(root, 'package.json'));
