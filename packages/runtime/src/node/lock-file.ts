import { randomUUID } from 'node:crypto';
import { type FileHandle, link, open, readdir, readFile, stat, unlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { hasErrorCode, type Lock, LockedError } from '../files.js';
import { isLocked, tryLock, unlock } from './flock.js';
import { claimOfThisProcess, isCopied, nameOf, parseClaim, stateOf } from './lock-claim.js';

/*
 * The file LOCK-<generation> names the owner of a directory, and the highest generation counts. A
 * contender takes over by creating the next generation with link(2), which only one of several
 * contenders can do. The generation never decreases (a release marks the file and keeps it), so a
 * contender with an old view cannot revive an old generation.
 *
 * The owner keeps an flock on the file, because NFS tells other machines about the locks of files,
 * but not about those of directories. Releases up to 0.5.0 know no flock: they look for the process
 * that the file names, and we look for theirs.
 */

export const hasFlock: boolean = process.platform !== 'win32';
const released = 'released\n';
const tookItJustNow = 'another owner that has just locked it';

/**
 * Creates the next generation. Call this with the kernel's lock on the directory, and release the
 * result at most once.
 *
 * @throws LockedError if the newest generation has an owner
 */
export async function createLockFile(directory: string): Promise<Lock> {
  const newest = newestGeneration(await readdir(directory));
  const isCopy = (await refuseIfHeld(directory, newest)) === 'copied';
  const generation = newest + 1;
  const path = lockPath(directory, generation);
  const draft = `${path}.${randomUUID()}.new`;
  let file: LockFile | undefined;
  try {
    try {
      file = await LockFile.write(directory, draft, 'wx');
    } catch (error) {
      if (isCopy || !hasErrorCode(error, 'ENOSPC', 'EDQUOT')) throw error;
      // Overwriting the previous file needs no space. If that fails, the cause is the full disk.
      file = await LockFile.write(directory, lockPath(directory, newest), 'r+').catch(() => {
        throw error;
      });
    }
    if (isCopy) await refuseIfHeld(directory, newest, basename(draft));
    await link(file.firstPath, path);
    const names = await readdir(directory);
    if (newestGeneration(names) === generation) {
      await sweepOlder(directory, names, generation);
      return file;
    }
    // This process has looked while another was between two generations.
    await sweep(path);
    throw new LockedError(directory, tookItJustNow);
  } catch (error) {
    await file?.release();
    await sweep(draft);
    // Another process was faster, or has removed this draft.
    throw hasErrorCode(error, 'EEXIST', 'ENOENT') ? new LockedError(directory, tookItJustNow) : error;
  }
}

/** @throws LockedError if the newest generation has an owner */
export async function requireFreeLockFile(directory: string): Promise<void> {
  await refuseIfHeld(directory, newestGeneration(await readdir(directory)));
}

/** Names the owner of a locked directory, for an error message. */
export async function holderOf(directory: string): Promise<string> {
  const path = lockPath(directory, newestGeneration(await readdir(directory)));
  // The owner may not have written its file yet.
  return nameOf(parseClaim(await readFile(path, 'utf8').catch(() => '')));
}

/** A lock file of this process. */
class LockFile implements Lock {
  /** Node.js closes a handle without references, but a lock lasts even if its owner drops it. */
  static readonly #open = new Set<FileHandle>();
  /** Its path before it gets the name of its generation. */
  readonly firstPath: string;
  readonly #handle: FileHandle;

  private constructor(path: string, handle: FileHandle) {
    this.firstPath = path;
    this.#handle = handle;
    LockFile.#open.add(handle);
  }

  static async write(directory: string, path: string, flags: 'wx' | 'r+'): Promise<LockFile> {
    const claim = `${JSON.stringify(await claimOfThisProcess(directory))}\n`;
    const handle = await open(path, flags, 0o600);
    try {
      if (hasFlock && !(await tryLock(handle))) throw new LockedError(directory, tookItJustNow);
      if (flags === 'wx') await giveToOwnerOf(directory, handle);
      await handle.writeFile(claim);
      await handle.truncate(Buffer.byteLength(claim));
      // Older releases refuse a file that a power failure has left unreadable.
      await handle.datasync();
      return new LockFile(path, handle);
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  /** Needs no free descriptor and no disk space, and works if the directory has moved. */
  async release(): Promise<void> {
    const handle = this.#handle;
    try {
      await handle.write(released, 0);
      await handle.truncate(released.length);
    } catch {
      // Only releases up to 0.5.0 need the mark. Without it, they wait until this process ends.
    }
    if (hasFlock) unlock(handle);
    LockFile.#open.delete(handle);
    // The lock is free even if closing reports the failed write again.
    await handle.close().catch(() => {});
  }
}

/**
 * The file is private. If root kept it, the directory's owner could not see its flock, and releases
 * up to 0.5.0 would not start.
 */
async function giveToOwnerOf(directory: string, file: FileHandle): Promise<void> {
  if (process.geteuid?.() !== 0) return;
  const { uid, gid } = await stat(directory);
  // Some file systems have no owners, and a container's root may lack the capability.
  await file.chown(uid, gid).catch(() => {});
}

/** @param probe the name of a file that this process has just created in the directory */
async function refuseIfHeld(directory: string, generation: number, probe?: string): Promise<'free' | 'copied'> {
  if (generation === 0) return 'free';
  const path = lockPath(directory, generation);
  await using file = await open(path, 'r').catch((error: unknown): undefined => {
    if (hasErrorCode(error, 'ENOENT')) throw new LockedError(directory, tookItJustNow);
    // Several users may share a directory. The kernel's lock on it has shown that none is at work.
    if (!hasErrorCode(error, 'EACCES')) throw error;
  });
  if (file === undefined) return 'free';
  if (hasFlock && isLocked(file)) throw new LockedError(directory, await holderOf(directory));
  const claim = parseClaim(await file.readFile('utf8'));
  if (claim === undefined || claim.hasKernelLock) return 'free';
  const state = await stateOf(claim);
  if (state === 'ended') return 'free';
  if (await isCopied(claim, directory, probe)) return 'copied';
  const advice = state === 'alive' ? '' : ` (if another program has that id now, remove ${path})`;
  throw new LockedError(directory, `${nameOf(claim)}${advice}`);
}

const lockName = /^LOCK-(\d{1,15})$/;
const draftName = /^LOCK-(\d{1,15})\..*\.new$/;
const lockPath = (directory: string, generation: number): string => join(directory, `LOCK-${generation}`);

/** Returns 0 if there is no lock file. */
function newestGeneration(names: readonly string[]): number {
  let newest = 0;
  for (const name of names) newest = Math.max(newest, generationOf(name, lockName) ?? 0);
  return newest;
}

function generationOf(name: string, pattern: RegExp): number | undefined {
  const digits = pattern.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** Removes old locks, and the drafts of this process and of those that were killed or have lost. */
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
