import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { afterEach, expect, it, vi } from 'vitest';
import { type Crc32, checkBatch, encodeBatch, useCrc32 } from '../src/index.js';
import { expectRefusal } from './refusal.js';

const batchOf = (bytes: number): Buffer => encodeBatch([{ value: Buffer.alloc(bytes, 'tea') }]);

afterEach(() => useCrc32(crc32));

it('a faster function checks long batches, and only those', () => {
  const [short, long] = [batchOf(100), batchOf(10_000)];
  const faster = vi.fn<Crc32>(crc32);
  useCrc32(faster);
  faster.mockClear();
  expect([checkBatch(short), checkBatch(long)]).toEqual([short.length, long.length]);
  expect(faster.mock.calls).toEqual([[long.subarray(64)]]);
  long[5000]! ^= 1;
  expectRefusal(() => checkBatch(long), 'body-checksum');
});

it.each<[string, Crc32]>([
  ['begins with another value', (bytes) => crc32(bytes, 1)],
  ['ignores the start of a view', (bytes) => crc32(new Uint8Array(bytes.buffer, 0, bytes.length))],
  ['reads only whole words', (bytes) => crc32(bytes.subarray(0, bytes.length - (bytes.length % 4)))],
  ['returns a signed number', (bytes) => crc32(bytes) | 0],
])('a function that %s is refused, and batches stay valid', (_, wrong) => {
  const batch = batchOf(10_000);
  expect(() => useCrc32(wrong)).toThrow(/^expected the CRC-32 \d+ for a sample, got -?\d+$/);
  expect(batchOf(10_000)).toEqual(batch);
});
