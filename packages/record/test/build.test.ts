import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  admitBatch,
  baseTimeOf,
  batchTypes,
  encodeBatch,
  encodeControlBatch,
  type RecordInput,
  readHeader,
  records,
} from '../src/index.js';
import { records as arbitraryRecords } from './arbitrary.js';
import { goldenProducer } from './golden.js';
import { expectRefusal } from './refusal.js';

const { MAX_SAFE_INTEGER } = Number;
const value = Buffer.from('value');
const sixteenMebibytes = Buffer.alloc(2 ** 24);

/** The content of a record, without its position. */
function contents({ key, value, headers, time }: RecordInput): unknown {
  return {
    key: key && Buffer.from(key),
    value: Buffer.from(value),
    time,
    headers: (headers ?? []).map((header) => [header.key, header.value && Buffer.from(header.value)]),
  };
}

describe('encodeBatch', () => {
  it('keeps all records, at consecutive offsets', async () => {
    await fc.assert(
      fc.property(arbitraryRecords, (input) => {
        const batch = encodeBatch(input);
        const read = [...records(batch)];
        expect(read.map(contents)).toEqual(input.map(contents));
        expect(read.map(({ offset }) => offset)).toEqual(input.map((_, i) => i));
      }),
    );
  });

  it('encodes records that were read to the same bytes', async () => {
    await fc.assert(
      fc.property(arbitraryRecords, (input) => {
        const batch = encodeBatch(input, goldenProducer);
        const again = encodeBatch([...records(batch)], { ...goldenProducer, baseTime: baseTimeOf(batch) });
        expect(again).toEqual(batch);
      }),
    );
  });

  it('leaves the fields of the leader zero', () => {
    const { index, term, baseOffset, appendTime } = readHeader(encodeBatch([{ value }], goldenProducer));
    expect({ index, term, baseOffset, appendTime }).toEqual({ index: 0, term: 0, baseOffset: 0, appendTime: 0 });
  });

  it('stores the largest and smallest producer fields', () => {
    const bounds = { producerId: MAX_SAFE_INTEGER, producerEpoch: 0xffff, baseSequence: 0xffff_ffff };
    expect(readHeader(encodeBatch([{ value }], bounds))).toMatchObject(bounds);
  });

  it.each([{ producerId: 2 ** 53 }, { producerEpoch: 0x1_0000 }, { baseSequence: -1 }, { baseTime: 0.5 }])(
    'refuses %o',
    (wrong) => expectRefusal(() => encodeBatch([{ value }], wrong), 'number'),
  );

  it('distinguishes no key from an empty key', () => {
    const [none, empty] = records(encodeBatch([{ value }, { value, key: Buffer.alloc(0) }]));
    expect(none!.key).toBeUndefined();
    expect(empty!.key).toEqual(Buffer.alloc(0));
  });

  it('gives a record without a time the base time', () => {
    const times = (batch: Buffer): number[] => [...records(batch)].map(({ time }) => time);
    expect(times(encodeBatch([{ value, time: 5 }, { value }]))).toEqual([5, 5]);
    expect(times(encodeBatch([{ value }, { value, time: 5 }]))).toEqual([0, 5]);
    expect(times(encodeBatch([{ value }, { value, time: 5 }], { baseTime: 9 }))).toEqual([9, 5]);
  });

  it('refuses an empty list of records', () => {
    expectRefusal(() => encodeBatch([]), 'count', { expected: 1, found: 0 });
  });

  it('encodes up to the limit, and refuses one more byte', () => {
    const bytes = encodeBatch([{ value }]).length;
    expect(encodeBatch([{ value }], { batchBytesMax: bytes }).length).toBe(bytes);
    expectRefusal(() => encodeBatch([{ value }], { batchBytesMax: bytes - 1 }), 'too-large', {
      expected: bytes - 1,
      found: bytes,
    });
  });

  it('refuses sixteen terabytes before it allocates memory', () => {
    const many = Array.from({ length: 1_000_000 }, () => ({ value: sixteenMebibytes }));
    expectRefusal(() => encodeBatch(many), 'too-large');
  });

  it.each([{ value: 'text' }, { value, key: 'text' }, { value, headers: [{ key: 'key', value: 'text' }] }, {}])(
    'refuses the invalid record %o, instead of writing zeros',
    (record) => expectRefusal(() => encodeBatch([record as RecordInput]), 'record'),
  );

  it.each([0.5, Number.NaN, 2 ** 53])('refuses the time %d', (time) => {
    expectRefusal(() => encodeBatch([{ value, time }]), 'number', { found: time });
  });

  it('refuses two times more than 2^53 − 1 ms apart', () => {
    const apart = [
      { value, time: -1 },
      { value, time: MAX_SAFE_INTEGER },
    ];
    expectRefusal(() => encodeBatch(apart), 'number', { found: MAX_SAFE_INTEGER });
  });

  it.each([5, undefined, Buffer.from('key')])('refuses the header key %o', (key) => {
    expectRefusal(() => encodeBatch([{ value, headers: [{ key: key as never }] }]), 'record');
  });

  it('refuses a header key with half a surrogate pair', () => {
    expectRefusal(() => encodeBatch([{ value, headers: [{ key: 'half \ud83e' }] }]), 'record');
    admitBatch(encodeBatch([{ value, headers: [{ key: 'whole \ud83e\udeb5' }] }]));
  });
});

describe('encodeControlBatch', () => {
  it('encodes the body, and no records', () => {
    const batch = encodeControlBatch(batchTypes.configuration, Buffer.from('members'));
    expect(readHeader(batch)).toMatchObject({ length: 71, type: batchTypes.configuration, count: 0 });
    expect(batch.subarray(64).toString()).toBe('members');
    expect([...records(batch)]).toEqual([]);
  });

  it('refuses a body that is too large', () => {
    const body = Buffer.alloc(10);
    expectRefusal(() => encodeControlBatch(batchTypes.trim, body, { batchBytesMax: 73 }), 'too-large', { found: 74 });
  });
});

// Without this check, a Uint16Array lost its upper bytes, and a string became zeros.
it.each([new Uint16Array([256, 1]), new Float64Array([0.5]), new DataView(new ArrayBuffer(3)), 'abc', undefined])(
  'refuses %s as a value, and as the body of a control batch',
  (bytes) => {
    const wrong = expect.objectContaining({ code: 'record' });
    expect(() => encodeBatch([{ value: bytes as never }])).toThrow(wrong);
    expect(() => encodeControlBatch(2, bytes as never)).toThrow(wrong);
  },
);
