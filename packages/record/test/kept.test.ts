import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { RecordWalk, stretchOf, stubOf } from '../src/format.js';
import {
  batchTypes,
  checkBatch,
  encodeBatch,
  encodeControlBatch,
  encodeRequestBatch,
  isStub,
  isTombstone,
  KeptWriter,
  keptBatchesOf,
  keptHeaderOf,
  mayHaveMissedDeletion,
  nullHeader,
  readHeader,
  records,
  sourceHeaderOf,
  stampBatch,
} from '../src/index.js';
import { expectRefusal } from './refusal.js';

const empty = Buffer.alloc(0);
const source = sourceHeaderOf('input', 7, 1);

function stamped(batch: Buffer, baseOffset: number): Buffer {
  stampBatch(batch, { index: 5, term: 2, baseOffset, appendTime: 1000 + baseOffset });
  return batch;
}
const batchAt = (offset: number, value: Buffer) => stamped(encodeBatch([{ key: Buffer.from('k'), value }]), offset);
const contentOf = (batch: Buffer) =>
  Array.from(records(batch), ({ offset, key, value, headers, time, term, appendTime }) => ({
    offset,
    key,
    value,
    headers,
    time,
    term,
    appendTime,
  }));

describe('kept entries', () => {
  it.each([
    ['compressible', () => Buffer.alloc(300), true],
    ['random', () => randomBytes(3000), false],
  ])('return their %s batches unchanged', (_, value, isSmaller) => {
    const batches = [3, 9, 20].map((offset) => batchAt(offset, value()));
    const writer = new KeptWriter({ run: 2 ** 40 });
    for (const batch of batches) expect(writer.add(batch)).toBeUndefined();
    const entry = writer.finish()!;
    expect(checkBatch(entry)).toBe(entry.length);
    expect(keptHeaderOf(entry)).toEqual({ run: 2 ** 40, ordinal: 0, records: 3, nextOffset: 21, appendTime: 1020 });
    expect(keptBatchesOf(entry)).toEqual(Buffer.concat(batches));
    expect(entry.length < Buffer.concat(batches).length).toBe(isSmaller);
    expect(writer.finish()).toBeUndefined();
  });

  it('are numbered, and take a larger batch alone', () => {
    const batches = [10, 10, 10, 900, 10].map((bytes, offset) => batchAt(offset, randomBytes(bytes)));
    const writer = new KeptWriter({ run: 1, entryBytes: 200 });
    const entries = [...batches.map((batch) => writer.add(batch)), writer.finish()].filter(
      (each) => each !== undefined,
    );
    expect(entries.map(keptHeaderOf)).toMatchObject([2, 1, 1, 1].map((records, ordinal) => ({ records, ordinal })));
    expect(Buffer.concat(entries.map(keptBatchesOf))).toEqual(Buffer.concat(batches));
  });

  it('refuse other batches and a forged length', () => {
    expectRefusal(() => keptHeaderOf(batchAt(0, empty)), 'type');
    expectRefusal(() => keptBatchesOf(encodeControlBatch(batchTypes.kept, empty)), 'length');
    expectRefusal(() => keptBatchesOf(encodeControlBatch(batchTypes.kept, Buffer.alloc(50, 0xff))), 'record');
  });
});

describe('a stretch', () => {
  const inputs = ['a', 'b', 'c'].map((key, at) => ({ key: Buffer.from(key), value: Buffer.from(key), time: 50 + at }));

  it.each([
    ['a producer', () => encodeBatch(inputs, { producerId: 9, producerEpoch: 1 })],
    ['an HTTP request', () => encodeRequestBatch(inputs, '{}')],
  ])('has the same records as its batch with %s', (_, encode) => {
    const batch = stamped(encode(), 10);
    const walk = new RecordWalk(batch);
    const places = [{ at: walk.recordEnd, offset: 10 }];
    while (walk.next()) places.push({ at: walk.recordEnd, offset: walk.offset + 1 });
    for (const first of [0, 1]) {
      const stretch = stretchOf(batch, places[first]!, places[first + 2]!);
      checkBatch(stretch);
      expect(contentOf(stretch)).toEqual(contentOf(batch).slice(first, first + 2));
      expect(readHeader(stretch)).toMatchObject({ index: 5, producerId: 0 });
    }
  });
});

describe('a stub', () => {
  it('keeps only the last source header, and does not count as a record', () => {
    const headers = [sourceHeaderOf('older', 1, 1), { key: 'secret' }, source];
    const batch = stamped(encodeBatch([{ key: Buffer.from('k'), value: Buffer.from('v'), headers, time: 4 }]), 8);
    const stub = stubOf(batch, [...records(batch)][0]!)!;
    checkBatch(stub);
    expect(contentOf(stub)).toEqual([{ ...contentOf(batch)[0], key: undefined, value: empty, headers: [source] }]);
    expect([isStub(stub), isStub(Buffer.concat([batch, stub]), batch.length)]).toEqual([true, true]);
    const writer = new KeptWriter({ run: 1 });
    writer.add(stub);
    expect(keptHeaderOf(writer.finish()!)).toMatchObject({ records: 0, nextOffset: 9 });
  });

  it('differs from all records that have a key, a value or another header', () => {
    const others = [
      { key: empty, value: empty, headers: [source] },
      { value: Buffer.from('v'), headers: [source] },
      { value: empty, headers: [{ key: 'other' }] },
      { value: empty },
    ];
    expect(others.filter((record) => isStub(encodeBatch([record])))).toEqual([]);
    const plain = batchAt(0, empty);
    expect(stubOf(plain, [...records(plain)][0]!)).toBeUndefined();
  });
});

it('takes only an empty value with the header for a tombstone', () => {
  const headers = [{ key: nullHeader, value: undefined }];
  expect(isTombstone({ value: empty, headers })).toBe(true);
  expect(isTombstone({ value: empty, headers: [] })).toBe(false);
  expect(isTombstone({ value: Buffer.from('v'), headers })).toBe(false);
});

it('suspects a missed deletion only if an unread tombstone has expired meanwhile', () => {
  const view = (purgedOffset: number) => ({ generation: 1, firstOffset: 0, historyEnd: 50, purgedOffset });
  expect(mayHaveMissedDeletion(view(0), view(11), 10)).toBe(true);
  expect(mayHaveMissedDeletion(view(0), view(10), 10)).toBe(false);
  expect(mayHaveMissedDeletion(view(11), view(11), 10)).toBe(false);
  expect(mayHaveMissedDeletion(undefined, view(11), 0)).toBe(false);
});
