import { type FileReplacement, type Files, type StagedFile, stageFile } from '@commitlog/runtime';
import { fileError } from '../errors.js';

export const secretPermissions = 0o600;
export const publicPermissions = 0o644;

/**
 * Writes or replaces files. All are durable under `<path>.new` before the first is replaced, so a
 * reader finds the old version or the new one, whole. A file that is replaced keeps its owner and
 * permissions. For a symbolic link, all this applies to its target.
 *
 * A power cut between two replacements leaves the later files under `<path>.new`.
 *
 * @throws AuthError `file`
 */
export async function writeDurably(files: Files, ...all: readonly FileReplacement[]): Promise<void> {
  const staged: (FileReplacement & StagedFile)[] = [];
  try {
    for (const file of all) staged.push({ ...file, ...(await writing(file, () => stage(files, file))) });
  } catch (error) {
    // A staged file may be a private key.
    for (const file of staged) await file.discard().catch(() => {});
    throw error;
  }
  for (const file of staged) await writing(file, () => file.commit());
}

async function stage(files: Files, file: FileReplacement): Promise<StagedFile> {
  const path = (await files.followLinks?.(file.path)) ?? file.path;
  return await stageFile(files, { ...file, path });
}

async function writing<Result>({ path }: Pick<FileReplacement, 'path'>, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    throw fileError(error, 'write', path);
  }
}
