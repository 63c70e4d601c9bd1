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
const distanceBytes = 2;
/** The format requires that a block ends with this many literals. */
const lastLiteralBytes = 5;
/** It also requires that the last match begins at least this far from the end. */
const lastMatchFromEnd = 12;
/** Each half of a token has four bits. With this value, more bytes of the length follow. */
const lengthContinues = 15;
/** Up to this length, a loop is faster than a call that copies. */
const loopBytesMax = 128;
/** Loops compare and copy this many bytes at a time. */
const wordBytes = 4;

/** After each 2^n positions without a match, the search takes longer steps. */
const missesPerStepBits = 6;
const hashBits = 12;
/** The last position of four bytes, by their hash. One table serves all calls. */
const positions = new Int32Array(2 ** hashBits);

/**
 * Compresses bytes into one block.
 *
 * @returns the length of the block; `undefined` if it does not fit into `block`
 */
export function compressBlock(plain: Buffer, block: Buffer): number | undefined {
  const [words, blockWords] = [wordsOf(plain), wordsOf(block)];
  const startMax = plain.length - lastMatchFromEnd;
  const endMax = plain.length - lastLiteralBytes;
  positions.fill(-distanceMax - 1);
  let literalsAt = 0;
  let to = 0;
  let misses = 0;
  for (let at = 0; at <= startMax;) {
    const word = words.getInt32(at, true);
    const hash = Math.imul(word, 0x9e3779b1) >>> (32 - hashBits);
    const distance = at - positions[hash]!;
    positions[hash] = at;
    if (distance > distanceMax || words.getInt32(at - distance, true) !== word) {
      misses += 1;
      at += 1 + (misses >> missesPerStepBits);
      continue;
    }
    let end = at + matchBytesMin;
    while (end + wordBytes <= endMax && words.getInt32(end, true) === words.getInt32(end - distance, true))
      end += wordBytes;
    while (end < endMax && plain[end] === plain[end - distance]) end += 1;
    while (at > literalsAt && at > distance && plain[at - 1] === plain[at - 1 - distance]) at -= 1;
    const literals = at - literalsAt;
    const match = end - at - matchBytesMin;
    to = writeToken(block, to, literals, match);
    if (to + literals + distanceBytes > block.length) return undefined;
    if (literals > loopBytesMax || to + literals + wordBytes > block.length) plain.copy(block, to, literalsAt, at);
    else copyWords(words, literalsAt, blockWords, to, literals);
    blockWords.setUint16(to + literals, distance, true);
    to = writeLength(block, to + literals + distanceBytes, match);
    at = end;
    literalsAt = end;
    misses = 0;
  }
  const literals = plain.length - literalsAt;
  to = writeToken(block, to, literals, 0);
  return to + literals > block.length ? undefined : to + plain.copy(block, to, literalsAt);
}

/** Also writes the length of the literals. Bytes beyond the end of the block are only counted. */
function writeToken(block: Buffer, at: number, literals: number, match: number): number {
  block[at] = (Math.min(literals, lengthContinues) << 4) | Math.min(match, lengthContinues);
  return writeLength(block, at + 1, literals);
}

/** Writes the part of a length that its token lacks. @returns the position after it */
function writeLength(block: Buffer, start: number, length: number): number {
  let at = start;
  for (let rest = length - lengthContinues; rest >= 0; rest -= 255) block[at++] = Math.min(rest, 255);
  return at;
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
  const [blockWords, words] = [wordsOf(block), wordsOf(plain)];
  const [blockBytes, plainBytes] = [block.length, plain.length];
  let at = 0;
  let to = start;
  while (at < blockBytes) {
    const token = block[at]!;
    const literals = lengthAt(block, at + 1, token >> 4);
    at += 1 + bytesOfLength(literals);
    if (literals > blockBytes - at) return 'invalid';
    if (literals > plainBytes - to) return 'full';
    const touched = literals + wordBytes;
    if (literals <= loopBytesMax && at + touched <= blockBytes && to + touched <= plainBytes)
      copyWords(blockWords, at, words, to, literals);
    else block.copy(plain, to, at, at + literals);
    at += literals;
    to += literals;
    if (at === blockBytes) return to;
    if (at + distanceBytes > blockBytes) return 'invalid';
    const distance = blockWords.getUint16(at, true);
    const match = lengthAt(block, at + distanceBytes, token & lengthContinues) + matchBytesMin;
    at += distanceBytes + bytesOfLength(match - matchBytesMin);
    if (at > blockBytes || distance === 0 || distance > to) return 'invalid';
    // Other decoders refuse a match that is too close to the end.
    if (to > plainBytes - lastMatchFromEnd || to + match > plainBytes - lastLiteralBytes) return 'full';
    if (distance >= wordBytes && match <= loopBytesMax) copyWords(words, to - distance, words, to, match);
    else repeat(plain, to, distance, match);
    to += match;
  }
  return 'invalid';
}

/** Adds the further bytes of a length to its part of the token, up to the end of the block. */
function lengthAt(block: Buffer, start: number, ofToken: number): number {
  if (ofToken < lengthContinues) return ofToken;
  let length = ofToken;
  for (let at = start; at < block.length; at += 1) {
    length += block[at]!;
    if (block[at]! < 255) break;
  }
  return length;
}

/** Number of bytes that a length has in addition to its part of the token. */
function bytesOfLength(length: number): number {
  return length < lengthContinues ? 0 : 1 + Math.trunc((length - lengthContinues) / 255);
}

/** Touches up to three more bytes on both sides. Ranges may overlap if they are a word apart. */
function copyWords(source: DataView, from: number, target: DataView, to: number, bytes: number): void {
  for (let at = 0; at < bytes; at += wordBytes) target.setInt32(to + at, source.getInt32(from + at, true), true);
}

function wordsOf({ buffer, byteOffset, length }: Buffer): DataView {
  return new DataView(buffer, byteOffset, length);
}

/** Copies any match. One that overlaps its own output repeats the bytes before it. */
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
