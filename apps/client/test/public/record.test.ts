import { encodeBatch, nullHeader, records } from '@commitlog/record';
import { expect, test } from 'vitest';
import { recordsOf } from '../../src/append/batch-records.js';
import { text } from '../../src/public/codec.js';
import { LogRecord, unpooledCopyOfRecord } from '../../src/public/record.js';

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

test.each([
  ['its headers', 'tea', { key: 'by', value: Buffer.from('ada') }],
  ['the mark of a tombstone', '', { key: nullHeader }],
])('a spread of a record that was read keeps %s', (_, value, header) => {
  const [view] = records(
    encodeBatch([{ value: Buffer.from(value), key: Buffer.from('table'), headers: [header], time: 1 }]),
  );
  const record = new LogRecord(view!, { term: 1, timeMs: 1 }, text());
  // oxlint-disable-next-line typescript/no-misused-spread -- programs copy records this way
  expect(recordsOf([{ ...record }], text(), 2)).toMatchObject([{ headers: [header] }]);
});
