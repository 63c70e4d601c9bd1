import { expect, it } from 'vitest';
import { Backoff, backoffMs } from '../src/index.js';

const range = { first: 100, max: 500 };

it('doubles the delay up to its maximum', () => {
  expect([0, 1, 2, 3, 5000].map((retry) => backoffMs(retry, range))).toEqual([100, 200, 400, 500, 500]);
});

it('takes off up to half as jitter, and starts again after a reset', () => {
  const backoff = new Backoff({ uint32: () => 0, bytes: (count) => new Uint8Array(count) }, range);
  expect([backoff.nextMs(), backoff.nextMs(), backoff.tries]).toEqual([50, 100, 2]);
  backoff.reset();
  expect(backoff.nextMs()).toBe(50);
});
