import { expect, it } from 'vitest';
import { Differences, type Reading } from '../../src/recovery/differences.js';

/** @param checksums by the offsets after their batches */
function reading(node: string, checksums: Record<number, number>): Reading {
  return {
    node,
    batches: Object.entries(checksums).map(([next, checksum]) => ({ nextOffset: Number(next), checksum })),
  };
}

it('joins batches with other boundaries into one range, across steps', () => {
  const differences = new Differences();
  expect(differences.compare(0, [reading('a', { 2: 1, 5: 2 }), reading('b', { 2: 1, 3: 3, 8: 4 })])).toBe(5);
  expect(differences.compare(5, [reading('a', { 8: 5, 9: 6 }), reading('b', { 8: 4, 9: 6 })])).toBe(9);
  expect(differences.ranges).toMatchObject([{ startOffset: 2n, endOffset: 8n }]);
});

it('stops after 100 ranges', () => {
  const differences = new Differences();
  const checksums = (every: number) => Object.fromEntries(Array.from({ length: 300 }, (_, at) => [at + 1, at % every]));
  expect(differences.compare(0, [reading('a', checksums(1)), reading('b', checksums(2))])).toBe(200);
  expect(differences.isFull).toBe(true);
});
