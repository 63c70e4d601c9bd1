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
  expect([checkBatch(short), checkBatch(long)]).toEqual([short.length, long.length]);
  expect(faster.mock.calls).toEqual([[long.subarray(64)]]);
  long[5000]! ^= 1;
  expectRefusal(() => checkBatch(long), 'body-checksum');
});
