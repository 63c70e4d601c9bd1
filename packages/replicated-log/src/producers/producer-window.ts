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

/** A {@link ProducerBatch} with the names of the first release. */
export interface FormerProducerBatch extends Omit<ProducerBatch, 'baseOffset' | 'appendTime'> {
  /** Now `baseOffset`. */
  readonly offset: number;
  /** Now `appendTime`. */
  readonly time: number;
}

/** A batch that a window returns. */
export interface RememberedBatch extends ProducerBatch {
  /** @deprecated Use `baseOffset`. */
  readonly offset: number;
  /** @deprecated Use `appendTime`. */
  readonly time: number;
}

/**
 * Number of remembered batches per producer, and therefore the maximum that it may have in flight:
 * a retry of an older batch is not recognised.
 */
export const batchesMax = 64;

const sequences = 2 ** 32;
const scratch = Buffer.alloc(4 * varintBytesMax);

/**
 * The newest batches of one producer in one epoch, at most {@link batchesMax}, without gaps between
 * them. There may be millions in total, so they are stored as varints: the count of each batch, and
 * the differences of offset, term and time to the previous one. Windows are immutable, so tables
 * can share them.
 */
export class ProducerWindow {
  static readonly empty: ProducerWindow = new ProducerWindow(
    { sequence: 0, count: 0, baseOffset: 0, term: 0, appendTime: 0 },
    Buffer.alloc(0),
  );

  readonly size: number;
  /** The reference for the differences of the first batch, and its sequence. */
  readonly #before: ProducerBatch;
  /** Contains the batches from `#start` to `#end`. Earlier and later windows may share it. */
  readonly #buffer: Buffer;
  readonly #start: number;
  readonly #end: number;
  /** Whether a later window uses the bytes after `#end`. */
  #isContinued = false;
  /** The newest batch. Without one, the next batch continues here. */
  readonly #last: ProducerBatch;

  private constructor(
    before: ProducerBatch,
    buffer: Buffer,
    known?: { readonly size: number; readonly last: ProducerBatch; readonly start: number; readonly end: number },
  ) {
    this.#before = before;
    this.#buffer = buffer;
    this.#start = known?.start ?? 0;
    this.#end = known?.end ?? buffer.length;
    const { size, last } = known ?? lastOf(before, buffer);
    this.size = size;
    this.#last = last;
  }

  /** The sequence of the producer's next record. */
  get nextSequence(): number {
    return endOf(this.#last);
  }

  /** Offset of the last record that the producer has appended, in any epoch. */
  get lastOffset(): number | undefined {
    const { baseOffset, count } = this.#last;
    return baseOffset + count === 0 ? undefined : baseOffset + count - 1;
  }

  /** Size of the encoded batches. */
  get byteLength(): number {
    return this.#end - this.#start;
  }

  get #bytes(): Buffer {
    return this.#buffer.subarray(this.#start, this.#end);
  }

  /** The window of the next epoch: without batches, and with the same last offset. */
  reopened(): ProducerWindow {
    const { baseOffset, count, term, appendTime } = this.#last;
    return new ProducerWindow(
      { sequence: 0, count: 0, baseOffset: baseOffset + count, term, appendTime },
      Buffer.alloc(0),
    );
  }

  /** The oldest batch, if the window is full. */
  get oldestOfAll(): RememberedBatch | undefined {
    if (this.size < batchesMax) return undefined;
    const [oldest] = this;
    return oldest;
  }

  *[Symbol.iterator](): Generator<RememberedBatch, void, undefined> {
    const reader = new VarintReader(this.#bytes);
    for (let batch = this.#before; !reader.isAtEnd; ) {
      batch = readBatch(reader, batch);
      yield new Remembered(batch);
    }
  }

  /**
   * Adds a batch, and removes the oldest if the window is full.
   *
   * @throws RangeError if it lies before the newest one, because a log never goes back
   */
  with(batch: ProducerBatch | FormerProducerBatch): ProducerWindow {
    const { sequence, count, baseOffset, term, appendTime } =
      'baseOffset' in batch ? batch : { ...batch, baseOffset: batch.offset, appendTime: batch.time };
    const last = this.#last;
    if (baseOffset < last.baseOffset || term < last.term || appendTime < last.appendTime) {
      throw new RangeError(
        `a batch at ${baseOffset} of term ${term} and time ${appendTime} cannot follow one at ${last.baseOffset} of term ${last.term} and time ${last.appendTime}`,
      );
    }
    let added = writeVarint(scratch, 0, count);
    added = writeVarint(scratch, added, baseOffset - last.baseOffset);
    added = writeVarint(scratch, added, term - last.term);
    added = writeVarint(scratch, added, appendTime - last.appendTime);
    const first = new VarintReader(this.#buffer, this.#start);
    let before = this.size < batchesMax ? this.#before : placedBefore(readBatch(first, this.#before));
    // A producer may have sent its earlier batches to a log that was deleted.
    if (this.size === 0) before = { ...before, sequence };
    let buffer = this.#buffer;
    let start = first.at;
    let end = this.#end;
    if (this.#isContinued || end + added > buffer.length) {
      // Not from the pool, because a slice would keep the whole pool in memory. That is slow, so
      // leave room for the next batches.
      buffer = Buffer.allocUnsafeSlow(Math.floor(1.5 * (end - start)) + added);
      end = this.#buffer.copy(buffer, 0, start, end);
      start = 0;
    }
    this.#isContinued = true;
    for (let at = 0; at < added; at += 1) buffer[end++] = scratch[at]!;
    const size = Math.min(this.size + 1, batchesMax);
    const newest = { sequence, count, baseOffset, term, appendTime };
    return new ProducerWindow(before, buffer, { size, last: newest, start, end });
  }

  /** Five numbers and the bytes, for {@link ProducerWindow.read}. */
  get encoded(): { readonly numbers: readonly number[]; readonly bytes: Buffer } {
    const { sequence, baseOffset, term, appendTime } = this.#before;
    return { numbers: [sequence, baseOffset, term, appendTime, this.byteLength], bytes: this.#bytes };
  }

  /** @throws RangeError if the bytes end too early */
  static read(bytes: Buffer, reader: VarintReader): ProducerWindow {
    const [sequence, baseOffset, term, appendTime] = [reader.read(), reader.read(), reader.read(), reader.read()];
    const length = reader.read();
    const own = bytes.subarray(reader.at, reader.at + length);
    if (own.length < length) throw new RangeError(`the bytes end within a producer's batches, at ${bytes.length}`);
    reader.at += length;
    return new ProducerWindow({ sequence, count: 0, baseOffset, term, appendTime }, Buffer.from(own));
  }
}

class Remembered implements RememberedBatch {
  readonly sequence: number;
  readonly count: number;
  readonly baseOffset: number;
  readonly term: number;
  readonly appendTime: number;

  constructor(batch: ProducerBatch) {
    this.sequence = batch.sequence;
    this.count = batch.count;
    this.baseOffset = batch.baseOffset;
    this.term = batch.term;
    this.appendTime = batch.appendTime;
  }

  get offset(): number {
    return this.baseOffset;
  }

  get time(): number {
    return this.appendTime;
  }
}

/** The batch as the reference for the next one. */
function placedBefore(batch: ProducerBatch): ProducerBatch {
  const { baseOffset, term, appendTime } = batch;
  return { sequence: endOf(batch), count: 0, baseOffset, term, appendTime };
}

function readBatch(reader: VarintReader, before: ProducerBatch): ProducerBatch {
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
