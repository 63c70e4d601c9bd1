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
import type { CarriedBatch, CarriedPart } from './carried-part.js';
import { type FoundBatch, type PartReadComponents, type PartRequest, readParts } from './part-reads.js';
import { placedBatch } from './part-search.js';

const maxBytesDefault = 1 << 20;
/** No further part joins a read of this many batches, because each brings bytes of other logs. */
const batchesMax = 1024;

/** The part of `Log` that reads. */
export type ReadableLog = Pick<Log, 'start' | 'durable' | 'read' | 'slices' | 'positionAt' | 'sizeOf'> & {
  readonly segments: readonly LogPart[];
};

export interface CarriedBatchesComponents extends PartReadComponents {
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

  async read({ from, maxBytes = maxBytesDefault, maxBatches, throughIndex, signal }: FollowRequest): Promise<Slice> {
    const found = await this.#find(from, signal);
    const end = Math.min(throughIndex ?? Number.POSITIVE_INFINITY, this.durable.index);
    const lastFrom = (first: Index): Index => Math.min(end, first - 1 + (maxBatches ?? Number.POSITIVE_INFINITY));
    const read: Buffer[][] = [];
    let [next, last, bytes] = [found, lastFrom(found), 0];
    while (next <= last && (bytes === 0 || bytes < maxBytes)) {
      const some = await this.#readSome(next, { last, maxBytes: maxBytes - bytes, isFirst: bytes === 0, signal });
      if (some === undefined && bytes === 0) {
        // If the batch was trimmed meanwhile, a read from a time begins at the new start. Other
        // reads must not skip any batch.
        const isFromTime = typeof from === 'object' && 'time' in from;
        if (!isFromTime || next > this.start.index) throw this.#outOfRange(next);
        next = this.start.index + 1;
        last = lastFrom(next);
        continue;
      }
      // The rest may have been trimmed meanwhile.
      if (some === undefined || some.length === 0) break;
      for (const batch of some) bytes += batch.length;
      read.push(some);
      next += some.length;
    }
    return { bytes: Buffer.concat(read.flat()), next: { index: next } };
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
      const batches = await this.#locate(part, undefined);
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
      const batches = await this.#locate(part, signal);
      // Otherwise the part was replaced during the read.
      if (batches === undefined) continue;
      // The end of a part that was divided has the append time of the batch after it.
      return batches.find((batch) => isWanted(batch))?.index ?? next;
    }
  }

  /**
   * Reads consecutive batches that fit.
   *
   * @returns `undefined` if the first one was trimmed
   */
  async #readSome(index: Index, wanted: PartRead): Promise<Buffer[] | undefined> {
    const { signal } = wanted;
    for (;;) {
      const first = this.#with.carried.partOf(index);
      if (first === undefined) return undefined;
      if (this.#with.applied.value < first.lastEntry) {
        await this.#untilApplied(first, signal);
        continue;
      }
      const requests = this.#requestsFrom(index, wanted);
      const found = await this.#unlessRemoved(requests, signal);
      if (found === undefined) continue;
      const fits = new Fit(index, wanted);
      return found.filter(({ place }) => fits.take(place)).map(({ place, found }) => placedBatch(found, place));
    }
  }

  /** The parts that a read needs, as far as their entries have arrived. */
  #requestsFrom(index: Index, wanted: PartRead): PartRequest[] {
    const { carried, applied } = this.#with;
    const requests: PartRequest[] = [];
    const fits = new Fit(index, wanted);
    let batches = 0;
    for (let at = carried.partList.positionOf(index); !fits.isFull && batches < batchesMax; at += 1) {
      const part = carried.partList.at(at);
      if (part === undefined || part.lastEntry > applied.value) break;
      const places = part.batches?.filter((place) => place.index <= part.end.index && fits.take(place));
      if (places === undefined) fits.takeAll(part);
      requests.push({ part, places });
      batches += places?.length ?? part.end.index - part.base.index;
    }
    return requests;
  }

  /**
   * All batches of a part, and maybe others next to them. Returns `undefined` if its entries were
   * removed meanwhile: look up the part again.
   */
  async #locate(part: CarriedPart, signal: AbortSignal | undefined): Promise<readonly CarriedBatch[] | undefined> {
    if (this.#with.applied.value < part.lastEntry) await this.#untilApplied(part, signal);
    return part.batches ?? (await this.#unlessRemoved([{ part }], signal))?.map(({ place }) => place);
  }

  /** After a snapshot, some entries of a part may not have arrived yet. */
  async #untilApplied({ lastEntry }: CarriedPart, signal: AbortSignal | undefined): Promise<void> {
    if (this.#end !== undefined) throw this.#end;
    await this.#with.applied.reached(lastEntry, signal);
  }

  /**
   * Reads entries of parts. Returns `undefined` if some were removed meanwhile, because the
   * batches were trimmed or copied.
   */
  async #unlessRemoved(
    requests: readonly PartRequest[],
    signal: AbortSignal | undefined,
  ): Promise<FoundBatch[] | undefined> {
    const { carried, applied } = this.#with;
    const before = applied.value;
    signal?.throwIfAborted();
    try {
      return await readParts(requests, this.#with);
    } catch (error) {
      if (error instanceof LogError && error.damage !== undefined) this.#with.reportDamage?.();
      if (!(error instanceof LogError && error.code === 'out-of-range')) throw error;
      if (this.#end !== undefined) throw this.#end;
      const isUnchanged = requests.every(({ part }) => carried.partOf(part.end.index)?.firstEntry === part.firstEntry);
      // A snapshot has removed the entries, and this member has not applied the copies yet.
      if (isUnchanged) await applied.reached(before + 1, signal);
      return undefined;
    }
  }

  #outOfRange(requested: number): LogError {
    const [first, last] = [this.start.index + 1, this.durable.index];
    const message = `${requested} is not in the log, which has the batches ${first} to ${last}`;
    return new LogError('out-of-range', message, { requested, first, last });
  }
}

/** Chooses the consecutive batches from an index on that fit into a read. */
class Fit {
  /** Whether no further batch fits. */
  isFull = false;
  readonly #wanted: PartRead;
  #next: Index;
  #bytes = 0;

  constructor(first: Index, wanted: PartRead) {
    this.#next = first;
    this.#wanted = wanted;
  }

  /** @returns whether the batch is the next one, and fits */
  take({ index, bytes }: CarriedBatch): boolean {
    if (this.isFull || index !== this.#next) return false;
    const mayExceed = this.#wanted.isFirst && this.#bytes === 0;
    const fits = mayExceed || this.#bytes + bytes <= this.#wanted.maxBytes;
    this.#advance(index, bytes);
    return fits;
  }

  /** Counts a part whose batches have unknown sizes. */
  takeAll({ end, bytes }: CarriedPart): void {
    this.#advance(end.index, bytes);
  }

  #advance(last: Index, bytes: number): void {
    this.#next = last + 1;
    this.#bytes += bytes;
    this.isFull = last >= this.#wanted.last || this.#bytes >= this.#wanted.maxBytes;
  }
}
