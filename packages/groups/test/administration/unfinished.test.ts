import { encodeProgress, type Progress } from '@commitlog/api';
import { expect, test } from 'vitest';
import { unfinishedFrom } from '../../src/administration/unfinished.js';
import { firstCursor, type StoredCursor } from '../../src/state/group-records.js';

function cursorAt(cursor: number, progress?: Progress, slots?: number): StoredCursor {
  const encoded = progress && encodeProgress(progress);
  const stored = encoded && {
    ...encoded,
    data: encoded.data.toString('base64'),
    epoch: 0,
    format: 'key/1',
    sequence: 1,
  };
  return { ...firstCursor({ createdMs: 0 }), cursor, slots, progress: stored };
}

const lanes = [
  { hash: 1, offset: 10, retry: undefined, count: 6 },
  { hash: 2, offset: 50, retry: undefined },
];
const stuck = cursorAt(10, { front: 1000, lanes });
const sharedWith = (otherCursor: number): StoredCursor => ({
  ...cursorAt(10),
  shares: [cursorAt(10, { front: 1000, lanes }, 0x00ff), cursorAt(otherCursor, undefined, 0xff00)],
});

test.each([
  ['a log without a cursor', undefined, 0, 1000],
  ['a cursor without progress', cursorAt(400), 0, 600],
  ['a cursor before the start', cursorAt(400), 700, 300],
  ['lanes', stuck, 0, 7],
  ['lanes and unread records', cursorAt(10, { front: 900, lanes }), 0, 107],
  ['lanes after the first job', stuck, 11, 6],
  ['lanes after their front', stuck, 1000, 0],
  ['outdated progress', { ...stuck, epoch: 1 }, 0, 990],
  ['shares that have read to the end', sharedWith(1000), 0, 7],
  ['a share with unread records', sharedWith(800), 0, 107],
  ['a share with one unread record', sharedWith(999), 0, 8],
])('counts the unfinished records of %s', (_what, stored, offset, expected) => {
  expect(unfinishedFrom({ offset, endOffset: 1000 }, stored)).toBe(expected);
});
