import { expect, it } from 'vitest';
import { type BackedUpLog, storedContents } from '../src/backup-contents.js';

const orders: BackedUpLog = {
  name: 'orders',
  id: 'a',
  replicas: 1,
  retention: {},
  createTimeMs: 0,
  nextOffset: 0,
  term: 1,
};
const partition = { name: 'orders', id: 'b', index: 0, partitions: 2, hash: 'murmur2' } as const;

it.each<[number, Partial<BackedUpLog>, boolean?]>([
  [1, {}],
  [2, { partition }],
  [2, { name: `_${'x'.repeat(248)}` }],
  [3, { partition: { ...partition, earlierPartitions: [1] } }],
  [4, { hasBlanks: true }],
  [5, { undecided: [[0, 1]] }],
  [5, { name: 'orders..schedule' }],
  [5, {}, true],
])('gives a list the version %i, which only its readers accept (%#)', (version, log, isCut) => {
  expect(storedContents({ logs: [{ ...orders, ...log }], groups: [], isCut }).version).toBe(version);
});
