import { expect, it } from 'vitest';
import { Arrivals, keyCount } from '../../../bench/pipeline/arrivals.js';

it('accepts keys in any order, and counts a repeated record once', () => {
  const arrivals = new Arrivals();
  expect([1, keyCount + 1, 0, 1].map((number) => arrivals.add(number))).toEqual([true, true, true, false]);
  expect(arrivals).toMatchObject({ count: 3, repeated: 1 });
});

it('rejects a record when an earlier one of its key is missing', () => {
  expect(() => new Arrivals().add(keyCount + 5)).toThrow('expected record 5 next');
});
