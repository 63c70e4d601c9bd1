import type { LogDirectory } from '../directory.js';
import { undefinedIfMissing } from '../errors.js';
import { type CheckpointKey, checkpointsOf } from '../format/checkpoint.js';
import type { HardState } from '../format/hard-state.js';
import type { LogIdentity } from '../format/segment-header.js';
import { markOfActive, type SyncedMark } from '../format/synced.js';
import { HardStateFile, newestOf } from '../hard-state-file.js';
import { identify, names } from '../layout.js';
import type { LogPosition } from '../position.js';
import { letGo } from '../reclaim.js';
import { scan } from '../scan.js';
import { SyncedFile } from '../synced-file.js';
import { type OfflineComponents, type OfflineLog, whileUnchanged } from './files-of-log.js';

/** What the files of a log say about it, without reading its batches. */
export interface LogDescription {
  readonly dir: string;
  readonly identity: LogIdentity;
  readonly start: LogPosition;
  /** In log order. `end` and `bytes` of the last one are the synced part; there may be more. */
  readonly segments: readonly SegmentDescription[];
  /** With a `journal`: where the log ends after a replay, if that is beyond the synced part. */
  readonly replayedEnd?: LogPosition;
  /** `undefined` if the file cannot be read. */
  readonly hardState: HardState | undefined;
  readonly synced: SyncedMark | undefined;
  /** The valid checkpoints, oldest first. */
  readonly checkpoints: readonly CheckpointKey[];
  /** The log's files in the directory. */
  readonly files: readonly { readonly name: string; readonly bytes: number }[];
}

export interface SegmentDescription {
  readonly id: number;
  readonly file: string;
  readonly isActive: boolean;
  readonly base: LogPosition;
  readonly end: LogPosition;
  readonly bytes: number;
}

/**
 * Describes a log without changing it. A log that is open may have grown since.
 *
 * @throws LogError `settings`, `wrong-directory`, `corrupt`, `newer-format`, `locked`,
 * `permission`, `io`
 */
export async function inspectLog(
  settings: { readonly dir: string },
  components: OfflineComponents,
): Promise<LogDescription> {
  return await whileUnchanged(settings?.dir, components, async (log) => {
    const description = await describe(log);
    const replayedEnd = components.journal && (await endAfter(description.segments.at(-1)!, log.directory));
    return { ...description, ...(replayedEnd && { replayedEnd }) };
  });
}

/** The end of the valid batches behind the synced part of a segment; `undefined` without any. */
async function endAfter(synced: SegmentDescription, directory: LogDirectory): Promise<LogPosition | undefined> {
  const file = await directory.open(synced.file, 'read').catch(undefinedIfMissing);
  if (file === undefined) return undefined;
  try {
    const from = { position: synced.bytes, previous: synced.end };
    const { position, previous } = await scan(file, from, { until: await file.size(), checkBodies: true });
    return position > synced.bytes ? previous : undefined;
  } finally {
    await letGo(file);
  }
}

async function describe({ directory, manifest, found }: OfflineLog): Promise<LogDescription> {
  const { cluster, log, start, sealed, active } = manifest;
  const synced = await SyncedFile.read(directory);
  const mark = markOfActive(synced, active);
  const segments = [
    ...sealed.map((segment) => ({ ...segment, isActive: false })),
    { ...active, end: mark.end, bytes: mark.position, isActive: true },
  ].map((segment) => ({ ...segment, file: names.segment(segment.base.index + 1, segment.id) }));
  const sizes = [];
  for (const name of found) {
    // Skip foreign files, which may be links, and files that an open log has removed.
    const bytes = identify(name) && (await directory.sizeOf(name).catch(undefinedIfMissing));
    if (bytes !== undefined) sizes.push({ name, bytes });
  }
  return {
    dir: directory.path,
    identity: { cluster, log },
    start,
    segments,
    hardState: newestOf(await HardStateFile.readCopies(directory))?.state,
    synced: synced && { segmentId: synced.segmentId, position: synced.position, end: synced.end },
    checkpoints: checkpointsOf(segments, found),
    files: sizes,
  };
}
