import { allSlots, decodeProgress } from '@commitlog/api';
import { expect, test } from 'vitest';
import { firstCursor, type StoredCursor } from '../../src/state/group-records.js';
import { encodedProgress } from '../../src/state/progress.js';
import { granted, shareOf } from '../../src/state/shares.js';

const format = 'record/1';
const lanes = [2, 400].map((offset) => ({ hash: offset, offset, retry: undefined }));
const progress = encodedProgress({ front: 500, lanes }, { cursor: 2, epoch: 1, format });
const crashes = { losses: 3, deaths: { offset: 2, count: 1 } };
const shared: StoredCursor = {
  ...firstCursor({ createdMs: 0 }),
  epoch: 2,
  cursor: 2,
  sharedFormat: format,
  shares: [
    { slots: 0x00ff, owner: '', epoch: 1, cursor: 2, skipped: 0, progress, crashes },
    { slots: 0xff00, owner: 'lost', epoch: 2, cursor: 300, skipped: 0, crashes: { losses: 5 } },
  ],
};

function shareFor(slots: number, takesNotes = true) {
  return shareOf(granted(shared, { slots, start: 2 }, { id: 'next', progressFormat: format, takesNotes }), 'next')!;
}

test.each([
  [true, { front: 500, fronts: [...Array(8).fill(500), ...Array(8).fill(300)], lanes }],
  [false, { front: 300, fronts: undefined, lanes: lanes.slice(0, 1) }],
])('a join keeps as much progress as its owner can read: takes notes %s', (takesNotes, expected) => {
  expect(decodeProgress(Buffer.from(shareFor(allSlots, takesNotes).progress!.data, 'base64'))).toMatchObject(expected);
});

test('deaths go with their record, although another share has more losses', () => {
  expect([0x0f0f, 0xf0f0].map((slots) => shareFor(slots).crashes)).toEqual([{ ...crashes, losses: 6 }, { losses: 6 }]);
});
