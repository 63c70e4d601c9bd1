import { expect, test } from 'vitest';
import { BufferPool } from '../src/index.js';

const size = 65_536;

test.each([0, 1, 32_767, 32_768, 32_769, 2 ** 21, 2 ** 21 + 1])('allocates exactly %i bytes', (length) => {
  expect(new BufferPool(size).allocate(length)).toHaveLength(length);
});

test('reuses released memory for a buffer of similar size only', () => {
  const pool = new BufferPool(size);
  const released = pool.allocate(size);
  pool.release(released);
  const lengths = [size + 1, size / 2, size - 1, size];
  expect(lengths.map((length) => pool.allocate(length).buffer === released.buffer)).toEqual([
    false,
    false,
    true,
    false,
  ]);
});

test('ignores a second release, views, and buffers that it has not allocated', () => {
  const pool = new BufferPool(10 * size);
  const first = pool.allocate(size);
  pool.release(first);
  const inUse = [pool.allocate(size).fill(1), Buffer.alloc(size, 1)] as const;
  for (const buffer of [first, inUse[0].subarray(), inUse[1]]) pool.release(buffer);
  pool.allocate(size).fill(2);
  expect(inUse.map((buffer) => buffer[0])).toEqual([1, 1]);
});

test('drops the oldest spare memory above its limit', () => {
  const pool = new BufferPool(2 * size);
  const released = Array.from({ length: 3 }, () => pool.allocate(size));
  for (const buffer of released) pool.release(buffer);
  const memory = new Set(released.map(() => pool.allocate(size).buffer));
  expect(released.map(({ buffer }) => memory.has(buffer))).toEqual([false, true, true]);
});
