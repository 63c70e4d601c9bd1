import type { FileHandle } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { getSystemErrorMessage, getSystemErrorName } from 'node:util';
import { loadFfi } from './ffi.js';

/*
 * flock(2), which `node:fs` lacks, from the C library that Node.js runs on. The lock belongs to one
 * open file. So, unlike a lock of fcntl(2), it also excludes a second owner in the same process,
 * and it is not lost when that process opens and closes the file again, for example to copy it.
 */

/** From `sys/file.h`. They are the same on Linux and macOS. */
const operations = { shared: 1, exclusive: 2, nonBlocking: 4, unlock: 8 } as const;

/** Together, how long a shared lock may last before it counts as an owner. */
const attemptsMax = 500;
const retryMs = 10;

/** Returns 0, or `errno`. */
type Flock = (descriptor: number, operation: number) => number;

/** Loaded for the first lock, because most programs with this module take none. */
let flock: Flock | undefined;

/** Locks a file or a directory. Returns false if another owner has locked it. */
export async function tryLock(file: FileHandle): Promise<boolean> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    if (call(file, operations.exclusive)) return true;
    if (isLocked(file)) return false;
    // Another process is inside of `isLocked`, which holds a shared lock for a moment.
    await setTimeout(retryMs);
  }
  return false;
}

/** Whether an owner has locked a file or a directory. Needs no permission to write. */
export function isLocked(file: FileHandle): boolean {
  if (!call(file, operations.shared)) return true;
  unlock(file);
  return false;
}

/** Closing is not enough while a child process that is starting has a copy of the descriptor. */
export function unlock(file: FileHandle): void {
  call(file, operations.unlock);
}

function call(file: FileHandle, operation: number): boolean {
  flock ??= loadFlock();
  const errno = flock(file.fd, operation | operations.nonBlocking);
  if (errno === 0) return true;
  const code = getSystemErrorName(-errno);
  if (code === 'EAGAIN') return false;
  const problem = `the file system refuses a lock (flock: ${getSystemErrorMessage(-errno)})`;
  throw Object.assign(new Error(`${problem}: use one that supports locks`), { code, syscall: 'flock' });
}

function loadFlock(): Flock {
  const ffi = loadFfi();
  if (ffi === undefined) {
    throw new Error(
      'locking a directory needs the module node:ffi: use a Node.js that has it, without --no-experimental-ffi',
    );
  }
  const { dlopen, getInt32 } = ffi;
  const { lib } = dlopen(null);
  const native = lib.getFunction('flock', { arguments: ['i32', 'i32'], return: 'i32' });
  // Each thread has its own `errno`, and its own copy of this module.
  const errno = lib.getFunction(process.platform === 'linux' ? '__errno_location' : '__error', { return: 'pointer' })();
  // A failure must never look like success, even if the engine has overwritten `errno` since.
  return (descriptor, operation) => (native(descriptor, operation) === 0 ? 0 : getInt32(errno) || 1);
}
