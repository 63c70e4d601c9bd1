import type { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import {
  isNoSpace,
  type Journal,
  type Log,
  LogError,
  type LogPosition,
  type LogSettings,
  openLog,
} from '@commitlog/log';
import {
  type Entry,
  type Index,
  type MemberId,
  type MemberSet,
  NoSpaceError,
  type RaftError,
  type RaftStorage,
  type StorageOperation,
  type StoredState,
  UnreadableError,
} from '@commitlog/raft';
import { batchBytesMaxDefault, indexOf, termOf } from '@commitlog/record';
import { bufferOf, type Clock, type Files, removeIfThere } from '@commitlog/runtime';
import { CarriedLogs } from '../carried/carried-logs.js';
import { BatchFormat, type BatchFormatComponents } from '../entries/batch-format.js';
import { beginsCopy, entriesOf, entryOf, isCopy, isKept, trimmedThrough } from '../entries/entries.js';
import { stateFrom } from '../state/derived-state.js';
import { awaitedHistory } from '../state/history.js';
import { LogState } from '../state/log-state.js';
import { Appends } from './appends.js';
import { beginAfter } from './beginning.js';
import { carrierIndex, carrierSegmentBytes, cleaningReserveBytes, sparseCheckpoints } from './carrier-files.js';
import { Configurations } from './configurations.js';
import { foundingBatch } from './founding.js';
import { Repairs } from './repairs.js';
import { Reserve } from './reserve.js';
import { newestState } from './saved-state.js';
import { SegmentSyncs } from './segment-syncs.js';
import { type Snapshot, SnapshotFile } from './snapshot-file.js';
import {
  completeInstallation,
  isReplacedBy,
  Snapshots,
  type SnapshotsComponents,
  type SnapshotsSettings,
} from './snapshots.js';
import { StagedSnapshot } from './staged-snapshot.js';
import { StateMarks } from './state-marks.js';
import { termRuns, termStamps } from './term-runs.js';

type Persist = Extract<StorageOperation, { kind: 'persist' }>;

/** Settings of a member's disk. All except `dir` and `founders` are settings of the log. */
export interface LogStorageSettings extends Omit<LogSettings, 'checkpoint' | 'committedIndex'> {
  /**
   * The member's own directory. It must contain no other files. The log is in its subdirectory
   * `log`.
   */
  readonly dir: string;
  /**
   * The members of a new group, the same on each member. They become the first entry of an empty
   * log. Omit them for a member that will be added.
   */
  readonly founders?: MemberSet;
  /**
   * Offset of the first record of a new group's log; the same on each founder. Default: 0.
   */
  readonly firstOffset?: number;
  /**
   * For a new group whose records have gaps, and come from `ReplicatedLog.restore`: the offset
   * after the last one, and its append time. The same on each founder.
   */
  readonly historyEnd?: Pick<LogPosition, 'nextOffset' | 'appendTime'>;
  /**
   * Number of producers to remember: those that were last seen in the log. Must be the same on each
   * member. Default: 100,000.
   */
  readonly producersMax?: number;
  /**
   * Whether a lost snapshot can be derived from the log's own files. Then a full disk may free
   * space before it stores a snapshot. Use false if snapshots name other files. Default: true.
   */
  readonly isSnapshotDerivable?: boolean;
  /**
   * Whether other logs share the Raft group of this one. The state of these logs cannot be derived
   * from a trimmed log. So a member that has lost it cannot start. Default: false.
   */
  readonly carriesLogs?: boolean;
  /**
   * Size of the ranges of the group's log in which reads search for the batches of such a log.
   * Must be the same on each member. Default: 1 MiB.
   */
  readonly carriedRangeBytes?: number;
  /**
   * Whether the log is compacted by key. Then its offsets may have gaps, no other log can share its
   * group, and a member that has lost its snapshot usually cannot start. It may be turned on
   * later, on one member after the other, but never off. Default: false.
   */
  readonly isCompacted?: boolean;
}

export interface LogStorageComponents extends Pick<BatchFormatComponents, 'isEssentialData' | 'isRestoring'> {
  readonly files: Files;
  readonly clock: Clock;
  /**
   * Creates the clock that a leader takes append times from. `tail` returns the end of the log on
   * disk. Default: append times come from `clock`.
   */
  readonly newAppendClock?: (tail: () => LogPosition) => Pick<Clock, 'wallMs'>;
  /**
   * Space for a full disk that this log shares with others on the same disk. Default: the log has
   * its own, in its directory.
   */
  readonly reserve?: Reserve | undefined;
  /** Pass the same one to all logs on a disk, so that their small writes share an fsync. */
  readonly journal?: Journal | undefined;
}

/** What `LogStorage.open` has opened. */
interface Parts extends Omit<SnapshotsComponents, 'isFull'> {
  readonly log: Log;
  readonly format: BatchFormat;
  readonly carried: CarriedLogs;
  readonly clock: Clock;
  readonly journal: Journal | undefined;
}

/**
 * Maximum size of one write to the disk, in bytes. Raft waits for a group of writes as a whole, and
 * each write has a sync. With the log's smaller default, a leader under load became slower than its
 * followers, until it refused appends.
 */
const groupBytesMax = 4 * 1024 * 1024;
/**
 * A member that starts applies all batches of its last segment, in about 10 µs each. A segment of
 * 1 GiB could have millions.
 */
const segmentBatches = 32_768;
/**
 * With less free space than this in addition to the reserve, or than a segment if that is smaller,
 * the disk counts as full.
 */
const roomBytesMax = 512 * 1024;
/** As in `LogSettings`. */
const segmentBytesDefault = 128 * 1024 * 1024;
/** Upper estimate for the size of a segment's entry in the manifest. */
const manifestEntryBytes = 256;
/** Maximum number of unreadable entries that a failed read reports. */
const namedMax = 1024;

/**
 * The disk of a member whose Raft log is a commit log. The bytes of an entry are a record batch.
 * They are appended to the segmented log once, and Raft and all readers read them there. Entries
 * are not kept in memory.
 *
 * Pass the storage and its format to `RaftHost.open`: `{ storage, format: storage.format, … }`.
 */
export class LogStorage implements RaftStorage {
  /**
   * The log. Readers may read it up to the committed index, with `throughIndex`. Only this class
   * may change it.
   */
  readonly log: Log;
  /** The format of this log's entries. */
  readonly format: BatchFormat;
  /**
   * The state derived from the committed batches by {@link logMachine}. Saved whenever a segment is
   * full, and with each snapshot.
   */
  readonly state: LogState;
  /** The logs that share the Raft group of this one. Part of `state`. */
  readonly carried: CarriedLogs;
  readonly segmentBytes: number;
  readonly #configurations: Configurations;
  readonly #snapshots: Snapshots;
  readonly #repairs: Repairs;
  readonly #reserve: Reserve;
  readonly #staged: StagedSnapshot;
  readonly #segmentSyncs: SegmentSyncs | undefined;
  readonly #clock: Clock;
  readonly #roomBytes: number;
  readonly #carriesLogs: boolean;
  /** Whether the last write or check found no space. */
  #isFull = false;
  /** Whether this member is left out of a compaction, and so acts as if its disk were full. */
  staysOut: ((hasCopy: boolean) => boolean) | undefined;
  #snapshotProblem: RaftError | undefined;

  private constructor(settings: SnapshotsSettings & { readonly segmentBytes: number }, parts: Parts) {
    this.log = parts.log;
    this.format = parts.format;
    this.state = parts.state;
    this.carried = parts.carried;
    this.#clock = parts.clock;
    this.segmentBytes = settings.segmentBytes;
    this.#roomBytes = Math.min(settings.segmentBytes, roomBytesMax);
    this.#carriesLogs = settings.carriesLogs;
    this.#configurations = parts.configurations;
    this.#repairs = parts.repairs;
    this.#reserve = parts.reserve;
    this.#staged = parts.staged;
    this.#segmentSyncs = parts.journal && new SegmentSyncs(parts.log, parts.clock);
    this.#snapshots = new Snapshots(settings, { ...parts, isFull: () => this.#isFull });
  }

  /**
   * Opens or creates a member's directory, and completes what a crash has interrupted.
   *
   * @throws LogError as `openLog` does
   * @throws RaftError `ERR_RAFT_STORAGE` if damage hides terms, members or producers: this replica
   *   must be rebuilt under a new storage id
   * @throws TypeError if the founders are not a valid group
   */
  static async open(settings: LogStorageSettings, components: LogStorageComponents): Promise<LogStorage> {
    checkSettings(settings);
    const { files, clock, journal, newAppendClock, isEssentialData, isRestoring, reserve: shared } = components;
    const {
      dir,
      founders,
      firstOffset = 0,
      historyEnd,
      producersMax,
      isSnapshotDerivable = true,
      ...others
    } = settings;
    const { carriesLogs = false, carriedRangeBytes, isCompacted = false, ...ofLog } = others;
    const { batchBytesMax = batchBytesMaxDefault, segmentBytes: bytesMax = segmentBytesDefault } = settings;
    const segmentBytes = carriesLogs ? await carrierSegmentBytes(bytesMax, dir, files) : bytesMax;
    const first = founders === undefined ? undefined : foundingBatch(founders);
    const { reserve, isNew } = await reserveOf(dir, files, shared);
    const carried = new CarriedLogs({ producersMax, rangeBytes: carriedRangeBytes });
    const state = new LogState(producersMax, carried);
    const logSettings = {
      groupBytesMax,
      segmentBatches,
      ...(carriesLogs && carrierIndex),
      ...ofLog,
      segmentBytes,
      dir: `${dir}/log`,
      checkpoint: carriesLogs
        ? sparseCheckpoints(state, carried, () => log.checkpoints.length > 0)
        : () => state.encode(),
      committedIndex: () => state.applied.index,
    };
    const open = (): Promise<Log> =>
      openLog(logSettings, { files, clock, journal }).catch(async (error: unknown) => {
        // This may free space for the next attempt, which `reserve.spend` makes.
        if (isNoSpace(error)) await SnapshotFile.removeUnfinished(dir, files);
        throw error;
      });
    // New logs must not use up the reserve of others.
    const log: Log = await (isNew ? open() : reserve.spend(open));
    try {
      if (reserve === shared) await removeIfThere(files, `${dir}/RESERVE`);
      const snapshot = await SnapshotFile.open(dir, files);
      await SnapshotFile.removeUnfinished(dir, files);
      const configurations = await Configurations.open(dir, files, log);
      const marks = new StateMarks(dir, files);
      const { newest } = snapshot;
      if (newest !== null) await reserve.spend(() => completeInstallation(newest, { log, configurations, marks }));
      const repairs = await Repairs.open(dir, files, log, await termRuns(log));
      const staged = new StagedSnapshot(dir, files, reserve);
      await staged.clear();
      const tail = (): LogPosition => log.tail;
      const isLent = (batch: Buffer): boolean =>
        isCopy(batch) ? reserve.hasSurplus : isEssentialData?.(batch) === true;
      const format = new BatchFormat(
        { batchBytesMax },
        { clock: newAppendClock?.(tail) ?? clock, tail, isEssentialData: isLent, isRestoring },
      );
      const storage = new LogStorage(
        { segmentBytes, isDerivable: isSnapshotDerivable, carriesLogs, isCompacted },
        {
          log,
          format,
          state,
          carried,
          clock,
          journal,
          configurations,
          file: snapshot,
          marks,
          repairs,
          reserve,
          staged,
        },
      );
      storage.#snapshotProblem = await storage.#snapshots.rederive();
      state.resume(await newestState(log, snapshot.newest?.data));
      await storage.#growReserve();
      await reserve.fill();
      if (first !== undefined && log.tail.index === 0) {
        if (firstOffset === 0 && historyEnd === undefined) await storage.#found(first);
        else {
          const { nextOffset = firstOffset, appendTime = 0 } = historyEnd ?? {};
          const start = { index: indexOf(first), term: termOf(first), nextOffset, appendTime };
          const history = historyEnd && awaitedHistory(firstOffset);
          await beginAfter(storage, start, { ...founders!, outgoing: [] }, { ...stateFrom(start), history });
        }
      }
      return storage;
    } catch (error) {
      await log.close();
      throw error;
    }
  }

  /** Whether the log is compacted: by its settings, or because a leader has begun a run. */
  get isCompacted(): boolean {
    return this.#snapshots.isCompacted;
  }

  /** Turns on the setting `isCompacted`. @throws TypeError if other logs share the group */
  enableCompaction(): void {
    if (this.#carriesLogs || Number.isFinite(this.carried.firstNeeded)) {
      throw new TypeError('a log whose group other logs share cannot be compacted');
    }
    this.#snapshots.enableCompaction();
  }

  /** The id of this disk, which is part of its member's id. */
  get storageId(): string {
    return this.log.hardState.storageId;
  }

  /** The newest snapshot. Its data is a `DerivedState`. */
  get snapshot(): Snapshot | null {
    return this.#snapshots.newest;
  }

  /** Set if the snapshot was lost when this storage was opened. It should be logged. */
  get snapshotProblem(): RaftError | undefined {
    return this.#snapshotProblem;
  }

  /** The first damaged entries that are known and have not been fetched yet, up to `countMax`. */
  unreadable(countMax: number): readonly Index[] {
    return this.#unreadable(this.log.start.index + 1, this.log.durable.index, countMax);
  }

  async load(): Promise<StoredState> {
    const { hardState, start, durable } = this.log;
    const runs = await termRuns(this.log);
    const stamps = await termStamps(this.log, runs, this.format);
    // Remove staged parts of a previous process, whose memory is gone.
    await this.#staged.clear();
    this.format.replaced();
    // Applied entries are committed. The hard state may not show that, because it is written only
    // for terms and votes.
    const applied = this.state.applied.index;
    const commit =
      applied > this.#snapshots.newestIndex ? Math.max(hardState.commitHint, applied) : hardState.commitHint;
    return {
      hardState: { term: hardState.term, vote: hardState.vote as MemberId | null, commit },
      snapshot: this.#snapshots.newest?.meta ?? null,
      start: { index: start.index, term: start.term },
      lastIndex: durable.index,
      terms: runs,
      ...(stamps.size > 0 && { stamps }),
      configurations: this.#configurations.within(runs, durable.index),
      unreadable: this.#unreadable(start.index + 1, durable.index),
    };
  }

  /**
   * Consecutive operations that only append entries share one write and one sync.
   *
   * @throws NoSpaceError if there is no space. Truncations and hard states have a reserve
   * @throws LogError `fenced` after a failed sync, and other errors of the log: this disk can no
   *   longer be trusted
   */
  async write(operations: readonly StorageOperation[]): Promise<void> {
    const appends = new Appends(this.log, this.#reserve, (batch) => this.format.isEssential(batch));
    try {
      for (const operation of operations) {
        if (!isAppend(operation)) {
          await appends.flush();
          await this.#change(operation);
        }
        const entries = operation.kind === 'persist' ? operation.entries : [];
        if (this.staysOut && entries.some(({ data }) => isKept(bufferOf(data))) && this.staysOut(true)) {
          await appends.flush();
          throw new LogError('no-space', 'the disk has too little space for the copy of a compaction');
        }
        if (entries.some((entry) => this.#beginsSegment(entry))) {
          await appends.flush();
          await this.#reserve.spend(() => this.log.seal());
        }
        if (this.#configurations.isChangedBy(entries)) {
          await this.#reserve.spend(() => this.#configurations.add(entries));
        }
        appends.add(entries);
        this.#segmentSyncs?.note(entries);
      }
      await appends.flush();
    } catch (error) {
      if (!isNoSpace(error)) throw error;
      this.#isFull = true;
      throw new NoSpaceError(appends.done, { cause: error });
    } finally {
      // Also on a full disk, because Raft acknowledges the operations that are done.
      const syncing = this.#segmentSyncs?.afterWrite();
      if (syncing !== undefined) await syncing;
    }
  }

  async read(first: Index, last: Index, bytesMax: number): Promise<readonly Entry[]> {
    if (first <= this.log.start.index || first > this.log.durable.index) return [];
    try {
      const request = { from: { index: first }, maxBytes: Math.max(1, bytesMax), throughIndex: last };
      return entriesOf((await this.log.read(request)).bytes);
    } catch (error) {
      if (!(error instanceof LogError)) throw error;
      // The entries were trimmed in the meantime.
      if (error.code === 'out-of-range') return [];
      if (error.damage === undefined) throw error;
      const fetched = this.#repairs.get(first);
      if (fetched !== undefined) return [entryOf(fetched)];
      const upTo = Math.min(last, error.damage.lastIndex, first + namedMax - 1);
      throw new UnreadableError(this.#unreadable(first, upTo), { cause: error });
    }
  }

  async readSnapshot(
    id: string,
    offset: number,
    bytesMax: number,
  ): Promise<{ readonly data: Uint8Array; readonly isLast: boolean } | null> {
    const { newest } = this.#snapshots;
    if (newest === null || newest.meta.id !== id) return null;
    const data = newest.data.subarray(offset, offset + bytesMax);
    return { data, isLast: offset + data.length >= newest.data.length };
  }

  async hasSpace(): Promise<boolean> {
    await this.#growReserve();
    const nowMs = this.#clock.monotonicMs();
    const freeBytes = await this.#reserve.freeBytes(nowMs);
    if (freeBytes < this.#roomBytes || this.staysOut?.(false)) this.#isFull = true;
    // Free space may be unavailable because of a quota, so only a write shows that there is space
    // again.
    else if (this.#isFull) this.#isFull = !(await this.#reserve.hasRoom(this.#roomBytes, nowMs));
    // The next append would fill it too, but may find the disk full.
    else if (!this.#reserve.isWhole) this.#isFull = !(await this.#reserve.fill());
    return !this.#isFull;
  }

  /**
   * Reserves at least this much further space for essential entries.
   *
   * @returns how much of that space is allocated and not spent
   */
  async reserveSurplus(bytes: number): Promise<number> {
    await this.#reserve.growFor(0, 0, bytes);
    if (!this.#isFull) await this.#reserve.fill();
    return await this.#reserve.surplusBytes();
  }

  /** What can be written before the disk counts as full, and what copies may take after that. */
  async measure(): Promise<{ readonly freeBytes: number; readonly reserveBytes: number }> {
    const freeBytes = Math.max(0, (await this.#reserve.freeBytes()) - this.#roomBytes);
    return { freeBytes, reserveBytes: await this.#reserve.surplusBytes() };
  }

  /**
   * Closes the files of a log that is not used for a while, except its lock. The next write or read
   * opens them again.
   *
   * @throws LogError as `Log.rest` does
   */
  async rest(): Promise<void> {
    await this.log.rest();
  }

  /** Closes the log, and releases the directory. Stop the member first. */
  async close(): Promise<void> {
    this.#segmentSyncs?.stop();
    await this.#staged.close();
    await this.#repairs.close();
    await this.log.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * The log frees whole segments, so the entries that a trim removes must not share a segment with
   * it. A log that carries others also uses a trim to begin a segment on all members. Neither must
   * the copies of a compaction share one with their originals.
   */
  #beginsSegment(entry: Entry): boolean {
    if (beginsCopy(entry)) return true;
    const index = trimmedThrough(entry);
    if (index === undefined) return false;
    return this.#carriesLogs || this.carried.writtenBytes > 0 || index > this.log.segments.at(-1)!.base.index;
  }

  #growReserve(): Promise<void> {
    const { segments } = this.log;
    const copyBytes = cleaningReserveBytes(this.carried, this.segmentBytes, segments);
    return this.#reserve.growFor(manifestEntryBytes * segments.length, this.state.encodedBytesMax, copyBytes);
  }

  /** Executes the parts of an operation that are not appends. */
  async #change(operation: StorageOperation): Promise<void> {
    switch (operation.kind) {
      case 'persist':
        await this.#persist(operation);
        break;
      case 'stage-chunk':
        // Space that an earlier part has used may be free again.
        await this.#reserve.fill();
        await this.#staged.add(operation.snapshot, operation.offset, operation.data);
        break;
      case 'save-snapshot':
        await this.#snapshots.save({ meta: operation.snapshot, data: bufferOf(operation.data) }, operation.logStart);
    }
  }

  /**
   * Truncate before installing a snapshot, unless it replaces the whole log: a damaged batch before
   * the truncation point would be an unnecessary obstacle. Repair before that for the same reason,
   * and before appending: if there is no space for repairs, none of this operation's entries may be
   * on disk.
   */
  async #persist({ hardState, install, truncateFrom, repairs }: Persist): Promise<void> {
    if (hardState !== undefined) {
      const { term, vote, commit: commitHint } = hardState;
      // The file is rewritten in place. This needs space if a copy shares its blocks.
      await this.#reserve.spend(() => this.log.saveHardState({ term, vote, commitHint, storageId: this.storageId }));
    }
    if (repairs.length > 0) await this.#repairs.add(repairs);
    const isReplaced = install !== undefined && isReplacedBy(install, this.log, truncateFrom);
    if (truncateFrom !== undefined && !isReplaced) await this.#cut(truncateFrom);
    if (install !== undefined) await this.#snapshots.install(install, isReplaced);
  }

  async #cut(from: Index): Promise<void> {
    await this.#reserve.spend(() => this.log.truncateAfter(from - 1));
    await this.#repairs.truncate(from);
  }

  async #found(batch: Buffer): Promise<void> {
    const entry = entryOf(batch);
    await this.write([
      { kind: 'persist', entries: [entry], repairs: [] },
      { kind: 'persist', hardState: { term: entry.term, vote: null, commit: 0 }, entries: [], repairs: [] },
    ]);
  }

  /** The damaged entries in a range that have not been fetched yet. */
  #unreadable(first: Index, last: Index, countMax = Number.POSITIVE_INFINITY): Index[] {
    const found = new Set<Index>();
    for (const { firstIndex, lastIndex } of this.log.damage) {
      for (let index = Math.max(first, firstIndex); index <= Math.min(last, lastIndex); index += 1) {
        if (found.size === countMax) break;
        if (!this.#repairs.has(index)) found.add(index);
      }
    }
    return [...found].sort((one, other) => one - other);
  }
}

/**
 * Chooses the reserve of a log. One that has its own from an earlier time keeps it as long as the
 * disk has no space for the shared one.
 */
async function reserveOf(
  dir: string,
  files: Files,
  shared: Reserve | undefined,
): Promise<{ readonly reserve: Reserve; readonly isNew: boolean }> {
  if (shared === undefined) return { reserve: new Reserve(dir, files), isNew: false };
  // Opening the log reports other errors than a missing directory.
  const names = await files.list(dir).catch((): string[] => []);
  const isShared = !names.includes('RESERVE') || (await shared.fill());
  return { reserve: isShared ? shared : new Reserve(dir, files), isNew: !names.includes('log') };
}

/**
 * Checks the settings that `openLog` does not see, before any file is created.
 *
 * @throws LogError `settings`
 */
function checkSettings(settings: LogStorageSettings): void {
  const invalid = (name: keyof LogStorageSettings, expected: string): LogError =>
    new LogError('settings', `setting ${name}: expected ${expected}, got ${inspect(settings[name])}`);
  if (typeof settings.dir !== 'string' || settings.dir === '') throw invalid('dir', 'the path of a directory');
  if (settings.isCompacted && settings.carriesLogs) throw invalid('carriesLogs', 'false for a compacted log');
  const { firstOffset = 0 } = settings;
  if (!Number.isSafeInteger(firstOffset) || firstOffset < 0) throw invalid('firstOffset', 'a whole number from 0 up');
  for (const name of ['producersMax', 'carriedRangeBytes'] as const) {
    const value = settings[name];
    if (value !== undefined && !(value >= 1)) throw invalid(name, 'a number from 1 up');
  }
}

/** Whether an operation only appends entries, so that it can share a write with others. */
function isAppend(operation: StorageOperation): boolean {
  if (operation.kind !== 'persist' || operation.entries.length === 0) return false;
  const { hardState, install, truncateFrom, repairs } = operation;
  return hardState === undefined && install === undefined && truncateFrom === undefined && repairs.length === 0;
}
