import { once } from 'node:events';
import { constants, type FileHandle, open, stat } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { hasErrorCode, type Lock } from '../files.js';
import { isLocked, tryLock, unlock } from './flock.js';

/**
 * A lock on a directory that the kernel frees when its process ends. It has no file, so it needs no
 * disk space, and cannot be deleted or copied.
 */
interface KernelLock {
  /** Returns `undefined` if another owner has the lock. Release the result at most once. */
  take(directory: string): Promise<Lock | undefined>;
  isTaken(directory: string): Promise<boolean>;
}

/** Node.js closes a handle without references, but a lock must last even if its owner drops it. */
const held = new Set<FileHandle>();

const flockOnDirectory: KernelLock = {
  async take(directory) {
    const handle = await openDirectory(directory);
    try {
      if (!(await tryLock(handle))) return undefined;
      held.add(handle);
    } finally {
      if (!held.has(handle)) await handle.close();
    }
    return {
      async release() {
        unlock(handle);
        held.delete(handle);
        await handle.close();
      },
    };
  },

  async isTaken(directory) {
    await using handle = await openDirectory(directory);
    return isLocked(handle);
  },
};

function openDirectory(directory: string): Promise<FileHandle> {
  return open(directory, constants.O_RDONLY | constants.O_DIRECTORY);
}

/** Windows cannot lock a directory, but it lets only one server listen on a named pipe. */
const namedPipe: KernelLock = {
  async take(directory) {
    const path = await pipeOf(directory);
    const server = createServer((socket) => socket.destroy()).unref();
    try {
      // Without `exclusive`, the workers of `node:cluster` would share the pipe.
      await once(server.listen({ path, exclusive: true }), 'listening');
    } catch (error) {
      if (hasErrorCode(error, 'EADDRINUSE')) return undefined;
      throw error;
    }
    // A failure to accept a connection does not end the lock.
    server.on('error', () => {});
    return { release: () => server[Symbol.asyncDispose]() };
  },

  async isTaken(directory) {
    const socket = connect(await pipeOf(directory));
    try {
      await once(socket, 'connect');
      return true;
    } catch (error) {
      if (hasErrorCode(error, 'ENOENT', 'ECONNREFUSED')) return false;
      throw error;
    } finally {
      socket.destroy();
    }
  },
};

async function pipeOf(directory: string): Promise<string> {
  return `\\\\.\\pipe\\commitlog-lock-${await idOf(directory)}`;
}

/** The device and inode of a directory, which stay the same when it moves, and differ in a copy. */
export async function idOf(directory: string): Promise<string> {
  const { dev, ino } = await stat(directory, { bigint: true });
  return `${dev}:${ino}`;
}

export function kernelLock(): KernelLock {
  return process.platform === 'win32' ? namedPipe : flockOnDirectory;
}
