/** Installs the S3 servers once, next to the harness's tools, which a package cannot import. */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const tools = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'commitlog', 'tools');

/** Packages of conda-forge. */
const packages = {
  // 4.16 has a race in conditional writes: https://github.com/seaweedfs/seaweedfs/issues/8800
  SeaweedFS: { name: 'seaweedfs', version: '4.18', command: 'weed' },
  MinIO: { name: 'minio-server', version: '2025.01.20.14.49.07', command: 'minio' },
} as const;

export type S3Product = keyof typeof packages;

/** Whether the server is installed, or `micromamba` is there to install it. */
export function canStartS3Server(product: S3Product = 'SeaweedFS'): boolean {
  return existsSync(pathsOf(product).program) || spawnSync('micromamba', ['--version']).status === 0;
}

/** @returns the path of the program */
export async function installS3Server(product: S3Product = 'SeaweedFS'): Promise<string> {
  const { name, version } = packages[product];
  const { directory, program } = pathsOf(product);
  if (existsSync(program)) return program;
  console.error(`installing ${product} ${version} with micromamba, once, into ${directory}`);
  await mkdir(tools, { recursive: true });
  const draft = await mkdtemp(`${directory}.`);
  try {
    const prefix = join(draft, 'prefix');
    const args = ['create', '-y', '-q', '-p', prefix, '--override-channels', '-c', 'conda-forge', `${name}=${version}`];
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

function pathsOf(product: S3Product): { readonly directory: string; readonly program: string } {
  const { name, version, command } = packages[product];
  const directory = join(tools, `${name}-${version}`);
  return { directory, program: join(directory, 'bin', command) };
}
