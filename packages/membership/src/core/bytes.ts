import { Buffer } from 'node:buffer';
import { bufferOf } from '@commitlog/runtime';

/**
 * Reads untrusted bytes. It never throws and never reads past the end: a read that does not fit
 * returns zero and sets `isBroken`, which the decoder checks before it uses any value.
 */
export class ByteReader {
  isBroken = false;
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bufferOf(bytes);
  }

  get left(): number {
    return this.#bytes.length - this.#at;
  }

  u8(): number {
    return this.#has(1) ? this.#bytes[this.#at++]! : 0;
  }

  u16(): number {
    if (!this.#has(2)) return 0;
    this.#at += 2;
    return this.#bytes.readUInt16BE(this.#at - 2);
  }

  u32(): number {
    if (!this.#has(4)) return 0;
    this.#at += 4;
    return this.#bytes.readUInt32BE(this.#at - 4);
  }

  u48(): number {
    if (!this.#has(6)) return 0;
    this.#at += 6;
    return this.#bytes.readUIntBE(this.#at - 6, 6);
  }

  f64(): number {
    if (!this.#has(8)) return 0;
    this.#at += 8;
    return this.#bytes.readDoubleBE(this.#at - 8);
  }

  /** Returns a view, not a copy. */
  take(count: number): Uint8Array {
    if (!this.#has(count)) return new Uint8Array(0);
    this.#at += count;
    return this.#bytes.subarray(this.#at - count, this.#at);
  }

  latin1(count: number): string {
    if (!this.#has(count)) return '';
    this.#at += count;
    return this.#bytes.toString('latin1', this.#at - count, this.#at);
  }

  /** Reads to the end, which must consist of zeros. */
  mustEndInZeros(): void {
    while (this.left > 0) if (this.#bytes[this.#at++] !== 0) this.isBroken = true;
  }

  #has(count: number): boolean {
    if (this.#at + count <= this.#bytes.length) return true;
    this.isBroken = true;
    return false;
  }
}

/** Writes numbers and names, big-endian, into a buffer that grows as needed. */
export class ByteWriter {
  #bytes: Buffer;
  #at = 0;

  constructor(bytes = 256) {
    this.#bytes = Buffer.allocUnsafe(bytes);
  }

  get length(): number {
    return this.#at;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#at = this.#bytes.writeUInt8(value, this.#at);
    return this;
  }

  u16(value: number): this {
    this.#reserve(2);
    this.#at = this.#bytes.writeUInt16BE(value, this.#at);
    return this;
  }

  u32(value: number): this {
    this.#reserve(4);
    this.#at = this.#bytes.writeUInt32BE(value, this.#at);
    return this;
  }

  u48(value: number): this {
    this.#reserve(6);
    this.#at = this.#bytes.writeUIntBE(value, this.#at, 6);
    return this;
  }

  f64(value: number): this {
    this.#reserve(8);
    this.#at = this.#bytes.writeDoubleBE(value, this.#at);
    return this;
  }

  put(bytes: Uint8Array): this {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
    return this;
  }

  latin1(text: string): this {
    this.#reserve(text.length);
    this.#at += this.#bytes.write(text, this.#at, 'latin1');
    return this;
  }

  zeros(count: number): this {
    this.#reserve(count);
    this.#bytes.fill(0, this.#at, this.#at + count);
    this.#at += count;
    return this;
  }

  /** The bytes written so far. The view is valid until the next write. */
  bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#at);
  }

  #reserve(count: number): void {
    if (this.#at + count <= this.#bytes.length) return;
    const grown = Buffer.allocUnsafe(Math.max(this.#bytes.length * 2, this.#at + count));
    this.#bytes.copy(grown, 0, 0, this.#at);
    this.#bytes = grown;
  }
}
