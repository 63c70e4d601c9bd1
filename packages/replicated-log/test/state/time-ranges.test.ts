import { expect, it } from 'vitest';
import { TimeRanges } from '../../src/state/time-ranges.js';

it('merges ranges to stay within its limit, and keeps their highest times', () => {
  const ranges = new TimeRanges({ rangesMax: 4, rangeBytesMin: 1 });
  for (let at = 0; at < 100; at += 1) {
    ranges.add({ firstOffset: at, nextOffset: at + 1, bytes: 1, highestTime: at === 40 ? 500 : at });
  }
  const found = new Set(Array.from({ length: 501 }, (_, time) => ranges.firstReaching(time)));
  expect([...found]).toMatchObject([
    { firstOffset: 0, nextOffset: 32, highestTime: 31 },
    { firstOffset: 32, nextOffset: 64, highestTime: 500 },
  ]);
  ranges.dropBefore(64);
  expect([ranges.highestTime, ranges.firstReaching(0)?.firstOffset, ranges.nextOffset]).toEqual([99, 64, 100]);
});
