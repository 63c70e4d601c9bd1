import { describe, expect, it } from 'vitest';
import { type Counts, sumOf, Tally } from '../../faults/overload/tally.js';

const even = [0, 2, 4, 6];
const clean: Counts = { acknowledged: 8, lost: 0, duplicated: 0, reordered: 0 };

/** Judges eight records in two partitions, of which the first is intact. */
function countsOf(odd: readonly number[], failed: readonly number[] = []): Counts {
  const tally = new Tally({ partitions: 2, records: 8, valueBytes: 10 });
  for (const number of failed) tally.failed(number);
  for (const [partition, numbers] of [even, odd].entries()) {
    for (const number of numbers) tally.stored(partition, String(number));
  }
  return tally.counts;
}

describe('the tally of an overloaded topic', () => {
  it.each<[string, number[], Partial<Counts>]>([
    ['nothing in an intact topic', [1, 3, 5, 7], {}],
    ['a lost first record', [3, 5, 7], { lost: 1 }],
    ['a gap', [1, 7], { lost: 2 }],
    ['a lost last record', [1, 3, 5], { lost: 1 }],
    ['an empty partition', [], { lost: 4 }],
    ['a repeated batch, which is not reordered', [1, 3, 5, 1, 3, 7], { duplicated: 2 }],
    ['each further copy', [1, 3, 5, 7, 7, 7], { duplicated: 2 }],
    ['an overtaken batch, which is not lost', [5, 7, 1, 3], { reordered: 2 }],
    ['a loss that a duplicate hides in the size', [1, 3, 3, 7], { lost: 1, duplicated: 1 }],
    ['all kinds together', [3, 1, 1, 7], { lost: 1, duplicated: 1, reordered: 1 }],
  ])('finds %s', (_, odd, found) => {
    expect(countsOf(odd)).toEqual({ ...clean, ...found });
  });

  it('lets a failed record be missing or stored', () => {
    expect(countsOf([1, 3, 7], [3, 5])).toEqual({ ...clean, acknowledged: 6 });
  });

  it('finds a loss next to a failed record that is stored', () => {
    expect(countsOf([1, 3, 7], [3])).toEqual({ ...clean, acknowledged: 7, lost: 1 });
  });

  it.each(['1', '8', '', '2x', '-2'])('rejects the value "%s", which partition 0 was not sent', (value) => {
    const tally = new Tally({ partitions: 2, records: 8, valueBytes: 10 });
    expect(() => tally.stored(0, value)).toThrow('expected a record that was sent to partition 0');
  });

  it('adds up topics', () => {
    const counts = [countsOf([3, 1, 1, 7]), countsOf([7, 5, 5, 5])];
    expect(sumOf(counts)).toEqual({ acknowledged: 16, lost: 3, duplicated: 3, reordered: 2 });
  });
});
