import { Buffer } from 'node:buffer';
import { writeInt64 } from '../int64.js';
import { stringBytesMax } from '../limits.js';

/** Shorter byte arrays are copied, which costs less than another part to send. */
const sharedBytesMin = 1024;
const spaceBytesMax = 65_536;

/** Writes one frame, as a list of parts. Throws RangeError for a value that does not fit. */
export class Writer {
  readonly #isFlexible: boolean;
  readonly #parts: Uint8Array[] = [];
  readonly #first = Buffer.allocUnsafe(256);
  #space = this.#first;
  /** Start of the bytes of `#space` that are not in `#parts` yet. */
  #start = 0;
  /** Begins after the frame's length. */
  #at = 4;

  constructor(isFlexible: boolean) {
    this.#isFlexible = isFlexible;
  }

  int(value: number, bytes: 1 | 2 | 4 | 8): void {
    if (!Number.isInteger(value)) throw new RangeError(`expected an integer, got ${value}`);
    const at = this.#take(bytes);
    if (bytes === 8) writeInt64(this.#space, at, value);
    else this.#space.writeIntBE(value, at, bytes);
  }

  float64(value: number): void {
    const at = this.#take(8);
    this.#space.writeDoubleBE(value, at);
  }

  uuid(hex: string): void {
    if (!/^[\da-f]{32}$/i.test(hex)) throw new RangeError(`expected an id of 32 hexadecimal digits, got "${hex}"`);
    const at = this.#take(16);
    this.#space.write(hex, at, 'hex');
  }

  string(text: string): void {
    const bytes = Buffer.byteLength(text);
    if (bytes > stringBytesMax)
      throw new RangeError(`expected a string of at most ${stringBytesMax} bytes, got ${bytes}`);
    this.length(bytes, 2);
    const at = this.#take(bytes);
    this.#space.write(text, at);
  }

  bytes(value: Uint8Array | readonly Uint8Array[]): void {
    const parts = value instanceof Uint8Array ? [value] : value;
    this.length(byteLengthOf(parts), 4);
    for (const part of parts) {
      if (part.length < sharedBytesMin) {
        const at = this.#take(part.length);
        this.#space.set(part, at);
      } else {
        this.#endPart();
        this.#parts.push(part);
      }
    }
  }

  /** @param length −1 for null */
  length(length: number, bytes: 2 | 4): void {
    if (this.#isFlexible) this.#varint(length + 1);
    else this.int(length, bytes);
  }

  noTaggedFields(): void {
    if (this.#isFlexible) this.#varint(0);
  }

  finish(): Uint8Array[] {
    this.#endPart();
    this.#first.writeInt32BE(byteLengthOf(this.#parts) - 4);
    return this.#parts;
  }

  #varint(value: number): void {
    const at = this.#take(1);
    this.#space[at] = value < 0x80 ? value : value | 0x80;
    if (value >= 0x80) this.#varint(value >>> 7);
  }

  /** Returns a position in `#space`, which it may replace. */
  #take(bytes: number): number {
    if (this.#at + bytes > this.#space.length) {
      this.#endPart();
      this.#space = Buffer.allocUnsafe(Math.max(bytes, Math.min(this.#space.length * 4, spaceBytesMax)));
      this.#start = 0;
      this.#at = 0;
    }
    this.#at += bytes;
    return this.#at - bytes;
  }

  #endPart(): void {
    if (this.#at > this.#start) this.#parts.push(this.#space.subarray(this.#start, this.#at));
    this.#start = this.#at;
  }
}

export function byteLengthOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.length, 0);
}
