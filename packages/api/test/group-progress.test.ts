import { expect, test } from 'vitest';
import { isKeyLane, laneHashOf, progressFormatOf, slotOf } from '../src/group-progress.js';

test('the lanes of keys and of records without one never have the same number', () => {
  const key = new Uint8Array(0);
  // The hash of the empty key is an offset that a log can reach.
  const offset = laneHashOf('key', { offset: 0, key });
  const lanes = [key, undefined].map((each) => laneHashOf('key-or-record', { offset, key: each }));
  expect(lanes).toEqual([2 ** 43 + 0x811c9dc5, 0x811c9dc5]);
  expect(lanes.map((hash) => isKeyLane('key-or-record', hash))).toEqual([true, false]);
});

test('a key has the same slot with `key` and with `key-or-record`', () => {
  const records = Array.from({ length: 1000 }, (_, offset) => ({ offset, key: Buffer.from(`k${offset}`) }));
  const slotsWith = (by: 'key' | 'key-or-record'): number[] => records.map((each) => slotOf(laneHashOf(by, each)));
  expect(slotsWith('key-or-record')).toEqual(slotsWith('key'));
});

test('the names of the stored formats stay as they are', () => {
  const formats = (['log', 'key', 'record', 'key-or-record'] as const).map(progressFormatOf);
  expect(formats).toEqual(['log/1', 'key/1', 'record/1', 'key-or-record/1']);
});
