import { dirname, resolve } from 'node:path';
import { type Lock, LockedError } from '../files.js';
import { kernelLock } from './kernel-lock.js';
import { createLockFile, hasFlock, holderOf, requireFreeLockFile } from './lock-file.js';

/*
 * The kernel's lock on the directory excludes all processes of this machine, in any container. Its
 * owner then leaves a lock file, for those that cannot see that lock: other machines on a network
 * file system, and releases up to 0.5.0.
 */

/** The directories whose kernel lock this process keeps. */
const held = new Set<string>();

/** See {@link Files.lock}. */
export async function lockDirectory(directory: string): Promise<Lock> {
  const path = resolve(directory);
  const lock = await kernelLock().take(path);
  if (lock === undefined) throw new LockedError(path, await holderOf(path));
  const file = await createLockFile(path).catch(async (error: unknown) => {
    await lock.release();
    throw error;
  });
  let releasing: Promise<void> | undefined;
  // A node may lock 50,000 logs inside of its directory. The file's flock is enough for those, and
  // takes one descriptor instead of two.
  if (hasFlock && isInsideHeld(path)) {
    await lock.release();
    return { release: () => (releasing ??= file.release()) };
  }
  held.add(path);
  const release = async (): Promise<void> => {
    held.delete(path);
    await file.release().finally(() => lock.release());
  };
  return { release: () => (releasing ??= release()) };
}

function isInsideHeld(path: string): boolean {
  const parent = dirname(path);
  return parent !== path && (held.has(parent) || isInsideHeld(parent));
}

/** See {@link Files.requireUnlocked}. */
export async function requireUnlocked(directory: string): Promise<void> {
  const path = resolve(directory);
  if (await kernelLock().isTaken(path)) throw new LockedError(path, await holderOf(path));
  await requireFreeLockFile(path);
}
