import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fieldAt } from '../src/header.js';
import { batches, checkBatch, encodeBatch, lengthOf, records, recordsFrom, stampBatch } from '../src/index.js';
import { forgeHeader, forgeRecords } from './forge.js';
import { goldenNoop, goldenStamp, goldenStamped, goldenUnstamped } from './golden.js';
import { expectRefusal } from './refusal.js';

describe('records', () => {
  it('returns views into the batch, without copying', () => {
    const batch = Buffer.from(goldenStamped);
    const [first] = records(batch);
    batch.write('USER-7', first!.key!.byteOffset - batch.byteOffset);
    expect(first!.key!.toString()).toBe('USER-7');
    expect(first!.value.buffer).toBe(batch.buffer);
    expect(first!.headers[0]!.value!.buffer).toBe(batch.buffer);
  });

  it('finds the keys and values of a batch in the middle of its memory', () => {
    const [empty, tea] = [Buffer.alloc(0), Buffer.from('tea')];
    const given = [{ key: tea, value: empty }, { key: empty, value: tea }, { value: tea }];
    const batch = Buffer.concat([Buffer.alloc(7), encodeBatch(given), Buffer.alloc(7)]).subarray(7, -7);
    expect([...records(batch)].map(({ key, value }) => ({ key, value }))).toEqual(given);
  });

  it('can be iterated again, and stopped early', () => {
    const iterable = records(goldenStamped);
    for (const { offset } of iterable) {
      expect(offset).toBe(1000);
      break;
    }
    expect([...iterable].map(({ offset }) => offset)).toEqual([1000, 1001]);
  });

  it('returns exact offsets up to 2^53 − 2', () => {
    const batch = Buffer.from(goldenUnstamped);
    stampBatch(batch, { ...goldenStamp, baseOffset: Number.MAX_SAFE_INTEGER - 2 });
    expect([...records(batch)].map(({ offset }) => offset)).toEqual([2 ** 53 - 3, 2 ** 53 - 2]);
  });

  it('ignores bytes after the batch', () => {
    expect([...records(Buffer.concat([goldenStamped, Buffer.alloc(100, 0xff)]))]).toHaveLength(2);
  });

  it('prints and copies a record without the rest of its batch', () => {
    const value = Buffer.alloc(100, 'x');
    const [first] = records(encodeBatch(Array.from({ length: 1000 }, () => ({ value }))));
    expect(Object.keys(first!)).toEqual(['offset', 'time', 'key', 'value']);
    expect(JSON.stringify(first).length).toBeLessThan(1000);
  });

  it('refuses bytes that are not a Buffer', () => {
    expectRefusal(() => records(new Uint8Array(goldenStamped) as Buffer), 'record');
  });

  it('returns nothing for a control batch', () => {
    expect([...records(goldenNoop)]).toEqual([]);
  });

  it('refuses a batch without its end as truncated', () => {
    expectRefusal(() => records(goldenStamped.subarray(0, 63)), 'truncated');
    expectRefusal(() => records(goldenStamped.subarray(0, 114)), 'truncated', { expected: 115, found: 114 });
  });

  it('refuses a compressed batch', () => {
    const forged = forgeHeader(goldenStamped, (copy) => copy.writeUInt8(2, fieldAt.attributes));
    expectRefusal(() => records(forged), 'codec', { found: 2 });
  });

  it('returns the records before an invalid one, then throws', () => {
    const forged = forgeRecords(goldenStamped, 2, [8, 0, 1, 0, 0, 8, 0, 1, 2, 0]);
    checkBatch(forged);
    const iterator = records(forged)[Symbol.iterator]();
    expect(iterator.next().value?.offset).toBe(1000);
    expectRefusal(() => iterator.next(), 'record');
  });
});

describe('recordsFrom', () => {
  it('returns the records of all batches from an offset on, with their term', () => {
    const next = Buffer.from(goldenUnstamped);
    stampBatch(next, { ...goldenStamp, term: 5, baseOffset: 1002 });
    const found = [...recordsFrom(Buffer.concat([goldenStamped, goldenNoop, next]), 1001)];
    expect(found.map(({ offset, term }) => [offset, term])).toEqual([
      [1001, 4],
      [1002, 5],
      [1003, 5],
    ]);
    expect([...recordsFrom(Buffer.alloc(0), 0)]).toEqual([]);
  });
});

describe('batches', () => {
  const range = Buffer.concat([goldenNoop, goldenStamped, goldenStamped]);

  it.each([false, true])('returns consecutive batches as views, isChecked %s', (isChecked) => {
    const found = [...batches(range, { isChecked })];
    expect(found.map((batch) => lengthOf(batch))).toEqual([64, 115, 115]);
    expect(Buffer.concat(found)).toEqual(range);
    expect(found.every(({ buffer }) => buffer === range.buffer)).toBe(true);
  });

  it('returns nothing for no bytes', () => {
    expect([...batches(Buffer.alloc(0))]).toEqual([]);
  });

  it.each([false, true])('throws for a range that ends inside a batch, isChecked %s', (isChecked) => {
    for (const missing of [1, 60, 100]) {
      const torn = range.subarray(0, range.length - missing);
      expectRefusal(() => [...batches(torn, { isChecked })], 'truncated', { at: 179 });
    }
  });

  it('returns the batches before a damaged one, then throws', () => {
    const damaged = Buffer.from(range);
    damaged[70 + 64]! ^= 1;
    const iterator = batches(damaged)[Symbol.iterator]();
    expect(iterator.next().value).toEqual(goldenNoop);
    expectRefusal(() => iterator.next(), 'body-checksum', { at: 64 });
  });

  it('throws for a length of 0, although the bytes were declared as checked', () => {
    expectRefusal(() => [...batches(Buffer.alloc(128), { isChecked: true })], 'length', { found: 0 });
  });

  it('refuses batches above the limit', () => {
    expectRefusal(() => [...batches(range, { batchBytesMax: 114 })], 'length', { found: 115 });
  });

  it('returns any number of batches', async () => {
    const sizes = fc.array(fc.nat({ max: 200 }), { maxLength: 12 });
    await fc.assert(
      fc.property(sizes, (lengths) => {
        const written = lengths.map((length) => encodeBatch([{ value: Buffer.alloc(length) }]));
        expect([...batches(Buffer.concat(written))]).toEqual(written);
      }),
    );
  });
});
