import { expect, test } from 'vitest';
import { type LastSequence, LastSequences } from '../../src/producers/last-sequences.js';

const stopped = (id: number): LastSequence => ({ id, epoch: 3, nextSequence: 7 });

test('keeps the newest 100,000 sequences', () => {
  const added = Array.from({ length: 100_001 }, (_, at) => stopped(at + 1));
  const kept = LastSequences.none.with(added, 1000);
  expect([kept.get(1), kept.get(2)]).toEqual([undefined, stopped(2)]);
});

test('drops only the sequences from before a time', () => {
  const both = LastSequences.none.with([stopped(1)], 1000).with([stopped(2)], 2000);
  const kept = both.since(2000);
  expect([kept.get(1), kept.get(2), kept.oldestMs]).toEqual([undefined, stopped(2), 2000]);
});
