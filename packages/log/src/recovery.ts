import { lengthOf } from '@commitlog/record';
import type { OpenFile } from '@commitlog/runtime';
import type { LogDirectory } from './directory.js';
import { fileError, LogError, undefinedIfMissing } from './errors.js';
import { checkpointsOf } from './format/checkpoint.js';
import { decodeManifest, type Manifest, type SealedSegment } from './format/manifest.js';
import { segmentHeaderBytes, segmentHeaderProblem } from './format/segment-header.js';
import { markOfActive, type SyncedMark } from './format/synced.js';
import { identify, names } from './layout.js';
import { letGo, reclaim } from './reclaim.js';
import { readExactly, readRange, type ScanOptions, scan } from './scan.js';
import { Segment, type SegmentHome } from './segment.js';
import { SegmentSet, writeManifest } from './segment-set.js';
import { survey, wholeSegment } from './survey.js';
import { type NumberedMark, SyncedFile } from './synced-file.js';

/** Number of sealed segments that are checked at a time. */
const openedAtOnce = 16;
const rewrittenAtOnce = 1 << 20;

/**
 * Determines the log's state from the files that a stop, a crash or a power cut left behind. Only
 * the last segment is read completely. Incomplete writes are completed or cut off. Synced data that
 * cannot be read is kept and reported as damage.
 *
 * @param found the names in the directory
 * @param repairHardState called only when it is certain that the log can be opened
 * @throws LogError `corrupt`, `wrong-directory`, `newer-format` before anything is changed; `io` if
 * the disk cannot read what distinguishes a torn write from lost records. No data is removed then
 */
export async function recover(
  home: SegmentHome,
  manifest: Manifest,
  found: readonly string[],
  repairHardState: () => Promise<void>,
): Promise<{ segments: SegmentSet; synced: SyncedFile }> {
  // Read everything first: a log that cannot be opened must stay unchanged.
  const mark = await readMark(home, manifest);
  const sealed = await openSealed(home, manifest.sealed);
  const active = await openActive(home, manifest, mark, 'write');
  const all = [...sealed.map(({ segment }) => segment), active.segment];
  const opened: { close(): Promise<void> }[] = active.file === undefined ? [] : [active.file];
  try {
    requireStart(home, manifest, active);
    await repairHardState();
    // A killed process may have renamed files without syncing the directory, and everything below
    // depends on those names. Write a new file instead of syncing the old one again: the first sync
    // of the old one may have failed.
    await writeManifest(home.directory, manifest);
    const synced = await SyncedFile.open(home.directory, mark);
    const segments = new SegmentSet(home, synced, {
      start: manifest.start,
      nextSegmentId: manifest.nextSegmentId,
      segments: all,
      activeFile: active.file,
      checkpoints: checkpointsOf(all, found),
    });
    opened.splice(0, 1, segments, synced);
    await settle(home, segments, synced, active, mark);
    await removeLeftovers(home, segments, found);
    for (const { segment, isTooLong } of sealed) if (isTooLong) await segment.shorten();
    return { segments, synced };
  } catch (error) {
    // The caller must see the first error.
    for (const file of opened) await file.close().catch(() => {});
    throw error;
  }
}

/**
 * Returns the segments that {@link recover} would find, in log order, without changing a file. The
 * last one ends before an incomplete write.
 *
 * @throws LogError `corrupt`, `wrong-directory`, `newer-format`, `io`
 */
export async function findSegments(home: SegmentHome, manifest: Manifest): Promise<readonly Segment[]> {
  const mark = await readMark(home, manifest);
  const sealed = await openSealed(home, manifest.sealed);
  const active = await openActive(home, manifest, mark, 'read');
  const { segment, file } = active;
  try {
    requireStart(home, manifest, active);
    // This refuses a file whose batches do not continue at the mark, such as that of another log.
    if (file !== undefined && segment.bytes > mark.position) await readAfterMark(home.directory, file, segment, mark);
  } finally {
    await letGo(file);
  }
  return [...sealed.map(({ segment }) => segment), segment];
}

/**
 * Trimmed batches were synced before. A log that ends before its start would assign indexes a
 * second time.
 */
function requireStart(
  { directory }: SegmentHome,
  { start }: Manifest,
  { segment: { end, file } }: RecoveredActive,
): void {
  if (end.index >= start.index) return;
  const path = directory.pathOf(file);
  const message = `the log starts after index ${start.index}, but the readable part of ${path} ends with ${end.index}: acknowledged batches are damaged, and so is SYNCED, which would tell which. Nothing was changed. Restore the files, or rebuild this replica from its peers`;
  throw new LogError('corrupt', message, { path });
}

/**
 * Makes the found batches durable, and seals a damaged segment, because only sealed segments can be
 * repaired.
 */
async function settle(
  { directory }: SegmentHome,
  segments: SegmentSet,
  synced: SyncedFile,
  { segment, file, isDamaged, isTorn }: RecoveredActive,
  mark: SyncedMark,
): Promise<void> {
  // Otherwise the removed part could reappear after the next append and another power cut.
  if (file !== undefined && isTorn) await file.resize(segment.bytes);
  if (file !== undefined && (isTorn || segment.bytes > mark.position)) {
    await rewrite(directory, file, segment, mark);
  }
  if (segment.bytes !== mark.position) {
    synced.write({ segmentId: segment.id, position: segment.bytes, end: segment.end });
    await synced.sync();
  }
  if (isDamaged) await segments.roll(undefined);
}

/**
 * Makes durable what a process wrote before it was killed or before its sync failed. Syncing alone
 * is not enough: after a failed sync the kernel considers the pages clean, and a second sync
 * succeeds without writing them. So the bytes, which were verified when they were read, are written
 * again.
 */
async function rewrite(directory: LogDirectory, file: OpenFile, segment: Segment, mark: SyncedMark): Promise<void> {
  let batches: Buffer[] = [];
  let [from, to] = [mark.position, mark.position];
  const write = (): void => {
    if (batches.length > 0) directory.write(file, segment.file, batches, from);
    [batches, from] = [[], to];
  };
  await readAfterMark(directory, file, segment, mark, (bytes, at) => {
    batches.push(bytes.subarray(at, at + lengthOf(bytes, at)));
    to += lengthOf(bytes, at);
    if (to - from >= rewrittenAtOnce) write();
    return undefined;
  });
  write();
  await directory.sync(file, segment.file);
}

/**
 * Reads and verifies the batches from the mark to the end of the active segment.
 *
 * @throws LogError `io` if they cannot be read, or do not continue at the mark
 */
async function readAfterMark(
  directory: LogDirectory,
  file: OpenFile,
  segment: Segment,
  mark: SyncedMark,
  visit: ScanOptions['visit'] = () => undefined,
): Promise<void> {
  const { position, problem } = await scan(
    file,
    { position: mark.position, previous: mark.end },
    { until: segment.bytes, checkBodies: true, read: readExactly, visit },
  ).catch((error: unknown) => {
    throw fileError(error, `read ${segment.file}`, directory.pathOf(segment.file));
  });
  if (position !== segment.bytes) {
    const message = `expected the batches that were read before, found at byte ${position}: ${problem}. Check the disk, then start again`;
    throw fileError(new Error(message), `read ${segment.file}`, directory.pathOf(segment.file));
  }
}

/** @throws LogError `wrong-directory` if it belongs to another log */
export async function readManifest({ directory, identity }: SegmentHome): Promise<Manifest> {
  const path = directory.pathOf(names.manifest);
  const manifest = decodeManifest((await directory.readWhole(names.manifest)) ?? Buffer.alloc(0), path);
  if (manifest.cluster !== identity.cluster || manifest.log !== identity.log) {
    throw new LogError(
      'wrong-directory',
      `${directory.path} belongs to log ${manifest.log} of cluster ${manifest.cluster}, expected log ${identity.log} of cluster ${identity.cluster}: name the right directory`,
      { path: directory.path },
    );
  }
  return manifest;
}

/**
 * Returns how far the active segment is known to be synced.
 *
 * @throws LogError `corrupt` if that is unknown: a torn write could not be distinguished from lost
 * records
 */
async function readMark({ directory }: SegmentHome, { active }: Manifest): Promise<NumberedMark> {
  const path = directory.pathOf(names.synced);
  const latest = await SyncedFile.read(directory);
  if (latest === undefined) {
    const message = `${path} is missing, or both of its copies are damaged. Without it a torn write cannot be distinguished from lost records. Nothing was changed. Restore the file, or rebuild this replica from its peers`;
    throw new LogError('corrupt', message, { path });
  }
  if (latest.segmentId > active.id) {
    const message = `${path} refers to segment ${latest.segmentId}, but the manifest ends with ${active.id}: the manifest is an old copy. Nothing was changed. Restore the newest one, or rebuild this replica from its peers`;
    throw new LogError('corrupt', message, { path });
  }
  return { ...latest, ...markOfActive(latest, active) };
}

/** A sealed segment as found on disk. */
interface RecoveredSealed {
  readonly segment: Segment;
  /**
   * There are bytes after the end: a truncation was interrupted, or the segment was sealed because
   * of damage.
   */
  readonly isTooLong: boolean;
}

/** Sealed segments are not read. Only their existence and their headers are checked. */
async function openSealed(home: SegmentHome, sealed: readonly SealedSegment[]): Promise<RecoveredSealed[]> {
  const segments: RecoveredSealed[] = [];
  for (let first = 0; first < sealed.length; first += openedAtOnce) {
    const some = sealed.slice(first, first + openedAtOnce);
    segments.push(...(await Promise.all(some.map((extent) => openOneSealed(home, extent)))));
  }
  return segments;
}

async function openOneSealed(home: SegmentHome, extent: SealedSegment): Promise<RecoveredSealed> {
  const segment = new Segment(extent, home);
  const bytes = await bytesOfIntact(home, segment);
  if (bytes === undefined) await segment.survey();
  return { segment, isTooLong: bytes !== undefined && bytes > segment.bytes };
}

/**
 * Size of a segment's file; `undefined` if it is missing, too short, or belongs to another segment.
 */
async function bytesOfIntact({ directory }: SegmentHome, segment: Segment): Promise<number | undefined> {
  const file = await directory.open(segment.file, 'read').catch(undefinedIfMissing);
  if (file === undefined) return undefined;
  try {
    const { header, path } = segment.surveyed;
    const problem = segmentHeaderProblem(await readRange(file, 0, segmentHeaderBytes), header, path);
    const bytes = await file.size();
    return problem === undefined && bytes >= segment.bytes ? bytes : undefined;
  } finally {
    await letGo(file);
  }
}

interface RecoveredActive {
  readonly segment: Segment;
  readonly file: OpenFile | undefined;
  readonly isDamaged: boolean;
  /** There are bytes after the end that were being written when the power failed. */
  readonly isTorn: boolean;
}

async function openActive(
  home: SegmentHome,
  { active }: Manifest,
  mark: SyncedMark,
  mode: 'read' | 'write',
): Promise<RecoveredActive> {
  // The part that is known without reading: everything that was synced.
  const extent = { ...active, end: mark.end, bytes: mark.position };
  const expected = new Segment(extent, home);
  const file = await home.directory.open(expected.file, mode).catch(undefinedIfMissing);
  if (file === undefined) {
    const holes = [wholeSegment(expected.surveyed, 'the file is missing')];
    return { segment: new Segment(extent, home, { holes }), file, isDamaged: true, isTorn: false };
  }
  try {
    const size = await file.size();
    const { end, index, holes } = await survey(file, { ...expected.surveyed, until: size });
    const segment = new Segment({ ...active, end: end.previous, bytes: end.position }, home, { index, holes });
    // Nothing is removed from a damaged segment. It is sealed at its end.
    const isDamaged = holes.length > 0;
    return { segment, file, isDamaged, isTorn: !isDamaged && end.position < size };
  } catch (error) {
    await file.close();
    throw error;
  }
}

/**
 * Removes what an interrupted change left behind: drafts, and files that are not in the manifest.
 */
async function removeLeftovers({ directory }: SegmentHome, set: SegmentSet, found: readonly string[]): Promise<void> {
  const live = new Set<string>([names.manifest, names.synced, names.hardState]);
  for (const segment of set.all) for (const name of segment.files) live.add(name);
  // The active segment may have an index file, stored by an earlier release whose roll then failed.
  live.delete(set.active.indexFile);
  for (const { index, term } of set.checkpoints) live.add(names.checkpoint(index, term));
  for (const name of found) {
    const kind = identify(name)?.kind;
    const isOurs = kind !== undefined && kind !== 'lock';
    if (isOurs && !live.has(name)) await reclaim(() => directory.removeIfThere(name));
  }
}
