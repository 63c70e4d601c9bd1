import type { Buffer } from 'node:buffer';
import { decompressBlockAt, lz4RatioMax } from '@commitlog/record/format';
import { check, type Input, type Output, tooLarge } from './streams.js';

const magic = 0x184d2204;
const flag = { dictionary: 1, contentChecksum: 4, contentSize: 8, blockChecksum: 16, independentBlocks: 32 };
const uncompressedBit = 2 ** 31;

/**
 * Reads an LZ4 frame (github.com/lz4/lz4, doc/lz4_Frame_format.md). Skips its checksums, because
 * the batch's checksum covers the frame.
 */
export function decompressLz4(input: Input, output: Output): void {
  check(input.uint(4) === magic, 'an LZ4 frame');
  const flags = input.byte();
  check(flags >> 6 === 1 && !(flags & flag.dictionary), 'an LZ4 frame of version 1 without a dictionary');
  const blockBytesMax = 1 << (8 + 2 * ((input.byte() >> 4) & 7));
  const declared = flags & flag.contentSize ? input.uint(8) : 0;
  output.requireFit(declared);
  input.skip(1);
  const start = output.length;
  for (let size = input.uint(4); size !== 0; size = input.uint(4)) {
    if (size >= uncompressedBit) output.copy(input, size - uncompressedBit);
    else {
      output.countBlock();
      readBlock(input.view(size), output, flags & flag.independentBlocks ? output.length : start, blockBytesMax);
    }
    if (flags & flag.blockChecksum) input.skip(4);
  }
  if (flags & flag.contentChecksum) input.skip(4);
  check(declared === 0 || output.length - start === declared, 'an LZ4 frame of its declared length');
}

/** @param start the first byte of the output that the block may repeat */
function readBlock(block: Buffer, output: Output, start: number, blockBytesMax: number): void {
  const possible = Math.min(blockBytesMax, block.length * lz4RatioMax);
  const allowed = Math.min(possible, output.bytesMax - output.length);
  output.reserve(allowed);
  const end = decompressBlockAt(block, output.bytes.subarray(start, output.length + allowed), output.length - start);
  if (end === 'full' && allowed < possible) throw tooLarge(output.bytesMax);
  check(typeof end === 'number', 'a valid LZ4 block');
  output.length = start + end;
}
