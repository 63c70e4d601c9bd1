import { expect, it } from 'vitest';
import type { GroupToRestore } from '../../src/restore/restored-cursors.js';
import { RestoredLetters } from '../../src/restore/restored-letters.js';

const bill = { name: 'bill', createdMs: 0, cursors: new Map([['in', 5]]), replayEnds: new Map([['dead', 9]]) };
const atLetter = (cursor: number, name = 'bill.replay') => ({
  name,
  createdMs: 0,
  cursors: new Map([['dead', cursor]]),
});

function restored(...others: GroupToRestore[]): RestoredLetters {
  const letters = new RestoredLetters([bill, ...others]);
  letters.add({ id: 'dead', newId: 'new', source: 'in', nextOffset: 4 });
  return letters;
}

it('marks the pending letters, and ends a replay with the restored ones', () => {
  const letters = { log: 'new', firstOffset: 2, untilOffset: 20 };
  expect(restored(atLetter(2)).of(bill, 'in', 20)).toEqual({ letters, replayEnds: { new: 4 } });
  expect(restored(atLetter(4)).of(bill, 'in', 20)).toEqual({});
});

it('marks the cursor of a replay, but not that of another reader of the letters', () => {
  const [replay, audit] = [atLetter(2), atLetter(2, 'audit')];
  expect(restored(replay).of(replay, 'dead', 4)).toEqual({ letters: { log: 'new', firstOffset: 2, untilOffset: 4 } });
  expect(restored(audit).of(audit, 'dead', 4)).toEqual({});
});

it('does not continue a replay whose progress is unknown', () => {
  expect(restored().of(bill, 'in', 20).replayEnds).toBeUndefined();
});

it('skips no record after a reset, and supersedes no letter after the restored ones', () => {
  const supersededLetters = new Map([['dead', [[3, 9] as const]]]);
  const reset = { ...bill, repeats: new Map([['in', true]]), supersededLetters };
  expect(restored().of(reset, 'in', 20)).toEqual({ repeatsUntil: 20, superseded: { id: 'new', ranges: [[3, 4]] } });
});
