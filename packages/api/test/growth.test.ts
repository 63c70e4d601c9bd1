import { expect, it } from 'vitest';
import { awaitedAncestors } from '../src/index.js';

it.each([
  { first: { offset: 4, generationEnds: [5, 9] }, awaited: [{ index: 0, endOffset: 5 }] },
  { first: { offset: 5, generationEnds: [5, 9] }, awaited: [] },
  { first: { offset: 5, generationEnds: [] }, awaited: [{ index: 0, endOffset: undefined }] },
  { first: undefined, awaited: [] },
])('after two growths and an empty parent, the first partition decides: $first', ({ first, awaited }) => {
  const progress = [first, { offset: 0, generationEnds: [0, 0] }];
  expect(awaitedAncestors(3, { count: 4, earlierCounts: [1, 2] }, (index) => progress[index])).toEqual(awaited);
});
