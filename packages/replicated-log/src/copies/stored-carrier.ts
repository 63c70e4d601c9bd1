import { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import { batchTypes, indexOf, typeOf } from '@commitlog/record';
import { batchWithin } from '@commitlog/record/format';
import type { CarriedLogState } from '../carried/carried-logs.js';
import type { CarriedPart } from '../carried/carried-part.js';
import { type CarriedEntry, PartSearch, placedBatch } from '../carried/part-search.js';
import { decodeCarried } from '../entries/carried-batch.js';
import { salvagedEntries } from '../entries/damaged-entries.js';
import { pageIn } from '../read/blanking.js';
import type { LogStorageComponents } from '../storage/log-storage.js';
import {
  openStored,
  openStoredLog,
  type StoredCopy,
  type StoredEnd,
  type StoredExtent,
  type StoredMember,
  type StoredState,
} from './stored-log.js';
import { restorableBatches, StoredTransactions } from './stored-transactions.js';

/** A log in the stored log of a carrier. */
export interface StoredCarriedLog extends StoredCopy {
  /** Of a `released` log, only `nextOffset` and `term` remain. */
  readonly stage: CarriedLogState['stage'];
}

export interface StoredCarrierSettings extends StoredMember {
  /** Memory for batches that are read in advance, in bytes. Default: 128 MiB. */
  readonly readAheadBytes?: number;
}

const readAheadBytesDefault = 128 * 1024 * 1024;
/** Approximate memory of a `Buffer` object, without its content. */
const bufferOverheadBytes = 128;

/**
 * The logs that share the Raft group of a member, by their ids. The last batches count, as in
 * `storedCopy`.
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
  /** The logs by their ids. The last batches count, as in `storedCopy`. */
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
    const firstOffset = carried.has(id) ? carried.of(id).state.firstOffset : 0;
    const hidden = stage === 'open' && !isClosed ? (knownUntil.get(id) ?? knownUntil.get(undefined)) : undefined;
    return {
      firstOffset,
      nextOffset,
      known: hidden ?? log.tail,
      last: log.tail,
      isClosed,
      isPartial,
      isDamaged: damaged.has(id),
      ...(carried.has(id) && this.#transactionsOf(id).undecided),
    };
  }

  /**
   * The data batches of a log, with blanks for those of transactions that are not committed. An
   * unknown or released log is empty. Read one log at a time. Reading them in ascending order of
   * their ids takes the fewest passes.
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
    const { firstOffset } = this.extentOf(id);
    const batchAt = (index: number): Buffer | undefined => found.find((batch) => indexOf(batch) === index);
    const skipsDamage = this.#settings.salvage !== undefined;
    const outcomes = await this.#transactionsOf(id).outcomes((index) => pageIn(batchAt(index), index), skipsDamage);
    const data = found.filter((batch) => typeOf(batch) === batchTypes.data);
    for await (const batch of restorableBatches(data, outcomes)) yield batchWithin(batch, firstOffset);
  }

  #transactionsOf(id: string): StoredTransactions {
    const { carried, lostMarkers } = this.#stored;
    return new StoredTransactions(carried.of(id).state, lostMarkers, this.#settings);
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
          if (!('entry' in found) || typeOf(found.entry) !== batchTypes.carried) continue;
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
