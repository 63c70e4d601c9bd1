import { Buffer } from 'node:buffer';
import { bufferOf, type Random } from '@commitlog/runtime';

/** The first bytes of a value identify its run; the record's number follows. */
const nameBytes = 8;
export const sizeMin: number = nameBytes + 8;

/**
 * The records of one run. Each contains its number, so that a reader can tell which ones are
 * missing.
 */
export class Payload {
  readonly size: number;
  readonly #template: Buffer;

  /** @param size bytes of each value, at least `sizeMin` */
  constructor(size: number, random: Random) {
    this.size = size;
    this.#template = Buffer.alloc(size, 'commitlog ');
    this.#template.set(random.bytes(nameBytes));
  }

  /** @param number counts from 0 */
  make(number: number): Buffer {
    const value = Buffer.allocUnsafe(this.size);
    this.#template.copy(value);
    value.writeDoubleBE(number, nameBytes);
    return value;
  }

  /**
   * @returns the number of a record of this run; -1 if the record was altered; `undefined` for
   * records of other runs
   */
  numberOf(value: Uint8Array): number | undefined {
    const bytes = bufferOf(value);
    if (!bytes.subarray(0, nameBytes).equals(this.#template.subarray(0, nameBytes))) return undefined;
    const isWhole = bytes.length === this.size && bytes.subarray(sizeMin).equals(this.#template.subarray(sizeMin));
    return isWhole ? bytes.readDoubleBE(nameBytes) : -1;
  }
}
