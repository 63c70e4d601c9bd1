import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkBatch, encodeBatch, readHeader, type Stamp, stampBatch } from '../src/index.js';
import { goldenStamp, goldenUnstamped } from './golden.js';
import { expectRefusal } from './refusal.js';

const { MAX_SAFE_INTEGER, MIN_SAFE_INTEGER } = Number;

describe('stampBatch', () => {
  it('sets any valid stamp, and changes nothing else', async () => {
    const number = fc.nat({ max: MAX_SAFE_INTEGER - 2 });
    const stamps = fc.record({ index: number, term: number, baseOffset: number, appendTime: fc.maxSafeInteger() });
    await fc.assert(
      fc.property(stamps, (stamp) => {
        const batch = Buffer.from(goldenUnstamped);
        stampBatch(batch, stamp);
        checkBatch(batch);
        expect(readHeader(batch)).toEqual({ ...readHeader(goldenUnstamped), ...stamp });
        expect(batch.subarray(64)).toEqual(goldenUnstamped.subarray(64));
      }),
    );
  });

  it('replaces an existing stamp', () => {
    const batch = Buffer.from(goldenUnstamped);
    stampBatch(batch, { ...goldenStamp, index: 99 });
    stampBatch(batch, goldenStamp);
    expect(readHeader(batch).index).toBe(goldenStamp.index);
  });

  it.each<Partial<Stamp>>([
    { index: -1 },
    { index: 0.5 },
    { index: MAX_SAFE_INTEGER + 1 },
    { term: -1 },
    { term: Number.NaN },
    { baseOffset: -1 },
    { baseOffset: MAX_SAFE_INTEGER - 1 },
    { appendTime: MIN_SAFE_INTEGER - 1 },
    { appendTime: Number.POSITIVE_INFINITY },
  ])('refuses the stamp %o, and does not change the batch', (wrong) => {
    const batch = Buffer.from(goldenUnstamped);
    expectRefusal(() => stampBatch(batch, { ...goldenStamp, ...wrong }), 'number');
    expect(batch).toEqual(goldenUnstamped);
  });

  it('refuses a header that was damaged in memory', () => {
    const batch = Buffer.from(goldenUnstamped);
    batch[32]! ^= 1;
    expectRefusal(() => stampBatch(batch, goldenStamp), 'header-checksum');
  });

  it('keeps a wrong checksum if the header was damaged after its admission', () => {
    for (let at = 4; at < 64; at += 1) {
      const batch = Buffer.from(goldenUnstamped);
      batch[at]! ^= 0x10;
      stampBatch(batch, goldenStamp, { isChecked: true });
      expectRefusal(() => checkBatch(batch), 'header-checksum');
    }
  });

  it('stamps an admitted batch above the default limit', () => {
    const batch = encodeBatch([{ value: Buffer.alloc(2 ** 21) }], { batchBytesMax: 2 ** 22 });
    stampBatch(batch, goldenStamp);
    expect(checkBatch(batch, 0, { batchBytesMax: 2 ** 22 })).toBe(batch.length);
  });
});
