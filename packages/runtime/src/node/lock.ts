import { randomUUID } from 'node:crypto';
import { type FileHandle, link, open, readdir, readFile, stat, unlink } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { hasErrorCode, type Lock, LockedError } from '../files.js';
import { bindLivenessPort, isPortFree } from './liveness-port.js';

/*
 * Node has no flock(2), so the lock is a file that names its holder: the boot id of the machine,
 * the process id, and the start time of the process. Without /proc, a port that the process keeps
 * bound replaces the start time. A process that has ended holds no lock, even if its id was reused.
 *
 * It also names its directory, by device and inode. So a copy or a snapshot of the directory is
 * free, although the holder still runs. A second mount of one directory can look like a snapshot,
 * so a contender also checks that its new file does not appear under the holder's path.
 *
 * The file is called LOCK-<generation>, and the highest generation counts. A contender takes over
 * by creating the next generation with link(2), which only one of several contenders can do. The
 * generation never decreases (a release marks the file and keeps it), so a contender with an old
 * view cannot revive an old generation.
 *
 * Limits: it does not detect holders on another machine (a network file system), or in another
 * container, whose process ids are not visible.
 */

interface Holder {
  /** Empty without /proc. */
  readonly boot: string;
  readonly pid: number;
  /** In clock ticks since boot. Empty without /proc. */
  readonly started: string;
  /** Only without /proc, and not from releases up to 0.3.0. */
  readonly port: number | undefined;
}

/** The content of a lock file. */
interface Claim extends Holder {
  /** From {@link idOf}. Missing from releases up to 0.4.0. */
  readonly directory: string | undefined;
  /** Of the directory, as the holder has named it. */
  readonly path: string | undefined;
}

/** This process as a holder. It may lock thousands of directories. */
let thisProcess: Holder | undefined;
let livenessPort: Promise<number | undefined> | undefined;

const released = 'released\n';
const tookItJustNow = 'another owner that has just locked it';

/** See {@link Files.lock}. */
export async function lockDirectory(directory: string): Promise<Lock> {
  const wanted = resolve(directory);
  const newest = newestGeneration(await readdir(wanted));
  const isCopy = newest > 0 && (await refuseIfHeld(wanted, newest)) === 'copied';
  const generation = newest + 1;
  const path = lockPath(wanted, generation);
  thisProcess ??= await describeThisProcess();
  const claim: Claim = { ...thisProcess, directory: await idOf(wanted), path: wanted };
  const draft = `${path}.${randomUUID()}.new`;
  const file = await open(draft, 'wx');
  try {
    if (isCopy) await refuseIfHeld(wanted, newest, basename(draft));
    // Synced before it gets its final name, so that a power failure never leaves an unreadable
    // lock.
    await file.writeFile(`${JSON.stringify(claim)}\n`);
    await file.datasync();
    await link(draft, path);
  } catch (error) {
    await file.close().catch(() => {});
    // Another process was faster, or has removed this draft.
    if (hasErrorCode(error, 'EEXIST', 'ENOENT')) throw new LockedError(wanted, tookItJustNow);
    throw error;
  } finally {
    await sweep(draft);
  }
  const lock = new HeldLock(file);
  try {
    // Otherwise this process has looked while another was between two generations.
    const names = await readdir(wanted);
    if (newestGeneration(names) === generation) {
      await sweepOlder(wanted, names, generation);
      return lock;
    }
    await sweep(path);
    throw new LockedError(wanted, tookItJustNow);
  } catch (error) {
    // The lock belongs to this process, which cannot use it. Report the first error.
    await lock.release().catch(() => {});
    throw error;
  }
}

/** See {@link Files.requireUnlocked}. */
export async function requireUnlocked(directory: string): Promise<void> {
  const wanted = resolve(directory);
  const newest = newestGeneration(await readdir(wanted));
  if (newest > 0) await refuseIfHeld(wanted, newest);
}

/**
 * The file stays open as long as the lock is held, so that the lock can be released when no
 * descriptors are left, or when the directory has moved. It is overwritten in place, so that this
 * works on a full disk, too.
 */
class HeldLock implements Lock {
  /**
   * Node closes an unreferenced handle and emits a warning. This reference keeps the handle open if
   * the owner drops its lock.
   */
  static readonly #open = new Set<FileHandle>();
  readonly #file: FileHandle;
  #releasing: Promise<void> | undefined;

  constructor(file: FileHandle) {
    this.#file = file;
    HeldLock.#open.add(file);
  }

  release(): Promise<void> {
    this.#releasing ??= this.#release().catch((error: unknown) => {
      // The caller may try again.
      this.#releasing = undefined;
      throw error;
    });
    return this.#releasing;
  }

  async #release(): Promise<void> {
    await this.#file.write(released, 0);
    await this.#file.truncate(released.length);
    await this.#file.datasync();
    HeldLock.#open.delete(this.#file);
    // The lock is free even if closing the descriptor fails.
    await this.#file.close().catch(() => {});
  }
}

const lockName = /^LOCK-(\d{1,15})$/;
const draftName = /^LOCK-(\d{1,15})\..*\.new$/;
const lockPath = (directory: string, generation: number): string => join(directory, `LOCK-${generation}`);

function newestGeneration(names: readonly string[]): number {
  let newest = 0;
  for (const name of names) newest = Math.max(newest, generationOf(name, lockName) ?? 0);
  return newest;
}

function generationOf(name: string, pattern: RegExp): number | undefined {
  const digits = pattern.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/**
 * Removes old locks and drafts. A draft belongs to a process that was killed, or that has lost the
 * race.
 */
async function sweepOlder(directory: string, names: readonly string[], generation: number): Promise<void> {
  for (const name of names) {
    const isOlderLock = (generationOf(name, lockName) ?? generation) < generation;
    const isOldDraft = (generationOf(name, draftName) ?? generation + 1) <= generation;
    if (isOlderLock || isOldDraft) await sweep(join(directory, name));
  }
}

/**
 * Removes an obsolete file. Other processes remove the same files, and the next owner removes one
 * that remains.
 */
async function sweep(path: string): Promise<void> {
  await unlink(path).catch(() => {});
}

/** @param probe the name of a file that this process has just created in the directory */
async function refuseIfHeld(directory: string, generation: number, probe?: string): Promise<'free' | 'copied'> {
  const path = lockPath(directory, generation);
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) throw new LockedError(directory, tookItJustNow);
    throw error;
  }
  // A longer old content may follow the new one.
  if (text.startsWith(released)) return 'free';
  const holder = parseClaim(text);
  if (holder === undefined) {
    throw new LockedError(
      directory,
      `an unknown process (${path} is damaged; if nothing uses the directory, remove that file)`,
    );
  }
  const state = await stateOf(holder);
  if (state === 'ended') return 'free';
  if (await isCopied(holder, directory, probe)) return 'copied';
  const advice = state === 'alive' ? '' : ` (if another program has that id now, remove ${path})`;
  throw new LockedError(directory, `process ${holder.pid}${advice}`);
}

async function describeThisProcess(): Promise<Holder> {
  const started = (await startOf(process.pid)) ?? '';
  if (started === '') livenessPort ??= bindLivenessPort();
  return { boot: await bootId(), pid: process.pid, started, port: await livenessPort };
}

/** Whether a lock file was copied to this directory from another one. */
async function isCopied(claim: Claim, directory: string, probe: string | undefined): Promise<boolean> {
  if (claim.directory === undefined || claim.directory === (await idOf(directory))) return false;
  if (probe === undefined || claim.path === undefined) return true;
  // The holder's directory may be gone, or hidden from this user.
  return (await stat(join(claim.path, probe)).catch(() => undefined)) === undefined;
}

/** It does not change while a file in the directory is open, even if the directory moves. */
async function idOf(directory: string): Promise<string> {
  const { dev, ino } = await stat(directory, { bigint: true });
  return `${dev}:${ino}`;
}

function parseClaim(text: string): Claim | undefined {
  try {
    const { boot, pid, started, port, directory, path } = JSON.parse(text) as Record<string, unknown>;
    const isHolder = typeof boot === 'string' && typeof started === 'string' && Number.isInteger(pid);
    const isPort = typeof port === 'number' && Number.isInteger(port) && port > 0 && port < 2 ** 16;
    if (!isHolder) return undefined;
    const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);
    const holder = { boot, pid: pid as number, started, port: isPort ? port : undefined };
    return { ...holder, directory: textOf(directory), path: textOf(path) };
  } catch {
    return undefined;
  }
}

/** A holder has ended only if there is proof. Either process may lack /proc, or a part of it. */
async function stateOf(holder: Holder): Promise<'alive' | 'probably alive' | 'ended'> {
  const boot = await bootId();
  if (boot !== '' && holder.boot !== '' && boot !== holder.boot) return 'ended';
  const started = await startOf(holder.pid);
  if (started !== undefined && holder.started !== '') return started === holder.started ? 'alive' : 'ended';
  if (!answersSignals(holder.pid)) return 'ended';
  return holder.port !== undefined && (await isPortFree(holder.port)) ? 'ended' : 'probably alive';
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
