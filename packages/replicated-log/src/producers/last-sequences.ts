import { Buffer } from 'node:buffer';

/** Where a producer has stopped. */
export interface LastSequence {
  readonly id: number;
  readonly epoch: number;
  readonly nextSequence: number;
}

/** The id (f64), epoch (u16), sequence (u32) and time (u48), all little-endian. */
const itemBytes = 20;
const epochAt = 8;
const sequenceAt = 10;
const timeAt = 14;
const timeBytes = 6;
const itemsMax = 100_000;

/**
 * What remains of the Kafka producers that have expired last. Such a producer is never opened, so
 * only its sequence tells a late retry, which must be refused, from its next batch. Immutable.
 */
export class LastSequences {
  static readonly none: LastSequences = new LastSequences('');

  /** The items, oldest first, with a character for each byte. */
  readonly #packed: string;

  private constructor(packed: string) {
    this.#packed = packed;
  }

  /** @throws RangeError if the bytes are not from `encode` */
  static decode(bytes: Buffer): LastSequences {
    if (bytes.length % itemBytes !== 0) throw new RangeError(`the bytes end within a sequence, at ${bytes.length}`);
    return bytes.length === 0 ? LastSequences.none : new LastSequences(bytes.toString('latin1'));
  }

  get size(): number {
    return this.#packed.length / itemBytes;
  }

  get byteLength(): number {
    return this.#packed.length;
  }

  /** The time of the oldest item, in ms since 1970. */
  get oldestMs(): number | undefined {
    if (this.#packed === '') return undefined;
    return Buffer.from(this.#packed.slice(0, itemBytes), 'latin1').readUIntLE(timeAt, timeBytes);
  }

  encode(): Buffer {
    return Buffer.from(this.#packed, 'latin1');
  }

  get(id: number): LastSequence | undefined {
    const at = this.#positionOf(id);
    if (at < 0) return undefined;
    const item = Buffer.from(this.#packed.slice(at, at + itemBytes), 'latin1');
    return { id, epoch: item.readUInt16LE(epochAt), nextSequence: item.readUInt32LE(sequenceAt) };
  }

  /** @param timeMs these producers were idle since then or longer, in ms since 1970 */
  with(added: readonly LastSequence[], timeMs: number): LastSequences {
    const all = Buffer.concat([this.encode(), ...added.map((each) => encodeItem(each, timeMs))]);
    return LastSequences.decode(all.subarray(-itemsMax * itemBytes));
  }

  /** Drops the oldest items, up to the first of this time or a later one. */
  since(timeMs: number): LastSequences {
    if ((this.oldestMs ?? timeMs) >= timeMs) return this;
    const all = this.encode();
    let at = 0;
    while (at < all.length && all.readUIntLE(at + timeAt, timeBytes) < timeMs) at += itemBytes;
    return LastSequences.decode(all.subarray(at));
  }

  without(id: number): LastSequences {
    const at = this.#positionOf(id);
    return at < 0 ? this : new LastSequences(this.#packed.slice(0, at) + this.#packed.slice(at + itemBytes));
  }

  #positionOf(id: number): number {
    if (this.#packed === '') return -1;
    const wanted = encodeItem({ id, epoch: 0, nextSequence: 0 }, 0).toString('latin1', 0, epochAt);
    let at = this.#packed.indexOf(wanted);
    while (at > 0 && at % itemBytes !== 0) at = this.#packed.indexOf(wanted, at + 1);
    return at;
  }
}

function encodeItem({ id, epoch, nextSequence }: LastSequence, timeMs: number): Buffer {
  const item = Buffer.allocUnsafe(itemBytes);
  item.writeDoubleLE(id);
  item.writeUInt16LE(epoch, epochAt);
  item.writeUInt32LE(nextSequence, sequenceAt);
  item.writeUIntLE(Math.ceil(timeMs), timeAt, timeBytes);
  return item;
}
