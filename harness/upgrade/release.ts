import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { connectSdk, type SdkConnection } from '../cluster/sdk.js';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../..', import.meta.url));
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

/** The highest protocol number of a runnable release. */
export async function protocolOf(release: string): Promise<number> {
  const { peerProtocol } = await import(pathToFileURL(join(release, 'packages/api/dist/index.js')).href);
  return peerProtocol.max;
}

/** Connects the SDK of a runnable release to all nodes of a cluster. */
export function connectRelease(release: string, cluster: ProcessCluster): Promise<SdkConnection> {
  return connectSdk(pathToFileURL(join(release, 'apps/client/dist/index.js')).href, cluster, { deadlineMs: 60_000 });
}

/** Where this source tree is, which is built already. */
export const currentRelease: string = dirname(join(root, 'package.json'));
