import { Buffer } from 'node:buffer';
import {
  type CompleteLog,
  type FollowRequest,
  LogError,
  type LogPart,
  type LogPosition,
  type ReadRequest,
  type Slice,
  type Watermark,
} from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { indexOf } from '@commitlog/record';
import { positionAfter } from '../entries/entries.js';
import type { CarriedLogState } from './carried-logs.js';
import type { CarriedBatch, CarriedPart } from './carried-part.js';
import { carriedEntries, PartSearch, placedBatch } from './part-search.js';

const maxBytesDefault = 1 << 20;
/** Up to this number, batches that are not next to each other are read one by one. */
const singlesMax = 8;

/** The part of `Log` that reads. */
export type ReadableLog = Pick<CompleteLog, 'start' | 'durable' | 'read' | 'slices' | 'positionAt' | 'sizeOf'> & {
  readonly segments: readonly LogPart[];
};

export interface CarriedBatchesComponents {
  readonly carried: CarriedLogState;
  /** Contains the entries with the batches. */
  readonly groupLog: Pick<CompleteLog, 'slices'>;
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
    for (let cursor = from; ; ) {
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
      const batches = await this.#batchesOf(part, undefined);
      if (batches.length === 0) throw this.#outOfRange(from);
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
      const part = carried.parts[carried.firstPart(({ end }) => isWanted(end))];
      if (part === undefined) return this.durable.index + 1;
      const next = part.end.index + 1;
      const batches = await this.#batchesOf(part, signal);
      // Otherwise the part was replaced during the read.
      if (batches.length === 0) continue;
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
      const kept = carried.newest.at(index);
      if (kept !== undefined) return isFirst || kept.length <= maxBytes ? [kept] : [];
      const known = await this.#batchesOf(part, signal);
      const wanted: CarriedBatch[] = [];
      let bytes = 0;
      for (let at = index - (known[0]?.index ?? 0); at < known.length && known[at]!.index <= last; at += 1) {
        bytes += known[at]!.bytes;
        if (wanted.length > 0 && bytes > maxBytes) break;
        if (!isFirst && bytes > maxBytes) return [];
        wanted.push(known[at]!);
      }
      if (wanted.length > 0) {
        const read = await this.#unlessRemoved(part, () => this.#readAll(wanted, signal), signal);
        if (read !== undefined) return read;
      } else if (part.batches === known) {
        throw new Error(`expected the batches of a part to contain ${index}, found ${known.length} others`);
      }
      // The part has changed during the read.
    }
  }

  /**
   * All batches of a part, and maybe some before it. Returns an empty list if the part has lost
   * batches meanwhile: look up the part again.
   */
  async #batchesOf(part: CarriedPart, signal: AbortSignal | undefined): Promise<readonly CarriedBatch[]> {
    const { carried, applied } = this.#with;
    if (part.batches !== undefined) return part.batches;
    const { base } = part;
    // After a snapshot, some entries of the part may not have arrived yet.
    if (this.#end !== undefined && applied.value < part.lastEntry) throw this.#end;
    await applied.reached(part.lastEntry, signal);
    // The first batches were copied meanwhile, and belong to another part now.
    if (part.base.index !== base.index) return [];
    const { index } = part.end;
    const found = await this.#unlessRemoved(part, () => this.#search(part, signal), signal);
    // Do not remember the batches if another one was appended meanwhile: they are incomplete.
    if (found !== undefined && part.end.index === index) carried.remember(part, found);
    return found ?? [];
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
      if (carried.parts.includes(part)) await applied.reached(before + 1, signal);
      return undefined;
    }
  }

  /** Finds the batches of a part in the group's log. */
  async #search(part: CarriedPart, signal: AbortSignal | undefined): Promise<CarriedBatch[]> {
    const { carried, groupLog } = this.#with;
    const { firstEntry: first, lastEntry: last } = part;
    const search = new PartSearch(part);
    const found: CarriedBatch[] = [];
    for await (const each of carriedEntries(groupLog, { first, last, signal })) {
      const batch = each.record.log === carried.id ? search.next(each) : undefined;
      if (batch !== undefined) found.push(batch);
      if (search.isDone) return found;
    }
    throw new Error(`the entries ${first} to ${last} do not contain all batches of the log "${carried.id}" there`);
  }

  /** Reads batches of one part, whose entries are in the same order. */
  async #readAll(wanted: readonly CarriedBatch[], signal: AbortSignal | undefined): Promise<readonly Buffer[]> {
    const [{ entry: first }, { entry: last }] = [wanted[0]!, wanted.at(-1)!];
    if (last - first >= 2 * wanted.length && wanted.length <= singlesMax) {
      return (await Promise.all(wanted.map((place) => this.#readAll([place], signal)))).flat();
    }
    const read: Buffer[] = [];
    for await (const each of carriedEntries(this.#with.groupLog, { first, last, signal })) {
      const place = wanted[read.length]!;
      if (indexOf(each.entry) === place.entry) read.push(placedBatch(each, place));
    }
    return read;
  }

  #outOfRange(requested: number): LogError {
    const [first, last] = [this.start.index + 1, this.durable.index];
    const message = `${requested} is not in the log, which has the batches ${first} to ${last}`;
    return new LogError('out-of-range', message, { requested, first, last });
  }
}
