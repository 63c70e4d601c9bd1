import type { Buffer } from 'node:buffer';
import { expect, it } from 'vitest';
import { batchWithin, RecordWalk } from '../src/format.js';
import { fieldAt } from '../src/header.js';
import {
  admitBatch,
  batchTypes,
  blankOf,
  checkBatch,
  checkHeader,
  encodeBlank,
  encodeControlBatch,
  isBlank,
  readHeader,
  records,
} from '../src/index.js';
import { forgeHeader } from './forge.js';
import { goldenStamped } from './golden.js';
import { expectRefusal } from './refusal.js';

const blank = blankOf(goldenStamped);

it('a blank has the position of its batch, and neither producer nor records', () => {
  const producer = { producerId: 0, producerEpoch: 0, baseSequence: 0 };
  const body = { length: 72, attributes: 0x10, bodyCrc: 0x6522df69 };
  expect(readHeader(blank)).toEqual({ ...readHeader(goldenStamped), ...producer, ...body });
  expect([checkBatch(blank), isBlank(blank), isBlank(goldenStamped)]).toEqual([72, true, false]);
  expect([...records(blank)]).toEqual([]);
  expect(blankOf(blank)).toEqual(blank);
});

it('a walk has passed all offsets of a blank', () => {
  const walk = new RecordWalk(blank);
  expect([walk.next(), walk.offset]).toEqual([false, 1001]);
});

it.each([
  [1001, 2000, 1001],
  [0, 1001, 1000],
])('the offsets %i to %i of a blank are a shorter blank', (first, next, baseOffset) => {
  const part = batchWithin(blank, first, next);
  checkBatch(part);
  expect(readHeader(part)).toEqual({ ...readHeader(blank), baseOffset, count: 1 });
});

it('admits a blank only on request', () => {
  expectRefusal(() => admitBatch(encodeBlank(3)), 'flags', { found: 0x10 });
  admitBatch(encodeBlank(3), { allowsBlank: true });
});

it.each<[string, 'flags' | 'count', (copy: Buffer) => void]>([
  ['no offsets', 'count', (copy) => copy.writeUInt32LE(0, fieldAt.count)],
  ['more offsets than any batch', 'count', (copy) => copy.writeUInt32LE(2 ** 21, fieldAt.count)],
  ['another length', 'flags', (copy) => copy.writeUInt32LE(77, fieldAt.length)],
  ['another body', 'flags', (copy) => copy.writeUInt32LE(1, fieldAt.bodyCrc)],
  ['a producer', 'flags', (copy) => copy.writeUInt8(1, fieldAt.producerId)],
  ['the mark of a request', 'flags', (copy) => copy.writeUInt8(1, fieldAt.producerEpoch)],
  ['compression', 'flags', (copy) => copy.writeUInt8(0x11, fieldAt.attributes)],
  ['the type of a control batch', 'flags', (copy) => copy.writeUInt8(batchTypes.noop, fieldAt.type)],
])('refuses a blank with %s', (_, code, change) => {
  expectRefusal(() => checkHeader(forgeHeader(blank, change)), code);
});

it('a control batch has no blank', () => {
  expectRefusal(() => blankOf(encodeControlBatch(batchTypes.noop, new Uint8Array(0))), 'number');
});
