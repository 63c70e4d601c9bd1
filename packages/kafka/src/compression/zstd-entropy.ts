import type { Buffer } from 'node:buffer';
import { check, Input } from './streams.js';

/* The two entropy codes of Zstandard: FSE and Huffman (RFC 8878, section 4). */

/** The most bits that one read returns. */
export const bitsMax = 25;
export const blockBytesMax = 131_072;
const huffmanBitsMax = 11;

/** The current bit stream, between two words of padding, so that a read needs no special cases. */
const padded = new Uint8Array(4 + blockBytesMax + 4);
const paddedWords = new DataView(padded.buffer);

/**
 * Reads a stream of bits from its end. Bits before its start are zero. An instance is valid until
 * the next one is created.
 */
export class BackwardBits {
  /** Negative after a read past the start. */
  left = 0;

  constructor(bytes: Buffer) {
    const last = bytes[bytes.length - 1] ?? 0;
    check(last !== 0, 'the end mark of a zstd bit stream');
    padded.set(bytes, 4);
    this.left = (bytes.length - 1) * 8 + highestBit(last);
  }

  read(count: number): number {
    this.left -= count;
    const at = this.left + 32;
    return at < 0 ? 0 : (paddedWords.getInt32(at >> 3, true) >> (at & 7)) & ((1 << count) - 1);
  }
}

function highestBit(value: number): number {
  return 31 - Math.clz32(value);
}

/** A decoding table with 2^`bits` states. */
export interface Table {
  readonly bits: number;
  /** From the lowest byte: the symbol, the number of bits to read, and the next state's base. */
  readonly states: Int32Array;
}

/** The current state of an FSE decoder. */
export class FseDecoder {
  readonly #states: Int32Array;
  readonly #stream: BackwardBits;
  #state = 0;

  constructor({ bits, states }: Table, stream: BackwardBits) {
    this.#states = states;
    this.#stream = stream;
    this.#state = states[stream.read(bits)]!;
  }

  get symbol(): number {
    return this.#state & 0xff;
  }

  advance(): void {
    this.#state = this.#states[(this.#state >> 16) + this.#stream.read((this.#state >> 8) & 0xff)]!;
  }
}

/** Section 4.1.1. The counts add up to 2^`bits`, where −1 counts as 1. */
export function fseTableOf(bits: number, counts: readonly number[]): Table {
  const size = 1 << bits;
  const states = new Int32Array(size);
  let rareFrom = size;
  counts.forEach((count, symbol) => {
    if (count === -1) states[--rareFrom] = symbol;
  });
  const step = (size >> 1) + (size >> 3) + 3;
  let at = 0;
  counts.forEach((count, symbol) => {
    for (let i = 0; i < count; i += 1) {
      states[at] = symbol;
      do at = (at + step) & (size - 1);
      while (at >= rareFrom);
    }
  });
  const ranks = counts.map(Math.abs);
  for (let state = 0; state < size; state += 1) {
    const symbol = states[state]!;
    const rank = ranks[symbol]!++;
    const toRead = bits - highestBit(rank);
    states[state] = symbol | (toRead << 8) | (((rank << toRead) - size) << 16);
  }
  return { bits, states };
}

/** Section 4.1.1. */
export function readFseTable(input: Input, tableBitsMax: number, symbolMax: number): Table {
  let position = input.at * 8;
  /** Reads at most 9 bits. */
  const read = (count: number): number => {
    const at = position >> 3;
    const word = ((input.bytes[at] ?? 0) | ((input.bytes[at + 1] ?? 0) << 8)) >> (position & 7);
    position += count;
    return word & ((1 << count) - 1);
  };
  const bits = read(4) + 5;
  check(bits <= tableBitsMax, 'a smaller FSE table');
  const counts: number[] = [];
  for (let left = 1 << bits; left > 0;) {
    check(counts.length <= symbolMax, 'fewer FSE symbols');
    // The lowest values take one bit less.
    const width = highestBit(left + 1);
    const shortValues = (2 << width) - left - 2;
    let value = read(width);
    if (value >= shortValues && read(1) === 1) value += (1 << width) - shortValues;
    counts.push(value - 1);
    left -= Math.abs(value - 1);
    for (let zeros = value === 1 ? 3 : 0; zeros === 3 && counts.length <= symbolMax;) {
      zeros = read(2);
      for (let i = 0; i < zeros; i += 1) counts.push(0);
    }
  }
  input.skip(((position + 7) >> 3) - input.at);
  return fseTableOf(bits, counts);
}

/** Section 4.2.1. */
export function readHuffmanTable(input: Input): Table {
  const weights = readWeights(input);
  const sum = weights.reduce((total, weight) => total + ((1 << weight) >> 1), 0);
  const bits = highestBit(sum) + 1;
  // The last weight is implied: it completes a power of two.
  const rest = (1 << bits) - sum;
  check(sum > 0 && bits <= huffmanBitsMax && (rest & (rest - 1)) === 0, 'a complete Huffman tree');
  weights.push(highestBit(rest) + 1);
  const states = new Int32Array(1 << bits);
  for (let weight = 1, at = 0; weight <= bits; weight += 1) {
    for (let symbol = 0; symbol < weights.length; symbol += 1) {
      if (weights[symbol] !== weight) continue;
      for (const end = at + (1 << (weight - 1)); at < end; at += 1) states[at] = symbol | ((bits + 1 - weight) << 8);
    }
  }
  return { bits, states };
}

function readWeights(input: Input): number[] {
  const header = input.byte();
  if (header >= 128) {
    const length = header - 127;
    const pairs = input.view((length + 1) >> 1);
    return Array.from({ length }, (_, i) => (pairs[i >> 1]! >> (i & 1 ? 0 : 4)) & 15);
  }
  const compressed = new Input(input.view(header));
  const table = readFseTable(compressed, 6, huffmanBitsMax);
  const stream = new BackwardBits(compressed.view(compressed.left));
  const decoders = [new FseDecoder(table, stream), new FseDecoder(table, stream)];
  const weights: number[] = [];
  for (;;) {
    check(weights.length < 255, 'fewer Huffman weights');
    const decoder = decoders[weights.length & 1]!;
    weights.push(decoder.symbol);
    if (stream.left < 0) return weights;
    decoder.advance();
  }
}

/** Section 4.2.2. Fills `literals`. */
export function decodeHuffman({ bits, states }: Table, bytes: Buffer, literals: Buffer): void {
  const stream = new BackwardBits(bytes);
  for (let at = 0; at < literals.length; at += 1) {
    const state = states[stream.read(bits)]!;
    literals[at] = state;
    // Put back the bits that belong to the next symbol.
    stream.left += bits - (state >> 8);
  }
  check(stream.left === 0, 'a Huffman stream that ends with its literals');
}
