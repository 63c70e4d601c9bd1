import { resolve } from 'node:path';
import { type Lock, LockedError } from '../files.js';
import { kernelLock } from './kernel-lock.js';
import { createLockFile, holderOf, requireFreeLockFile } from './lock-file.js';

/*
 * The kernel's lock on the directory excludes all processes of this machine, in any container. Its
 * owner then leaves a lock file, for those that cannot see that lock: other machines on a network
 * file system, and releases up to 0.5.0.
 */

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
  return { release: () => (releasing ??= file.release().finally(() => lock.release())) };
}

/** See {@link Files.requireUnlocked}. */
export async function requireUnlocked(directory: string): Promise<void> {
  const path = resolve(directory);
  if (await kernelLock().isTaken(path)) throw new LockedError(path, await holderOf(path));
  await requireFreeLockFile(path);
}
