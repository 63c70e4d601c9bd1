import { Buffer } from 'node:buffer';
import { check, Input, type Output } from './streams.js';
import {
  BackwardBits,
  bitsMax,
  blockBytesMax,
  decodeHuffman,
  FseDecoder,
  fseTableOf,
  readFseTable,
  readHuffmanTable,
  type Table,
} from './zstd-entropy.js';

/*
 * Zstandard (RFC 8878), without dictionaries. Node.js 20 has no decoder. The package fzstd 0.1.1 is
 * not used, because it does not limit the work for a block, even in a frame of a small size.
 */

const magic = 0xfd2fb528;
const flag = { checksum: 4, reserved: 8, singleSegment: 32 };
/** How a block, its literals or a table is stored. For a table, `raw` means the predefined one. */
const mode = { raw: 0, oneSymbol: 1, compressed: 2 };

const times = (count: number, value: number): number[] => new Array<number>(count).fill(value);

/** Section 3.1.1.3.2.1.1: a length is the base of its code plus some extra bits. */
const literalBits = [...times(16, 0), 1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16];
const matchBits = [...times(32, 0), 1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16];
const literalBases = basesOf(0, literalBits);
const matchBases = basesOf(3, matchBits);

/** Section 3.1.1.3.2.2: the codes for literal lengths, offsets and match lengths. */
const codes = [
  {
    tableBitsMax: 9,
    symbolMax: 35,
    predefined: fseTableOf(6, [4, 3, ...times(11, 2), 1, 1, 1, ...times(9, 2), 3, 2, ...times(5, 1), ...times(4, -1)]),
  },
  {
    tableBitsMax: 8,
    symbolMax: 31,
    predefined: fseTableOf(5, [...times(6, 1), 2, 2, 2, ...times(15, 1), ...times(5, -1)]),
  },
  {
    tableBitsMax: 9,
    symbolMax: 52,
    predefined: fseTableOf(6, [1, 4, 3, ...times(6, 2), ...times(37, 1), ...times(7, -1)]),
  },
];

function basesOf(first: number, extraBits: readonly number[]): number[] {
  const bases = [first];
  for (const bits of extraBits) bases.push(bases.at(-1)! + (1 << bits));
  return bases;
}

/**
 * Reads a frame. The output serves as its window, so the declared window size allocates nothing.
 * Skips its checksum, because the batch's checksum covers the frame.
 */
export function decompressZstd(input: Input, output: Output): void {
  check(input.uint(4) === magic, 'a zstd frame');
  const flags = input.byte();
  const isSingleSegment = (flags & flag.singleSegment) !== 0;
  if (!isSingleSegment) input.skip(1);
  const dictionary = input.uint((1 << (flags & 3)) >> 1);
  check(dictionary === 0 && !(flags & flag.reserved), 'a zstd frame without a dictionary or unknown flags');
  const sizeBytes = flags >> 6 === 0 ? Number(isSingleSegment) : 1 << (flags >> 6);
  const declared = input.uint(sizeBytes) + (sizeBytes === 2 ? 256 : 0);
  output.requireFit(declared);
  const start = output.length;
  const blocks = new CompressedBlocks(output);
  for (let isLast = false; !isLast;) {
    output.countBlock();
    const header = input.uint(3);
    const [type, size] = [(header >> 1) & 3, header >> 3];
    isLast = (header & 1) === 1;
    check(type <= mode.compressed && size <= blockBytesMax, 'a zstd block');
    if (type === mode.raw) output.copy(input, size);
    else if (type === mode.oneSymbol) output.fill(input.byte(), size);
    else blocks.read(new Input(input.view(size)));
  }
  if (flags & flag.checksum) input.skip(4);
  check(sizeBytes === 0 || output.length - start === declared, 'a zstd frame of its declared length');
}

/** The compressed blocks of a frame. Each may reuse the tables and distances of earlier ones. */
class CompressedBlocks {
  readonly #output: Output;
  readonly #start: number;
  readonly #recentDistances = [1, 4, 8];
  #huffman: Table | undefined;
  #tables: readonly Table[] = [];

  constructor(output: Output) {
    this.#output = output;
    this.#start = output.length;
  }

  read(block: Input): void {
    const literals = new Input(this.#readLiterals(block));
    let count = block.byte();
    if (count === 255) count = block.uint(2) + 0x7f00;
    else if (count >= 128) count = ((count - 128) << 8) + block.byte();
    if (count > 0) {
      this.#readTables(block);
      this.#runSequences(new BackwardBits(block.view(block.left)), count, literals);
    }
    check(block.left === 0, 'the end of a zstd block');
    this.#output.copy(literals, literals.left);
  }

  /** Section 3.1.1.3.1. */
  #readLiterals(block: Input): Buffer {
    const first = block.byte();
    const [type, format] = [first & 3, (first >> 2) & 3];
    if (type < mode.compressed) {
      const length = format & 1 ? (first >> 4) + (block.uint(format === 1 ? 1 : 2) << 4) : first >> 3;
      return type === mode.raw ? block.view(length) : this.#allocate(length).fill(block.byte());
    }
    // Two sizes of 10, 14 or 18 bits each.
    const moreBytes = Math.max(2, format + 1);
    const sizes = (first >> 4) + block.uint(moreBytes) * 16;
    const scale = 1 << (4 * moreBytes + 2);
    const literals = this.#allocate(sizes % scale);
    const streams = new Input(block.view(Math.floor(sizes / scale)));
    if (type === mode.compressed) this.#huffman = readHuffmanTable(streams);
    check(this.#huffman !== undefined, 'an earlier Huffman tree');
    const lengths = format === 0 ? [] : [streams.uint(2), streams.uint(2), streams.uint(2)];
    const share = Math.ceil(literals.length / (lengths.length + 1));
    for (let i = 0; i <= lengths.length; i += 1) {
      decodeHuffman(
        this.#huffman,
        streams.view(lengths[i] ?? streams.left),
        literals.subarray(i * share, (i + 1) * share),
      );
    }
    return literals;
  }

  #allocate(literals: number): Buffer {
    check(literals <= blockBytesMax, 'fewer zstd literals');
    this.#output.requireFit(literals);
    return Buffer.allocUnsafe(literals);
  }

  /** Section 3.1.1.3.2.1. */
  #readTables(block: Input): void {
    const modes = block.byte();
    this.#tables = codes.map(({ tableBitsMax, symbolMax, predefined }, i) => {
      const type = (modes >> (6 - 2 * i)) & 3;
      if (type === mode.raw) return predefined;
      if (type === mode.compressed) return readFseTable(block, tableBitsMax, symbolMax);
      if (type === mode.oneSymbol) {
        const symbol = block.byte();
        check(symbol <= symbolMax, 'a known zstd code');
        return { bits: 0, states: Int32Array.of(symbol) };
      }
      const earlier = this.#tables[i];
      check(earlier !== undefined, 'an earlier FSE table');
      return earlier;
    });
  }

  /** Section 3.1.1.4. Each sequence adds at least three bytes, so the limit bounds the work. */
  #runSequences(stream: BackwardBits, count: number, literals: Input): void {
    const literal = new FseDecoder(this.#tables[0]!, stream);
    const offset = new FseDecoder(this.#tables[1]!, stream);
    const match = new FseDecoder(this.#tables[2]!, stream);
    for (let left = count; left > 0; left -= 1) {
      check(offset.symbol <= bitsMax, 'a zstd match within 64 MiB');
      const offsetValue = (1 << offset.symbol) + stream.read(offset.symbol);
      const matchBytes = matchBases[match.symbol]! + stream.read(matchBits[match.symbol]!);
      const literalBytes = literalBases[literal.symbol]! + stream.read(literalBits[literal.symbol]!);
      if (literalBytes > 0) this.#output.copy(literals, literalBytes);
      this.#output.repeat(this.#distanceOf(offsetValue, literalBytes), matchBytes, this.#start);
      if (left === 1) break;
      literal.advance();
      match.advance();
      offset.advance();
    }
    check(stream.left === 0, 'a zstd bit stream that ends with its sequences');
  }

  /** Section 3.1.1.5: the values 1 to 3 refer to recent distances. */
  #distanceOf(offsetValue: number, literalBytes: number): number {
    const recent = this.#recentDistances;
    const rank = literalBytes === 0 ? offsetValue : offsetValue - 1;
    const distance = offsetValue > 3 ? offsetValue - 3 : rank === 3 ? recent[0]! - 1 : recent[rank]!;
    if (rank >= 2) recent[2] = recent[1]!;
    if (rank >= 1) recent[1] = recent[0]!;
    recent[0] = distance;
    return distance;
  }
}
