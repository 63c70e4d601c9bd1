import { expect, test } from 'vitest';
import { type ReclaimableLog, reclaimableEnd } from '../src/reclaimable.js';

/** Segments begin after the entries 0, 10 and 20. The disk is behind the stable end. */
const plain = {
  log: { durable: { index: 24 }, segments: [0, 10, 20].map((index) => ({ base: { index } })) },
  state: { stableEnd: { index: 25 } },
} as unknown as ReclaimableLog;

test.each<[string, Partial<ReclaimableLog>, (number | undefined)[]]>([
  ['a plain log', {}, [24, 25, 24]],
  ['a compacted log', { isCompacted: true }, [24, 25, undefined]],
  ['a log during its compaction', { isCompacted: true, isCompacting: true }, [undefined, 25, undefined]],
  ['a carrier', { firstCarried: 20 }, [10, undefined, undefined]],
  ['a log that leaves its carrier', { isFrozen: true }, [undefined, undefined, undefined]],
])('says how far %s may be removed, replaced and uploaded', (_, log, expected) => {
  const purposes = ['remove', 'replace', 'upload'] as const;
  expect(purposes.map((purpose) => reclaimableEnd(purpose, { ...plain, ...log })?.index)).toEqual(expected);
});
