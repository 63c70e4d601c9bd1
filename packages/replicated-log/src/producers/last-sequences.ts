import { Buffer } from 'node:buffer';

/** Where a producer has stopped. */
export interface LastSequence {
  readonly id: number;
  readonly epoch: number;
  readonly nextSequence: number;
}

/** The id as an f64, the epoch as a u16 and the sequence as a u32, all little-endian. */
const itemBytes = 14;
const epochAt = 8;
const sequenceAt = 10;
const itemsMax = 10_000;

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

  get byteLength(): number {
    return this.#packed.length;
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

  with(added: readonly LastSequence[]): LastSequences {
    const all = Buffer.concat([this.encode(), ...added.map(encodeItem)]);
    return LastSequences.decode(all.subarray(-itemsMax * itemBytes));
  }

  without(id: number): LastSequences {
    const at = this.#positionOf(id);
    return at < 0 ? this : new LastSequences(this.#packed.slice(0, at) + this.#packed.slice(at + itemBytes));
  }

  #positionOf(id: number): number {
    if (this.#packed === '') return -1;
    const wanted = encodeItem({ id, epoch: 0, nextSequence: 0 }).toString('latin1', 0, epochAt);
    let at = this.#packed.indexOf(wanted);
    while (at > 0 && at % itemBytes !== 0) at = this.#packed.indexOf(wanted, at + 1);
    return at;
  }
}

function encodeItem({ id, epoch, nextSequence }: LastSequence): Buffer {
  const item = Buffer.allocUnsafe(itemBytes);
  item.writeDoubleLE(id);
  item.writeUInt16LE(epoch, epochAt);
  item.writeUInt32LE(nextSequence, sequenceAt);
  return item;
}
