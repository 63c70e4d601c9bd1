import { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { type VarintReader, varintBytesMax, writeVarint } from '../varints.js';
import { type CarriedBatch, type CarriedPart, carriedBatch, type RememberedBatches } from './carried-part.js';
import type { EntryOwners } from './entry-owners.js';

/** What the lists of all logs of a group share. */
export interface PartListComponents {
  /** Maximum span of one part in the group's log, in bytes. */
  readonly rangeBytes: number;
  readonly remembered: RememberedBatches;
  readonly owners: EntryOwners;
}

/** How a batch has come into the group's log. */
interface Origin {
  /** The position before the batch in its own log. */
  readonly before: LogPosition;
  readonly isCopied: boolean;
  /** What the group had written before the batch's entry, in bytes. */
  readonly written: number;
}

/** The numbers of a part, as they are saved. `numbersOf` has their order. */
const stride = 13;
const column = { baseIndex: 0, batches: 4, firstEntry: 8, bytes: 11 } as const;

/**
 * The parts of a carried log, in the order of the log. They contain every batch after its start.
 *
 * A node has hundreds of thousands, so they are rows in one array of numbers, which takes a quarter
 * of the memory of objects. A `CarriedPart` is a copy of a row, and does not follow later changes.
 *
 * All members must derive the same parts, also during an upgrade: the leader trims the entries
 * before the first one that its own parts need.
 */
export class PartList {
  readonly #with: PartListComponents;
  #numbers: number[] = [];
  #bytes = 0;

  constructor(components: PartListComponents) {
    this.#with = components;
  }

  get owners(): EntryOwners {
    return this.#with.owners;
  }

  get length(): number {
    return this.#numbers.length / stride;
  }

  /** Size of the batches. The first part may begin with trimmed ones. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The first entry of the group that a part needs; `Infinity` without parts. */
  get firstEntry(): Index {
    let first = Number.POSITIVE_INFINITY;
    for (let at = 0; at < this.length; at += 1) first = Math.min(first, this.#cell(at, column.firstEntry));
    return first;
  }

  get encodedBytesMax(): number {
    return (1 + this.#numbers.length) * varintBytesMax;
  }

  /** `undefined` outside of the list. */
  at(at: number): CarriedPart | undefined {
    if (at < 0 || at >= this.length) return undefined;
    const part = partFrom(this.#numbers, at * stride);
    const { firstEntry, lastEntry, end, bytes } = part;
    part.batches = firstEntry === lastEntry ? [carriedBatch(end, firstEntry, bytes)] : this.#with.remembered.of(part);
    return part;
  }

  *[Symbol.iterator](): Generator<CarriedPart, void, undefined> {
    for (let at = 0; at < this.length; at += 1) yield this.at(at)!;
  }

  /** Size of the batches in the parts from a position on. */
  bytesFrom(at: number): number {
    return at === 0 ? this.#bytes : this.#bytesOf(at, this.length - at);
  }

  /** The parts that begin in the group's entries up to this one. */
  beginningThrough(entry: Index): CarriedPart[] {
    const found: CarriedPart[] = [];
    for (let at = 0; at < this.length; at += 1) {
      if (this.#cell(at, column.firstEntry) <= entry) found.push(partFrom(this.#numbers, at * stride));
    }
    return found;
  }

  /** The position of the first part that ends with this batch or a later one. */
  positionOf(index: Index): number {
    return this.firstWhere((at) => this.#endIndex(at) >= index);
  }

  /** The first position for which this is true, or the length. It must be true for later ones. */
  firstWhere(holds: (at: number) => boolean): number {
    let [low, high] = [0, this.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (holds(middle)) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /**
   * Size of the entries with the batches after the log's start. For a part that is partly trimmed,
   * it is an estimate.
   *
   * @param overheadBytes what an entry adds to its batch
   */
  entryBytesAfter(start: Index, overheadBytes: number): number {
    if (this.length === 0) return 0;
    const trimmedShare = Math.max(0, start - this.#cell(0, column.baseIndex)) / this.#cell(0, column.batches);
    const trimmedBytes = Math.floor(trimmedShare * this.#cell(0, column.bytes));
    return this.#bytes - trimmedBytes + (this.#endIndex(this.length - 1) - start) * overheadBytes;
  }

  /** The batches of a part were read. */
  remember(part: CarriedPart, batches: CarriedBatch[]): void {
    this.#with.remembered.keep(part, batches);
  }

  /** Adds the log's next batch. */
  append(batch: CarriedBatch, origin: Origin): void {
    this.#add(this.length, batch, origin);
  }

  /** Takes a batch out of its part, because a later entry has a copy. */
  relocate(batch: CarriedBatch, origin: Origin): void {
    const { before } = origin;
    let at = this.positionOf(batch.index);
    const part = partFrom(this.#numbers, at * stride);
    // A leader copies a part from its start. If the copies of two leaders overlap, the part may
    // have batches before this one.
    if (before.index > part.base.index) {
      const share = (before.index - part.base.index) / (part.end.index - part.base.index);
      const bytes = Math.floor(part.bytes * share);
      this.#insert(at, { ...part, end: before, bytes });
      part.bytes -= bytes;
      at += 1;
    }
    part.skipped += batch.index - part.base.index;
    part.base = batch;
    part.bytes = Math.max(0, part.bytes - batch.bytes);
    if (part.end.index === batch.index) this.#remove(at, 1);
    else this.#replace(at, part);
    this.#add(at, batch, origin);
  }

  /** Removes the parts that have no batch after this one. */
  dropThrough(index: Index): void {
    if (this.length > 0 && this.#endIndex(0) <= index) this.#remove(0, this.positionOf(index + 1));
  }

  encode(): Buffer {
    const bytes = Buffer.allocUnsafe(this.encodedBytesMax);
    let end = writeVarint(bytes, 0, this.length);
    for (const number of this.#numbers) end = writeVarint(bytes, end, number);
    return bytes.subarray(0, end);
  }

  /** Restores what `encode` has written. */
  resume(reader: VarintReader): void {
    this.#numbers = Array.from({ length: reader.read() * stride }, () => reader.read());
    this.#bytes = this.#bytesOf(0, this.length);
  }

  /** Adds a batch to the part before a position, or as a part of its own. */
  #add(at: number, batch: CarriedBatch, { before, isCopied, written }: Origin): void {
    const { entry, bytes } = batch;
    const previous = this.at(at - 1);
    const isNear =
      previous !== undefined &&
      previous.isCopied === isCopied &&
      previous.end.index === before.index &&
      written - previous.writtenBefore <= this.#with.rangeBytes;
    if (!isNear) {
      this.#insert(at, {
        base: before,
        end: batch,
        bytes,
        isCopied,
        firstEntry: entry,
        lastEntry: entry,
        skipped: 0,
        writtenBefore: written,
        batches: undefined,
      });
      return;
    }
    // Copies lie next to each other, so a reader finds them without help.
    if (!isCopied) this.#with.remembered.extend(previous, batch);
    previous.end = batch;
    previous.lastEntry = entry;
    previous.bytes += bytes;
    this.#replace(at - 1, previous);
  }

  #insert(at: number, part: CarriedPart): void {
    // A growing array reserves more room than an idle log ever needs.
    if (this.length < 4) this.#numbers = this.#numbers.toSpliced(at * stride, 0, ...numbersOf(part));
    else this.#numbers.splice(at * stride, 0, ...numbersOf(part));
    this.#bytes += part.bytes;
  }

  #replace(at: number, part: CarriedPart): void {
    this.#bytes += part.bytes - this.#cell(at, column.bytes);
    this.#numbers.splice(at * stride, stride, ...numbersOf(part));
  }

  #remove(at: number, count: number): void {
    for (let gone = at; gone < at + count; gone += 1) this.#with.remembered.forget(this.#cell(gone, column.firstEntry));
    this.#bytes -= this.#bytesOf(at, count);
    this.#numbers.splice(at * stride, count * stride);
  }

  #bytesOf(from: number, count: number): number {
    let sum = 0;
    for (let at = from; at < from + count; at += 1) sum += this.#cell(at, column.bytes);
    return sum;
  }

  #endIndex(at: number): Index {
    return this.#cell(at, column.baseIndex) + this.#cell(at, column.batches);
  }

  #cell(at: number, inColumn: number): number {
    return this.#numbers[at * stride + inColumn]!;
  }
}

function numbersOf({
  base,
  end,
  firstEntry,
  lastEntry,
  writtenBefore,
  bytes,
  skipped,
  isCopied,
}: CarriedPart): number[] {
  return [
    base.index,
    base.term,
    base.nextOffset,
    base.appendTime,
    end.index - base.index,
    end.term - base.term,
    end.nextOffset - base.nextOffset,
    end.appendTime - base.appendTime,
    firstEntry,
    lastEntry - firstEntry,
    writtenBefore,
    bytes,
    2 * skipped + Number(isCopied),
  ];
}

function partFrom(numbers: readonly number[], from: number): CarriedPart {
  let at = from;
  const next = (): number => numbers[at++]!;
  const base = { index: next(), term: next(), nextOffset: next(), appendTime: next() };
  const end = {
    index: base.index + next(),
    term: base.term + next(),
    nextOffset: base.nextOffset + next(),
    appendTime: base.appendTime + next(),
  };
  const firstEntry = next();
  const lastEntry = firstEntry + next();
  const writtenBefore = next();
  const bytes = next();
  const last = next();
  const skipped = Math.floor(last / 2);
  return {
    base,
    end,
    bytes,
    isCopied: last % 2 === 1,
    firstEntry,
    lastEntry,
    skipped,
    writtenBefore,
    batches: undefined,
  };
}
