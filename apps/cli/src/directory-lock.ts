import { LogError } from '@commitlog/log';
import { hasErrorCode, type Lock, LockedError, sleep } from '@commitlog/runtime';
import { makeDirectory, unwritable } from './small-file.js';
import type { World } from './world.js';

export interface LockSettings {
  readonly dir: string;
  /** How long to wait for another command that has the lock. */
  readonly waitMs: number;
  /** Whether to continue without the lock on a file system without hard links. Default: false. */
  readonly isOptional?: boolean;
}

type Components = Pick<World, 'files' | 'clock'>;

const retryMs = 20;
/** Errors of link(2) on file systems without hard links, such as vfat and some shared mounts. */
const noHardLinks = ['EPERM', 'ENOTSUP', 'ENOSYS'];

/**
 * Creates a directory if needed, and runs a change while no other command on this machine does.
 *
 * @throws LogError `locked`, as for the directory of a log; CommandError `unwritable-file`
 */
export async function whileLocked<T>(settings: LockSettings, world: Components, change: () => Promise<T>): Promise<T> {
  await makeDirectory(settings.dir, world);
  const lock = await takeLock(settings, world);
  try {
    return await change();
  } finally {
    // The lock also ends with this process.
    await lock?.release().catch(() => {});
  }
}

async function takeLock(
  { dir, waitMs, isOptional }: LockSettings,
  { files, clock }: Components,
): Promise<Lock | undefined> {
  const endMs = clock.monotonicMs() + waitMs;
  for (;;) {
    try {
      return await files.lock(dir);
    } catch (error) {
      if (isOptional && hasErrorCode(error, ...noHardLinks)) return undefined;
      if (!(error instanceof LockedError)) throw unwritable(error, dir);
      if (clock.monotonicMs() >= endMs) throw new LogError('locked', error.message, { path: dir });
    }
    await sleep(retryMs, clock);
  }
}
