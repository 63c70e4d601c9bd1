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
const loopBytesMax = 64;
/** Loops compare and copy this many bytes at a time. */
const wordBytes = 4;

const hashBits = 12;
/** The last position of four bytes, by their hash. One table serves all calls. */
const positions = new Int32Array(2 ** hashBits);

/**
 * Compresses bytes into one block.
 *
 * @returns the length of the block; `undefined` if it does not fit into `block`
 */
export function compressBlock(plain: Buffer, block: Buffer): number | undefined {
  const words = wordsOf(plain);
  const writer = new SequenceWriter(plain, block);
  const [startMax, endMax] = [plain.length - lastMatchFromEnd, plain.length - lastLiteralBytes];
  positions.fill(-distanceMax - 1);
  let literalsAt = 0;
  let misses = 0;
  for (let at = 0; at <= startMax;) {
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
    while (end + wordBytes <= endMax && words.getInt32(end, true) === words.getInt32(end - distance, true))
      end += wordBytes;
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
  readonly #block: Buffer;
  readonly #literals: Copier;

  constructor(plain: Buffer, block: Buffer) {
    this.#block = block;
    this.#literals = new Copier(plain, block);
  }

  /** @param distance 0 for the last sequence */
  write(literalsAt: number, literalsEnd: number, matchBytes: number, distance: number): void {
    const [literals, match] = [literalsEnd - literalsAt, matchBytes - matchBytesMin];
    this.#byte((Math.min(literals, lengthContinues) << 4) | Math.min(match, lengthContinues));
    this.#length(literals);
    if (this.at + literals <= this.#block.length) this.#literals.copy(literalsAt, this.at, literals);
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
  return decompressBlockAt(block, plain, 0) === plain.length;
}

/**
 * Decompresses a block of unknown plain length into `plain`, from `start` on. Matches may repeat
 * the bytes before `start`.
 *
 * @returns the end of the output; `full` if `plain` is too short
 */
export function decompressBlockAt(block: Buffer, plain: Buffer, start: number): number | 'full' | 'invalid' {
  const reader = new SequenceReader(block);
  const [literalCopier, matchCopier] = [new Copier(block, plain), new Copier(plain, plain)];
  const [blockBytes, plainBytes] = [block.length, plain.length];
  let to = start;
  while (reader.at < blockBytes) {
    const token = reader.byte();
    const literals = reader.length(token >> 4);
    if (literals > blockBytes - reader.at) return 'invalid';
    if (literals > plainBytes - to) return 'full';
    literalCopier.copy(reader.at, to, literals);
    reader.at += literals;
    to += literals;
    if (reader.at === blockBytes) return to;
    if (reader.at + 2 > blockBytes) return 'invalid';
    const distance = reader.byte() | (reader.byte() << 8);
    const match = reader.length(token & lengthContinues) + matchBytesMin;
    if (distance === 0 || distance > to) return 'invalid';
    // Other decoders refuse a match that is too close to the end.
    if (to > plainBytes - lastMatchFromEnd || to + match > plainBytes - lastLiteralBytes) return 'full';
    if (distance >= match) matchCopier.copy(to - distance, to, match);
    else repeat(plain, to, distance, match);
    to += match;
  }
  return 'invalid';
}

/** Reads the numbers of sequences. */
class SequenceReader {
  at = 0;
  readonly #block: Buffer;

  constructor(block: Buffer) {
    this.#block = block;
  }

  /** The block must have another byte. */
  byte(): number {
    this.at += 1;
    return this.#block[this.at - 1]!;
  }

  /** Returns infinity if the block ends inside the length. */
  length(ofToken: number): number {
    let length = ofToken;
    for (let byte = ofToken === lengthContinues ? 255 : 0; byte === 255; length += byte) {
      if (this.at >= this.#block.length) return Number.POSITIVE_INFINITY;
      byte = this.byte();
    }
    return length;
  }
}

/** Copies many short ranges from one buffer to another. */
class Copier {
  readonly #source: Buffer;
  readonly #target: Buffer;
  readonly #sourceWords: DataView;
  readonly #targetWords: DataView;

  constructor(source: Buffer, target: Buffer) {
    this.#source = source;
    this.#target = target;
    this.#sourceWords = wordsOf(source);
    this.#targetWords = wordsOf(target);
  }

  /** May overwrite three more bytes of the target. The two ranges must not overlap. */
  copy(from: number, to: number, bytes: number): void {
    const touched = bytes + wordBytes - 1;
    if (bytes > loopBytesMax || from + touched > this.#source.length || to + touched > this.#target.length) {
      this.#source.copy(this.#target, to, from, from + bytes);
      return;
    }
    for (let at = 0; at < bytes; at += wordBytes) {
      this.#targetWords.setInt32(to + at, this.#sourceWords.getInt32(from + at, true), true);
    }
  }
}

function wordsOf({ buffer, byteOffset, length }: Buffer): DataView {
  return new DataView(buffer, byteOffset, length);
}

/** A match that overlaps its own output repeats the bytes before it. */
function repeat(plain: Buffer, to: number, distance: number, bytes: number): void {
  const from = to - distance;
  if (bytes <= loopBytesMax) {
    for (let at = 0; at < bytes; at += 1) plain[to + at] = plain[from + at]!;
    return;
  }
  for (let done = 0; done < bytes;) {
    const part = Math.min(distance + done, bytes - done);
    plain.copyWithin(to + done, from, from + part);
    done += part;
  }
}
