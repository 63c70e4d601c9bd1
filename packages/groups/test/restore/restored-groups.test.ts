import type { KeyValue } from '@commitlog/kv';
import { expect, it } from 'vitest';
import { groupsIn, RestoredGroups } from '../../src/restore/restored-groups.js';
import { decodeCursor, encodeCursor, encodeGroup, firstCursor, groupKeys } from '../../src/state/group-records.js';

const entry = (key: string, value: Uint8Array) => ({ key, value }) as KeyValue;

it('drops stored progress, which would skip new records at the lost offsets', () => {
  const group = { createdMs: 0 };
  const progress = { epoch: 0, format: 'key', sequence: 1, data: 'AQ==', front: 9, waiting: 1 };
  const before = entry(groupKeys.cursor('bill', 'old'), encodeCursor({ ...firstCursor(group), cursor: 2, progress }));
  const restored = new RestoredGroups(groupsIn([entry(groupKeys.group('bill'), encodeGroup(group)), before]));
  restored.add({ id: 'old', newId: 'new', name: 'orders', nextOffset: 5 });
  const key = groupKeys.cursor('bill', 'new');
  const after = decodeCursor(entry(key, new Map(restored.content(0)).get(key)!));
  expect(decodeCursor(before).progress).toEqual(progress);
  expect([after.cursor, after.progress]).toEqual([2, undefined]);
});
