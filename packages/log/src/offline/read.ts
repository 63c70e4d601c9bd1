import { isDeepStrictEqual } from 'node:util';
import { fileError, LogError } from '../errors.js';
import { FilePool } from '../file-pool.js';
import { HardStateFile } from '../hard-state-file.js';
import { type LogPosition, positionOf } from '../position.js';
import { damageFrom } from '../readable.js';
import { findSegments, readManifest } from '../recovery.js';
import type { ScanPoint } from '../scan.js';
import type { Segment } from '../segment.js';
import { type LogSettings, resolveSettings } from '../settings.js';
import { wholeSegment } from '../survey.js';
import { type OfflineComponents, whileUnchanged } from './files-of-log.js';

/** A log as {@link readLog} found it. It keeps no files open. */
export interface ReadOnlyLog {
  /** The point before the first batch. */
  readonly start: LogPosition;
  /** The point after the last batch. An incomplete write is not part of the log. */
  readonly end: LogPosition;
  /**
   * Reads from the log's start to `end`. Each buffer has whole, verified batches, and is owned by
   * the caller.
   *
   * @param options with `skipsDamage`, unreadable batches are left out. Default: false
   * @throws LogError `damaged`, also if another process has removed or replaced batches
   * meanwhile; `io`. Replaced batches may be returned before the error
   */
  slices(options?: { readonly skipsDamage?: boolean }): AsyncGenerator<Buffer, void, undefined>;
}

const sliceBytes = 1 << 20;

/**
 * Finds the batches that `openLog` would find, with the same checks, but changes no file. It
 * refuses a locked log if `files` has `requireUnlocked`, and takes no lock itself. Batches that
 * another process appends after this call are not returned. If that process trims or truncates the
 * log, `slices` returns the batches that were found, or fails.
 *
 * @throws LogError `settings`, `locked`, `wrong-directory`, `newer-format`, `corrupt`,
 * `permission`, `too-many-files`, `io`
 */
export async function readLog(
  settings: Pick<LogSettings, 'dir' | 'cluster' | 'log'>,
  components: OfflineComponents,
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
      return {
        start: positionOf(manifest.start),
        end: positionOf(segments.at(-1)!.end),
        slices: ({ skipsDamage = false } = {}) => slicesOf(segments, manifest.start, skipsDamage),
      };
    } catch (error) {
      throw fileError(error, 'read the log', directory.path);
    }
  });
}

async function* slicesOf(
  segments: readonly Segment[],
  start: LogPosition,
  skipsDamage: boolean,
): AsyncGenerator<Buffer, void, undefined> {
  for (const segment of segments) {
    let index = Math.max(start.index, segment.base.index) + 1;
    if (index > segment.end.index) continue;
    // Build the index in memory. Otherwise `locate` would write the index file if it is missing.
    if (start.index > segment.base.index) await segment.survey();
    let end: ScanPoint | undefined;
    while (end === undefined && index <= segment.end.index) {
      try {
        end = yield* slicesFrom(segment, index);
      } catch (error) {
        if (!skipsDamage) throw error;
        index = damageFrom(index, error).lastIndex + 1;
      }
    }
    if (end !== undefined) requireEnd(segment, end);
  }
}

/** @returns the point after the last batch */
async function* slicesFrom(segment: Segment, index: number): AsyncGenerator<Buffer, ScanPoint, undefined> {
  let point = await segment.locate({ index });
  while (point.position < segment.bytes && point.previous.index < segment.end.index) {
    const { bytes, next } = await segment.read(point, sliceBytes, segment.end.index);
    yield bytes;
    point = next;
  }
  return point;
}

/**
 * Valid checksums do not show that these are the right batches: a file of another log may have the
 * same header.
 *
 * @throws LogError `damaged` unless the batches that were read end where the segment ends
 */
function requireEnd(segment: Segment, { position, previous }: ScanPoint): void {
  const [expected, found] = [positionOf(segment.end), positionOf(previous)];
  if (position === segment.bytes && isDeepStrictEqual(found, expected)) return;
  const { surveyed } = segment;
  const reason = `expected the end ${JSON.stringify(expected)} at byte ${segment.bytes}, found ${JSON.stringify(found)} at byte ${position}`;
  const message = `${surveyed.path} has other batches than its log lists: ${reason}. Copy the log again, or use another copy`;
  throw new LogError('damaged', message, { damage: wholeSegment(surveyed, reason), path: surveyed.path });
}
