import { expect, it } from 'vitest';
import { type LetterRange, supersededIn, withSuperseded } from '../../src/state/superseded-letters.js';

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

it('keeps the newest 100 ranges', () => {
  const ranges = Array.from({ length: 101 }, (_, at) => range(2 * at));
  expect(withSuperseded(undefined, { id: 'a', ranges }).ranges).toEqual(ranges.slice(1));
});
