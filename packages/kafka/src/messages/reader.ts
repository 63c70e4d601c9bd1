import { Buffer } from 'node:buffer';
import { KafkaError } from '../errors.js';
import { readInt64 } from '../int64.js';
import { stringBytesMax } from '../limits.js';

/** Reads an untrusted message. All methods throw KafkaError `INVALID_REQUEST`. */
export class Reader {
  /** Whether lengths are varints, and structures end with tagged fields. */
  isFlexible = false;
  /** Array elements and tagged fields so far. */
  elements = 0;
  readonly #bytes: Buffer;
  readonly #elementsMax: number;
  #at = 0;

  constructor(bytes: Buffer, elementsMax: number) {
    this.#bytes = bytes;
    this.#elementsMax = elementsMax;
  }

  int(bytes: 1 | 2 | 4): number {
    return this.#bytes.readIntBE(this.#take(bytes), bytes);
  }

  int64(): number {
    return readInt64(this.#bytes, this.#take(8));
  }

  float64(): number {
    return this.#bytes.readDoubleBE(this.#take(8));
  }

  uuid(): string {
    return this.#bytes.toString('hex', this.#take(16), this.#at);
  }

  string(): string | null {
    const length = this.#length(2);
    if (length < 0) return null;
    this.#requireString(length);
    const text = this.#bytes.toString('utf8', this.#take(length), this.#at);
    // Answers repeat names, and the replacement of an invalid byte takes three bytes.
    if (length * 3 > stringBytesMax) this.#requireString(Buffer.byteLength(text));
    return text;
  }

  /** Returns a view of the message. */
  bytes(): Buffer | null {
    const length = this.#length(4);
    return length < 0 ? null : this.#bytes.subarray(this.#take(length), this.#at);
  }

  /** Negative for null. */
  arrayLength(): number {
    const length = this.#length(4);
    if (length > 0) this.#count(length);
    return length;
  }

  skipTaggedFields(): void {
    if (!this.isFlexible) return;
    const count = this.#varint();
    this.#count(count);
    for (let i = 0; i < count; i += 1) {
      this.#varint();
      this.#take(this.#varint());
    }
  }

  #length(bytes: 2 | 4): number {
    return this.isFlexible ? this.#varint() - 1 : this.int(bytes);
  }

  #varint(): number {
    for (let value = 0, scale = 1; scale <= 2 ** 28; scale *= 0x80) {
      const byte = this.#bytes[this.#take(1)]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw this.#invalid('a varint of at most 5 bytes', 'more');
  }

  #count(elements: number): void {
    this.elements += elements;
    if (this.elements > this.#elementsMax)
      throw this.#invalid(`at most ${this.#elementsMax} elements in all`, this.elements);
  }

  #requireString(bytes: number): void {
    if (bytes > stringBytesMax) throw this.#invalid(`a string of at most ${stringBytesMax} bytes`, bytes);
  }

  /** Advances, and returns the previous position. */
  #take(bytes: number): number {
    const at = this.#at;
    if (bytes > this.#bytes.length - at) throw this.#invalid(`${bytes} more bytes`, this.#bytes.length - at);
    this.#at = at + bytes;
    return at;
  }

  #invalid(expected: string, found: number | string): KafkaError {
    return new KafkaError(
      'INVALID_REQUEST',
      `at byte ${this.#at} of the request: expected ${expected}, found ${found}`,
    );
  }
}
