import { describe, expect, it } from 'vitest';
import { sum } from '../../../scripts/kit/statistics.js';
import { Checker, type Counts, check, combine } from '../../load/checker.js';
import { Ledger, type Outcome } from '../../load/ledger.js';

const clean: Counts = { lost: 0, duplicated: 0, reordered: 0, invented: 0 };
const recordOf = (number: number) => ({ key: number % 2 === 0 ? 'even' : 'odd', number: Math.floor(number / 2) });

/** Eight records of two keys, which are acknowledged unless `outcomes` says otherwise. */
function ledgerOf(outcomes: Record<number, Outcome> = {}): Ledger {
  const ledger = new Ledger();
  for (let number = 0; number < 8; number += 1) {
    ledger.note(ledger.take(recordOf(number).key)[0]!, outcomes[number] ?? 'acknowledged');
  }
  return ledger;
}

/** The records of the first key are intact. */
function countsOf(odd: readonly number[], outcomes?: Record<number, Outcome>): Counts {
  const checker = new Checker(ledgerOf(outcomes));
  for (const number of [0, 2, 4, 6, ...odd]) checker.note(recordOf(number));
  return checker.counts();
}

describe('the checker', () => {
  it.each<[string, number[], Partial<Counts>]>([
    ['nothing in an intact log', [1, 3, 5, 7], {}],
    ['a lost first record', [3, 5, 7], { lost: 1 }],
    ['a gap', [1, 7], { lost: 2 }],
    ['a lost last record', [1, 3, 5], { lost: 1 }],
    ['a key without records', [], { lost: 4 }],
    ['a repeated batch, which is not reordered', [1, 3, 5, 1, 3, 7], { duplicated: 2 }],
    ['each further copy', [1, 3, 5, 7, 7, 7], { duplicated: 2 }],
    ['an overtaken batch, which is not lost', [5, 7, 1, 3], { reordered: 2 }],
    ['a loss that a duplicate hides in the size', [1, 3, 3, 7], { lost: 1, duplicated: 1 }],
    ['a record that was never sent', [1, 3, 5, 7, 9], { invented: 1 }],
    ['all kinds together', [3, 1, 1, 7], { lost: 1, duplicated: 1, reordered: 1 }],
  ])('finds %s', (_, odd, found) => {
    expect(countsOf(odd)).toEqual({ ...clean, ...found });
  });

  it('lets an optional record be missing, stored or late', () => {
    expect(countsOf([3, 7, 1], { 1: 'optional', 3: 'optional', 5: 'optional' })).toEqual(clean);
  });

  it('finds a loss next to an optional record that is stored', () => {
    expect(countsOf([1, 3, 7], { 3: 'optional' })).toEqual({ ...clean, lost: 1 });
  });

  it('counts a refused record as invented, and does not miss it', () => {
    expect(countsOf([1, 3, 7], { 3: 'refused', 5: 'refused' })).toEqual({ ...clean, invented: 1 });
  });

  it('does not miss a record that may have been removed before its acknowledgement', () => {
    const ledger = new Ledger();
    const [record] = ledger.take('key');
    for (const outcome of ['optional', 'acknowledged'] as const) ledger.note(record!, outcome);
    expect(new Checker(ledger).missing()).toEqual([]);
  });

  it('expects of a read only the records that were acknowledged before it and still must be there', async () => {
    const ledger = ledgerOf();
    function* read() {
      ledger.note(ledger.take('odd')[0]!, 'acknowledged');
      ledger.note(recordOf(0), 'optional');
      yield* [1, 2, 3, 4, 5, 6].map(recordOf);
    }
    expect(await check(ledger, read())).toEqual({ ...clean, lost: 1 });
  });

  it('adds up counts', () => {
    const counts = [countsOf([3, 1, 1, 7]), countsOf([7, 5, 5, 5])];
    expect(combine(counts, sum)).toEqual({ lost: 3, duplicated: 3, reordered: 2, invented: 0 });
  });
});
