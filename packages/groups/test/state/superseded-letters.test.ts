import { expect, it } from 'vitest';
import { droppedUntilIn, type LetterRange, supersededIn, withSuperseded } from '../../src/state/superseded-letters.js';

const range = (first: number, next = first + 1): LetterRange => [first, next];

it('joins ranges that touch, and keeps the letters between others', () => {
  const stored = { id: 'a', ranges: [range(2, 4), range(7)] };
  const { ranges } = withSuperseded(stored, { id: 'a', ranges: [range(4, 6), range(0), range(2)] });
  expect(ranges).toEqual([range(0), range(2, 6), range(7)]);
});

it('supersedes no letter of another log, or of one that was recovered since', () => {
  const stored = { id: 'a', ranges: [range(0)] };
  expect(supersededIn({ id: 'b' }, stored)).toEqual([]);
  expect(supersededIn({ id: 'a', recovery: 'r' }, stored)).toEqual([]);
  expect(withSuperseded(stored, { id: 'a', recovery: 'r', ranges: [range(1)] }).ranges).toEqual([range(1)]);
});

it('forgets no letter that 1,000 concurrent handlers have written out of order', () => {
  const everyOther = (first: number) => ({
    id: 'a',
    ranges: Array.from({ length: 1000 }, (_, at) => range(first + 2 * at)),
  });
  expect(withSuperseded(withSuperseded(undefined, everyOther(0)), everyOther(1))).toEqual({
    id: 'a',
    ranges: [range(0, 2000)],
  });
});

it('keeps the newest 2,000 ranges, and remembers that it has dropped others', () => {
  const ranges = Array.from({ length: 2002 }, (_, at) => range(2 * at));
  const stored = withSuperseded(undefined, { id: 'a', ranges });
  expect(stored.ranges).toEqual(ranges.slice(2));
  expect(droppedUntilIn({ id: 'a' }, withSuperseded(stored, { id: 'a', ranges: [range(4, 5000)] }))).toBe(3);
});
