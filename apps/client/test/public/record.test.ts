import { expect, test } from 'vitest';
import { unpooledCopyOfRecord } from '../../src/public/record.js';

test('copies a record that may wait to memory of its own', () => {
  const headers = [{ key: 'by', value: Buffer.from('ada') }, { key: 'empty' }];
  const record = { value: Buffer.from('green tea'), key: Buffer.from('table'), headers, time: 1 };
  const copy = unpooledCopyOfRecord(record);
  expect(copy).toEqual(record);
  expect([copy.value, copy.key!, copy.headers![0]!.value!].map(({ buffer }) => buffer.byteLength)).toEqual([9, 5, 3]);
});

test('leaves a value that is not bytes unchanged, so that the batch refuses it', () => {
  expect(unpooledCopyOfRecord({ value: 'tea' as unknown as Uint8Array }).value).toBe('tea');
});
