import { Buffer } from 'node:buffer';
import { KafkaError } from '../errors.js';

/** Up to this length, a loop is faster than a call that copies. */
const loopBytesMax = 32;

/** @throws KafkaError `INVALID_RECORD`, which clients do not retry: the checksum was right */
export function check(isValid: boolean, expected: string): asserts isValid {
  if (!isValid) throw new KafkaError('INVALID_RECORD', `cannot decompress the records: expected ${expected}`);
}

export function tooLarge(bytesMax: number): KafkaError {
  return new KafkaError(
    'MESSAGE_TOO_LARGE',
    `the batch has more than ${bytesMax} bytes without compression: send fewer or smaller records`,
  );
}

/** Compressed bytes. Reading past their end throws. */
export class Input {
  readonly bytes: Buffer;
  at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  get left(): number {
    return this.bytes.length - this.at;
  }

  /** Advances, and returns the previous position. */
  skip(length: number): number {
    check(length <= this.left, 'more bytes');
    this.at += length;
    return this.at - length;
  }

  byte(): number {
    return this.bytes[this.skip(1)]!;
  }

  /** An unsigned little-endian integer of 0 to 8 bytes. */
  uint(length: number): number {
    const start = this.skip(length);
    let value = 0;
    for (let at = this.at - 1; at >= start; at -= 1) value = value * 256 + this.bytes[at]!;
    return value;
  }

  view(length: number): Buffer {
    return this.bytes.subarray(this.skip(length), this.at);
  }
}

/** Decompressed bytes. Each step checks the limit before it allocates or copies. */
export class Output {
  bytes: Buffer = Buffer.alloc(0);
  length = 0;
  bytesMax = 0;
  #blocks = 0;

  /** Starts again with the same memory. */
  reset(bytesMax: number): void {
    this.length = 0;
    this.bytesMax = bytesMax;
    this.#blocks = 0;
  }

  /** Preparing a block takes time. Limiting their number keeps it in proportion to the output. */
  countBlock(): void {
    this.#blocks += 1;
    check(this.#blocks <= 8 + this.length / 256, 'blocks of at least 256 bytes on average');
  }

  requireFit(more: number): void {
    if (this.length + more > this.bytesMax) throw tooLarge(this.bytesMax);
  }

  reserve(more: number): void {
    const end = this.length + more;
    if (end > this.bytesMax || end > this.bytes.length) this.#grow(more);
  }

  #grow(more: number): void {
    this.requireFit(more);
    const larger = Buffer.allocUnsafeSlow(Math.min(this.bytesMax, 2 * (this.length + more)));
    this.bytes.copy(larger, 0, 0, this.length);
    this.bytes = larger;
  }

  /** Appends the next bytes of the input. */
  copy(input: Input, count: number): void {
    const from = input.skip(count);
    this.reserve(count);
    const { bytes, length } = this;
    const source = input.bytes;
    if (count > loopBytesMax) source.copy(bytes, length, from, from + count);
    else for (let i = 0; i < count; i += 1) bytes[length + i] = source[from + i]!;
    this.length += count;
  }

  /** Repeats earlier output, which must not begin before `start`. It may overlap the new bytes. */
  repeat(distance: number, count: number, start: number): void {
    const from = this.length - distance;
    check(distance > 0 && from >= start, 'a match within the earlier output');
    this.reserve(count);
    const { bytes, length } = this;
    if (count <= loopBytesMax) for (let i = 0; i < count; i += 1) bytes[length + i] = bytes[from + i]!;
    else {
      for (let done = 0; done < count; done += distance + done) {
        bytes.copyWithin(length + done, from, from + Math.min(distance + done, count - done));
      }
    }
    this.length += count;
  }
}
