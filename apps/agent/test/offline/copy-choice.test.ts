import { expect, it } from 'vitest';
import { chooseCopies, type ReplicaCopy } from '../../src/offline/copy-choice.js';

function copy(term: number, index: number, more: Partial<ReplicaCopy> = {}): ReplicaCopy {
  const extent = { firstOffset: 0, nextOffset: index, known: { term, index }, last: { term, index } };
  return { ...extent, dir: '', standing: 'member', isClosed: false, isPartial: false, isDamaged: false, ...more };
}

const batches = { async *[Symbol.asyncIterator]() {} };
const [open, frozen, released] = (['open', 'frozen', 'released'] as const).map((stage) => ({
  carried: { stage, batches },
}));
const [small, moved] = [{ carrier: 'carrier-1' }, { founders: [] }];

it.each([
  ['the higher term to the higher index', {}, copy(3, 5), copy(2, 9)],
  ['the higher index within a term', {}, copy(2, 9), copy(2, 5)],
  ['the newer replica of a carrier', small, copy(3, 5, open), copy(2, 9, open)],
  ['the present group to a former one', {}, copy(2, 5), copy(3, 9, { standing: 'former' })],
  ['a replica that has left to a member that is behind it', {}, copy(2, 9, { standing: 'behind' }), copy(2, 5)],
  ['the new group of a move that the catalog has missed', small, copy(1002, 7), copy(2, 5, frozen)],
  ['the carrier to an incomplete move', moved, copy(2, 5, frozen), copy(1002, 3)],
  ['the carrier to a move that lacks only the state', small, copy(2, 5, frozen), copy(2, 5, { isPartial: true })],
  ['a frozen copy to a released one', moved, copy(2, 5, frozen), copy(3, 5, released)],
  [
    'an intact carrier to one whose end is hidden',
    small,
    copy(2, 9, open),
    copy(2, 3, { ...open, last: { term: 2, index: 9 } }),
  ],
])('prefers %s', (_, log, better, worse) => {
  for (const found of [
    [better, worse],
    [worse, better],
  ]) {
    const { copies, isOutdated, isEndLost } = chooseCopies(log, found);
    expect([copies[0], isOutdated, isEndLost]).toEqual([better, false, false]);
  }
});

it('uses an outdated copy if there is no other, but not an empty one', () => {
  for (const only of [copy(2, 5, { standing: 'former' }), copy(2, 5, { standing: 'behind' }), copy(2, 5, open)]) {
    expect(chooseCopies(moved, [only])).toMatchObject({ copies: [only], isOutdated: true });
  }
  expect(chooseCopies({}, [copy(0, 0, { standing: 'behind' })]).copies).toEqual([]);
});

it('reports entries that only a damaged carrier has', () => {
  const found = [copy(2, 5, open), copy(2, 3, { ...open, last: { term: 2, index: 9 } })];
  expect(chooseCopies(small, found).isEndLost).toBe(true);
});
