import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  canonicalBatch,
  compressBatch,
  encodeBatch,
  encodeBlank,
  encodeRequestBatch,
  isCompressed,
  type RecordInput,
  records,
  stampBatch,
} from '../src/index.js';
import * as arbitrary from './arbitrary.js';

const baseOffset = 1000;
const producer = { producerId: 2 ** 40, producerEpoch: 3, baseSequence: 41 };
const filler = { value: Buffer.alloc(2000), time: 5 };

const encoders: readonly ((inputs: readonly RecordInput[]) => Buffer)[] = [
  (inputs) => encodeBatch(inputs),
  (inputs) => encodeBatch(inputs, producer),
  (inputs) => encodeBatch(inputs, { ...producer, baseTime: 77 }),
  (inputs) => encodeRequestBatch(inputs, 'sequence 5'),
];

function stamped(batch: Buffer): Buffer {
  stampBatch(batch, { index: 2 ** 50, term: 4, baseOffset, appendTime: -1 });
  return batch;
}

/** How the backups of earlier releases have encoded the records that they had read. */
function encodedAgain(batch: Buffer, first: number, next: number): Buffer {
  const inputs = [...records(batch)].map(({ value, key, headers, time }) => ({ value, key, headers, time }));
  const plain = encodeBatch(inputs.slice(first, next));
  return isCompressed(batch) ? compressBatch(plain) : plain;
}

it('gives the bytes that encoding the records again gives, and leaves the batch unchanged', async () => {
  const skipped = fc.constantFrom(0, 0, 0, 1, 2);
  const choices = fc.record({ encode: fc.constantFrom(...encoders), compresses: fc.boolean() });
  await fc.assert(
    fc.property(arbitrary.records, choices, skipped, skipped, (some, { encode, compresses }, first, after) => {
      const inputs = compresses ? [...some, filler] : some;
      const next = inputs.length - after;
      fc.pre(first < next);
      const batch = stamped(compresses ? compressBatch(encode(inputs)) : encode(inputs));
      const before = Buffer.from(batch);
      const found = canonicalBatch(batch, baseOffset + first, baseOffset + next);
      expect(found.toString('hex')).toBe(encodedAgain(batch, first, next).toString('hex'));
      found.fill(0);
      expect(batch.equals(before)).toBe(true);
    }),
    { numRuns: 400 },
  );
});

it('takes all records by default, and ignores the bytes after the batch', () => {
  const batch = stamped(encodeBatch([filler, filler], producer));
  expect(canonicalBatch(Buffer.concat([batch, batch]))).toEqual(encodeBatch([filler, filler]));
});

it('returns a blank for the offsets of a blank', () => {
  expect(canonicalBatch(stamped(encodeBlank(9)))).toEqual(encodeBlank(9));
  expect(canonicalBatch(stamped(encodeBlank(9)), baseOffset + 2, baseOffset + 5)).toEqual(encodeBlank(3));
});
