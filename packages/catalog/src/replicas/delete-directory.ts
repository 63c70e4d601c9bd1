import { type Files, hasErrorCode } from '@commitlog/runtime';

/**
 * Deletes a directory with all files in it. A power cut after the return does not bring it back. If
 * the directory does not exist, nothing happens.
 */
export async function deleteDirectory(path: string, files: Files): Promise<void> {
  await deleteContent(path, files);
  await files.syncDirectory(path.slice(0, path.lastIndexOf('/')));
}

async function deleteContent(path: string, files: Files): Promise<void> {
  const names = await files.list(path).catch((error: unknown) => {
    if (hasErrorCode(error, 'ENOENT')) return undefined;
    throw error;
  });
  if (names === undefined) return;
  for (const name of names) {
    try {
      await files.remove(`${path}/${name}`);
    } catch (error) {
      // Linux says EISDIR for a directory, POSIX says EPERM.
      if (!hasErrorCode(error, 'EISDIR', 'EPERM')) throw error;
      await deleteContent(`${path}/${name}`, files);
    }
  }
  await files.removeDirectory?.(path);
}
