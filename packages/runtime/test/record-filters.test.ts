import { Buffer } from 'node:buffer';
import { expect, it } from 'vitest';
import { recordFilter } from '../src/record-filters.js';

const order = Buffer.from(
  '{"id":9007199254740993,"total":20,"price":"9.50","zip":"007","day":"2026-03-01","paid":true,"note":null,"sold to":{"name":"A and \\"B\\""},"items":[{"n":1}]}',
);

it.each([
  ['total=20.0 AND paid == true and note = null', 'total = 20 and paid = false'],
  ['total > 9 and total <= 20', 'total < 20'],
  ['total != "20"', 'total = "20"'],
  ['id = 9007199254740993', 'id = 9007199254740992'],
  ['price < 100', 'price < "100"'],
  ['zip = 007', 'zip = 7'],
  ['day >= 2026-02-28', 'day < 2026-03'],
  [String.raw`'sold to.name' = "A and \"B\""`, "'sold to.name' = A"],
  ['items.0.n = 1', 'items.length = 1'],
  ['items != null', 'missing != null'],
])('a value meets %s, but not %s', (met, unmet) => {
  expect([met, unmet].map((fields) => recordFilter({ fields })({ value: order, headers: [] }))).toEqual([true, false]);
});

it.each(['', 'text', '{"a":'])('the value %j meets no condition', (value) => {
  expect(recordFilter({ fields: 'a != 1' })({ value: Buffer.from(value), headers: [] })).toBe(false);
});

it.each(['paid', 'a =', 'a = New York', 'a = 1 or b = 2', 'a = 1 and', 'a = "b', 'a <> 1'])('refuses %s', (fields) => {
  expect(() => recordFilter({ fields })).toThrow('expected conditions such as');
});
