import { Buffer } from 'node:buffer';
import { type Log, openLog } from '@commitlog/log';
import { batchBytesMaxLargest, batches, batchTypes, typeOf } from '@commitlog/record';
import { type CarriedLogState, CarriedLogs } from './carried-logs.js';
import { encodeState } from './derived-state.js';
import { LogState } from './log-state.js';
import type { LogStorageComponents, LogStorageSettings } from './log-storage.js';
import { carriedEntries, PartSearch, placedBatch } from './part-search.js';
import { newestState, stateAtStart } from './saved-state.js';
import { SnapshotFile } from './snapshot-file.js';

/** The directory of a member that is not running. */
export type StoredMember = Pick<LogStorageSettings, 'dir' | 'cluster'>;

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

/** A log in the stored log of a carrier. */
export interface StoredCarriedLog extends StoredCopy {
  /** Of a `released` log, only `nextOffset` and `term` remain. */
  readonly stage: CarriedLogState['stage'];
}

export interface StoredCarrierSettings extends StoredMember {
  /** Memory for batches that are read in advance, in bytes. Default: 128 MiB. */
  readonly readAheadBytes?: number;
}

interface StoredState {
  readonly log: Log;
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
  const { log, state, isPartial, isStateLost } = await openStored(member, components);
  const { nextOffset, term } = log.tail;
  await log.close();
  return { nextOffset, term, isClosed: state.requests.isClosed, isPartial, ...(isStateLost && { isStateLost }) };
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
  readonly #with: LogStorageComponents;
  /** The logs whose batches are all on disk, sorted by id. */
  readonly #readable: readonly CarriedLogState[];
  #readAhead: Map<string, Buffer[]> = new Map();

  private constructor(
    settings: StoredCarrierSettings,
    { log, carried, isStateLost }: StoredState,
    components: LogStorageComponents,
  ) {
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
    const searches = new Map(
      logs.map(({ id, state, parts }) => {
        const inParts = parts.map((part) => ({ search: new PartSearch(part), found: [] as Buffer[] }));
        return [id, { start: state.start.index, inParts }];
      }),
    );
    const parts = logs.flatMap((log) => log.parts);
    if (parts.length > 0) {
      const first = parts.reduce((min, part) => Math.min(min, part.firstEntry), Number.POSITIVE_INFINITY);
      const last = parts.reduce((max, part) => Math.max(max, part.lastEntry), 0);
      const groupLog = await openStoredLog(this.#settings, this.#with);
      try {
        for await (const each of carriedEntries(groupLog, { first, last })) {
          const wanted = searches.get(each.record.log);
          if (wanted === undefined) continue;
          for (const { search, found } of wanted.inParts) {
            const place = search.next(each);
            // Copy the batch, because it is a view of a much larger slice.
            if (place !== undefined && place.index > wanted.start) found.push(Buffer.from(placedBatch(each, place)));
          }
        }
      } finally {
        await groupLog.close();
      }
    }
    const collected = new Map<string, Buffer[]>();
    for (const [id, { inParts }] of searches) {
      if (inParts.some(({ search }) => !search.isDone)) {
        throw new Error(`${this.#settings.dir} does not contain all batches of the log "${id}"`);
      }
      const inOrder = inParts.flatMap(({ found }) => found);
      collected.set(id, inOrder);
    }
    return collected;
  }
}

function openStoredLog({ dir, cluster }: StoredMember, { files, clock }: LogStorageComponents): Promise<Log> {
  const settings = { dir: `${dir}/log`, create: false, batchBytesMax: batchBytesMaxLargest };
  return openLog({ ...settings, ...(cluster !== undefined && { cluster }) }, { files, clock });
}

/** Close the log in the end. */
async function openStored(member: StoredMember, components: LogStorageComponents): Promise<StoredState> {
  const log = await openStoredLog(member, components);
  try {
    const carried = new CarriedLogs();
    const state = new LogState(undefined, carried);
    const { newest } = await SnapshotFile.open(member.dir, components.files);
    const isSnapshotOld = (newest?.meta.index ?? 0) < log.start.index;
    const derived = isSnapshotOld ? await stateAtStart(log, newest?.data) : undefined;
    const saved = await newestState(log, derived === undefined ? newest?.data : encodeState(derived));
    state.resume(saved);
    const from = { index: Math.max(state.applied.index, log.start.index) + 1 };
    if (from.index <= log.tail.index) {
      for await (const { bytes } of log.slices({ from })) {
        for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest }))
          state.apply(batch);
      }
    }
    const isPartial = log.tail.index === 0 || log.tail.index < saved.derived.index;
    return { log, state, carried, isPartial, isStateLost: saved.derived.index < log.start.index };
  } catch (error) {
    await log.close();
    throw error;
  }
}
