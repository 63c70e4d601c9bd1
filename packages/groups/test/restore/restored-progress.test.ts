import { encodeProgress } from '@commitlog/api';
import { expect, it } from 'vitest';
import { firstCursor, type StoredShare } from '../../src/state/group-records.js';
import { decodedProgress, progressBefore } from '../../src/state/progress.js';
import { wholeProgress } from '../../src/state/shares.js';

const format = 'key/1';
const start = { ...firstCursor({ createdMs: 0 }), cursor: 2 };
const retry = { attempts: 3, dueAtMs: 5000, isPostponed: false, isSingle: false };

it('counts no offset after the end of a shorter log as finished', () => {
  const lanes = [2, 15].map((offset) => ({ hash: offset, offset, retry }));
  const data = encodeProgress({ front: 20, lanes }).data.toString('base64');
  const progress = progressBefore(10, { format, data }, start);
  expect(decodedProgress({ ...start, progress })).toMatchObject({ front: 10, lanes: [lanes[0]] });
  expect(progressBefore(2, { format, data }, start)).toBeUndefined();
});

it('keeps the lane of a key, but not that of a record, when the cursor has passed both', () => {
  const lanes = [0, 2 ** 43].map((hash, offset) => ({ hash, offset, retry }));
  const data = encodeProgress({ front: 20, lanes }).data.toString('base64');
  const progress = progressBefore(10, { format: 'key-or-record/1', data }, start);
  expect(decodedProgress({ ...start, progress }).lanes).toEqual([{ hash: 2 ** 43, offset: 2 }]);
});

it('keeps how far each share of a log has come', () => {
  const share = (slots: number, cursor: number): StoredShare => ({ slots, cursor, owner: 'a', epoch: 0, skipped: 0 });
  const progress = wholeProgress({ ...start, sharedFormat: format, shares: [share(0x00ff, 2), share(0xff00, 9)] });
  expect(decodedProgress({ ...start, progress }).fronts).toEqual([...Array(8).fill(2), ...Array(8).fill(9)]);
});
