import { Buffer } from 'node:buffer';
import { type CompleteLog, LogError, type LogPosition, openLog } from '@commitlog/log';
import { batchBytesMaxLargest, batchTypes, typeOf } from '@commitlog/record';
import { type CarriedLogState, CarriedLogs } from '../carried/carried-logs.js';
import type { CarriedPart } from '../carried/carried-part.js';
import { type CarriedEntry, PartSearch, placedBatch } from '../carried/part-search.js';
import { decodeCarried } from '../entries/carried-batch.js';
import { salvagedEntries } from '../entries/damaged-entries.js';
import { type DerivedState, decodeState, encodeState, stateFrom } from '../state/derived-state.js';
import { awaitedHistory, servedParts } from '../state/history.js';
import { LogState } from '../state/log-state.js';
import type { LogStorageComponents, LogStorageSettings } from '../storage/log-storage.js';
import { newestState, stateAtStart } from '../storage/saved-state.js';
import { SnapshotFile } from '../storage/snapshot-file.js';

/** The directory of a member that is not running. */
export interface StoredMember extends Pick<LogStorageSettings, 'dir' | 'cluster' | 'isCompacted'> {
  /**
   * Leaves out damaged batches instead of failing. `ids` are those of all logs that the group may
   * carry. They must be random, because they identify the log of a damaged entry.
   */
  readonly salvage?: { readonly ids: readonly string[] } | undefined;
}

/** The end of a log on disk. */
export interface StoredEnd {
  /** The offset after the last record. */
  readonly nextOffset: number;
  /** The term of the last batch. */
  readonly term: number;
  readonly isClosed: boolean;
}

/** A log on disk, with files of its own or in the log of a carrier. */
export interface StoredCopy extends StoredEnd {
  /**
   * Whether batches are known to be missing: the member has received nothing yet, or a snapshot
   * without all batches that the snapshot describes.
   */
  readonly isPartial: boolean;
  /** Set if the log's snapshot is lost. Then it may be closed although `isClosed` is false. */
  readonly isStateLost?: true;
}

/** What is needed to compare the copies of a log. */
export interface StoredExtent extends Omit<StoredCopy, 'term'> {
  readonly firstOffset: number;
  /** The entry of the Raft group up to which the log is known. */
  readonly known: Pick<LogPosition, 'term' | 'index'>;
  /** The group's last entry. It is after `known` if damage hides where the log ends. */
  readonly last: Pick<LogPosition, 'term' | 'index'>;
  /** Whether a damaged entry may have closed or trimmed the log. */
  readonly isDamaged: boolean;
  /** Of a compacted log: its first records, which are not in data batches. */
  readonly history?: StoredHistory;
}

/** Where a member has the records that compaction has kept. */
export interface StoredHistory {
  readonly endOffset: number;
  /** The same on members with the same parts. */
  readonly generation: number;
  /** Each kept entry, with the offsets of which it has all remaining records. */
  readonly parts: readonly { readonly index: number; readonly firstOffset: number; readonly nextOffset: number }[];
}

/** A log in the stored log of a carrier. */
export interface StoredCarriedLog extends StoredCopy {
  /** Of a `released` log, only `nextOffset` and `term` remain. */
  readonly stage: CarriedLogState['stage'];
}

export interface StoredCarrierSettings extends StoredMember {
  /** Memory for batches that are read in advance, in bytes. Default: 128 MiB. */
  readonly readAheadBytes?: number;
}

/** What damage has done to the state of a group. The key `undefined` stands for all of its logs. */
interface StateDamage {
  /** The logs that have a damaged entry. */
  readonly damaged: Set<string | undefined>;
  /** The last entry that was applied to each log whose later offsets are unknown. */
  readonly knownUntil: Map<string | undefined, LogPosition>;
}

interface StoredState extends StateDamage {
  readonly log: CompleteLog;
  readonly state: LogState;
  readonly carried: CarriedLogs;
  readonly isPartial: boolean;
  /** Whether no snapshot or checkpoint has the state of the entries that were trimmed. */
  readonly isStateLost: boolean;
}

const readAheadBytesDefault = 128 * 1024 * 1024;
/** Approximate memory of a `Buffer` object, without its content. */
const bufferOverheadBytes = 128;

/**
 * Whether a log was closed. The last batches may never have been committed: they count, as
 * `restoreLog` keeps them.
 *
 * @throws LogError if the log cannot be read
 */
export async function isStoredClosed(member: StoredMember, components: LogStorageComponents): Promise<boolean> {
  return (await storedCopy(member, components)).isClosed;
}

/**
 * Describes the log of a member. The last batches count, as in {@link isStoredClosed}.
 *
 * @throws LogError if the log cannot be read
 */
export async function storedCopy(member: StoredMember, components: LogStorageComponents): Promise<StoredCopy> {
  const { nextOffset, last, isClosed, isPartial, isStateLost } = await storedExtent(member, components);
  return { nextOffset, term: last.term, isClosed, isPartial, ...(isStateLost && { isStateLost }) };
}

/**
 * Like {@link storedCopy}, with more details.
 *
 * @throws LogError if the log cannot be read; `damaged` if it lacks a part of its history
 */
export async function storedExtent(member: StoredMember, components: LogStorageComponents): Promise<StoredExtent> {
  const { log, state, isPartial, isStateLost } = await openStored(member, components);
  const { start, tail, damage } = log;
  await log.close();
  const history = storedHistoryOf(state, tail, member.dir);
  const firstOffset = state.history === undefined ? start.nextOffset : Math.min(state.firstOffset, tail.nextOffset);
  return {
    ...{ firstOffset, nextOffset: tail.nextOffset, known: tail, last: tail },
    ...{ isClosed: state.requests.isClosed, isPartial, isDamaged: damage.length > 0 },
    ...(isStateLost && { isStateLost }),
    ...(history && { history }),
  };
}

/**
 * The history of a compacted log as of its last snapshot. Changes no file.
 *
 * @returns `undefined` without one
 */
export async function savedHistory(
  dir: string,
  { files }: Pick<LogStorageComponents, 'files'>,
): Promise<{ readonly firstOffset: number; readonly nextOffset: number } | undefined> {
  const { newest } = await SnapshotFile.open(dir, files);
  if (newest === null) return undefined;
  const { history, start } = decodeState(newest.data);
  return history && { firstOffset: history.firstOffset, nextOffset: start.nextOffset };
}

/** Without its history, a copy would pass for a trimmed log. */
function storedHistoryOf({ history, start }: LogState, tail: LogPosition, dir: string): StoredHistory | undefined {
  if (history === undefined || history.firstOffset >= start.nextOffset) return undefined;
  const { generation } = history;
  if (generation === 0 || generation > tail.index) {
    throw new LogError('damaged', `${dir} has only a part of the records that compaction has kept`, { path: dir });
  }
  const parts = servedParts(history).map(([index, nextOffset], at, all) => {
    return { index, firstOffset: all[at - 1]?.[1] ?? history.firstOffset, nextOffset };
  });
  return { endOffset: start.nextOffset, generation, parts };
}

/**
 * The logs that share the Raft group of a member, by their ids. The last batches count, as in
 * {@link isStoredClosed}.
 *
 * @throws LogError if the log cannot be read
 */
export async function storedCarriedLogs(
  member: StoredMember,
  components: LogStorageComponents,
): Promise<ReadonlyMap<string, StoredEnd>> {
  const { logs } = await StoredCarrier.read(member, components);
  return new Map(Array.from(logs, ([id, { nextOffset, term, isClosed }]) => [id, { nextOffset, term, isClosed }]));
}

/**
 * The batches with records of a log that shares the Raft group of a member. Each call replays the
 * group's log: use {@link StoredCarrier} to read many logs.
 *
 * @throws LogError if the log cannot be read
 */
export async function* readStoredCarried(
  { id, ...member }: StoredMember & { readonly id: string },
  components: LogStorageComponents,
): AsyncGenerator<Buffer, void, undefined> {
  const carrier = await StoredCarrier.read({ ...member, readAheadBytes: 0 }, components);
  yield* carrier.batchesOf(id);
}

/**
 * The logs that share the Raft group of a member that is not running. Their batches are
 * interleaved, so one pass over the group's log collects the batches of many logs. No file stays
 * open between calls.
 */
export class StoredCarrier {
  /** The logs by their ids. The last batches count, as in {@link isStoredClosed}. */
  readonly logs: ReadonlyMap<string, StoredCarriedLog>;
  /**
   * Whether the group's snapshot is lost. Then `logs` may lack logs, and all of its logs are
   * partial, because their offsets are unknown.
   */
  readonly isStateLost: boolean;
  readonly #settings: StoredCarrierSettings;
  readonly #stored: StoredState;
  readonly #with: LogStorageComponents;
  /** The logs whose batches are all on disk, sorted by id. */
  readonly #readable: readonly CarriedLogState[];
  #readAhead: Map<string, Buffer[]> = new Map();

  private constructor(settings: StoredCarrierSettings, stored: StoredState, components: LogStorageComponents) {
    const { log, carried, isStateLost } = stored;
    this.#stored = stored;
    this.#settings = settings;
    this.#with = components;
    this.isStateLost = isStateLost;
    const logs = new Map<string, StoredCarriedLog>();
    for (const [id, { state, stage, parts }] of carried) {
      const { nextOffset, term } = state.applied;
      const isPartial =
        isStateLost || parts.some((part) => part.firstEntry <= log.start.index || part.lastEntry > log.tail.index);
      logs.set(id, { nextOffset, term, isClosed: state.requests.isClosed, isPartial, stage });
    }
    this.logs = logs;
    this.#readable = [...logs.keys()]
      .filter((id) => !logs.get(id)!.isPartial)
      .sort()
      .map((id) => carried.of(id));
  }

  /** @throws LogError if the group's log cannot be read */
  static async read(settings: StoredCarrierSettings, components: LogStorageComponents): Promise<StoredCarrier> {
    const stored = await openStored(settings, components);
    try {
      return new StoredCarrier(settings, stored, components);
    } finally {
      await stored.log.close();
    }
  }

  /** An unknown log is empty. */
  extentOf(id: string): StoredExtent {
    const { log, carried, damaged, knownUntil } = this.#stored;
    const { nextOffset = 0, isClosed = false, isPartial = this.isStateLost, stage = 'open' } = this.logs.get(id) ?? {};
    const firstOffset = carried.has(id) ? carried.of(id).state.start.nextOffset : 0;
    const hidden = stage === 'open' && !isClosed ? (knownUntil.get(id) ?? knownUntil.get(undefined)) : undefined;
    return {
      firstOffset,
      nextOffset,
      known: hidden ?? log.tail,
      last: log.tail,
      isClosed,
      isPartial,
      isDamaged: damaged.has(id),
    };
  }

  /**
   * The batches with records of a log. An unknown or released log is empty. Read one log at a time.
   * Reading them in ascending order of their ids takes the fewest passes.
   *
   * @throws LogError if the group's log cannot be read; Error if the log is partial
   */
  async *batchesOf(id: string): AsyncGenerator<Buffer, void, undefined> {
    const log = this.logs.get(id);
    if (log === undefined && !this.isStateLost) return;
    if (log === undefined || log.isPartial)
      throw new Error(`${this.#settings.dir} does not contain all batches of the log "${id}"`);
    if (!this.#readAhead.has(id)) {
      // Free the memory before the next pass.
      this.#readAhead.clear();
      this.#readAhead = await this.#collect(this.#logsFrom(id));
    }
    const found = this.#readAhead.get(id)!;
    this.#readAhead.delete(id);
    for (const batch of found) if (typeOf(batch) === batchTypes.data) yield batch;
  }

  /** A log, and as many of the next ones as fit into `readAheadBytes`. */
  #logsFrom(id: string): readonly CarriedLogState[] {
    const { readAheadBytes = readAheadBytesDefault } = this.#settings;
    const logs: CarriedLogState[] = [];
    let sum = 0;
    for (const log of this.#readable.filter((each) => each.id >= id)) {
      for (const { base, end, bytes } of log.parts) sum += bytes + (end.index - base.index) * bufferOverheadBytes;
      if (logs.length > 0 && sum > readAheadBytes) break;
      logs.push(log);
    }
    return logs;
  }

  /** Reads all batches of these logs in one pass. */
  async #collect(logs: readonly CarriedLogState[]): Promise<Map<string, Buffer[]>> {
    const { dir, salvage } = this.#settings;
    const collectors = new Map(
      logs.map(({ id, state, parts }) => [id, parts.map((part) => new PartCollector(part, state.start))]),
    );
    const parts = logs.flatMap((log) => log.parts);
    if (parts.length > 0) {
      const first = parts.reduce((min, part) => Math.min(min, part.firstEntry), Number.POSITIVE_INFINITY);
      const last = parts.reduce((max, part) => Math.max(max, part.lastEntry), 0);
      const groupLog = await openStoredLog(this.#settings, this.#with);
      try {
        let lastUnknown = 0;
        const range = { dir: `${dir}/log`, ids: salvage?.ids, first, last };
        for await (const found of salvagedEntries(groupLog, range, this.#with.files)) {
          if (found.kind === 'unknown') lastUnknown = found.index;
          if (found.kind === 'unknown' || typeOf(found.entry) !== batchTypes.carried) continue;
          const each = { entry: found.entry, record: decodeCarried(found.entry) };
          for (const part of collectors.get(each.record.log) ?? [])
            part.next(each, found.kind === 'intact', lastUnknown);
        }
      } finally {
        await groupLog.close();
      }
    }
    const collected = new Map<string, Buffer[]>();
    for (const [id, inParts] of collectors) {
      if (salvage === undefined && inParts.some(({ isDone }) => !isDone)) {
        throw new Error(`${dir} does not contain all batches of the log "${id}"`);
      }
      const inOrder = inParts.flatMap(({ batches }) => batches);
      collected.set(id, inOrder);
    }
    return collected;
  }
}

/** Collects the batches of a part whose offsets are certain. */
class PartCollector {
  readonly #part: CarriedPart;
  readonly #start: LogPosition;
  readonly #search: PartSearch;
  readonly #found: Buffer[] = [];
  #certain = 0;

  /** @param start of the part's log */
  constructor(part: CarriedPart, start: LogPosition) {
    this.#part = part;
    this.#start = start;
    this.#search = new PartSearch(part);
  }

  get isDone(): boolean {
    return this.#search.isDone;
  }

  get batches(): readonly Buffer[] {
    return this.#found.slice(0, this.#certain);
  }

  /** @param lastUnknown the index of the last damaged entry without a stand-in */
  next(each: CarriedEntry, isIntact: boolean, lastUnknown: number): void {
    const place = this.#search.next(each);
    if (place === undefined) return;
    // Copy the batch, because it is a view of a much larger slice.
    if (isIntact && place.index > this.#start.index) this.#found.push(Buffer.from(placedBatch(each, place)));
    const { firstEntry, lastEntry, isCopied } = this.#part;
    // If the part ends where it should, no damaged entry has belonged to it.
    const isWhole = this.isDone && place.entry === lastEntry;
    if (lastUnknown < firstEntry || isCopied || isWhole) this.#certain = this.#found.length;
  }
}

function openStoredLog({ dir, cluster }: StoredMember, { files, clock }: LogStorageComponents): Promise<CompleteLog> {
  const settings = { dir: `${dir}/log`, create: false, batchBytesMax: batchBytesMaxLargest };
  return openLog({ ...settings, ...(cluster !== undefined && { cluster }) }, { files, clock });
}

/** Close the log in the end. */
async function openStored(member: StoredMember, components: LogStorageComponents): Promise<StoredState> {
  const log = await openStoredLog(member, components);
  try {
    const carried = new CarriedLogs();
    const state = new LogState(undefined, carried);
    const { saved, isStateLost } = await savedState(log, member, components);
    state.resume(saved);
    const damage = await replay(log, state, member, components);
    const isPartial = log.tail.index === 0 || log.tail.index < saved.derived.index;
    return { ...damage, log, state, carried, isPartial, isStateLost };
  } catch (error) {
    await log.close();
    throw error;
  }
}

async function savedState(
  log: CompleteLog,
  { dir, isCompacted = false }: StoredMember,
  { files }: LogStorageComponents,
): Promise<{ readonly saved: DerivedState; readonly isStateLost: boolean }> {
  const { newest } = await SnapshotFile.open(dir, files);
  const isSnapshotOld = (newest?.meta.index ?? 0) < log.start.index;
  const derived = isSnapshotOld ? await stateAtStart(log, newest?.data, isCompacted) : undefined;
  if (isCompacted && isSnapshotOld && derived === undefined) {
    // The entry that has moved the start follows it: a switch with its kept entries, or a trim.
    return { saved: { ...stateFrom(log.start), history: awaitedHistory(0) }, isStateLost: true };
  }
  const saved = await newestState(log, derived === undefined ? newest?.data : encodeState(derived));
  return { saved, isStateLost: saved.derived.index < log.start.index };
}

/** Applies the entries that a saved state lacks. */
async function replay(
  log: CompleteLog,
  state: LogState,
  { dir, salvage }: StoredMember,
  { files }: LogStorageComponents,
): Promise<StateDamage> {
  const { damaged, knownUntil }: StateDamage = { damaged: new Set(), knownUntil: new Map() };
  const first = Math.max(state.applied.index, log.start.index) + 1;
  const range = { dir: `${dir}/log`, ids: salvage?.ids, first, last: log.tail.index };
  for await (const found of salvagedEntries(log, range, files)) {
    if (found.kind === 'unknown') {
      if (!knownUntil.has(found.log) && !knownUntil.has(undefined)) knownUntil.set(found.log, state.applied);
      continue;
    }
    const id = typeOf(found.entry) === batchTypes.carried ? decodeCarried(found.entry).log : undefined;
    if (found.kind === 'stand-in') damaged.add(id);
    if (id === undefined || !(knownUntil.has(id) || knownUntil.has(undefined))) state.apply(found.entry);
  }
  return { damaged, knownUntil };
}
