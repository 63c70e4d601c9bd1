import { execFile } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { promisify } from 'node:util';

/** The ids of processes whose command line names a file in a directory. */
export async function processesOf(dir: string): Promise<number[]> {
  return (await processes()).filter((line) => line.includes(dir)).map((line) => Number.parseInt(line, 10));
}

/** The id and the command line of each process. macOS has no /proc, and Linux may have no `ps`. */
async function processes(): Promise<string[]> {
  if (process.platform !== 'linux')
    return (await promisify(execFile)('ps', ['-Aww', '-o', 'pid,args'])).stdout.split('\n');
  const ids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  return await Promise.all(
    ids.map(async (id) => `${id} ${await readFile(`/proc/${id}/cmdline`, 'utf8').catch(() => '')}`),
  );
}

export function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
