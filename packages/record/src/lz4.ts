import type { Buffer } from 'node:buffer';

/*
 * The LZ4 block format (github.com/lz4/lz4, doc/lz4_Block_format.md). A block is a list of
 * sequences: a token, literal bytes, and a match that repeats earlier output. The last sequence has
 * no match.
 *
 * The packages on npm need a native module or a newer Node.js, or they do not limit their output.
 */

/** One byte of a block yields at most this many bytes. */
export const lz4RatioMax = 255;

const matchBytesMin = 4;
const distanceMax = 0xffff;
/** The format requires that a block ends with this many literals. */
const lastLiteralBytes = 5;
/** It also requires that the last match begins at least this far from the end. */
const lastMatchFromEnd = 12;
/** Each half of a token has four bits. With this value, more bytes of the length follow. */
const lengthContinues = 15;
/** Up to this length, a loop is faster than a call that copies. */
const loopBytesMax = 32;

const hashBits = 12;
/** The last position of four bytes, by their hash. One table serves all calls. */
const positions = new Int32Array(2 ** hashBits);

/**
 * Compresses bytes into one block.
 *
 * @returns the length of the block; `undefined` if it does not fit into `block`
 */
export function compressBlock(plain: Buffer, block: Buffer): number | undefined {
  const words = new DataView(plain.buffer, plain.byteOffset, plain.length);
  const writer = new SequenceWriter(plain, block);
  const [startMax, endMax] = [plain.length - lastMatchFromEnd, plain.length - lastLiteralBytes];
  positions.fill(-distanceMax - 1);
  let literalsAt = 0;
  let misses = 0;
  for (let at = 0; at <= startMax; ) {
    const word = words.getInt32(at, true);
    const hash = Math.imul(word, 0x9e3779b1) >>> (32 - hashBits);
    const distance = at - positions[hash]!;
    positions[hash] = at;
    if (distance > distanceMax || words.getInt32(at - distance, true) !== word) {
      // Longer steps in data without repetitions.
      misses += 1;
      at += 1 + (misses >> 6);
      continue;
    }
    let end = at + matchBytesMin;
    while (end < endMax && plain[end] === plain[end - distance]) end += 1;
    while (at > literalsAt && at > distance && plain[at - 1] === plain[at - 1 - distance]) at -= 1;
    writer.write(literalsAt, at, end - at, distance);
    if (writer.at > block.length) return undefined;
    [at, literalsAt, misses] = [end, end, 0];
  }
  writer.write(literalsAt, plain.length, matchBytesMin, 0);
  return writer.at > block.length ? undefined : writer.at;
}

/** Writes sequences. Bytes beyond the end of the block are counted, and dropped. */
class SequenceWriter {
  at = 0;
  readonly #plain: Buffer;
  readonly #block: Buffer;

  constructor(plain: Buffer, block: Buffer) {
    this.#plain = plain;
    this.#block = block;
  }

  /** @param distance 0 for the last sequence */
  write(literalsAt: number, literalsEnd: number, matchBytes: number, distance: number): void {
    const [literals, match] = [literalsEnd - literalsAt, matchBytes - matchBytesMin];
    this.#byte((Math.min(literals, lengthContinues) << 4) | Math.min(match, lengthContinues));
    this.#length(literals);
    if (this.at + literals <= this.#block.length) copy(this.#plain, literalsAt, this.#block, this.at, literals);
    this.at += literals;
    if (distance === 0) return;
    this.#byte(distance & 0xff);
    this.#byte(distance >> 8);
    this.#length(match);
  }

  #length(length: number): void {
    for (let rest = length - lengthContinues; rest >= 0; rest -= 255) this.#byte(Math.min(rest, 255));
  }

  #byte(value: number): void {
    if (this.at < this.#block.length) this.#block[this.at] = value;
    this.at += 1;
  }
}

/**
 * Decompresses a block that is not trusted. The time is in proportion to the two lengths.
 *
 * @returns whether the block is valid, and fills `plain` exactly
 */
export function decompressBlock(block: Buffer, plain: Buffer): boolean {
  let from = 0;
  let to = 0;
  /** Returns infinity if the block ends inside the length. */
  const lengthOf = (ofToken: number): number => {
    let length = ofToken;
    for (let byte = ofToken === lengthContinues ? 255 : 0; byte === 255; from += 1) {
      if (from >= block.length) return Number.POSITIVE_INFINITY;
      byte = block[from]!;
      length += byte;
    }
    return length;
  };
  while (from < block.length) {
    const token = block[from]!;
    from += 1;
    const literals = lengthOf(token >> 4);
    if (literals > block.length - from || literals > plain.length - to) return false;
    copy(block, from, plain, to, literals);
    from += literals;
    to += literals;
    if (from === block.length) return to === plain.length;
    if (from + 2 > block.length) return false;
    const distance = block[from]! | (block[from + 1]! << 8);
    from += 2;
    const match = lengthOf(token & lengthContinues) + matchBytesMin;
    if (distance === 0 || distance > to) return false;
    // Other decoders refuse a match that is too close to the end.
    if (to > plain.length - lastMatchFromEnd || to + match > plain.length - lastLiteralBytes) return false;
    repeat(plain, to, distance, match);
    to += match;
  }
  return false;
}

function copy(source: Buffer, from: number, target: Buffer, to: number, bytes: number): void {
  if (bytes > loopBytesMax) source.copy(target, to, from, from + bytes);
  else for (let at = 0; at < bytes; at += 1) target[to + at] = source[from + at]!;
}

/** A match may overlap its own output. Then it repeats the bytes before it. */
function repeat(plain: Buffer, to: number, distance: number, bytes: number): void {
  const from = to - distance;
  if (bytes <= loopBytesMax) {
    for (let at = 0; at < bytes; at += 1) plain[to + at] = plain[from + at]!;
    return;
  }
  for (let done = 0; done < bytes; ) {
    const part = Math.min(distance + done, bytes - done);
    plain.copyWithin(to + done, from, from + part);
    done += part;
  }
}
