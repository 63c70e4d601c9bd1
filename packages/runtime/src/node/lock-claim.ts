import { readFile, stat } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { hasErrorCode } from '../files.js';
import { idOf } from './kernel-lock.js';

/**
 * The content of a lock file. Releases up to 0.5.0 have no other lock, so it says enough to tell
 * whether its process still runs, and whether the file was copied from another directory.
 */
export interface Claim {
  /** The id of the machine's boot. Empty without /proc. */
  readonly boot: string;
  readonly pid: number;
  /** In clock ticks since boot, because process ids are reused. Empty without /proc. */
  readonly started: string;
  /** From {@link idOf}. Missing from files stored by releases up to 0.4.0. */
  readonly directory: string | undefined;
  /** Of the directory, as the holder has named it. */
  readonly path: string | undefined;
  /** Missing from releases up to 0.5.0. */
  readonly host: string | undefined;
  /** If true, the kernel knows whether the holder runs. */
  readonly hasKernelLock: boolean;
}

/** A process may lock thousands of directories. */
let thisProcess: Pick<Claim, 'boot' | 'pid' | 'started'> | undefined;

export async function claimOfThisProcess(path: string): Promise<Claim> {
  thisProcess ??= { boot: await bootId(), pid: process.pid, started: (await startOf(process.pid)) ?? '' };
  return { ...thisProcess, directory: await idOf(path), path, host: hostname(), hasKernelLock: true };
}

/** Returns `undefined` for a file that is released or damaged. */
export function parseClaim(text: string): Claim | undefined {
  try {
    const { boot, pid, started, directory, path, host, hasKernelLock } = JSON.parse(text) as Record<string, unknown>;
    if (typeof boot !== 'string' || typeof started !== 'string' || !Number.isInteger(pid)) return undefined;
    const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);
    const place = { directory: textOf(directory), path: textOf(path), host: textOf(host) };
    return { boot, pid: pid as number, started, ...place, hasKernelLock: hasKernelLock === true };
  } catch {
    return undefined;
  }
}

/** The holder in words. A container has its own host name, and its own process ids. */
export function nameOf(claim: Claim | undefined): string {
  if (claim === undefined) return 'another process';
  const { pid, host = hostname() } = claim;
  return host === hostname() ? `process ${pid}` : `process ${pid} on ${host}`;
}

/** A holder has ended only if there is proof. Either process may lack /proc, or a part of it. */
export async function stateOf(holder: Claim): Promise<'alive' | 'probably alive' | 'ended'> {
  const boot = await bootId();
  if (boot !== '' && holder.boot !== '' && boot !== holder.boot) return 'ended';
  const started = await startOf(holder.pid);
  if (started !== undefined && holder.started !== '') return started === holder.started ? 'alive' : 'ended';
  return answersSignals(holder.pid) ? 'probably alive' : 'ended';
}

/**
 * Whether a lock file was copied to this directory from another one. A second mount of one
 * directory can look like a copy, but then a new file also appears under the holder's path.
 *
 * @param probe the name of a file that this process has just created in the directory
 */
export async function isCopied(claim: Claim, directory: string, probe: string | undefined): Promise<boolean> {
  if (claim.directory === undefined || claim.directory === (await idOf(directory))) return false;
  if (probe === undefined || claim.path === undefined) return true;
  // The holder's directory may be gone, or hidden from this user.
  return (await stat(join(claim.path, probe)).catch(() => undefined)) === undefined;
}

/** Whether a process has this id, even one that /proc does not show. */
function answersSignals(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return hasErrorCode(error, 'EPERM');
  }
}

/** The id of the current boot; empty if the system has none. */
async function bootId(): Promise<string> {
  return (await readFileIfThere('/proc/sys/kernel/random/boot_id')).trim();
}

/**
 * The start time of a process. Empty for a zombie, undefined for a process that /proc does not
 * show.
 */
async function startOf(pid: number): Promise<string | undefined> {
  const line = await readFileIfThere(`/proc/${pid}/stat`);
  if (line === '') return undefined;
  // The second field is the program's name in parentheses, which may contain spaces and parentheses
  // (proc(5)).
  const [state, ...rest] = line.slice(line.lastIndexOf(')') + 2).split(' ');
  const isDead = state === 'Z' || state === 'X';
  return isDead ? '' : (rest[18] ?? '');
}

async function readFileIfThere(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT', 'ESRCH')) return '';
    throw error;
  }
}
