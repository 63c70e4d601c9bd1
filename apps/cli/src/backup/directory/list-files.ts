import { join } from 'node:path';
import { hasErrorCode, replaceFile } from '@commitlog/runtime';
import { CommandError } from '../../errors.js';
import { makeDirectory, readText, unwritable } from '../../small-file.js';
import type { World } from '../../world.js';
import {
  type BackupContents,
  isKeptName,
  keptNameAt,
  listName,
  parseContents,
  storedContents,
  surplusKept,
} from '../backup-contents.js';
import type { FoundContents } from '../backup-place.js';

/** Replaces a damaged list. It may be older, because earlier releases do not update it. */
const copyName = `${listName}.copy`;
const fileBytesMax = 256 * 1024 * 1024;

/**
 * @returns `undefined` if the directory is not the backup of a cluster
 * @throws CommandError `wrong-file`, `unreadable-file`
 */
export function readContents(dir: string, world: Pick<World, 'files'>): Promise<BackupContents | undefined> {
  return readList(join(dir, listName), world);
}

/**
 * Like {@link readContents}, but returns the copy of a damaged list. If that is unusable too, the
 * list is empty.
 */
export async function salvageContents(dir: string, world: Pick<World, 'files'>): Promise<FoundContents | undefined> {
  try {
    return await readContents(dir, world);
  } catch (damage) {
    if (!(damage instanceof CommandError && damage.cause instanceof SyntaxError)) throw damage;
    const copy = await readList(join(dir, copyName), world).catch(() => undefined);
    return { logs: [], groups: [], ...copy, damage };
  }
}

/** The cause of the error for a damaged file is a SyntaxError. */
export async function readList(path: string, world: Pick<World, 'files'>): Promise<BackupContents | undefined> {
  let text: string;
  try {
    text = await readText(path, { bytesMax: fileBytesMax }, world);
  } catch (error) {
    if (error instanceof CommandError && hasErrorCode(error.cause, 'ENOENT', 'ENOTDIR')) return undefined;
    throw error;
  }
  return parseContents(text, path);
}

/**
 * Replaces the list. The records must be synced before.
 *
 * @throws CommandError `unwritable-file`
 */
export async function writeContents(dir: string, contents: BackupContents, world: Pick<World, 'files'>): Promise<void> {
  await makeDirectory(dir, world);
  for (const name of [listName, copyName]) await writeList(join(dir, name), contents, world);
}

/**
 * Saves a list under a name with the current time, and removes surplus ones.
 *
 * @returns that name
 * @throws CommandError `unwritable-file`
 */
export async function keepContents(
  dir: string,
  contents: BackupContents,
  world: Pick<World, 'files' | 'clock'>,
): Promise<string> {
  // List first, so that the new file stays even if the clock was set back.
  const earlier = (await world.files.list(dir)).filter(isKeptName);
  const name = keptNameAt(world.clock.wallMs());
  await writeList(join(dir, name), contents, world);
  for (const surplus of surplusKept(earlier).map((each) => join(dir, each))) {
    await world.files.remove(surplus).catch((error: unknown) => {
      throw unwritable(error, surplus);
    });
  }
  return name;
}

async function writeList(path: string, contents: BackupContents, { files }: Pick<World, 'files'>): Promise<void> {
  const text = `${JSON.stringify(storedContents(contents), undefined, 2)}\n`;
  await replaceFile(files, { path, text, permissions: 0o666 }).catch((error: unknown) => {
    throw unwritable(error, path);
  });
}
