import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fieldAt } from '../src/header.js';
import { batchTypes, checkBatch, checkHeader, encodeBatch, encodeControlBatch, stampBatch } from '../src/index.js';
import { records } from './arbitrary.js';
import { forgeHeader } from './forge.js';
import { goldenNoop, goldenStamp, goldenStamped } from './golden.js';
import { expectRefusal } from './refusal.js';

describe('checkHeader', () => {
  it('returns the length of the batch for a header without a body', () => {
    expect(checkHeader(goldenStamped.subarray(0, 64))).toBe(115);
  });

  it('refuses fewer than 64 bytes as truncated', () => {
    expectRefusal(() => checkHeader(goldenStamped, 100), 'truncated', { at: 100, expected: 64, found: 15 });
    expectRefusal(() => checkHeader(goldenStamped, 1000), 'truncated', { found: 0 });
    expectRefusal(() => checkHeader(goldenStamped, -1), 'truncated');
    expectRefusal(() => checkHeader(goldenStamped, Number.NaN), 'truncated');
  });

  it('refuses zeroed disk space', () => {
    expectRefusal(() => checkHeader(Buffer.alloc(4096)), 'header-checksum', { found: 0 });
  });

  it('refuses zeros with a valid checksum', () => {
    expectRefusal(() => checkHeader(forgeHeader(Buffer.alloc(64), () => {})), 'length', { found: 0 });
    const long = forgeHeader(Buffer.alloc(64), (copy) => copy.writeUInt32LE(64, fieldAt.length));
    expectRefusal(() => checkHeader(long), 'type', { found: 0 });
  });

  it.each([0, 63])('refuses the length %i, which is shorter than a header', (length) => {
    const forged = forgeHeader(goldenStamped, (copy) => copy.writeUInt32LE(length, fieldAt.length));
    expectRefusal(() => checkHeader(forged), 'length', { expected: 64, found: length });
  });

  it('accepts a length at the limit, and refuses one above it', () => {
    const atLimit = forgeHeader(goldenStamped, (copy) => copy.writeUInt32LE(1_048_576, fieldAt.length));
    expect(checkHeader(atLimit)).toBe(1_048_576);
    const above = forgeHeader(goldenStamped, (copy) => copy.writeUInt32LE(1_048_577, fieldAt.length));
    expectRefusal(() => checkHeader(above), 'length', { expected: 1_048_576, found: 1_048_577 });
    expect(checkHeader(above, 0, { batchBytesMax: 2 ** 21 })).toBe(1_048_577);
  });

  it.each([63, 0.5, 2 ** 32])('refuses the invalid limit %d', (max) => {
    expectRefusal(() => checkHeader(goldenStamped, 0, { batchBytesMax: max }), 'number', { found: max });
  });

  it.each([12, 255])('refuses the unknown type %i', (type) => {
    const forged = forgeHeader(goldenStamped, (copy) => copy.writeUInt8(type, fieldAt.type));
    expectRefusal(() => checkHeader(forged), 'type', { at: 36, found: type });
  });

  it('refuses the unknown compression codec 3', () => {
    const forged = forgeHeader(goldenStamped, (copy) => copy.writeUInt8(0x13, fieldAt.attributes));
    expectRefusal(() => checkHeader(forged), 'codec', { found: 3 });
    expect(() => checkHeader(forged)).toThrow('compression codec 3');
    expect(() => checkHeader(forged)).toThrow('unknown to this version');
  });

  it('refuses unknown flags', () => {
    const forged = forgeHeader(goldenStamped, (copy) => copy.writeUInt8(0x20, fieldAt.attributes));
    expectRefusal(() => checkHeader(forged), 'flags', { found: 0x20 });
  });

  it.each([
    ['a data batch without records', goldenStamped, 0, 1],
    ['a data batch with more records than its bytes can hold', goldenStamped, 9, 8],
    ['a data batch with the largest possible count', goldenStamped, 0xffff_ffff, 8],
    ['a control batch with a record', goldenNoop, 1, 0],
  ])('refuses the count of %s', (_, batch, count, expected) => {
    const forged = forgeHeader(batch, (copy) => copy.writeUInt32LE(count, fieldAt.count));
    expectRefusal(() => checkHeader(forged), 'count', { at: 32, expected, found: count });
  });

  it('refuses the count of a data batch that is too short for a base time', () => {
    const forged = forgeHeader(goldenStamped, (copy) => copy.writeUInt32LE(71, fieldAt.length));
    expectRefusal(() => checkHeader(forged), 'count', { expected: 0 });
  });

  it.each(['index', 'term', 'baseOffset', 'producerId', 'appendTime'] as const)(
    'refuses %s of 2^53 instead of rounding it',
    (field) => {
      const forged = forgeHeader(goldenStamped, (copy) => copy.writeBigUInt64LE(2n ** 53n, fieldAt[field]));
      expectRefusal(() => checkHeader(forged), 'number', { at: fieldAt[field], found: 2n ** 53n });
    },
  );

  it('refuses records with offsets above 2^53 − 1', () => {
    const forged = forgeHeader(goldenStamped, (copy) => copy.writeBigUInt64LE(2n ** 53n - 2n, fieldAt.baseOffset));
    expectRefusal(() => checkHeader(forged), 'number', { at: fieldAt.baseOffset });
  });
});

describe('checkBatch', () => {
  it('returns the length of a batch among others', () => {
    const bytes = Buffer.concat([goldenNoop, goldenStamped, goldenNoop]);
    expect(checkBatch(bytes)).toBe(64);
    expect(checkBatch(bytes, 64)).toBe(115);
    expect(checkBatch(bytes, 64 + 115)).toBe(64);
  });

  it('refuses a batch without its last byte as truncated', () => {
    expectRefusal(() => checkBatch(goldenStamped.subarray(0, 114)), 'truncated', { expected: 115, found: 114 });
  });

  it('refuses a damaged body', () => {
    const damaged = Buffer.from(goldenStamped);
    damaged[100]! ^= 0x10;
    expectRefusal(() => checkBatch(damaged), 'body-checksum', { at: 0 });
  });

  it.each(Object.entries(batchTypes).filter(([, type]) => type !== batchTypes.data))(
    'accepts a %s batch',
    (_, type) => {
      const batch = encodeControlBatch(type as 2, Buffer.from('body'));
      expect(checkBatch(batch)).toBe(68);
    },
  );

  it('refuses the example batch with any one bit flipped', () => {
    for (let bit = 0; bit < goldenStamped.length * 8; bit += 1) {
      const damaged = Buffer.from(goldenStamped);
      damaged[bit >> 3]! ^= 1 << (bit & 7);
      expectRefusal(() => checkBatch(damaged), bit < 64 * 8 ? 'header-checksum' : 'body-checksum');
    }
  });

  it('refuses any stamped batch with any one bit flipped', async () => {
    await fc.assert(
      fc.property(records, fc.nat(), (input, flip) => {
        const batch = encodeBatch(input);
        stampBatch(batch, goldenStamp);
        checkBatch(batch);
        const bit = flip % (batch.length * 8);
        batch[bit >> 3]! ^= 1 << (bit & 7);
        expectRefusal(() => checkBatch(batch), bit < 64 * 8 ? 'header-checksum' : 'body-checksum');
      }),
    );
  });
});
