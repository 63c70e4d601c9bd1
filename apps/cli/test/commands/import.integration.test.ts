import { mkdir, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { logV1 } from '@commitlog/api';
import { expect, it, vi } from 'vitest';
import { OlderLog } from '../../src/older-log/older-log.js';
import { lastLine, scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const { environment } = oneNode();

/** Writes a segment as the older service does: each record behind its length. */
async function writeSegment(dir: string, baseOffset: number, values: readonly string[]): Promise<string> {
  const path = join(dir, `${baseOffset}.store`);
  const records = values.map((value, at) => {
    const record = { value: Buffer.from(value), offset: BigInt(baseOffset + at), term: 0n, type: 0 };
    const bytes = logV1.Record.encode(record).finish();
    const length = Buffer.alloc(8);
    length.writeBigUInt64BE(BigInt(bytes.length));
    return Buffer.concat([length, bytes]);
  });
  await writeFile(path, Buffer.concat(records));
  return path;
}

/** A data directory of the older service with 5 records in two segments. */
async function olderDirectory(): Promise<string> {
  const { dir } = await scratch();
  await mkdir(join(dir, 'log'));
  await writeSegment(join(dir, 'log'), 0, ['tea', 'milk', 'sugar']);
  await writeSegment(join(dir, 'log'), 3, ['tea', '']);
  await writeSegment(join(dir, 'log'), 5, []);
  return dir;
}

/** Values and offsets in the older service of the records that an import has appended. */
async function imported(name: string): Promise<string[]> {
  const { out } = await typed(['consume', '--output', 'ndjson'], { environment });
  const records = out
    .trimEnd()
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as { value: string });
  return records.flatMap((record) => {
    const text = JSON.stringify(record);
    const offset = new RegExp(`"${name}-offset"[^0-9]*([0-9]+)`).exec(text)?.[1];
    return offset === undefined ? [] : [`${offset} ${record.value}`];
  });
}

it('appends all records in order, and none twice when it runs again', async () => {
  const dir = await olderDirectory();
  const first = await typed(['import', dir, '--json'], { environment });
  expect(first).toMatchObject({ status: 0, err: '' });
  expect(lastLine(first.out)).toEqual({ records: 5, appended: 5, found: 0, firstOffset: 0, lastOffset: 4 });
  const again = await typed(['import', dir, '--json'], { environment });
  expect(lastLine(again.out)).toMatchObject({ appended: 0, found: 5 });
  expect(await imported('import')).toEqual(['0 tea', '1 milk', '2 sugar', '3 tea', '4 ']);
});

/**
 * Runs a command, and sends a signal when a pass over the source reaches an offset. The first pass
 * checks the records, the second compares them with the log, and the third appends them.
 *
 * @returns also the number of records that the command has read after the signal
 */
async function interruptedAt(args: readonly string[], at: { readonly pass: number; readonly offset: number }) {
  const stop = new AbortController();
  let readAfter = 0;
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object below
  const { records } = OlderLog.prototype;
  const spy = vi.spyOn(OlderLog.prototype, 'records').mockImplementation(async function* (this: OlderLog, ...rest) {
    const pass = spy.mock.calls.length;
    for await (const record of records.apply(this, rest)) {
      if (stop.signal.aborted) readAfter += 1;
      if (pass === at.pass && record.offset === at.offset) stop.abort();
      yield record;
    }
  });
  const result = await typed(args, { environment, interruption: stop.signal }).finally(() => spy.mockRestore());
  return { ...result, readAfter };
}

it('continues an import that was interrupted', async () => {
  const args = ['import', await olderDirectory(), '--name', 'resumed'];
  expect((await typed([...args, '--before', '4'], { environment })).status).toBe(0);
  const stopped = await interruptedAt(args, { pass: 3, offset: 4 });
  expect(stopped).toMatchObject({ status: 130, out: expect.stringContaining('interrupted after 4 of 5 records') });
  expect((await typed(args, { environment })).status).toBe(0);
  expect(await imported('resumed')).toEqual(['0 tea', '1 milk', '2 sugar', '3 tea', '4 ']);
});

it.each([
  ['compares', 2],
  ['skips', 3],
])('ends at a signal while it %s the records that are in the log', async (name, pass) => {
  const args = ['import', await olderDirectory(), '--name', name];
  await typed([...args, '--before', '4'], { environment });
  const stopped = await interruptedAt(args, { pass, offset: 0 });
  expect(stopped).toMatchObject({ status: 130, err: 'commitlog: interrupted\n', readAfter: 0 });
});

it('refuses to continue the import of another directory', async () => {
  const args = ['--name', 'mixed'];
  await typed(['import', await olderDirectory(), ...args], { environment });
  const other = (await scratch()).dir;
  await writeSegment(other, 0, ['coffee']);
  const { status, err } = await typed(['import', other, ...args], { environment });
  expect([status, err]).toEqual([2, expect.stringContaining('does not match')]);
});

it.each([
  [
    'a last record that is cut off',
    (log: string) => truncate(join(log, '3.store'), 12),
    /3\.store, byte 0: expected a record of .* only the records before this one, add --before 3/,
  ],
  ['a missing file', (log: string) => writeSegment(log, 9, ['late']), /records 5 to 8 are missing/],
  [
    'a foreign file',
    (log: string) => writeFile(join(log, '5.store'), 'shopping list: tea, milk'),
    /5\.store, byte 0: expected the length of a record/,
  ],
  [
    'a file with a foreign name',
    (log: string) => writeFile(join(log, 'book.store'), ''),
    /expected a file name such as 0\.store/,
  ],
])('appends nothing from a directory with %s', async (_, damage, message) => {
  const dir = await olderDirectory();
  await damage(join(dir, 'log'));
  const { status, err } = await typed(['import', dir, '--name', 'damaged'], { environment });
  expect([status, err]).toEqual([2, expect.stringMatching(message)]);
  expect(await imported('damaged')).toEqual([]);
});

it('reports records that the older service had not written when it was killed', async () => {
  const dir = await olderDirectory();
  const index = Buffer.alloc(1024);
  for (let at = 1; at < 4; at += 1) index.writeUInt32BE(at, at * 12);
  await writeFile(join(dir, 'log/3.index'), index);
  const { status, err } = await typed(['import', dir], { environment });
  expect([status, err]).toEqual([2, expect.stringContaining('the index names records from offset 5 on')]);
});

it("explains a directory that is not the older service's", async () => {
  const { dir } = await scratch();
  const { status, err } = await typed(['import', dir], { environment });
  expect([status, err]).toEqual([2, expect.stringContaining('name the data directory of the older service')]);
  await mkdir(join(dir, 'raft/log'), { recursive: true });
  await writeFile(join(dir, 'raft/stable'), '');
  const raft = await typed(['import', join(dir, 'raft/log')], { environment });
  expect(raft.err).toContain(`this is the log of Raft, whose entries are not the service's records: import ${dir}`);
});

it('needs one partition of a partitioned log, because the records have no keys', async () => {
  const dir = await olderDirectory();
  await typed(['log', 'create', 'visits', '--partitions', '2'], { environment });
  expect((await typed(['import', dir, '--log', 'visits'], { environment })).err).toContain('"visits/0" to "visits/1"');
  expect(await typed(['import', dir, '--log', 'visits/1'], { environment })).toMatchObject({ status: 0 });
});
