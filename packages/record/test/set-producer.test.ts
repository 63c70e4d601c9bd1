import { expect, it } from 'vitest';
import { setProducer } from '../src/format.js';
import { compressBatch, encodeBatch } from '../src/index.js';

const records = [{ value: Buffer.alloc(500) }];

it.each([0, 1, 0xffff])('gives a batch the same bytes as if its producer had encoded it, in epoch %i', (epoch) => {
  const batch = compressBatch(encodeBatch(records));
  setProducer(batch, 2 ** 52 - 1, epoch);
  expect(batch).toEqual(compressBatch(encodeBatch(records, { producerId: 2 ** 52 - 1, producerEpoch: epoch })));
});

it('refuses a batch that has a producer, and other bytes', () => {
  expect(() => setProducer(encodeBatch(records, { producerId: 7 }), 8, 0)).toThrow(/without a producer/);
  expect(() => setProducer(Buffer.from('tea'), 8, 0)).toThrow(expect.objectContaining({ code: 'truncated' }));
});
