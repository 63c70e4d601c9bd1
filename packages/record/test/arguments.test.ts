import { expect, test } from 'vitest';
import { BatchBuilder, encodeBatch, recordsFrom } from '../src/index.js';

const value = Buffer.from('tea');
const refusal = (code: string) => expect.objectContaining({ code });

test('refuses headers that are not an array, which would give an unreadable batch', () => {
  for (const headers of [new Set([{ key: 'a' }]), [{ key: 'a' }].values(), { a: value }, null]) {
    expect(() => encodeBatch([{ value, headers: headers as never }])).toThrow(refusal('record'));
  }
});

test.each([Number.NaN, 1.5, '5'])('refuses the base time %s and keeps the records', (baseTime) => {
  const builder = new BatchBuilder();
  builder.add({ value });
  expect(() => builder.clear(baseTime as never)).toThrow(refusal('number'));
  expect(builder.count).toBe(1);
});

test.each([undefined, Number.NaN])('refuses to read from the offset %s', (offset) => {
  expect(() => [...recordsFrom(encodeBatch([{ value }]), offset as never)]).toThrow(refusal('number'));
});
