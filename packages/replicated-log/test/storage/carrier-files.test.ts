import type { Files } from '@commitlog/runtime';
import { expect, test } from 'vitest';
import type { CarriedLogs } from '../../src/carried/carried-logs.js';
import { carrierSegmentBytes, cleaningReserveBytes } from '../../src/storage/carrier-files.js';

const mebibyte = 2 ** 20;
const carrying = (neededBytes: number) => ({ neededBytes, totals: { rangeBytes: mebibyte } }) as CarriedLogs;

test.each([0.3, 3.9, 4, 15, 5000])('reserves a step for each of three carriers with %d MiB', (size) => {
  const reserved = cleaningReserveBytes(carrying(size * mebibyte), 16 * mebibyte, []) / mebibyte;
  expect(reserved).toBeGreaterThanOrEqual(3 * Math.min(size, 17));
  expect(reserved).toBeLessThanOrEqual(Math.min(54, 3.4 * size));
});

test('reserves a step for the larger segments of an earlier release', () => {
  expect(cleaningReserveBytes(carrying(1e8), mebibyte, [{ bytes: 16 * mebibyte }])).toBe(18 * mebibyte);
});

test.each([
  [5e7, 1],
  [3e8, 2],
  [1e12, 16],
])('a disk of %d bytes gets segments of %d MiB', async (bytes, expected) => {
  const files = { space: async () => ({ usedBytes: bytes / 2, freeBytes: bytes / 2 }) } as unknown as Files;
  expect(await carrierSegmentBytes(16 * mebibyte, '/logs/a', files)).toBe(expected * mebibyte);
});
