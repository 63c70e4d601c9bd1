import { appendTimeOf, headerBytes, indexOf, lengthOf, nextOffsetOf } from '@commitlog/record';
import type { OpenFile } from '@commitlog/runtime';
import type { Damage } from './damage.js';
import type { LogDirectory } from './directory.js';
import { fileError, isMissing, LogError } from './errors.js';
import type { FilePool } from './file-pool.js';
import type { SealedSegment } from './format/manifest.js';
import { type LogIdentity, type SegmentHeader, segmentHeaderBytes } from './format/segment-header.js';
import type { SyncedMark } from './format/synced.js';
import type { JournaledLog } from './journal/journaled-log.js';
import { names } from './layout.js';
import { type LogPosition, positionOf } from './position.js';
import { letGo, reclaim } from './reclaim.js';
import { isHeaderOf } from './resync.js';
import { readRange, type ScanEnd, type ScanPoint, scan } from './scan.js';
import { readScattered, type Span } from './scattered-reads.js';
import { positionAfter } from './sequence.js';
import type { LogSettings } from './settings.js';
import { type IndexEntry, SparseIndex, spacingBytesDefault } from './sparse-index.js';
import { type SurveyedSegment, survey, wholeSegment } from './survey.js';
import { type WalkEnd, walk } from './walk.js';

/** Size of the further reads in the search for a batch, if the first one has missed it. */
const seekWindowBytes = 64 * 1024;
/** Maximum size of one read, below the operating system's limit of 2^31 − 1. */
const readBytesMax = 1 << 30;

/**
 * What to find: the batch with this index, the batch with this offset, or the first batch appended
 * at or after this time.
 */
export type Target = { readonly index: number } | { readonly offset: number } | { readonly time: number };

/** Consecutive whole batches from the file. */
export interface SegmentSlice {
  /** Owned by the caller. */
  readonly bytes: Buffer;
  /** The boundary after them. */
  readonly next: ScanPoint;
}

/** What all segments of a log share. */
export interface SegmentHome {
  readonly directory: LogDirectory;
  /** The files open for reading. */
  readonly pool: FilePool;
  readonly identity: LogIdentity;
  readonly journal?: JournaledLog | undefined;
  readonly settings?: Pick<LogSettings, 'indexSpacingBytes' | 'indexBytesMax' | 'committedIndex'>;
}

/**
 * One file of the log, for reading up to `end`, which moves with every sync of the active segment.
 * Every batch is verified before it is returned.
 */
export class Segment {
  readonly id: number;
  readonly base: LogPosition;
  readonly file: string;
  /** The point after the last readable batch. */
  end: LogPosition;
  /** Size up to that point, including the header. */
  bytes: number;
  readonly #home: SegmentHome;
  #index: SparseIndex | undefined;
  #loading: Promise<SparseIndex> | undefined;
  #surveying: Promise<void> | undefined;
  #holes: readonly Damage[] = [];

  constructor(
    extent: SealedSegment,
    home: SegmentHome,
    known: { readonly index?: SparseIndex; readonly holes?: readonly Damage[] } = {},
  ) {
    this.#home = home;
    this.id = extent.id;
    this.base = extent.base;
    this.end = extent.end;
    this.bytes = extent.bytes;
    this.file = names.segment(extent.base.index + 1, extent.id);
    this.#index = known.index;
    this.#holes = known.holes ?? [];
  }

  /** Name of the index file. */
  get indexFile(): string {
    return names.sparseIndex(this.base.index + 1, this.id);
  }

  /** Names of all files of this segment. */
  get files(): readonly string[] {
    return [this.file, this.indexFile];
  }

  get isEmpty(): boolean {
    return this.end.index === this.base.index;
  }

  /** Known damage. */
  get holes(): readonly Damage[] {
    return this.#holes;
  }

  /**
   * Append time of the first batch in ms; `undefined` if there is none, or if the index is not
   * loaded.
   */
  get firstTime(): number | undefined {
    return this.#index?.firstTime;
  }

  /** Memory used by the index; 0 while it is not loaded. */
  get indexBytes(): number {
    return this.#index?.byteLength ?? 0;
  }

  /** The expected first 64 bytes of the file. */
  get header(): SegmentHeader {
    const { id, base } = this;
    return { ...this.#home.identity, id, baseIndex: base.index + 1, baseOffset: base.nextOffset };
  }

  /** The input for a survey of this segment. */
  get surveyed(): SurveyedSegment {
    const known = { position: this.bytes, end: this.end };
    return {
      header: this.header,
      base: this.base,
      known,
      until: this.bytes,
      indexSpacingBytes: this.#home.settings?.indexSpacingBytes,
      path: this.#home.directory.pathOf(this.file),
    };
  }

  /** The end of its durable batches, as SYNCED stores it. */
  get durableEnd(): SyncedMark {
    return { segmentId: this.id, position: this.bytes, end: this.end };
  }

  /** The manifest's description of a sealed segment. */
  describe(): SealedSegment {
    return { id: this.id, base: positionOf(this.base), end: positionOf(this.end), bytes: this.bytes };
  }

  /** Moves the end after at least one synced batch. */
  extend(group: readonly { readonly bytes: number; readonly end: LogPosition }[]): void {
    let before = this.end;
    for (const { bytes, end } of group) {
      // Do not read the values from the batch: its owner may have changed it after the write.
      if (this.#index?.isDue(this.bytes)) {
        const { index, appendTime: time } = end;
        this.#index.add({ index, offset: before.nextOffset, position: this.bytes, time });
      }
      this.bytes += bytes;
      before = end;
    }
    this.end = positionOf(before);
  }

  /** The segment after everything after a batch boundary is removed. */
  cutAt({ position, previous }: ScanPoint): Segment {
    const index = new SparseIndex(this.base);
    for (const entry of this.#index?.entries() ?? []) if (entry.position < position) index.add(entry);
    index.shrink();
    const holes = this.#holes
      .filter((hole) => hole.position < position && hole.firstIndex <= previous.index + 1)
      .map((hole) => ({ ...hole, lastIndex: Math.min(hole.lastIndex, previous.index) }))
      .filter((hole) => hole.position < segmentHeaderBytes || hole.lastIndex >= hole.firstIndex);
    const extent = { id: this.id, base: this.base, end: previous, bytes: position };
    const known = this.#index === undefined ? { holes } : { holes, index };
    return new Segment(extent, this.#home, known);
  }

  /** The header of the first batch of a hole, if only the batch's body is damaged. */
  async intactHeader({ firstIndex, position }: Damage): Promise<Buffer | undefined> {
    if (position < segmentHeaderBytes) return undefined;
    const header = await this.#withFile((file) => readRange(file, position, headerBytes));
    return isHeaderOf(header, firstIndex, this.bytes - position) ? header : undefined;
  }

  /** Reads the whole segment to find its index and its holes. Concurrent calls share one read. */
  survey(): Promise<void> {
    this.#surveying ??= this.#readThrough().finally(() => {
      this.#surveying = undefined;
    });
    return this.#surveying;
  }

  /**
   * Frees the memory of the index. The next reader loads it from its file. Not for the active
   * segment, whose index is only in memory.
   */
  forgetIndex(): void {
    this.#index = undefined;
  }

  /**
   * Writes the index file for the next start. It is a cache: if it cannot be written, the next
   * reader scans the segment instead.
   */
  async saveIndex(): Promise<void> {
    if (this.#index === undefined) return;
    this.#index.shrink();
    const { directory } = this.#home;
    const bytes = this.#index.encode(this.id);
    // An incomplete cache file fails its checksum and is not used.
    await reclaim(async () => {
      const file = await directory.create(this.indexFile);
      try {
        directory.write(file, this.indexFile, [bytes], 0);
      } finally {
        await letGo(file);
      }
    });
  }

  /**
   * Frees the space after the end of a truncated segment, and removes its index, which may refer to
   * that space.
   */
  async shorten(): Promise<void> {
    const { directory } = this.#home;
    await reclaim(async () => {
      await directory.removeIfThere(this.indexFile);
      const file = await directory.open(this.file, 'write');
      try {
        await file.resize(this.bytes);
      } finally {
        await letGo(file);
      }
    });
  }

  /**
   * Finds a batch.
   *
   * @returns the boundary before it, or the segment's end if there is no such batch
   * @throws LogError `damaged` if it lies in a hole
   */
  async locate(target: Target): Promise<ScanPoint> {
    // A reader of the whole log, such as a scrub, does not need the index in memory.
    if ('index' in target && target.index === this.base.index + 1) {
      return { position: segmentHeaderBytes, previous: this.base };
    }
    let found = await this.#walkTo(target);
    if (found.problem !== undefined) {
      // The index leads to unreadable bytes: find the end of the damage, and search again.
      await this.#surveyUnlessKnown(found.previous.index + 1);
      found = await this.#walkTo(target);
    }
    if (found.problem !== undefined) this.#throwDamaged(found.previous.index + 1, found.problem);
    return found;
  }

  /**
   * Returns the point after a batch.
   *
   * @param index from `base.index` to `end.index`
   */
  async positionAt(index: number): Promise<ScanPoint> {
    if (index === this.base.index) return { position: segmentHeaderBytes, previous: this.base };
    if (index === this.end.index) return { position: this.bytes, previous: this.end };
    const { position } = await this.locate({ index });
    const readHeader = async (): Promise<Buffer | undefined> => {
      const header = await this.#withFile((file) => readRange(file, position, headerBytes));
      return isHeaderOf(header, index, this.bytes - position) ? header : undefined;
    };
    const header = await this.#readTwice(index, readHeader);
    return { position: position + lengthOf(header), previous: positionAfter(header, 0) };
  }

  /**
   * Reads whole batches from a boundary: at least one, then as many as fit into `maxBytes`.
   *
   * @param from before `end`
   * @param throughIndex the last batch to read
   * @throws LogError `damaged` if the first of them cannot be read
   */
  async read(from: ScanPoint, maxBytes: number, throughIndex: number): Promise<SegmentSlice> {
    return await this.#readTwice(from.previous.index + 1, async () => {
      const slice = await this.#readSlice(from, maxBytes, throughIndex);
      if (slice === undefined) return undefined;
      const { at, previous } = walkBodies(slice, from);
      if (at === slice.bytes.length) return slice;
      return at === 0
        ? undefined
        : { bytes: slice.bytes.subarray(0, at), next: { position: from.position + at, previous } };
    });
  }

  /**
   * Like `read`, but without verifying the bodies. The batches may be used only after
   * {@link isIntact} returned true.
   */
  async readUnchecked(from: ScanPoint, maxBytes: number, throughIndex: number): Promise<SegmentSlice> {
    return await this.#readTwice(from.previous.index + 1, () => this.#readSlice(from, maxBytes, throughIndex));
  }

  /**
   * Reads single batches of this segment.
   *
   * @param indexes in ascending order
   * @returns the verified batches by their index. For a missing one, `read` finds the reason
   */
  async readEach(indexes: readonly number[]): Promise<ReadonlyMap<number, Buffer>> {
    const sparse = await this.#loadIndex();
    const spanOf = (index: number): Span => {
      const [floor, above = this.#entryAtEnd] = sparse.around(index);
      // Only the last batch before an entry reaches beyond the spacing, and it may be large.
      const isLast = above.index === index + 1;
      const until = isLast ? above.position : Math.min(above.position, floor.position + this.#spacingBytes);
      return { from: this.#pointOf(floor), until };
    };
    return await this.#withFile((file) => readScattered(file, indexes, spanOf));
  }

  /**
   * Reads, and if that fails, finds the damage and reads again: the disk may have failed only once.
   */
  async #readTwice<T>(index: number, read: () => Promise<T | undefined>): Promise<T> {
    const first = await read();
    if (first !== undefined) return first;
    await this.#surveyUnlessKnown(index);
    return (await read()) ?? this.#throwDamaged(index, 'it was intact when it was checked, and is not intact now');
  }

  /**
   * Finds the damage from a batch on, unless a hole is known to begin there: repeated requests must
   * not read the whole segment each time.
   */
  async #surveyUnlessKnown(index: number): Promise<void> {
    if (this.#holeAt(index)?.firstIndex !== index) await this.survey();
  }

  /** @returns `undefined` if the first batch cannot be read */
  async #readSlice(from: ScanPoint, maxBytes: number, throughIndex: number): Promise<SegmentSlice | undefined> {
    if (from.previous.index >= throughIndex) return { bytes: Buffer.alloc(0), next: from };
    const segmentRest = this.bytes - from.position;
    // Otherwise the read of one small batch would cost as much as that of `maxBytes`.
    const wantedBytes = Math.min(maxBytes, (this.#index?.positionAbove(throughIndex) ?? this.bytes) - from.position);
    const readBytes = (length: number) => this.#withFile((file) => readRange(file, from.position, length));
    let bytes = await readBytes(Math.min(Math.max(wantedBytes, headerBytes), segmentRest, readBytesMax));
    const firstBytes = bytes.length < headerBytes ? 0 : Math.min(lengthOf(bytes), segmentRest);
    if (firstBytes > bytes.length) bytes = await readBytes(firstBytes);
    const { at, previous, why } = walk(bytes, from.previous, {
      segmentRest,
      checkBodies: false,
      visit: (batch) => (indexOf(bytes, batch) > throughIndex ? 'stop' : undefined),
    });
    if (at > 0 || why === 'stop') {
      return { bytes: bytes.subarray(0, at), next: { position: from.position + at, previous } };
    }
    return undefined;
  }

  async #walkTo(target: Target): Promise<ScanEnd> {
    const index = await this.#loadIndex();
    const start = lookUp(index, target);
    const [, above = this.#entryAtEnd] = index.around(start.index);
    // The batch usually begins before the next entry of the index, and so within the spacing.
    const lastStart =
      above.index === start.index + 1 ? 0 : Math.min(above.position - start.position, this.#spacingBytes);
    const isTarget = (bytes: Buffer, at: number): boolean => {
      if ('index' in target) return indexOf(bytes, at) >= target.index;
      if ('offset' in target) return nextOffsetOf(bytes, at) > target.offset;
      return appendTimeOf(bytes, at) >= target.time;
    };
    return await this.#withFile((file) =>
      scan(file, this.#pointOf(start), {
        until: this.bytes,
        firstBytes: lastStart + headerBytes,
        windowBytes: seekWindowBytes,
        checkBodies: false,
        stopsBefore: isTarget,
      }),
    );
  }

  get #spacingBytes(): number {
    return this.#home.settings?.indexSpacingBytes ?? spacingBytesDefault;
  }

  /** Stands for the entry after the last one of the index. */
  get #entryAtEnd(): Pick<IndexEntry, 'index' | 'position'> {
    return { index: this.end.index + 1, position: this.bytes };
  }

  /** An index entry does not contain the previous term. That of the segment is a lower bound. */
  #pointOf({ position, index, offset }: IndexEntry): ScanPoint {
    const { term, appendTime } = this.base;
    return { position, previous: { index: index - 1, term, nextOffset: offset, appendTime } };
  }

  /** Returns the index from memory or from its file, or rebuilds it. */
  async #loadIndex(): Promise<SparseIndex> {
    if (this.#index !== undefined) return this.#index;
    // Concurrent readers share one read.
    this.#loading ??= this.#readIndex().finally(() => {
      this.#loading = undefined;
    });
    return await this.#loading;
  }

  async #readIndex(): Promise<SparseIndex> {
    // The file is a cache: if it cannot be read, the index is rebuilt.
    const cached = await this.#home.directory.readAround(this.indexFile).catch(() => undefined);
    this.#index ??= cached && SparseIndex.decode(cached, this.id, this.base, this.bytes);
    if (this.#index === undefined) {
      await this.survey();
      await this.saveIndex();
    }
    return this.#index ?? new SparseIndex(this.base);
  }

  async #readThrough(): Promise<void> {
    const surveyed = this.surveyed;
    try {
      const { index, holes } = await this.#home.pool.use(this.file, (file) => survey(file, surveyed));
      // The active segment may have grown meanwhile.
      for (const entry of this.#index?.entries() ?? []) if (entry.position >= surveyed.until) index.add(entry);
      this.#index = index;
      this.#holes = holes;
    } catch (error) {
      if (!isMissing(error)) throw this.#readError(error);
      this.#holes = [wholeSegment(surveyed, 'the file is missing')];
    }
  }

  async #withFile<T>(read: (file: OpenFile) => Promise<T>): Promise<T> {
    return await this.#home.pool.use(this.file, read).catch(async (error: unknown) => {
      if (!isMissing(error)) throw this.#readError(error);
      await this.survey();
      return this.#throwDamaged(this.base.index + 1, 'the file was missing, and is there again');
    });
  }

  #readError(error: unknown): LogError {
    return fileError(error, `read ${this.file}`, this.#home.directory.pathOf(this.file));
  }

  #holeAt(index: number): Damage | undefined {
    const hole = this.#holes.find(({ firstIndex, lastIndex }) => firstIndex <= index && index <= lastIndex);
    return hole && { ...hole };
  }

  /** @param otherwise the reason if no damage is known there */
  #throwDamaged(index: number, otherwise: string): never {
    const damage = this.#holeAt(index);
    if (damage === undefined) throw this.#readError(new Error(`the batch of index ${index}: ${otherwise}. Read again`));
    throw new LogError(
      'damaged',
      `cannot read the batches from index ${damage.firstIndex} to ${damage.lastIndex} in ${this.#home.directory.pathOf(this.file)}: ${damage.reason}. Repair them from a replica; nothing was removed`,
      { damage, path: this.#home.directory.pathOf(this.file) },
    );
  }
}

/** Whether the bodies of these batches are intact too. */
export function isIntact(slice: SegmentSlice, from: ScanPoint): boolean {
  return walkBodies(slice, from).at === slice.bytes.length;
}

function walkBodies({ bytes }: SegmentSlice, from: ScanPoint): WalkEnd {
  return walk(bytes, from.previous, { segmentRest: bytes.length, checkBodies: true });
}

function lookUp(index: SparseIndex, target: Target): IndexEntry {
  if ('index' in target) return index.floorByIndex(target.index);
  return 'offset' in target ? index.floorByOffset(target.offset) : index.floorByTime(target.time);
}
