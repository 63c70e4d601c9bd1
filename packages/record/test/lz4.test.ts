import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { compressBlock, decompressBlock } from '../src/lz4.js';

/** Data with long and short repetitions, at all distances. */
const repetitive = fc
  .array(fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 40 }), fc.integer({ min: 1, max: 3000 })), { maxLength: 60 })
  .map((parts) => Buffer.concat([...parts, ...parts].map(([pattern, bytes]) => Buffer.alloc(bytes, pattern))));

it('decompresses a block of the reference implementation', () => {
  const text = `${Array.from({ length: 8 }, (_, at) => `line ${at} of the log, `).join('')}${'='.repeat(300)} the end`;
  // By liblz4, with high compression.
  const block = Buffer.from(
    'f1046c696e652030206f6620746865206c6f672c2013001e3113001e3213001e3313001e3413001e3513001e361300193713001f3d0100ff19802074686520656e64',
    'hex',
  );
  const plain = Buffer.alloc(text.length);
  expect(decompressBlock(block, plain)).toBe(true);
  expect(plain.toString()).toBe(text);
});

it('decompresses what it has compressed', async () => {
  const random = fc.uint8Array({ maxLength: 600, size: 'max' }).map((bytes) => Buffer.from(bytes));
  await fc.assert(
    fc.property(fc.oneof(repetitive, random), (given) => {
      const block = Buffer.alloc(2 * given.length + 16);
      const length = compressBlock(given, block)!;
      const plain = Buffer.alloc(given.length, 0xee);
      expect(decompressBlock(block.subarray(0, length), plain)).toBe(true);
      expect(plain.equals(given)).toBe(true);
      expect(compressBlock(given, Buffer.alloc(length - 1))).toBeUndefined();
    }),
  );
});

it.each([
  ['an empty block', [], 0],
  ['literals beyond the block', [0x30, 1, 2], 3],
  ['more output than expected', [0x30, 1, 2, 3], 2],
  ['less output than expected', [0x30, 1, 2, 3], 4],
  ['a match before the start', [0x14, 1, 2, 0, 0x50, 1, 2, 3, 4, 5], 14],
  ['a match at distance 0', [0x14, 1, 0, 0, 0x50, 1, 2, 3, 4, 5], 14],
  ['a match beyond the output', [0x1f, 1, 1, 0, 255, 255, 0, 0], 100],
  ['half a distance', [0x10, 1, 1], 5],
  ['a length without an end', [0xf0, 255, 255], 600],
  ['a match at the end', [0x1f, 1, 1, 0, 20, 0], 40],
  ['a match that begins too late', [0x10, 1, 1, 0, 0x50, 1, 2, 3, 4, 5], 10],
])('refuses %s', (_, block, bytes) => {
  expect(decompressBlock(Buffer.from(block), Buffer.alloc(bytes))).toBe(false);
});
