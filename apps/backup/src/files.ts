import { LogError } from '@commitlog/log';
import { type Files, fileProblemOf, isFileError, LockedError } from '@commitlog/runtime';
import { BackupError } from './errors.js';

/** Turns an error of the file system into a sentence. Returns other errors unchanged. */
export function unreadable(error: unknown, path: string): unknown {
  if (!isFileError(error)) return error;
  return new BackupError('unreadable-file', `${path} cannot be read: ${fileProblemOf(error)}`, { path, cause: error });
}

export function unwritable(error: unknown, path: string): BackupError {
  const message = `${path} cannot be written: ${fileProblemOf(error)}`;
  return new BackupError('unwritable-file', message, { path, cause: error });
}

/** Creates a directory and its parents, unless they exist. @throws BackupError `unwritable-file` */
export async function makeDirectory(path: string, { files }: { readonly files: Files }): Promise<void> {
  await files.makeDirectory(path).catch((error: unknown) => {
    throw unwritable(error, path);
  });
}

/**
 * Creates a directory if needed, and runs a change while no other process on this machine does.
 *
 * @throws LogError `locked`, as for the directory of a log; BackupError `unwritable-file`
 */
export async function whileLocked<T>(
  dir: string,
  { files }: { readonly files: Files },
  change: () => Promise<T>,
): Promise<T> {
  await makeDirectory(dir, { files });
  const lock = await files.lock(dir).catch((error: unknown) => {
    throw error instanceof LockedError ? new LogError('locked', error.message, { path: dir }) : unwritable(error, dir);
  });
  try {
    return await change();
  } finally {
    // The lock also ends with this process.
    await lock.release().catch(() => {});
  }
}
