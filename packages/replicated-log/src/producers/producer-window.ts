import { Buffer } from 'node:buffer';
import { VarintReader, varintBytesMax, writeVarint } from '../varints.js';

/** A producer's batch in the log. */
export interface ProducerBatch {
  /** The producer's number for its first record, modulo 2^32. */
  readonly sequence: number;
  /** Number of records. */
  readonly count: number;
  /** Offset of the first record. */
  readonly baseOffset: number;
  readonly term: number;
  /** When it was appended, by its leader's clock, in ms since 1970. */
  readonly appendTime: number;
}

/**
 * A class, because V8 lets object literals with the same fields share a shape. It discards the
 * compiled code of the append path whenever an unrelated literal changes that shape.
 */
export class PlacedBatch implements ProducerBatch {
  readonly sequence: number;
  readonly count: number;
  readonly baseOffset: number;
  readonly term: number;
  readonly appendTime: number;

  constructor(sequence: number, count: number, position: Omit<ProducerBatch, 'sequence' | 'count'>) {
    this.sequence = sequence;
    this.count = count;
    this.baseOffset = position.baseOffset;
    this.term = position.term;
    this.appendTime = position.appendTime;
  }
}

/**
 * Number of remembered batches per producer, and therefore the maximum that it may have in flight:
 * a retry of an older batch is not recognised.
 */
export const batchesMax = 64;

const sequences = 2 ** 32;
/** Has room for the nine numbers of a head, and for four of each batch. */
const scratch = Buffer.alloc(2 + (9 + 4 * batchesMax) * varintBytesMax);
const nothing: ProducerBatch = { sequence: 0, count: 0, baseOffset: 0, term: 0, appendTime: 0 };

/**
 * Where a packed window has the number of its batches, the position at which they begin, and its
 * newest batch. So the questions about each new batch need not unpack the head.
 */
const place = { size: 0, batchesAt: 1, last: 2 };

/** The numbers at the start of a packed window. */
interface Head {
  readonly size: number;
  /** The newest batch. Without one, the next batch continues here. */
  readonly last: ProducerBatch;
  /** The reference for the differences of the first batch, and its sequence. */
  readonly before: ProducerBatch;
}

/**
 * The newest batches of one producer in one epoch, at most {@link batchesMax}, without gaps between
 * them. There may be millions in total, so they are stored as varints: the count of each batch, and
 * the differences of offset, term and time to the previous one. Windows are immutable, so tables
 * can share them.
 */
export class ProducerWindow {
  static readonly empty: ProducerWindow = new ProducerWindow({ size: 0, last: nothing, before: nothing });

  /**
   * The head and the batches, with a character for each byte. A Buffer would take several times the
   * memory of a short window.
   */
  readonly #packed: string;

  /** @param added the numbers of one more batch */
  private constructor(head: Head, batches = '', added: readonly number[] = []) {
    let end = writeHead(head);
    end += scratch.write(batches, end, 'latin1');
    for (const number of added) end = writeVarint(scratch, end, number);
    this.#packed = scratch.toString('latin1', 0, end);
  }

  /** A window without batches, whose first one must have this sequence. */
  static before(sequence: number): ProducerWindow {
    const before = { ...nothing, sequence };
    return new ProducerWindow({ size: 0, last: before, before });
  }

  get size(): number {
    return this.#packed.charCodeAt(place.size);
  }

  /** The sequence of the producer's next record. */
  get nextSequence(): number {
    const reader = new PackedReader(this.#packed, place.last);
    return (reader.read() + reader.read()) % sequences;
  }

  /** Offset of the last record that the producer has appended, in any epoch. */
  get lastOffset(): number | undefined {
    const { baseOffset, count } = lastIn(this.#packed);
    return baseOffset + count === 0 ? undefined : baseOffset + count - 1;
  }

  /** The time of the last batch or registration, in ms since 1970; 0 if unknown. */
  get seenMs(): number {
    return lastIn(this.#packed).appendTime;
  }

  /** Size of the encoded batches. */
  get byteLength(): number {
    return this.#packed.length - this.#packed.charCodeAt(place.batchesAt);
  }

  /** The window of the next epoch: without batches, and with the same last offset. */
  reopened(): ProducerWindow {
    const { baseOffset, count, term, appendTime } = lastIn(this.#packed);
    const before = { sequence: 0, count: 0, baseOffset: baseOffset + count, term, appendTime };
    return new ProducerWindow({ size: 0, last: before, before });
  }

  /** Notes the time of the registration in a window without batches. */
  openedAt(appendTime: number): ProducerWindow {
    const before = { ...lastIn(this.#packed), appendTime };
    return new ProducerWindow({ size: 0, last: before, before });
  }

  /** The oldest batch, if the window is full. */
  get oldestOfAll(): ProducerBatch | undefined {
    if (this.size < batchesMax) return undefined;
    const reader = new PackedReader(this.#packed);
    return readBatch(reader, readHead(reader).before);
  }

  *[Symbol.iterator](): Generator<ProducerBatch, void, undefined> {
    const reader = new PackedReader(this.#packed);
    for (let batch = readHead(reader).before; reader.at < this.#packed.length;) {
      batch = readBatch(reader, batch);
      yield batch;
    }
  }

  /**
   * Adds a batch, and removes the oldest if the window is full.
   *
   * @throws RangeError if it lies before the newest one, because a log never goes back
   */
  with(newest: ProducerBatch): ProducerWindow {
    const { sequence, count, baseOffset, term, appendTime } = newest;
    const reader = new PackedReader(this.#packed);
    const head = readHead(reader);
    const { size, last } = head;
    if (baseOffset < last.baseOffset || term < last.term || appendTime < last.appendTime) {
      throw new RangeError(
        `a batch at ${baseOffset} of term ${term} and time ${appendTime} cannot follow one at ${last.baseOffset} of term ${last.term} and time ${last.appendTime}`,
      );
    }
    let before = size < batchesMax ? head.before : placedBefore(readBatch(reader, head.before));
    // A producer may have sent its earlier batches to a log that was deleted.
    if (size === 0) before = { ...before, sequence };
    const added = [count, baseOffset - last.baseOffset, term - last.term, appendTime - last.appendTime];
    const kept = this.#packed.slice(reader.at);
    return new ProducerWindow({ size: Math.min(size + 1, batchesMax), last: newest, before }, kept, added);
  }

  /** Five numbers and the bytes, for {@link ProducerWindow.read}. */
  get encoded(): { readonly numbers: readonly number[]; readonly bytes: Buffer } {
    const reader = new PackedReader(this.#packed);
    const { sequence, baseOffset, term, appendTime } = readHead(reader).before;
    const bytes = Buffer.from(this.#packed.slice(reader.at), 'latin1');
    return { numbers: [sequence, baseOffset, term, appendTime, bytes.length], bytes };
  }

  /** @throws RangeError if the bytes end too early */
  static read(bytes: Buffer, reader: VarintReader): ProducerWindow {
    const before = readReference(reader);
    const length = reader.read();
    const own = bytes.subarray(reader.at, reader.at + length);
    if (own.length < length) throw new RangeError(`the bytes end within a producer's batches, at ${bytes.length}`);
    reader.at += length;
    const { size, last } = lastOf(before, own);
    return new ProducerWindow({ size, last, before }, own.toString('latin1'));
  }
}

type Numbers = Pick<VarintReader, 'read'>;

/** Reads the varints of a packed window. */
class PackedReader implements Numbers {
  at: number;
  readonly #packed: string;

  constructor(packed: string, at = 0) {
    this.#packed = packed;
    this.at = at;
  }

  read(): number {
    let value = 0;
    for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 0x80) {
      byte = this.#packed.charCodeAt(this.at++);
      value += (byte & 0x7f) * scale;
    }
    return value;
  }
}

/** Writes to the start of `scratch`, and returns the position after the head. */
function writeHead({ size, last, before }: Head): number {
  const end = writeReference(writeReference(writeVarint(scratch, place.last, last.count), last), before);
  scratch[place.size] = size;
  scratch[place.batchesAt] = end;
  return end;
}

function writeReference(from: number, { sequence, baseOffset, term, appendTime }: ProducerBatch): number {
  let at = writeVarint(scratch, from, sequence);
  at = writeVarint(scratch, at, baseOffset);
  at = writeVarint(scratch, at, term);
  return writeVarint(scratch, at, appendTime);
}

function readHead(reader: PackedReader): Head {
  const size = reader.read();
  reader.at = place.last;
  const lastCount = reader.read();
  return { size, last: readReference(reader, lastCount), before: readReference(reader) };
}

function readReference(reader: Numbers, count = 0): ProducerBatch {
  return { sequence: reader.read(), count, baseOffset: reader.read(), term: reader.read(), appendTime: reader.read() };
}

function lastIn(packed: string): ProducerBatch {
  const reader = new PackedReader(packed, place.last);
  return readReference(reader, reader.read());
}

/** The batch as the reference for the next one. */
function placedBefore(batch: ProducerBatch): ProducerBatch {
  const { baseOffset, term, appendTime } = batch;
  return { sequence: endOf(batch), count: 0, baseOffset, term, appendTime };
}

function readBatch(reader: Numbers, before: ProducerBatch): ProducerBatch {
  const count = reader.read();
  const baseOffset = before.baseOffset + reader.read();
  const term = before.term + reader.read();
  const appendTime = before.appendTime + reader.read();
  return { sequence: endOf(before), count, baseOffset, term, appendTime };
}

function lastOf(before: ProducerBatch, bytes: Buffer): { readonly size: number; readonly last: ProducerBatch } {
  const reader = new VarintReader(bytes);
  let [size, last] = [0, before];
  for (; !reader.isAtEnd; size += 1) last = readBatch(reader, last);
  return { size, last };
}

function endOf({ sequence, count }: ProducerBatch): number {
  return (sequence + count) % sequences;
}
