import { baseOffsetOf, encodeBatch, stampBatch, termOf } from '@commitlog/record';
import { expect, it } from 'vitest';
import { intactRecords } from '../../src/backup/intact-records.js';
import type { LogCopy } from '../../src/backup/log-copy.js';

/** Each digit is the term of a record, and `_` is a damaged one. The last term follows a space. */
function copyOf(written: string): LogCopy {
  const [terms = '', last] = written.split(' ');
  const batches = {
    async *[Symbol.asyncIterator]() {
      for (const [baseOffset, term] of terms.split('').entries()) {
        if (term === '_') continue;
        const batch = encodeBatch([{ value: Buffer.from('tea') }]);
        stampBatch(batch, { index: baseOffset + 1, term: Number(term), baseOffset, appendTime: 0 });
        yield batch;
      }
    },
  };
  return { dir: written, firstOffset: 0, nextOffset: terms.length, term: Number(last), isClosed: false, batches };
}

it.each([
  ['fills damage from several copies', ['1__2 2', '11_2 2', '1_2 2'], 'oldest', '1122'],
  ['fills the end from a copy of the same term', ['11_ 2', '112 2'], 'oldest', '112'],
  ['takes no record that a later leader may have replaced', ['1_2 2', '11 1'], 'oldest', '1'],
  ['takes a record of an old term that both copies continue', ['_12 2', '111 1'], 'oldest', '112'],
  ['keeps the records after the last damage', ['1_1_22 2'], 'newest', '____22'],
] as const)('%s', async (_, written, keep, expected) => {
  const [newest, ...others] = written.map(copyOf);
  const { records } = await intactRecords(newest!, others, { keep, signal: new AbortController().signal });
  let found = '';
  for await (const batch of records.batches) found = `${found.padEnd(baseOffsetOf(batch), '_')}${termOf(batch)}`;
  expect([found, records.emptyAt?.nextOffset]).toEqual([expected, expected.length]);
});
