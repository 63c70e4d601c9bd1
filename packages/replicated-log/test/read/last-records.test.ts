import { blankOf, encodeBatch, stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { findLastRecords } from '../../src/read/last-records.js';

/** A log with one batch for each offset. `isAborted` may let it grow. */
function logOf(size: { end: number }, isAborted: (offset: number) => boolean, valueBytes = 1) {
  const batch = encodeBatch([{ value: Buffer.alloc(valueBytes) }]);
  const offsets: number[] = [];
  async function* read(from: number) {
    for (let offset = from; offset < size.end; offset += 1) {
      offsets.push(offset);
      stampBatch(batch, { index: offset + 1, term: 1, baseOffset: offset, appendTime: 1 });
      yield { bytes: isAborted(offset) ? blankOf(batch) : batch, nextOffset: offset + 1 };
    }
  }
  return { firstOffset: 0, endOffset: () => size.end, read, offsets };
}

test('reads only the wanted records of a log without aborted ones', async () => {
  const log = logOf({ end: 1000 }, () => false);
  expect(await findLastRecords(100, log)).toEqual({ offset: 900, missing: 0 });
  expect(log.offsets).toHaveLength(100);
});

test('counts the records that were appended during the search', async () => {
  const size = { end: 10 };
  const log = logOf(size, (offset) => {
    size.end = 13;
    return offset === 11;
  });
  expect(await findLastRecords(3, log)).toEqual({ offset: 9, missing: 0 });
});

test('does not read all of very many records', async () => {
  const log = logOf({ end: 10_000 }, (offset) => offset === 9999, 500_000);
  expect(await findLastRecords(5000, log)).toEqual({ offset: 4999, missing: 0 });
  expect(log.offsets.length).toBeLessThan(300);
});
