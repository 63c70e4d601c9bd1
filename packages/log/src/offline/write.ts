import { batchBytesMaxLargest } from '@commitlog/record';
import type { Files } from '@commitlog/runtime';
import { LogDirectory } from '../directory.js';
import { fileError, LogError } from '../errors.js';
import { initialHardState } from '../format/hard-state.js';
import { encodeManifest } from '../format/manifest.js';
import { encodeSegmentHeader } from '../format/segment-header.js';
import { HardStateFile } from '../hard-state-file.js';
import { names } from '../layout.js';
import { type LogPosition, origin, positionOf } from '../position.js';
import { letGo } from '../reclaim.js';
import { readExactly } from '../scan.js';
import { allEnded } from '../segment-set.js';
import { endsOf } from '../segmented-log.js';
import { type LogSettings, resolveSettings } from '../settings.js';
import { SyncedFile } from '../synced-file.js';

/** A log that fits into memory, and into one segment. */
export interface WholeLog extends Pick<LogSettings, 'dir' | 'cluster' | 'log' | 'storageId'> {
  /** The point before the first batch. Default: that of a new log. */
  readonly start?: LogPosition;
  /** Stamped batches, which follow `start` and each other. */
  readonly batches: readonly Buffer[];
}

const segmentId = 1;
/** Above that of an unfinished creation, which `openLog` would replace if MANIFEST is lost. */
const sequence = 2;

/**
 * Creates the directory of a log with its content. Unlike `openLog`, it writes and syncs each file
 * once, all at the same time, and reads the batches back. It takes no lock, and a crash can leave
 * any part of the files. So write to a temporary name, then rename the directory and sync its
 * parent.
 *
 * @param whole its `dir` must be missing or empty
 * @throws LogError `settings`, `invalid-batch`, `not-contiguous` before anything is written;
 *   `permission`, `no-space`, `too-many-files`, `fenced`; `io`, also if other bytes are read back
 */
export async function writeLog(
  { start = origin, batches, ...settings }: WholeLog,
  { files }: { readonly files: Files },
): Promise<void> {
  const { dir, cluster, log, storageId } = resolveSettings(settings);
  const base = positionOf(start);
  const end = endsOf(base, batches, { batchBytesMax: batchBytesMaxLargest }).at(-1) ?? base;
  const header = { cluster, log, id: segmentId, baseIndex: base.index + 1, baseOffset: base.nextOffset };
  const segment = Buffer.concat([encodeSegmentHeader(header), ...batches]);
  const segments = { nextSegmentId: segmentId + 1, sealed: [], active: { id: segmentId, base } };
  const contents = new Map([
    [names.segment(header.baseIndex, segmentId), segment],
    [names.hardState, HardStateFile.contentOf({ ...initialHardState, storageId }, sequence)],
    [names.synced, SyncedFile.contentOf({ segmentId, position: segment.length, end }, sequence)],
    [names.manifest, encodeManifest({ cluster, log, start: base, ...segments })],
  ]);
  const directory = new LogDirectory(files.absolute(dir), files);
  await files.makeDirectory(directory.path, directory.path).catch((error: unknown) => {
    throw fileError(error, 'make the directory', directory.path);
  });
  await allEnded(Array.from(contents, ([name, bytes]) => store(name, bytes, bytes === segment, directory)));
  await directory.syncNames();
}

async function store(name: string, bytes: Buffer, readsBack: boolean, directory: LogDirectory): Promise<void> {
  const path = directory.pathOf(name);
  const file = await directory.open(name, 'create');
  try {
    directory.write(file, name, [bytes], 0);
    await directory.sync(file, name);
    if (!readsBack || bytes.equals(await readExactly(file, 0, bytes.length))) return;
    throw new LogError('io', `${path} does not return what was written to it: check its storage`, { path });
  } catch (error) {
    throw fileError(error, `read ${name}`, path);
  } finally {
    await letGo(file);
  }
}
