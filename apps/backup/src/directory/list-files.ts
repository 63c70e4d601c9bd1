import { join } from 'node:path';
import { decodeText, hasErrorCode, readIfThere, replaceFile } from '@commitlog/runtime';
import { type BackupContents, listName, parseContents, storedContents } from '../backup-contents.js';
import type { FoundContents } from '../backup-place.js';
import type { BackupComponents } from '../components.js';
import { BackupError } from '../errors.js';
import { makeDirectory, unreadable, unwritable } from '../files.js';

/** Replaces a damaged list. It may be older than a list stored by an earlier release. */
const copyName = `${listName}.copy`;
const fileBytesMax = 256 * 1024 * 1024;

/**
 * @returns `undefined` if the directory is not the backup of a cluster
 * @throws BackupError `wrong-file`, `unreadable-file`
 */
export function readContents(
  dir: string,
  components: Pick<BackupComponents, 'files'>,
): Promise<BackupContents | undefined> {
  return readList(join(dir, listName), components);
}

/**
 * Like {@link readContents}, but returns the copy of a damaged list. If that is unusable too, the
 * list is empty.
 */
export async function salvageContents(
  dir: string,
  components: Pick<BackupComponents, 'files'>,
): Promise<FoundContents | undefined> {
  try {
    return await readContents(dir, components);
  } catch (damage) {
    if (!(damage instanceof BackupError && damage.cause instanceof SyntaxError)) throw damage;
    const copy = await readList(join(dir, copyName), components).catch(() => undefined);
    return { logs: [], groups: [], ...copy, damage };
  }
}

/** The cause of the error for a damaged file is a SyntaxError. */
export async function readList(
  path: string,
  components: Pick<BackupComponents, 'files'>,
): Promise<BackupContents | undefined> {
  const content = await readIfThere(components.files, path, async (file) => {
    const size = await file.size();
    if (size > fileBytesMax)
      throw new BackupError('wrong-file', `${path} has more than ${fileBytesMax} bytes`, { path });
    const bytes = Buffer.alloc(size);
    return bytes.subarray(0, await file.read(bytes, 0));
  }).catch((error: unknown): undefined => {
    if (!hasErrorCode(error, 'ENOTDIR')) throw unreadable(error, path);
  });
  return content && parseContents(decodeText(content), path);
}

/**
 * Replaces the list. The records must be synced before.
 *
 * @throws BackupError `unwritable-file`
 */
export async function writeContents(
  dir: string,
  contents: BackupContents,
  components: Pick<BackupComponents, 'files'>,
): Promise<void> {
  await makeDirectory(dir, components);
  // The spare copy comes first, so that it never keeps a log that was erased from the list.
  for (const name of [copyName, listName]) await writeList(join(dir, name), contents, components);
}

/** @throws BackupError `unwritable-file` */
export async function writeList(
  path: string,
  contents: BackupContents,
  { files }: Pick<BackupComponents, 'files'>,
): Promise<void> {
  const text = `${JSON.stringify(storedContents(contents), undefined, 2)}\n`;
  await replaceFile(files, { path, text }).catch((error: unknown) => {
    throw unwritable(error, path);
  });
}
