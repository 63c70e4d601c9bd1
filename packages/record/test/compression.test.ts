import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { fieldAt } from '../src/header.js';
import {
  admitBatch,
  batchBytesMaxLargest,
  batchTypes,
  checkBatch,
  checkHeader,
  compressBatch,
  decompressBatch,
  encodeBatch,
  encodeControlBatch,
  encodeRequestBatch,
  isCompressed,
  plainLengthOf,
  records,
  recordsFrom,
  requestOf,
  stampBatch,
} from '../src/index.js';
import { forgeHeader, forgeRecords } from './forge.js';
import { expectRefusal } from './refusal.js';

const orders = Array.from({ length: 100 }, (_, at) => ({
  key: Buffer.from(`customer-${at % 7}`),
  value: Buffer.from(JSON.stringify({ order: at, item: 'green tea', state: 'paid' })),
  headers: [{ key: 'shop', value: Buffer.from('north') }],
  time: 1000 + at,
}));
const producer = { producerId: 7, producerEpoch: 2, baseSequence: 41 };
const stamp = { index: 12, term: 4, baseOffset: 1000, appendTime: 5 };

it('a compressed batch is admitted, stamped and read like the plain one', () => {
  const plain = encodeBatch(orders, producer);
  const batch = compressBatch(plain);
  expect(batch.length).toBeLessThan(plain.length / 3);
  expect([isCompressed(batch), plainLengthOf(batch)]).toEqual([true, plain.length]);
  admitBatch(batch);
  for (const each of [plain, batch]) stampBatch(each, stamp);
  checkBatch(batch);
  const read = [...records(batch)].map(({ key, value, headers, time }) => ({ key, value, headers, time }));
  expect(read).toEqual(orders);
  expect([...recordsFrom(batch, 1098)].map(({ offset, term }) => [offset, term])).toEqual([
    [1098, 4],
    [1099, 4],
  ]);
  expect(decompressBatch(batch).equals(plain)).toBe(true);
  expect(requestOf(compressBatch(encodeRequestBatch(orders, 'close')))).toBe('close');
});

it('leaves batches as they are that would gain little', () => {
  const noise = orders.map(({ value }) => ({ value: createHash('sha512').update(value).digest() }));
  const control = encodeControlBatch(batchTypes.metadata, Buffer.alloc(1000));
  const compressed = compressBatch(encodeBatch(orders));
  for (const batch of [encodeBatch(noise), encodeBatch(orders.slice(0, 1)), control, compressed]) {
    expect(compressBatch(batch)).toBe(batch);
  }
});

it('admits more records than the compressed bytes could hold without compression', () => {
  const batch = compressBatch(encodeBatch(Array.from({ length: 100_000 }, () => ({ value: Buffer.alloc(0) }))));
  expect(batch.length).toBeLessThan(3000);
  admitBatch(batch);
  expect([...records(batch)]).toHaveLength(100_000);
});

it('applies the size limit to the decompressed batch', () => {
  const plain = encodeBatch([{ value: Buffer.alloc(2_000_000) }], { batchBytesMax: batchBytesMaxLargest });
  const batch = compressBatch(plain);
  expectRefusal(() => admitBatch(batch), 'length', { expected: 1_048_576, found: plain.length });
  expectRefusal(() => decompressBatch(batch), 'length');
  admitBatch(batch, { batchBytesMax: plain.length });
});

it.each([
  ['more than any cluster accepts', 2 ** 32 - 1, 'length'],
  ['more than its block can yield', 1_000_000, 'record'],
  ['less than a header', 10, 'record'],
  ['another length than its block yields', 80, 'record'],
] as const)('refuses a compressed batch that claims %s', (_, length, code) => {
  const body = Buffer.from([0, 0, 0, 0, 0x50, 8, 0, 1, 0, 0]);
  body.writeUInt32LE(length);
  const batch = forgeRecords(compressBatch(encodeBatch(orders)), 1, [...body]);
  expectRefusal(() => admitBatch(batch, { batchBytesMax: 2 ** 32 - 1 }), code);
  expectRefusal(() => records(batch), code);
});

it('refuses a compressed batch whose records are invalid, and a compressed control batch', () => {
  const batch = compressBatch(encodeBatch(orders));
  const miscounted = forgeHeader(batch, (copy) => copy.writeUInt32LE(99, fieldAt.count));
  expectRefusal(() => admitBatch(miscounted), 'count');
  const control = encodeControlBatch(batchTypes.noop, Buffer.alloc(20));
  expectRefusal(() => checkHeader(forgeHeader(control, (copy) => copy.writeUInt8(1, fieldAt.attributes))), 'codec');
});

it('does not give a damaged batch a correct checksum', () => {
  const batch = compressBatch(encodeBatch(orders));
  batch[batch.length - 1]! ^= 1;
  expectRefusal(() => decompressBatch(batch), 'body-checksum');
});
