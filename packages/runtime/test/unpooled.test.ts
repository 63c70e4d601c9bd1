import { expect, it } from 'vitest';
import { unpooled, unpooledCopy } from '../src/index.js';

it.each([0, 1, 1000, Buffer.poolSize])('copies %i bytes to memory of that size', (length) => {
  const bytes = Buffer.allocUnsafe(length).fill(1);
  const copy = unpooledCopy(bytes);
  bytes.fill(2);
  expect(copy.equals(Buffer.alloc(length, 1))).toBe(true);
  expect(copy.buffer.byteLength).toBe(length);
});

it('copies a buffer only if it is a part of larger memory', () => {
  const whole = Buffer.alloc(100, 'tea');
  expect(unpooled(whole)).toBe(whole);
  for (const part of [whole.subarray(3, 6), Buffer.from('tea')]) {
    const own = unpooled(part);
    expect([own.toString(), own.buffer.byteLength]).toEqual(['tea', 3]);
  }
});
