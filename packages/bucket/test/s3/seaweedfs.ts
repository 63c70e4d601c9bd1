/** Installs SeaweedFS once, next to the tools of the harness, which a package cannot import. */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** 4.16 has a race in conditional writes: https://github.com/seaweedfs/seaweedfs/issues/8800 */
const version = '4.18';
const tools = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'commitlog', 'tools');
const directory = join(tools, `seaweedfs-${version}`);
const program = join(directory, 'bin', 'weed');

/** Whether the server is installed, or `micromamba` is there to install it. */
export function canStartS3Server(): boolean {
  return existsSync(program) || spawnSync('micromamba', ['--version']).status === 0;
}

/** @returns the path of the program `weed` */
export async function installSeaweedFs(): Promise<string> {
  if (existsSync(program)) return program;
  console.error(`installing SeaweedFS ${version} with micromamba, once, into ${directory}`);
  await mkdir(tools, { recursive: true });
  const draft = await mkdtemp(`${directory}.`);
  try {
    const prefix = join(draft, 'prefix');
    const args = [
      'create',
      '-y',
      '-q',
      '-p',
      prefix,
      '--override-channels',
      '-c',
      'conda-forge',
      `seaweedfs=${version}`,
    ];
    await promisify(execFile)('micromamba', args, { timeout: 280_000 });
    await rename(prefix, directory).catch((error: unknown) => {
      // Another process may have been faster.
      if (!existsSync(program)) throw error;
    });
    return program;
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}
