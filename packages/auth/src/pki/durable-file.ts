import { dirname } from 'node:path';
import { type FileReplacement, type Files, type StagedFile, stageFile } from '@commitlog/runtime';
import { fileError } from '../errors.js';

export const secretPermissions = 0o600;
export const publicPermissions = 0o644;

/**
 * Writes or replaces files. All are durable under `<path>.new` before the first is replaced, so a
 * reader finds the old version or the new one, whole. A file that is replaced keeps its owner and
 * permissions.
 *
 * A power cut between two replacements leaves the later files under `<path>.new`.
 *
 * @throws AuthError `file`
 */
export async function writeDurably(files: Files, ...all: readonly FileReplacement[]): Promise<void> {
  const staged: (FileReplacement & StagedFile)[] = [];
  try {
    for (const file of all) staged.push({ ...file, ...(await writing(file, () => stageFile(files, file))) });
  } catch (error) {
    // A staged file may be a private key.
    for (const { path } of staged) await files.remove(`${path}.new`).catch(() => {});
    throw error;
  }
  for (const file of staged) await writing(file, () => file.commit());
}

/**
 * Creates a file. When several processes do so at once, one succeeds. A power cut may leave a part
 * of the file.
 *
 * @throws AuthError `file`, with `EEXIST` as its cause when the file exists, which is then
 *   unchanged
 */
export async function createDurably(files: Files, newFile: FileReplacement): Promise<void> {
  const { path, text, permissions } = newFile;
  await writing(newFile, async () => {
    const file = await files.open(path, 'create', permissions);
    try {
      try {
        file.write([Buffer.from(text)], 0);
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
  });
}

async function writing<Result>({ path }: Pick<FileReplacement, 'path'>, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    throw fileError(error, 'write', path);
  }
}
