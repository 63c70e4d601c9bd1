import assert from 'node:assert/strict';
import type { OpenFile } from '@commitlog/runtime';
import { ActiveFile } from './active-file.js';
import type { LogDirectory } from './directory.js';
import { isNoSpace, LogError } from './errors.js';
import type { CheckpointKey } from './format/checkpoint.js';
import { encodeCheckpoint } from './format/checkpoint.js';
import { encodeManifest, type Manifest } from './format/manifest.js';
import { encodeSegmentHeader, segmentHeaderBytes } from './format/segment-header.js';
import type { SyncedMark } from './format/synced.js';
import { Generation } from './generation.js';
import { IndexCache } from './index-cache.js';
import { draftOf, names } from './layout.js';
import type { LogPosition } from './position.js';
import { letGo, reclaim } from './reclaim.js';
import type { ScanPoint } from './scan.js';
import { Segment, type SegmentHome } from './segment.js';
import { SparseIndex } from './sparse-index.js';
import type { SyncedFile } from './synced-file.js';

/** Number of committed checkpoints that stay. The older one replaces a damaged one. */
const checkpointsKept = 2;

/** The segments of a log as found on disk. */
export interface SegmentSetState {
  readonly start: LogPosition;
  readonly nextSegmentId: number;
  /** In log order. The last one is active. */
  readonly segments: readonly Segment[];
  /**
   * The active segment's file, open for writing; `undefined` if it is missing and the segment is
   * about to be sealed.
   */
  readonly activeFile: OpenFile | undefined;
  readonly checkpoints: readonly CheckpointKey[];
}

/** The result of a change. */
interface Committed {
  readonly start: LogPosition;
  readonly segments: readonly Segment[];
  /** The last index that stays, −1 if none does; `undefined` if all do. */
  readonly cutAfter?: number | undefined;
}

/** A change that starts a new active segment. */
interface Beginning extends Omit<Committed, 'segments'> {
  /** The segments that stay before it. */
  readonly before: readonly Segment[];
  /** The state derived from the log up to the new segment. */
  readonly state?: Uint8Array | undefined;
}

/**
 * The segments of the log, and the manifest that lists them. Every change is prepared in files that
 * have no meaning yet, takes effect when the new manifest is durable, and only then touches files
 * that are no longer part of the log. Changes run one at a time, while nothing is appended.
 *
 * Appends wait for each change, and an fsync can take 50 ms. So a change prepares its files at the
 * same time, and a roll cleans up in the background.
 */
export class SegmentSet {
  readonly #home: SegmentHome;
  readonly #synced: SyncedFile;
  readonly #indexes: IndexCache;
  #start: LogPosition;
  #nextSegmentId: number;
  #segments: readonly Segment[];
  #activeFile: ActiveFile | undefined;
  #checkpoints: readonly CheckpointKey[];
  #generation = new Generation();
  /** The removal of trimmed segments, which no write waits for. */
  #removal: Promise<void> = Promise.resolve();
  /** What the rolls have left to do, which no write waits for. */
  #cleanUp: Promise<void> = Promise.resolve();
  /** Called when the {@link mark} has moved without an append. */
  onFlushed: () => void = () => {};
  /** Called after every truncation and reset. Reads that start afterwards find the new end. */
  onCut: () => void = () => {};

  constructor(home: SegmentHome, synced: SyncedFile, state: SegmentSetState) {
    this.#home = home;
    this.#synced = synced;
    this.#indexes = new IndexCache(home.settings?.indexBytesMax ?? Number.POSITIVE_INFINITY);
    this.#start = state.start;
    this.#nextSegmentId = state.nextSegmentId;
    this.#segments = state.segments;
    this.#activeFile = state.activeFile && this.#writable(state.activeFile);
    this.#checkpoints = state.checkpoints;
  }

  /** The logical start of the log. Everything up to this point was trimmed. */
  get start(): LogPosition {
    return this.#start;
  }

  /** In log order, at least one. Each starts where the previous one ends. */
  get all(): readonly Segment[] {
    return this.#segments;
  }

  /** The segment that takes the next batch. */
  get active(): Segment {
    return this.#segments.at(-1)!;
  }

  get activeFile(): ActiveFile {
    assert(this.#activeFile !== undefined, 'a segment whose file is missing or closed takes no batches');
    return this.#activeFile;
  }

  /** Whether the active segment's file is open. It is closed while the log rests. */
  get isOpen(): boolean {
    return this.#activeFile !== undefined;
  }

  /** Opens the active segment's file again after {@link rest}. */
  async wake(): Promise<void> {
    this.#activeFile ??= this.#writable(await this.#home.directory.open(this.active.file, 'write'));
  }

  /** Closes the active segment's file, and frees the memory of the other segments' indexes. */
  async rest(): Promise<void> {
    for (const segment of this.#segments) if (segment !== this.active) segment.forgetIndex();
    await this.#cleanUp;
    await this.flush();
    const file = this.#activeFile;
    this.#activeFile = undefined;
    await reclaim(async () => await file?.close());
  }

  /** The point after the last durable batch. */
  get end(): LogPosition {
    return this.active.end;
  }

  /**
   * How far the active segment's own file is synced. Neither SYNCED nor the manifest counts on a
   * journal, so that a log which has lost it merely ends earlier.
   */
  get mark(): SyncedMark {
    return this.#activeFile?.syncedEnd ?? this.active.durableEnd;
  }

  /** Moves the {@link mark} to the end of the log. */
  async flush(): Promise<void> {
    await this.#activeFile?.flush();
  }

  /** Ends with every truncation and reset. */
  get generation(): Generation {
    return this.#generation;
  }

  /** Resolves when the files of all trimmed and replaced segments are removed. */
  get removal(): Promise<void> {
    return this.#removal;
  }

  /** The saved checkpoints, oldest first. */
  get checkpoints(): readonly CheckpointKey[] {
    return this.#checkpoints;
  }

  /** The first segment whose end satisfies a monotonic condition, or the last segment. */
  firstWhere(holds: (end: LogPosition) => boolean): Segment {
    let [low, high] = [0, this.#segments.length - 1];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (holds(this.#segments[middle]!.end)) high = middle;
      else low = middle + 1;
    }
    return this.#segments[low]!;
  }

  /** Call this after a search in a segment, which may have loaded its index. */
  searched(segment: Segment): void {
    // The index of the active segment has no file, and that of a damaged one leads past its holes.
    if (segment === this.active || segment.holes.length > 0) this.#indexes.remove(segment);
    else this.#indexes.use(segment);
  }

  /** Returns an id for a new segment. */
  takeId(): number {
    this.#nextSegmentId += 1;
    return this.#nextSegmentId - 1;
  }

  /**
   * Seals the active segment, or removes it if it is empty, and starts the next one.
   *
   * @param state derived from the log up to there. It can be long: if the disk has no space for it,
   * it is not saved, and its owner derives it from an older one
   */
  async roll(state: Uint8Array | undefined): Promise<void> {
    const sealed = this.active;
    const sealedFile = this.#activeFile;
    const beginning = { start: this.#start, before: sealed.isEmpty ? this.#segments.slice(0, -1) : this.#segments };
    await this.#begin(sealed.end, { ...beginning, state }).catch(async (error: unknown) => {
      if (state === undefined || !isNoSpace(error)) throw error;
      await this.#begin(sealed.end, beginning);
    });
    const committed = this.#home.settings?.committedIndex?.() ?? 0;
    const oldestKept = this.#checkpoints.filter(({ index }) => index <= committed).at(-checkpointsKept)?.index ?? 0;
    // A failed sync has closed the fence, so the next append reports it.
    const steps = [
      this.#cleanUp,
      this.#saveMark(),
      sealed.isEmpty ? undefined : sealed.saveIndex().then(() => this.searched(sealed)),
      sealedFile?.close(),
      this.#discardCheckpoints(({ index }) => index < oldestKept),
    ].filter((step) => step !== undefined);
    this.#cleanUp = Promise.allSettled(steps).then(() => {});
  }

  /** Removes everything after a batch boundary of a segment. */
  async truncateAfter(segment: Segment, point: ScanPoint): Promise<void> {
    const kept = this.#segments.slice(0, this.#segments.indexOf(segment));
    const cut = point.position > segmentHeaderBytes ? [segment.cutAt(point)] : [];
    // Before the segments: a checkpoint must not outlive the batches from which it was derived.
    await this.#removeCheckpoints(({ index }) => index > point.previous.index);
    const before = [...kept, ...cut];
    await this.#beginAfterCut(point.previous, { start: this.#start, before, cutAfter: point.previous.index });
    for (const shortened of cut) await shortened.shorten();
  }

  /** Removes all batches, also the trimmed ones, and continues after the logical start. */
  async truncateToStart(): Promise<void> {
    const start = this.#start;
    await this.#removeCheckpoints(({ index }) => index > start.index);
    await this.#beginAfterCut(start, { start, before: [], cutAfter: start.index });
    await this.#discardCheckpoints(({ index }) => index < start.index);
  }

  /**
   * Moves the logical start, and drops the segments that lie completely before it. Their files are
   * removed later: see `removal`.
   */
  async trimBefore(start: LogPosition): Promise<void> {
    // The last batches may be copies of the dropped ones, and must not depend on the journal.
    await this.flush();
    // Recovery may cut back to the position in SYNCED, which must not be before the start.
    if (start.index > this.active.base.index) await this.#synced.syncBoth(this.mark);
    const kept = this.#segments.filter((segment) => segment === this.active || segment.end.index > start.index);
    const dropped = await this.#commit({ start, segments: kept });
    const oldest = kept[0]!.base.index;
    // Appends wait for this, and it would wait for the removal of large files.
    await this.#discardCheckpoints(({ index }) => index < oldest).finally(() => this.#discardLater(dropped));
  }

  /**
   * Removes everything and continues at another point, as a snapshot requires. `state` is derived
   * from the log up to there.
   */
  async reset(position: LogPosition, state: Uint8Array | undefined): Promise<void> {
    await this.#beginAfterCut(position, { start: position, before: [], state, cutAfter: -1 });
    await this.#discardCheckpoints((key) => state === undefined || !isOf(position)(key));
  }

  /**
   * Replaces a damaged segment by a repaired one. If that fails, the repaired one's files are
   * removed. Otherwise those of the damaged one are removed later: see `removal`.
   *
   * @throws LogError `mend` if the damaged segment is no longer part of the log
   */
  async replace(damaged: Segment, mended: Segment): Promise<void> {
    try {
      if (!this.#segments.includes(damaged)) throw notLive(damaged);
      assert(damaged !== this.active, 'the active segment is sealed before it is mended');
      const segments = this.#segments.map((segment) => (segment === damaged ? mended : segment));
      this.#discardLater(await this.#commit({ start: this.#start, segments }));
    } catch (error) {
      if (mayBeNamed(error)) throw error;
      await this.#discard([mended]);
      throw error;
    }
  }

  /** Completes the removal of files, and closes the active segment's file. */
  async close(): Promise<void> {
    await this.#cleanUp;
    await this.#removal;
    await this.#activeFile?.close();
  }

  async #beginAfterCut(base: LogPosition, beginning: Beginning): Promise<void> {
    const formerFile = this.#activeFile;
    // A cut may reach the files of that roll.
    await this.#cleanUp;
    await this.#begin(base, beginning);
    await reclaim(async () => await formerFile?.close());
    await this.#saveMark();
  }

  /**
   * Commits a log of these segments and a new, empty active one. The caller closes the file of the
   * former one.
   */
  async #begin(base: LogPosition, { start, before, state, cutAfter }: Beginning): Promise<void> {
    const { directory } = this.#home;
    const segment = emptySegment(this.#home, this.takeId(), base);
    const creating = createFileOf(segment, directory);
    const prepared = allEnded([creating, this.#prepareCheckpoint(base, state), this.flush()]);
    try {
      await this.#discard(await this.#commit({ start, segments: [...before, segment], cutAfter }, prepared));
    } catch (error) {
      // If the creation has failed, `error` says so.
      await letGo(await creating.catch(() => undefined));
      if (mayBeNamed(error)) throw error;
      await reclaim(() => directory.removeIfThere(segment.file));
      await reclaim(() => this.#prepareCheckpoint(base, undefined));
      throw error;
    }
    if (state !== undefined) this.#addCheckpoint(base);
    this.#activeFile = this.#writable(await creating);
  }

  /** If the mark cannot be written, the next group writes it first, or is refused. */
  async #saveMark(): Promise<void> {
    await unlessFenced(async () => {
      this.#synced.write(this.mark);
      await this.#synced.sync();
    });
  }

  #writable(file: OpenFile): ActiveFile {
    return new ActiveFile(this.#home, this.active, file, () => this.onFlushed());
  }

  /**
   * @param prepared as for {@link writeManifest}
   * @returns the segments that are no longer part of the log
   */
  async #commit({ start, segments, cutAfter }: Committed, prepared?: Promise<void>): Promise<readonly Segment[]> {
    const { directory, identity } = this.#home;
    const manifest = { ...identity, start, nextSegmentId: this.#nextSegmentId, ...described(segments) };
    await writeManifest(directory, manifest, prepared);
    const kept = new Set(segments.map(({ id }) => id));
    const dropped = this.#segments.filter(({ id }) => !kept.has(id));
    this.#start = start;
    this.#segments = segments;
    if (cutAfter !== undefined) {
      this.#generation = this.#generation.cutAfter(cutAfter);
      this.onCut();
    }
    return dropped;
  }

  /** The removal of a large file takes so long that appends must not wait for it. */
  #discardLater(segments: readonly Segment[]): void {
    this.#removal = this.#removal.then(() => this.#discard(segments));
  }

  /** Removes the files of segments that are no longer part of the log. */
  async #discard(segments: readonly Segment[]): Promise<void> {
    const { directory, pool } = this.#home;
    // A roll may still be writing the index of one of them.
    if (segments.length > 0) await this.#cleanUp;
    for (const segment of segments) {
      this.#indexes.remove(segment);
      await reclaim(() => pool.forget(segment.file));
      for (const name of segment.files) await reclaim(() => directory.removeIfThere(name));
    }
  }

  /** Saves the state derived up to a boundary, or removes a file that could be mistaken for it. */
  async #prepareCheckpoint({ index, term }: CheckpointKey, state: Uint8Array | undefined): Promise<void> {
    const { directory } = this.#home;
    const name = names.checkpoint(index, term);
    if (state !== undefined) await directory.replaceWith(name, encodeCheckpoint({ index, term }, state));
    // A failed change may have left a file for this boundary, whose batches have changed since.
    else if (!this.#checkpoints.some(isOf({ index, term }))) await directory.removeIfThere(name);
  }

  #addCheckpoint({ index, term }: CheckpointKey): void {
    if (!this.#checkpoints.some(isOf({ index, term }))) this.#checkpoints = [...this.#checkpoints, { index, term }];
  }

  async #removeCheckpoints(isObsolete: (key: CheckpointKey) => boolean): Promise<void> {
    const { directory } = this.#home;
    const obsolete = this.#checkpoints.filter(isObsolete);
    if (obsolete.length === 0) return;
    for (const key of obsolete) {
      await directory.removeIfThere(names.checkpoint(key.index, key.term));
      this.#checkpoints = this.#checkpoints.filter((other) => other !== key);
    }
    await directory.syncNames();
  }

  /** Removes checkpoints that are no longer needed. A crash may bring them back. */
  async #discardCheckpoints(isObsolete: (key: CheckpointKey) => boolean): Promise<void> {
    const { directory } = this.#home;
    const obsolete = this.#checkpoints.filter(isObsolete);
    if (obsolete.length === 0) return;
    this.#checkpoints = this.#checkpoints.filter((key) => !isObsolete(key));
    for (const { index, term } of obsolete) {
      await reclaim(() => directory.removeIfThere(names.checkpoint(index, term)));
    }
    await unlessFenced(() => directory.syncNames());
  }
}

/** Creates the file of a new segment. It becomes part of the log only through a manifest. */
export async function createSegment(
  home: SegmentHome,
  id: number,
  base: LogPosition,
): Promise<{ segment: Segment; file: OpenFile }> {
  const segment = emptySegment(home, id, base);
  return { segment, file: await createFileOf(segment, home.directory) };
}

function emptySegment(home: SegmentHome, id: number, base: LogPosition): Segment {
  const extent = { id, base, end: base, bytes: segmentHeaderBytes };
  return new Segment(extent, home, { index: new SparseIndex(base, home.settings?.indexSpacingBytes) });
}

function createFileOf({ file, header }: Segment, directory: LogDirectory): Promise<OpenFile> {
  return directory.createWith(file, encodeSegmentHeader(header));
}

/**
 * Puts a manifest in place. The names of its segments are synced first: names reach the disk in any
 * order, and a manifest must not exist before its segments.
 *
 * @param prepared resolves when the files that it needs are written. Default: they are
 */
export async function writeManifest(
  directory: LogDirectory,
  manifest: Manifest,
  prepared: Promise<void> = Promise.resolve(),
): Promise<void> {
  const drafted = directory.writeDraft(names.manifest, encodeManifest(manifest));
  await allEnded([prepared.then(() => directory.syncNames()), drafted]).catch(async (error: unknown) => {
    directory.fence.check();
    await reclaim(() => directory.removeIfThere(draftOf(names.manifest)));
    throw error;
  });
  await directory.publishDraft(names.manifest);
  await directory.syncNames().catch((error: unknown) => {
    throw error instanceof LogError && error.code !== 'fenced' ? directory.fail(error, names.manifest) : error;
  });
}

/** Like `Promise.all`, but after an error it waits for the others, which still change files. */
export async function allEnded(steps: readonly Promise<unknown>[]): Promise<void> {
  for (const step of await Promise.allSettled(steps)) if (step.status === 'rejected') throw step.reason;
}

function described(segments: readonly Segment[]): Pick<Manifest, 'sealed' | 'active'> {
  const { id, base } = segments.at(-1)!;
  return { sealed: segments.slice(0, -1).map((segment) => segment.describe()), active: { id, base } };
}

function isOf({ index, term }: CheckpointKey): (key: CheckpointKey) => boolean {
  return (key) => key.index === index && key.term === term;
}

/** Whether the new manifest may be in place: after a failed sync that is unknown. */
function mayBeNamed(error: unknown): boolean {
  return error instanceof LogError && error.code === 'fenced';
}

/** Runs clean-up after a completed change. Only a failed sync is reported. */
async function unlessFenced(run: () => Promise<void>): Promise<void> {
  await run().catch((error: unknown) => {
    if (!(error instanceof LogError) || error.code === 'fenced') throw error;
  });
}

/** The error for a segment that was trimmed, truncated or repaired meanwhile. */
export function notLive({ id }: Segment): LogError {
  return new LogError(
    'mend',
    `segment ${id} is no longer part of the log: it was trimmed, truncated or mended meanwhile`,
  );
}
