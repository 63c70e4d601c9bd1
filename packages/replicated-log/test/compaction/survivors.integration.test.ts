import { blankOf, compressBatch, encodeBatch, isTombstone, records, stampBatch } from '@commitlog/record';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { hashOf, KeyTable, shardCount } from '../../src/compaction/key-table.js';
import { markedBefore, neededMarks } from '../../src/compaction/marks.js';
import { type SurvivalRules, Survivors } from '../../src/compaction/survivors.js';
import { copyBytesOf, gainBytesOf } from '../../src/compaction/tally.js';
import { keyed } from './keyed-logs.js';

/** Each batch is appended one millisecond after the one before. */
function batchesOf(texts: readonly (readonly string[])[]): Buffer[] {
  let baseOffset = 0;
  return texts.map((text, at) => {
    const batch = compressBatch(encodeBatch(keyed(text.join(' '))));
    stampBatch(batch, { index: at + 1, term: 1, baseOffset, appendTime: at });
    baseOffset += text.length;
    return batch;
  });
}

const recordsOf = (batches: readonly Buffer[]) =>
  batches.flatMap((batch) =>
    Array.from(records(batch), (record) => ({
      ...{ offset: record.offset, key: record.key?.toString(), value: `${record.value}` },
      ...{ time: record.appendTime, isTombstone: record.key !== undefined && isTombstone(record) },
    })),
  );

function compacted(batches: readonly Buffer[], rules: SurvivalRules, bytesMax: number) {
  const survivors = new Survivors(rules);
  for (let firstShard = 0; firstShard < shardCount;) {
    const keys = new KeyTable({ firstShard, bytesMax, seed: 7 });
    for (const [at, batch] of batches.entries()) {
      survivors.scan(batch, keys);
      survivors.endPiece(at);
    }
    survivors.endPass();
    firstShard = keys.endShard;
  }
  const kept: Buffer[] = [];
  for (const [at, batch] of [...batches.entries()].reverse()) {
    survivors.seek(at);
    kept.unshift(...survivors.copy(batch));
    survivors.endPiece(at);
  }
  return { survivors, kept };
}

test('keeps what a simple model keeps, with any amount of memory', async () => {
  const key = fc.constantFrom('-', '', 'a', 'b', 'ab', 'abcd', 'abcde', 'c', 'd', 'e', 'f');
  const record = fc.tuple(key, fc.constantFrom('', '=', '=1', `=${'x'.repeat(200)}`)).map((parts) => parts.join(''));
  const texts = fc.array(fc.array(record, { minLength: 1, maxLength: 6 }), { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(texts, fc.nat(14), fc.nat(40), fc.nat(300), (written, youngAfterMs, expiredBefore, bytesMax) => {
      const batches = batchesOf(written);
      const all = recordsOf(batches);
      const isReplaced = ({ key, offset }: (typeof all)[number]) =>
        key !== undefined && all.some((other) => other.key === key && other.offset > offset);
      const old = all.slice(0, -1).filter(({ time }) => time <= youngAfterMs);
      const expired = old.filter((each) => each.isTombstone && each.offset < expiredBefore && !isReplaced(each));
      const expected = all.filter((each) => !expired.includes(each) && !(old.includes(each) && isReplaced(each)));
      const rules = { firstOffset: 0, endOffset: all.length, youngAfterMs, expiredBefore, markedBefore: all.length };
      const { survivors, kept } = compacted(batches, { ...rules, pins: new Set() }, bytesMax);
      expect(recordsOf(kept)).toEqual(expected);
      expect(survivors).toMatchObject({
        recordsBefore: all.length,
        recordsAfter: expected.length,
        heldBack: expected.filter(isReplaced).length,
        tombstones: expected.filter((each) => each.isTombstone).length,
        purgedOffset: (expired.at(-1)?.offset ?? -1) + 1,
        isWorthCopying: expected.length < all.length,
      });
      const bytes = batches.reduce((sum, _, at) => sum + survivors.tallyOf(at).survivorBytes, 0);
      expect(bytes).toBeGreaterThanOrEqual(Buffer.concat(kept).length);
    }),
  );
});

test('keeps only a last blank, and lets the tombstone before it expire', () => {
  const batches = batchesOf([['a=0'], ['a=1', 'b'], ['a=2', 'a=3'], ['a=4', 'a=5']]).map((batch, at) =>
    at === 1 ? batch : blankOf(batch),
  );
  const rules = { firstOffset: 0, endOffset: 7, youngAfterMs: 9, expiredBefore: 7, markedBefore: 7 };
  const { survivors, kept } = compacted(batches, { ...rules, pins: new Set() }, 1000);
  expect(recordsOf(kept)).toMatchObject([{ offset: 1, value: '1' }]);
  expect(kept.slice(1)).toEqual([batches[3]]);
  expect(survivors).toMatchObject({ recordsBefore: 2, recordsAfter: 1, purgedOffset: 3 });
});

test('refuses a pass with other records than the first one', () => {
  const rules = { firstOffset: 0, endOffset: 1, youngAfterMs: 9, expiredBefore: 0, markedBefore: 0 };
  const { survivors } = compacted(batchesOf([['a=1']]), { ...rules, pins: new Set() }, 1000);
  survivors.seek(0);
  expect(() => survivors.endPiece(0)).toThrow('expected 1 records');
});

test('tells keys with the same hash apart, while its table grows', () => {
  const keys = new KeyTable({ firstShard: 0, bytesMax: 2 ** 30, seed: 1 });
  const bytes = Buffer.alloc(8);
  const hashes = new Set<number>();
  const count = 200_000;
  const replace = (at: number, ordinal: number): number => {
    bytes.writeDoubleLE(Math.sqrt(at));
    hashes.add(hashOf(bytes, 0, 8, 1));
    return keys.replace(bytes, 0, 8, ordinal, 1);
  };
  const numbers = Array.from({ length: count }, (_, at) => at);
  expect(numbers.filter((at) => replace(at, at) !== -1)).toEqual([]);
  expect(numbers.filter((at) => replace(at, count + at) !== at)).toEqual([]);
  expect(hashes.size).toBeLessThan(count);
});

test('keeps at most 64 marks, and never lets a tombstone expire earlier for that', () => {
  let marks: ReturnType<typeof neededMarks> = [];
  for (let at = 1; at <= 200; at += 1) marks = [...neededMarks(marks, 0), { offset: at, timeMs: at }];
  expect(marks).toHaveLength(64);
  for (let timeMs = 0; timeMs <= 200; timeMs += 1) {
    expect(markedBefore(marks, timeMs)).toBeLessThanOrEqual(timeMs);
    expect(markedBefore(marks, timeMs)).toBeGreaterThan(timeMs - 10);
  }
  expect(neededMarks(marks, 200)).toEqual([{ offset: 200, timeMs: 200 }]);
});

test.each([1, 200])('expects a larger copy if every second value of %i bytes is replaced', (bytes) => {
  const first = Array.from({ length: 100 }, (_, at) => `k${at}=${'x'.repeat(bytes)}`);
  const batches = batchesOf([first, first.filter((_, at) => at % 2 === 0)]);
  const rules = { firstOffset: 0, endOffset: 150, youngAfterMs: 9, expiredBefore: 0, markedBefore: 0 };
  const { survivors, kept } = compacted(batches, { ...rules, pins: new Set() }, 2 ** 20);
  const [cutBytes, wholeBytes] = [batches[0]!.length, batches[1]!.length];
  const copiedBytes = Buffer.concat(kept).length - wholeBytes;
  expect(copiedBytes).toBeGreaterThan(2 * cutBytes);
  expect(copyBytesOf(survivors.tallyOf(0), cutBytes)).toBeGreaterThanOrEqual(copiedBytes);
  expect(gainBytesOf(survivors.tallyOf(0), cutBytes)).toBe(0);
  expect(copyBytesOf(survivors.tallyOf(1), wholeBytes)).toBe(wholeBytes);
});
