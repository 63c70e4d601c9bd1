import { Buffer } from 'node:buffer';
import {
  type FollowRequest,
  type Log,
  LogError,
  type LogPart,
  type LogPosition,
  positionAfter,
  type ReadRequest,
  type Slice,
  type Watermark,
} from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { indexOf } from '@commitlog/record';
import type { CarriedLogState } from './carried-logs.js';
import type { CarriedBatch, CarriedPart } from './carried-part.js';
import { PartSearch, placedBatch, rangeOf, visitEntries } from './part-search.js';

const maxBytesDefault = 1 << 20;

/** The part of `Log` that reads. */
export type ReadableLog = Pick<Log, 'start' | 'durable' | 'read' | 'slices' | 'positionAt' | 'sizeOf'> & {
  readonly segments: readonly LogPart[];
};

export interface CarriedBatchesComponents {
  readonly carried: CarriedLogState;
  /** Contains the entries with the batches. */
  readonly groupLog: Pick<Log, 'slices'>;
  /** The index of the last applied entry of the group. */
  readonly applied: Watermark;
  /** Requests known damaged entries from other members. */
  readonly reportDamage?: () => void;
}

interface PartRead {
  readonly last: Index;
  readonly maxBytes: number;
  /** The first batch of a slice is read also if it does not fit. */
  readonly isFirst: boolean;
  readonly signal: AbortSignal | undefined;
}

/** The batches of a part. */
interface Located {
  readonly places: readonly CarriedBatch[];
  /** Their bytes, if a search has just read them. */
  readonly read?: readonly Buffer[];
}

/** Reads the batches of a carried log, as `Log` reads those of a log with files of its own. */
export class CarriedBatches implements ReadableLog {
  readonly #with: CarriedBatchesComponents;
  #end: Error | undefined;

  constructor(components: CarriedBatchesComponents) {
    this.#with = components;
  }

  get start(): LogPosition {
    return this.#with.carried.state.start;
  }

  get durable(): LogPosition {
    return this.#with.carried.state.applied;
  }

  /** The parts that can be removed. */
  get segments(): readonly LogPart[] {
    const { parts } = this.#with.carried;
    return parts.length > 0 ? parts : [{ base: this.durable, end: this.durable, bytes: 0 }];
  }

  async read({ from, maxBytes = maxBytesDefault, throughIndex, signal }: FollowRequest): Promise<Slice> {
    const found = await this.#find(from, signal);
    const last = Math.min(throughIndex ?? Number.POSITIVE_INFINITY, this.durable.index);
    const read: Buffer[] = [];
    let [next, bytes] = [found, 0];
    while (next <= last && (bytes === 0 || bytes < maxBytes)) {
      const some = await this.#readSome(next, { last, maxBytes: maxBytes - bytes, isFirst: bytes === 0, signal });
      if (some === undefined && bytes === 0) {
        // If the batch was trimmed meanwhile, a read from a time begins at the new start. Other
        // reads must not skip any batch.
        const isFromTime = typeof from === 'object' && 'time' in from;
        if (!isFromTime || next > this.start.index) throw this.#outOfRange(next);
        next = this.start.index + 1;
        continue;
      }
      // The rest may have been trimmed meanwhile.
      if (some === undefined || some.length === 0) break;
      for (const batch of some) bytes += batch.length;
      read.push(...some);
      next += some.length;
    }
    return { bytes: Buffer.concat(read), next: { index: next } };
  }

  async *slices({ from, ...limits }: FollowRequest): AsyncGenerator<Slice, void, undefined> {
    for (let cursor = from; ;) {
      limits.signal?.throwIfAborted();
      const slice = await this.read({ from: cursor, ...limits });
      if (slice.bytes.length === 0) return;
      yield slice;
      cursor = slice.next;
    }
  }

  async positionAt(index: Index): Promise<LogPosition> {
    const { start } = this;
    if (index === start.index) return start;
    const part = this.#with.carried.partOf(index);
    if (part === undefined) throw this.#outOfRange(index);
    return part.end.index === index
      ? part.end
      : positionAfter((await this.read({ from: { index }, maxBytes: 1 })).bytes);
  }

  async sizeOf(after: Index, through: Index): Promise<number> {
    const parts = this.#with.carried.parts.filter(({ base, end }) => end.index > after && base.index < through);
    const sizes = parts.map(async (part) => {
      const [from, to] = [Math.max(after, part.base.index), Math.min(through, part.end.index)];
      if (from === part.base.index && to === part.end.index) return part.bytes;
      const batches = (await this.#locate(part, undefined))?.places;
      if (batches === undefined) throw this.#outOfRange(from);
      return batches.reduce((sum, { index, bytes }) => (index > from && index <= to ? sum + bytes : sum), 0);
    });
    return (await Promise.all(sizes)).reduce((sum, bytes) => sum + bytes, 0);
  }

  /** The log gets no more copies. A read whose entries are missing fails with this error. */
  end(error: Error): void {
    this.#end ??= error;
  }

  /** The index of the first batch to read. */
  async #find(from: ReadRequest['from'], signal: AbortSignal | undefined): Promise<Index> {
    if (from === 'start') return this.start.index + 1;
    if (from === 'end') return this.durable.index + 1;
    if ('index' in from) {
      if (from.index <= this.start.index) throw this.#outOfRange(from.index);
      return from.index;
    }
    const isWanted = ({ nextOffset, appendTime }: LogPosition): boolean =>
      'offset' in from ? nextOffset > from.offset : appendTime >= from.time;
    const { carried } = this.#with;
    for (;;) {
      if ('offset' in from && from.offset < this.start.nextOffset) throw this.#outOfRange(from.offset);
      const part = carried.partList.at(carried.firstPart(({ end }) => isWanted(end)));
      if (part === undefined) return this.durable.index + 1;
      const next = part.end.index + 1;
      const batches = (await this.#locate(part, signal))?.places;
      // Otherwise the part was replaced during the read.
      if (batches === undefined) continue;
      // The end of a part that was divided has the append time of the batch after it.
      return batches.find((batch) => isWanted(batch))?.index ?? next;
    }
  }

  /**
   * Reads the consecutive batches of one part that fit.
   *
   * @returns `undefined` if the first one was trimmed
   */
  async #readSome(index: Index, { last, maxBytes, isFirst, signal }: PartRead): Promise<readonly Buffer[] | undefined> {
    const { carried } = this.#with;
    for (;;) {
      const part = carried.partOf(index);
      if (part === undefined) return undefined;
      const located = await this.#locate(part, signal);
      if (located === undefined) continue;
      const { places } = located;
      const from = index - places[0]!.index;
      const wanted: CarriedBatch[] = [];
      let bytes = 0;
      for (let at = from; at < places.length && places[at]!.index <= last; at += 1) {
        bytes += places[at]!.bytes;
        if (wanted.length > 0 && bytes > maxBytes) break;
        if (!isFirst && bytes > maxBytes) return [];
        wanted.push(places[at]!);
      }
      const read =
        located.read?.slice(from, from + wanted.length) ??
        (await this.#unlessRemoved(part, () => this.#readAll(wanted, signal), signal));
      if (read !== undefined) return read;
    }
  }

  /**
   * All batches of a part, and maybe others next to them. Returns `undefined` if its entries were
   * removed meanwhile: look up the part again.
   */
  async #locate(part: CarriedPart, signal: AbortSignal | undefined): Promise<Located | undefined> {
    const { applied } = this.#with;
    // After a snapshot, some entries of the part may not have arrived yet.
    if (applied.value < part.lastEntry) {
      if (this.#end !== undefined) throw this.#end;
      await applied.reached(part.lastEntry, signal);
    }
    if (part.batches !== undefined) return { places: part.batches };
    return await this.#unlessRemoved(part, () => this.#search(part, signal), signal);
  }

  /**
   * Reads entries of a part. Returns `undefined` if they were removed meanwhile, because the
   * batches were trimmed or copied.
   */
  async #unlessRemoved<T>(
    part: CarriedPart,
    read: () => Promise<T>,
    signal: AbortSignal | undefined,
  ): Promise<T | undefined> {
    const { carried, applied } = this.#with;
    const before = applied.value;
    try {
      return await read();
    } catch (error) {
      if (error instanceof LogError && error.damage !== undefined) this.#with.reportDamage?.();
      if (!(error instanceof LogError && error.code === 'out-of-range')) throw error;
      if (this.#end !== undefined) throw this.#end;
      // A snapshot has removed the entries, and this member has not applied the copies yet.
      if (carried.partOf(part.end.index)?.firstEntry === part.firstEntry) await applied.reached(before + 1, signal);
      return undefined;
    }
  }

  /** Finds the batches of a part in the group's log. */
  async #search(part: CarriedPart, signal: AbortSignal | undefined): Promise<Located> {
    const { carried, groupLog } = this.#with;
    const search = new PartSearch(part);
    const places: CarriedBatch[] = [];
    const read: Buffer[] = [];
    await visitEntries(groupLog, { ranges: [rangeOf(part)], signal }, (each) => {
      const place = each.record.log === carried.id ? search.next(each) : undefined;
      if (place === undefined) return;
      places.push(place);
      // A copy, because the batch is a view of a much larger slice.
      read.push(Buffer.from(placedBatch(each, place)));
    });
    if (!search.isDone) {
      const range = `${part.firstEntry} to ${part.lastEntry}`;
      throw new Error(`the entries ${range} do not contain all batches of the log "${carried.id}" there`);
    }
    carried.remember(part, [...places]);
    return { places, read };
  }

  /** Reads batches of one part, whose entries are in the same order. */
  async #readAll(wanted: readonly CarriedBatch[], signal: AbortSignal | undefined): Promise<readonly Buffer[]> {
    const ranges = wanted.map(({ entry, bytes }) => ({ firstEntry: entry, lastEntry: entry, batchBytes: bytes }));
    const read: Buffer[] = [];
    await visitEntries(this.#with.groupLog, { ranges, signal }, (each) => {
      const place = wanted[read.length]!;
      if (indexOf(each.entry) === place.entry) read.push(placedBatch(each, place));
    });
    return read;
  }

  #outOfRange(requested: number): LogError {
    const [first, last] = [this.start.index + 1, this.durable.index];
    const message = `${requested} is not in the log, which has the batches ${first} to ${last}`;
    return new LogError('out-of-range', message, { requested, first, last });
  }
}
