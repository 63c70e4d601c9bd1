import { expect, test } from 'vitest';
import { type Clock, visitInTurns } from '../src/index.js';

test('pauses after every thousand items', async () => {
  const visited: number[] = [];
  const pauses: number[] = [];
  const after = (_ms: number, resume: () => void) => {
    pauses.push(visited.length);
    queueMicrotask(resume);
    return { cancel: () => {} };
  };
  await visitInTurns(Array(2500).keys(), { after } as Clock, (item) => visited.push(item));
  expect(pauses).toEqual([1000, 2000]);
  expect(visited).toEqual([...Array(2500).keys()]);
});
