import { encodeBatch, sourceHeaderOf } from '@commitlog/record';
import { expect, it } from 'vitest';
import { RestoredCursors, reportedResults } from '../../src/restore/restored-cursors.js';
import { decodeCursor, encodeCursor, resetCursor } from '../../src/state/group-records.js';

const writer = { group: 'billing', log: 'out' };
const usual = {
  header: sourceHeaderOf('in', 7, 20, writer),
  mayLackResults: false,
  cursors: new Map([['in', 5]]),
  resetEpochs: new Map([['in', 20]]),
  outputs: new Map([['in', 'out']]),
};

it.each<[string, Partial<typeof usual>, number, string?]>([
  ['moves to the last result', {}, 7],
  ['begins at the last result', { cursors: new Map() }, 7],
  ['stays after a reset', { resetEpochs: new Map([['in', 21]]) }, 5, 'offsets 5 to 6'],
  ['stays for a header outside its output', { outputs: new Map([['in', 'other']]) }, 5],
  ['stays if its output is unknown', { outputs: new Map() }, 5, 'twice'],
  ['stays if resets are unknown', { resetEpochs: new Map() }, 5, 'twice'],
  ['stays for a result of an earlier release', { header: sourceHeaderOf('in', 7, 20) }, 5, 'twice'],
  ['stays for another group', { header: sourceHeaderOf('in', 7, 20, { ...writer, group: 'audit' }) }, 5],
  ['stays for a copy of a result', { header: sourceHeaderOf('in', 7, 20, { ...writer, log: 'other' }) }, 5],
  ['stays after records without results', { cursors: new Map([['in', 9]]) }, 9],
  ['moves back if results may be lost', { cursors: new Map([['in', 9]]), mayLackResults: true }, 7],
  ['ends with its input', { header: sourceHeaderOf('in', 12, 20, writer) }, 10, 'offsets 10 to 11'],
])('a restored cursor %s', async (_, changes, cursor, warning) => {
  const { header, mayLackResults, ...stored } = { ...usual, ...changes };
  const group = { name: 'billing', createdMs: 10_000, ...stored };
  const cursors = new RestoredCursors([group]);
  const batches = async function* () {
    yield encodeBatch([{ value: Buffer.from('tea'), headers: [header] }]);
  };
  await cursors.observe({ name: 'out', mayLackResults }, batches()).next();
  expect(cursors.of(group, new Map([['in', { name: 'orders', nextOffset: 10 }]]), 30_000).get('in')).toMatchObject({
    cursor,
  });
  const warnings = warning === undefined ? [] : [warning];
  expect(cursors.warnings).toEqual(warnings.map((text) => expect.stringContaining(text)));
});

it.each<[string, Partial<typeof usual>, number, bigint[]?]>([
  ['stays, and notes the partitions ahead of it', {}, 5, [7n, 0n, 0n, 9n]],
  ['moves back to a partition that may have lost results', { mayLackResults: true }, 3, [7n, 0n, 0n, 9n]],
  ['begins at the start if none was stored', { cursors: new Map() }, 0, [7n, 3n, 0n, 9n]],
  ['ignores results from before a reset', { resetEpochs: new Map([['in', 21]]) }, 5],
])('with a partitioned output, a restored cursor %s', async (_, changes, cursor, nextOffsets) => {
  const { mayLackResults, ...stored } = { ...usual, ...changes };
  const group = { name: 'billing', createdMs: 10_000, ...stored };
  const cursors = new RestoredCursors([group]);
  for (const [name, offset] of Object.entries({ 'out/0': 7, 'out/1': 3, 'out/3': 9, 'our/2': 8, 'out/02': 8 })) {
    const step = { firstOffset: offset - 1, partitions: 2, checksum: 1 };
    const headers = [sourceHeaderOf('in', offset, 20, { ...writer, log: name }, step)];
    const batches = async function* () {
      yield encodeBatch([{ value: Buffer.from('tea'), headers }]);
    };
    await cursors.observe({ name, mayLackResults }, batches()).next();
  }
  const found = cursors.of(group, new Map([['in', { name: 'orders', nextOffset: 10 }]]), 30_000).get('in')!;
  const restored = decodeCursor({ value: encodeCursor(found) });
  expect([restored.cursor, reportedResults(restored)?.restoredResults?.nextOffsets]).toEqual([cursor, nextOffsets]);
  expect(reportedResults({ ...restored, cursor: 9 })).toBeUndefined();
  expect(reportedResults(resetCursor(restored, 0))).toBeUndefined();
});

it('keeps the offsets of an earlier restore for the partitions that still have those results', async () => {
  const group = { name: 'billing', createdMs: 10_000, ...usual, restoredResults: new Map([['in', [7, 8, 6]]]) };
  const cursors = new RestoredCursors([group]);
  const results = [
    ['out/0', 'former', 7],
    ['out/1', 'former', 4],
    ['out/2', 'former', 6],
    ['out/2', 'in', 9],
  ] as const;
  for (const [name, input, offset] of results) {
    const step = { firstOffset: offset - 1, partitions: 1, checksum: 1 };
    const headers = [sourceHeaderOf(input, offset, 20, { ...writer, log: name }, step)];
    const batches = async function* () {
      yield encodeBatch([{ value: Buffer.from('tea'), headers }]);
    };
    await cursors.observe({ name }, batches()).next();
  }
  const found = cursors.of(group, new Map([['in', { name: 'orders', nextOffset: 10 }]]), 30_000).get('in')!;
  expect([found.cursor, found.restoredResults]).toEqual([5, { 0: 7, 2: 9 }]);
});

it('keeps the results of a grown output apart by their count, also in a second restore', async () => {
  const restore = async (input: string, earlier: Record<string, number>) => {
    const group = { name: 'billing', createdMs: 10_000, ...usual, restoredResults: new Map([['in', earlier]]) };
    const cursors = new RestoredCursors([group]);
    for (const [name, offset, count] of [
      ['out/0', 7],
      ['out/0', 9, 4],
      ['out/1', 3],
    ] as const) {
      const step = { firstOffset: offset - 1, partitions: 1, checksum: 1, ...(count && { count }) };
      const headers = [sourceHeaderOf(input, offset, 20, { ...writer, log: name }, step)];
      const batches = async function* () {
        yield encodeBatch([{ value: Buffer.from('tea'), headers }]);
      };
      await cursors.observe({ name }, batches()).next();
    }
    return cursors.of(group, new Map([['in', { name: 'orders', nextOffset: 10 }]]), 30_000).get('in')!;
  };
  const first = await restore('in', {});
  const shares = [
    { partition: 0, nextOffset: 7n },
    { partition: 1, nextOffset: 0n },
    { partition: 0, count: 4, nextOffset: 9n },
  ];
  expect(reportedResults(first)?.restoredResults).toEqual({ nextOffsets: [9n, 0n], grown: { shares } });
  expect((await restore('former', first.restoredResults!)).restoredResults).toEqual(first.restoredResults);
});
