import { isDeepStrictEqual } from 'node:util';
import { type Files, hasErrorCode } from '@commitlog/runtime';
import { LogDirectory } from '../directory.js';
import { fileError, LogError } from '../errors.js';
import { decodeManifest, type Manifest } from '../format/manifest.js';
import type { StoredJournal } from '../journal/stored-journal.js';
import { names } from '../layout.js';
import { requireDir, requireFiles } from '../settings.js';

/** What the functions need that read a log without opening it. */
export interface OfflineComponents {
  readonly files: Files;
  /** From `readJournal`. Without it, a log that used a journal may lack its last batches. */
  readonly journal?: StoredJournal | undefined;
}

/** A log's directory for reading: nothing is locked, created or changed. */
export interface OfflineLog {
  readonly directory: LogDirectory;
  readonly manifest: Manifest;
  /** The names of all files in the directory, sorted. */
  readonly found: readonly string[];
}

/**
 * @throws LogError `wrong-directory` if there is no log, `corrupt` or `newer-format` if the
 * manifest cannot be read
 */
async function openOffline(directory: LogDirectory): Promise<OfflineLog> {
  const { path: dir, files } = directory;
  const found = await files.list(dir).catch((error: unknown) => {
    if (!hasErrorCode(error, 'ENOENT')) throw fileError(error, 'list the directory', dir);
    throw new LogError('wrong-directory', `there is no directory ${dir}: name the directory of a log`, { path: dir });
  });
  const manifest = await directory.readWhole(names.manifest);
  if (manifest === undefined) {
    throw new LogError(
      'wrong-directory',
      `there is no log in ${dir}: it has no ${names.manifest}. Name the directory of a log`,
      { path: dir },
    );
  }
  return { directory, manifest: decodeManifest(manifest, directory.pathOf(names.manifest)), found };
}

/** Number of attempts to read a log that changes meanwhile. */
const attemptsMax = 5;

/**
 * Reads a log, and tries again if its manifest changed meanwhile, because files of an open log
 * appear and disappear.
 *
 * @throws LogError `locked` if it changes every time
 */
export async function whileUnchanged<T>(
  dir: string,
  components: OfflineComponents,
  look: (log: OfflineLog) => Promise<T>,
): Promise<T> {
  requireDir(dir);
  const files = requireFiles(components);
  const path = files.absolute(dir);
  const directory = (await components.journal?.directoryAt(path)) ?? new LogDirectory(path, files);
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const before = await openOffline(directory);
    const [seen] = await Promise.allSettled([look(before)]);
    const after = await openOffline(directory);
    if (!isDeepStrictEqual(before.manifest, after.manifest)) continue;
    if (seen.status === 'rejected') throw seen.reason;
    return seen.value;
  }
  throw new LogError(
    'locked',
    `${dir} is in use and changes too often to be read: stop the process that has it open, then try again`,
    { path: dir },
  );
}
