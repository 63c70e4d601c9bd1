import { dirname } from 'node:path';
import { type FileAccess, type Files, hasErrorCode, type OpenFile, readIfThere, removeIfThere } from './files.js';

/** New content of a file. */
export interface FileReplacement {
  readonly path: string;
  /** The whole content. Text is written as UTF-8. */
  readonly text: string | Uint8Array;
  /**
   * Permission bits if there is no such file yet. Default: 0o600. A replaced file keeps its owner,
   * group and permissions, except that access for all users is removed if bits are given that grant
   * none.
   */
  readonly permissions?: number | undefined;
}

/** New content that is durable, but does not have its name yet. */
export interface StagedFile {
  /** Replaces the file atomically and durably. */
  commit(): Promise<void>;
  /** Removes the new content instead. The present file is unchanged. */
  discard(): Promise<void>;
}

/**
 * Creates a file durably. When several processes do so at once, one succeeds. A failed write
 * removes the file, but a power cut may leave a part of it.
 *
 * @throws errors of the file system; `EEXIST` if the file exists, which is then unchanged
 */
export function createFile(files: Files, newFile: FileReplacement): Promise<void> {
  return create(files, newFile);
}

/**
 * Replaces a file atomically: after a power cut there is the complete old file or the new one.
 *
 * @throws errors of the file system; the old file is unchanged then
 */
export async function replaceFile(files: Files, replacement: FileReplacement): Promise<void> {
  const staged = await stageFile(files, replacement);
  await staged.commit();
}

/**
 * Writes new content to `<path>.new` and syncs it. Use this instead of {@link replaceFile} to
 * prepare several files before replacing the first.
 *
 * @throws errors of the file system; `EPERM` if the owner of the present file cannot be kept
 */
export async function stageFile(files: Files, { path, text, permissions }: FileReplacement): Promise<StagedFile> {
  const present = await readIfThere(files, path, async (file) => await file.access?.());
  const stagedPath = `${path}.new`;
  // A file left by a process that was killed may have other permissions.
  await removeIfThere(files, stagedPath);
  await create(files, { path: stagedPath, text, permissions }, async (file) => {
    if (present !== undefined) await keepAccess(file, present, { path, permissions });
  });
  return {
    async commit() {
      await files.rename(stagedPath, path);
      await files.syncDirectory(dirname(path));
    },
    discard: () => files.remove(stagedPath),
  };
}

/** @param prepare runs while the file is still empty */
async function create(
  files: Files,
  { path, text, permissions }: FileReplacement,
  prepare?: (file: OpenFile) => Promise<void>,
): Promise<void> {
  const file = await files.open(path, 'create', permissions);
  try {
    try {
      await prepare?.(file);
      file.write([typeof text === 'string' ? new TextEncoder().encode(text) : text], 0);
      await file.sync();
    } finally {
      await file.close();
    }
    await files.syncDirectory(dirname(path));
  } catch (error) {
    // An incomplete file would block the next attempt.
    await files.remove(path).catch(() => {});
    throw error;
  }
}

async function keepAccess(
  file: OpenFile,
  present: FileAccess,
  { path, permissions }: Pick<FileReplacement, 'path' | 'permissions'>,
): Promise<void> {
  const isSecret = permissions !== undefined && (permissions & 0o007) === 0;
  const kept = isSecret ? present.permissions & 0o770 : present.permissions;
  try {
    await file.setAccess?.({ ...present, permissions: kept });
  } catch (error) {
    if (!hasErrorCode(error, 'EPERM')) throw error;
    const owner = `user ${present.userId}, group ${present.groupId}`;
    const why = `cannot keep the owner of ${path} (${owner}): change the file as that user or as root`;
    throw Object.assign(new Error(why, { cause: error }), { code: 'EPERM' });
  }
}
