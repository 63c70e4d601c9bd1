import { expect, it } from 'vitest';
import {
  CursorScan,
  encodeCursor,
  encodeGroup,
  encodeLatest,
  firstCursor,
  groupKeys,
} from '../../src/state/group-records.js';

it('finds the present cursors of several groups in the order of their keys', () => {
  const { epoch, ...first } = firstCursor({ createdMs: 5000 });
  const latest = encodeLatest([
    ['one', { epoch, cursor: 9, skipped: 2 }],
    ['two', { epoch: epoch - 1, cursor: 9, skipped: 2 }],
  ]);
  const values: readonly (readonly [key: string, value: Uint8Array])[] = [
    [groupKeys.group('a'), encodeGroup({ createdMs: 5000 })],
    [groupKeys.latest('a'), latest],
    [groupKeys.cursor('a', 'one'), encodeCursor({ ...first, epoch, cursor: 4 })],
    [groupKeys.cursor('a', 'two'), encodeCursor({ ...first, epoch, cursor: 4 })],
    [groupKeys.group('a-b'), encodeGroup({ createdMs: 5000 })],
    [groupKeys.cursor('a-b', 'one'), encodeCursor({ ...first, epoch, cursor: 4 })],
  ];
  const entries = values
    .map(([key, value]) => ({ key, value, createRevision: 1, modRevision: 1 }))
    .sort((one, other) => (one.key < other.key ? -1 : 1));
  const scan = new CursorScan();
  const found = entries.flatMap((entry) => scan.next(entry) ?? []);
  expect(found.map(({ group, log, stored: { cursor, skipped } }) => [group, log, cursor, skipped])).toEqual([
    ['a-b', 'one', 4, 0],
    ['a', 'one', 9, 2],
    ['a', 'two', 4, 0],
  ]);
});
