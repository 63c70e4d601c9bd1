import { batchTypes } from '@commitlog/record';
import type { Clock, Files, Lock } from '@commitlog/runtime';
import { hasErrorCode } from '@commitlog/runtime';
import { CachePolicy } from './cache-policy.js';
import { createLog, requireFreshDirectory } from './creation.js';
import { LogDirectory } from './directory.js';
import { fileError, LogError } from './errors.js';
import { Fence } from './fence.js';
import { FilePool } from './file-pool.js';
import { HardStateFile } from './hard-state-file.js';
import type { Journal } from './journal/journal.js';
import { names } from './layout.js';
import type { Log } from './log.js';
import { readManifest, recover } from './recovery.js';
import type { SegmentHome } from './segment.js';
import { SegmentedLog } from './segmented-log.js';
import { type LogSettings, type ResolvedSettings, requireClock, requireFiles, resolveSettings } from './settings.js';
import { Watermark } from './watermark.js';
import { Writer } from './writer.js';

/** The interfaces that a log uses. */
export interface LogComponents {
  readonly files: Files;
  readonly clock: Clock;
  /** With it, small appends share their fsync with other logs. Default: each log syncs alone. */
  readonly journal?: Journal | undefined;
}

/**
 * Opens the log in a directory, or creates a new one. Recovers from a crash first; `Log.damage`
 * lists what could not be recovered.
 *
 * @throws LogError `settings`, `locked`, `wrong-directory`, `newer-format`, `corrupt`, `read-only`,
 * `permission`, `no-space`, `too-many-files`, `io`, `fenced` if a sync fails. The message says what
 * to do, and no existing data is lost
 */
export async function openLog(settings: LogSettings, components: LogComponents): Promise<Log> {
  const resolved = resolveSettings(settings);
  const files = requireFiles(components);
  const clock = requireClock(components);
  const durable = new Watermark(0);
  // Resolve it once, because the process may change its working directory.
  const path = files.absolute(resolved.dir);
  const directory = new LogDirectory(path, files, new Fence((error) => durable.fail(error)));
  await requireDirectory(directory, resolved);
  const lock = await files.lock(directory.path).catch((error: unknown) => {
    throw fileError(error, 'lock the directory', directory.path);
  });
  try {
    return await openLocked(directory, lock, durable, resolved, { clock, journal: components.journal });
  } catch (error) {
    // The caller must see the first error.
    await lock.release().catch(() => {});
    throw fileError(error, 'open the log', directory.path);
  }
}

async function openLocked(
  directory: LogDirectory,
  lock: Lock,
  durable: Watermark,
  settings: ResolvedSettings,
  { clock, journal: shared }: Omit<LogComponents, 'files'>,
): Promise<Log> {
  const { cluster, log, batchBytesMax, checkpoint } = settings;
  const pool = new FilePool(directory, settings.openFilesMax);
  const bare: SegmentHome = { directory, pool, identity: { cluster, log }, settings };
  shared?.requireUsableFor(directory.path);
  const found = await directory.files.list(directory.path);
  if (!found.includes(names.manifest)) {
    await requireFreshDirectory(directory, found);
    await createLog(bare, settings, shared?.unusedSegmentId);
  }
  // Check the identity first: files of another log must not be touched.
  const manifest = await readManifest(bare);
  const { fence } = directory;
  const hardState = await HardStateFile.open(directory, fence);
  const journal = shared?.attach(directory.path, hardState.state.storageId);
  const home = { ...bare, journal };
  const { segments, synced } = await recover(home, manifest, found, () => hardState.repair()).catch(
    async (error: unknown) => {
      await closeAll([() => pool.close(), () => hardState.close()]).catch(() => {});
      throw error;
    },
  );
  durable.set(segments.end.index);
  const cachePolicy = new CachePolicy(settings.directBytesPerSecond, clock);
  const writer = new Writer({ directory, segments, synced, durable, fence, clock, cachePolicy }, settings, checkpoint);
  const admission = { batchBytesMax, types: Object.values(batchTypes) };
  const release = (): Promise<void> =>
    closeAll([
      () => pool.close(),
      () => segments.close(),
      async () => await journal?.release(),
      () => synced.close(),
      () => hardState.close(),
      () => lock.release(),
    ]).catch((error: unknown) => {
      throw fileError(error, 'close the log', directory.path);
    });
  return new SegmentedLog({ home, segments, writer, cachePolicy, hardState, durable, fence, admission, release });
}

/** Runs every step even if others fail, and throws the first error. */
async function closeAll(steps: readonly (() => Promise<void>)[]): Promise<void> {
  const errors: unknown[] = [];
  for (const step of steps) await step().catch((error: unknown) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}

async function requireDirectory(directory: LogDirectory, { create }: ResolvedSettings): Promise<void> {
  const { path, files } = directory;
  const found = await files.list(path).catch((error: unknown): string[] => {
    if (!hasErrorCode(error, 'ENOENT')) throw fileError(error, 'list the directory', path);
    return [];
  });
  if (found.includes(names.manifest)) return;
  if (!create) {
    const message = `there is no log in ${path}, and create is false: name the directory of a log`;
    throw new LogError('wrong-directory', message, { path });
  }
  // Also for an existing directory: a killed process may have created it without making its name
  // durable.
  await files.makeDirectory(path).catch((error: unknown) => {
    throw fileError(error, 'make the directory', path);
  });
}
