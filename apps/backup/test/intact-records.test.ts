import {
  baseOffsetOf,
  blankOf,
  encodeBatch,
  isBlank,
  records as recordsIn,
  stampBatch,
  termOf,
} from '@commitlog/record';
import { describe, expect, it } from 'vitest';
import type { LogCopy } from '../src/log-copy.js';
import { intactRecords } from '../src/restore/intact-records.js';
import { planRestore } from '../src/restore/restore-plan.js';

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

it.each([
  ['takes no blank of a transaction that only an older copy has open', [], [2]],
  ['takes the blanks of a transaction that both copies have open', [1], []],
])('%s', async (_, openOffsets, damaged) => {
  const [newest, older] = [
    { ...copyOf('11_1 1'), openOffsets },
    { ...copyOf('111 1'), openOffsets: [1] },
  ];
  const { losses } = await intactRecords(newest, [older], { keep: 'oldest', signal: new AbortController().signal });
  expect(losses.map(({ firstOffset }) => firstOffset)).toEqual(damaged);
});

const backupOf = (copy: LogCopy): LogCopy => ({ ...copy, isBackup: true });

describe.each([false, true])('with trustsCopies %s', (trustsCopies) => {
  it.each([
    ['takes the records of an open transaction from a backup', backupOf(copyOf('111 1')), '111-'],
    ['takes them from a compacted backup', backupOf(compactedCopyOf('.11|', 1)), '_11-'],
    ['takes none from a backup that ends before it', backupOf(copyOf('1 1')), '1---'],
    ['takes none from a replica, which may have lost its markers', copyOf('111 1'), '1---'],
  ])('%s', async (_, other, expected) => {
    const whole = copyOf('1111 1');
    const batches = {
      async *[Symbol.asyncIterator]() {
        for await (const batch of whole.batches) yield baseOffsetOf(batch) < 1 ? batch : blankOf(batch);
      },
    };
    const options = { keep: 'oldest', trustsCopies, signal: new AbortController().signal } as const;
    const { records, losses } = await intactRecords({ ...whole, batches, openOffsets: [1] }, [other], options);
    let found = '';
    for await (const batch of records.batches)
      found = `${found.padEnd(baseOffsetOf(batch), '_')}${isBlank(batch) ? '-' : 1}`;
    expect([found, losses]).toEqual([expected, []]);
  });
});

it('warns if a transaction may continue after the backup that has its outcome', async () => {
  const first = { copies: [{ ...copyOf('1111 1'), openOffsets: [1] }, backupOf(copyOf('111 1'))] };
  const options = { keep: 'oldest', signal: new AbortController().signal, onProgress: () => {} } as const;
  const { warnings } = await planRestore({ first, others: [], groups: [], nodes: 1 }, options);
  expect(warnings).toEqual([expect.stringContaining('from offset 3 on are restored as aborted')]);
});

it('begins inside a batch if the copy was trimmed there', async () => {
  const batch = encodeBatch(['a', 'b', 'c'].map((value) => ({ value: Buffer.from(value) })));
  stampBatch(batch, { index: 1, term: 1, baseOffset: 0, appendTime: 0 });
  const batches = {
    async *[Symbol.asyncIterator]() {
      yield batch;
    },
  };
  const copy = { ...copyOf('111 1'), firstOffset: 1, batches };
  const { records, losses } = await intactRecords(copy, [], { keep: 'oldest', signal: new AbortController().signal });
  const found: string[] = [];
  for await (const each of records.batches)
    for (const { offset, value } of recordsIn(each)) found.push(`${offset}${value}`);
  expect([found, losses]).toEqual([['1b', '2c'], []]);
});

/** Before `|` is the history: `.` is a removed record, and `_` a damaged one. All have term 1. */
function compactedCopyOf(written: string, generation: number): LogCopy {
  const [history = '', tail] = written.split('|');
  const all = copyOf(`${history.replaceAll('.', '_')}${tail} 1`);
  const parts = async function* () {
    for await (const batch of all.batches) {
      const nextOffset = baseOffsetOf(batch) + 1;
      const firstOffset = history.slice(0, nextOffset - 1).replace(/\.+$/, '').length;
      if (nextOffset <= history.length) yield { firstOffset, nextOffset, batches: [batch] };
    }
    const end = history.replace(/\.+$/, '').length;
    if (end < history.length) yield { firstOffset: end, nextOffset: history.length, batches: [] };
  };
  return {
    ...copyOf(`${'_'.repeat(history.length)}${tail} 1`),
    history: { endOffset: history.length, generation, parts: { [Symbol.asyncIterator]: parts } },
  };
}

it.each([
  ['takes no gap of a history for damage', { 2: ['.1.1|11'] }, '_1_111', 0],
  ['joins the parts of one compaction', { 2: ['._.1|11', '.1._|1'] }, '_1_111', 0],
  ['takes an older history whole, with the records after it', { 2: ['._.1|11'], 1: ['11|11'] }, '111111', 0],
  ['never joins the parts of two compactions', { 2: ['._.1|11'], 1: ['11|_1'] }, '___111', 1],
  ['keeps both sides of damage in a compacted log', { 2: ['1_.1|_1'] }, '1__1_1', 2],
  ['continues after a history that ends with removed records', { 2: ['11..|11'] }, '11__11', 0],
  ['ends with the last record of such a history, if the rest is damaged', { 2: ['11..|__'] }, '11', 1],
  ['ends before damage that only removed records follow', { 2: ['1_..|__'] }, '1', 2],
] as const)('%s', async (_, written, expected, losses) => {
  const [newest, ...others] = Object.entries(written)
    .reverse()
    .flatMap(([generation, copies]) =>
      (copies as readonly string[]).map((copy) => compactedCopyOf(copy, Number(generation))),
    );
  const options = { keep: 'oldest', isCompacted: true, signal: new AbortController().signal } as const;
  const intact = await intactRecords(newest!, others, options);
  let found = '';
  for await (const batch of intact.records.batches) found = `${found.padEnd(baseOffsetOf(batch), '_')}1`;
  expect([found, intact.losses.length]).toEqual([expected, losses]);
  expect(intact.records.compacted?.end.nextOffset).toBe(expected.length);
});
