import type { Files } from '@commitlog/runtime';
import { fileError } from '../errors.js';
import { FilePool } from '../file-pool.js';
import { HardStateFile } from '../hard-state-file.js';
import { type LogPosition, positionOf } from '../position.js';
import { findSegments, readManifest } from '../recovery.js';
import type { Segment } from '../segment.js';
import { type LogSettings, resolveSettings } from '../settings.js';
import { whileUnchanged } from './files-of-log.js';

/** A log as {@link readLog} found it. It keeps no files open. */
export interface ReadOnlyLog {
  /** The point after the last batch. An incomplete write is not part of the log. */
  readonly end: LogPosition;
  /**
   * Reads from the log's start to `end`. Each buffer has whole, verified batches, and is owned by
   * the caller.
   *
   * @throws LogError `damaged`, also if another process has removed the batches meanwhile; `io`
   */
  slices(): AsyncGenerator<Buffer, void, undefined>;
}

const sliceBytes = 1 << 20;

/**
 * Finds the batches that `openLog` would find, with the same checks, but changes no file. It
 * refuses a locked log if `files` has `requireUnlocked`, and takes no lock itself. A process that
 * opens the log later does not change the result, because a batch is never replaced in its file.
 *
 * @throws LogError `settings`, `locked`, `wrong-directory`, `newer-format`, `corrupt`,
 * `permission`, `too-many-files`, `io`
 */
export async function readLog(
  settings: Pick<LogSettings, 'dir' | 'cluster' | 'log'>,
  components: { readonly files: Files },
): Promise<ReadOnlyLog> {
  const { dir, cluster, log } = resolveSettings(settings);
  return await whileUnchanged(dir, components, async ({ directory }) => {
    try {
      await directory.files.requireUnlocked?.(directory.path);
      // This pool closes a file after each read.
      const home = { directory, pool: new FilePool(directory, 0), identity: { cluster, log } };
      const manifest = await readManifest(home);
      await HardStateFile.read(directory);
      const segments = await findSegments(home, manifest);
      return { end: positionOf(segments.at(-1)!.end), slices: () => slicesOf(segments, manifest.start) };
    } catch (error) {
      throw fileError(error, 'read the log', directory.path);
    }
  });
}

async function* slicesOf(segments: readonly Segment[], start: LogPosition): AsyncGenerator<Buffer, void, undefined> {
  for (const segment of segments) {
    const index = Math.max(start.index, segment.base.index) + 1;
    if (index > segment.end.index) continue;
    // Build the index in memory. Otherwise `locate` would write the index file if it is missing.
    if (start.index > segment.base.index) await segment.survey();
    let point = await segment.locate({ index });
    while (point.position < segment.bytes) {
      const { bytes, next } = await segment.read(point, sliceBytes, segment.end.index);
      yield bytes;
      point = next;
    }
  }
}
