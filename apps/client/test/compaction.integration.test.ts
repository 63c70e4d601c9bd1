import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { ConnectedWorld } from '../src/group/connected-world.js';
import {
  type Commitlog,
  type CommitlogError,
  connect,
  json,
  type LogHandle,
  type Output,
  type ReadOptions,
  text,
} from '../src/index.js';

let cluster: TestCluster;
let client: Commitlog<unknown>;
const open = () => connect({ servers: cluster.addresses, insecure: true, codec: json(), deadline: '2min' });
const patiently = { timeout: 120_000 };

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  client = await open();
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

async function recordsOf(log: string, options?: ReadOptions): Promise<string[]> {
  const found: string[] = [];
  for await (const { offset, key, value, isTombstone } of client.log(log).read(options)) {
    found.push(`${offset} ${key}${isTombstone ? '' : `=${value}`}`);
  }
  return found;
}

/** A compacted log that has the offsets 1, 4 and 5. */
async function withGaps(name: string): Promise<LogHandle<unknown>> {
  await client.logs.create(name, { compact: true, contentType: 'application/json' });
  const log = client.log(name);
  await log.appendBatch(['a', 'b', 'a', 'c', 'a'].map((key, value) => ({ key, value })));
  await log.delete('c');
  expect(await client.logs.compact(name)).toMatchObject([{ log: name, run: { recordsBefore: 6, recordsAfter: 3 } }]);
  return log;
}

test('reads continue across gaps, and their limits count records', async () => {
  const log = await withGaps('gaps');
  expect(await recordsOf('gaps')).toEqual(['1 b=1', '4 a=4', '5 c']);
  expect(await recordsOf('gaps', { from: { offset: 0 }, limit: 2 })).toEqual(['1 b=1', '4 a=4']);
  expect(await recordsOf('gaps', { from: { last: 3 }, limit: 1 })).toEqual(['1 b=1']);
  expect(await recordsOf('gaps', { cursor: 'export', limit: 2 })).toEqual(['1 b=1', '4 a=4']);
  expect((await log.get(4)).value).toBe(4);
  const picky = log.withCodec({ ...json(), decode: () => JSON.parse('') });
  for (const each of [log, picky])
    await expect(each.get(2)).rejects.toMatchObject({ code: 'RECORD_COMPACTED', offset: 2 });
  await expect(picky.get(4)).rejects.toMatchObject({ code: 'DAMAGED' });
  expect((await client.logs.describe('gaps')).compactionStatus).toMatchObject({ last: { tombstones: 1 } });
});

test('transform passes tombstones on, and finds its last result after compaction', async () => {
  const log = await withGaps('source');
  await client.logs.create('copy', { compact: true });
  const copyUntil = async (last: string): Promise<void> => {
    const group = client.consumer({ group: 'copier', logs: 'source' });
    void group.transform({ to: 'copy', codec: json() }, (record) => record);
    await expect.poll(async () => (await recordsOf('copy')).at(-1), patiently).toBe(last);
    await group.close();
  };
  await copyUntil('2 c');
  await client.log('copy').append(7, { key: 'c' });
  await client.logs.compact('copy');
  await log.appendBatch([{ key: 'b', tombstone: true }]);
  const get = vi.spyOn(ConnectedWorld.prototype, 'get');
  onTestFinished(() => get.mockRestore());
  await copyUntil('4 b');
  await expect(get.mock.results[0]!.value).resolves.toMatchObject({
    offset: 2,
    headers: [{ key: 'commitlog-source' }],
  });
  expect(await recordsOf('copy')).toEqual(['0 b=1', '1 a=4', '3 c=7', '4 b']);
});

test('a table and a transform continue while their logs become compacted', async () => {
  await Promise.all(['later', 'later-copy'].map((name) => client.logs.create(name)));
  const log = client.log('later');
  const table = await client.table('later-copy', { codec: text() });
  const group = client.consumer({ group: 'later', logs: 'later' });
  onTestFinished(() => group.close());
  void group.transform({ to: 'later-copy', codec: text() }, ({ key, value }) => ({ key, value: `${value}` }));
  // This result looks like a stub.
  await log.append('');
  await expect.poll(() => group.logs[0]?.cursor, patiently).toBe(1);
  await log.appendBatch([1, 2].map((value) => ({ key: 'a', value })));
  await expect.poll(() => table.get('a'), patiently).toBe('2');
  for (const name of ['later', 'later-copy']) {
    await expect(client.logs.change(name, { compact: { minAgeMs: 0 } })).rejects.toThrow('is not compacted');
    await client.logs.change(name, { compact: true });
    expect(await client.logs.compact(name)).toMatchObject([{ run: { recordsBefore: 3, recordsAfter: 2 } }]);
  }
  await expect(log.append(3)).rejects.toThrow('only records with a key');
  await log.append(3, { key: 'a' });
  await expect.poll(() => table.get('a'), patiently).toBe('3');
});

test('each result of the type Output has a value', () => {
  const valuesOf = (output: Output<string>) => [output ?? []].flat().map(({ value }) => value);
  expect(valuesOf({ value: 'a' }) satisfies string[]).toEqual(['a']);
});

test('a group writes no dead letter into a compacted log', async () => {
  await client.logs.create('letters', { compact: true });
  await client.log('default').append(1, { key: 'a' });
  const errors: CommitlogError[] = [];
  const settings = { group: 'failing', logs: 'default', deadLetterLog: 'letters', maxAttempts: 1 };
  const group = client.consumer({ ...settings, on: { error: (error) => errors.push(error) } });
  onTestFinished(() => group.close());
  void group.run(() => JSON.parse(''));
  await expect.poll(() => errors.map(({ message }) => message).join(), patiently).toContain('"letters" is compacted');
  expect(await recordsOf('letters')).toEqual([]);
});

test('a replay overwrites the keys of a compacted log only on request, and says so', async () => {
  await client.logs.create('erased', { compact: true });
  const log = client.log('erased');
  await log.append(1, { key: 'ada' });
  const group = client.consumer({ group: 'mailer', logs: 'erased', maxAttempts: 1 });
  void group.run(() => JSON.parse(''));
  await expect.poll(() => group.logs[0]?.cursor, patiently).toBe(1);
  await group.close();
  await log.delete('ada');
  // A read with a cursor takes no replays.
  expect(await recordsOf('erased', { cursor: 'mailer' })).toEqual(['1 ada']);
  const warningsOf = async (toSource: boolean): Promise<string[]> => {
    const warnings: string[] = [];
    for await (const step of client.groups.replay('mailer', { toSource })) warnings.push(...step.warnings);
    return warnings;
  };
  expect(await warningsOf(false)).toEqual([expect.stringContaining('stay pending')]);
  expect(await recordsOf('erased')).toEqual(['0 ada=1', '1 ada']);
  expect(await warningsOf(true)).toEqual([expect.stringContaining('replace newer values')]);
  expect(await recordsOf('erased')).toEqual(['0 ada=1', '1 ada', '2 ada=1']);
});

test('a table writes to the partition of a key, and follows a new log with its name', async () => {
  const people = await client.partitioned('people', 3, { compact: true, hash: 'murmur2' });
  await people.append(1, { key: 'ada' });
  const table = await client.table('people');
  onTestFinished(() => table.close());
  const keys = ['bob', 'cy', 'di', 'ed'];
  await Promise.all(keys.map((key) => table.set(key, key)));
  await people.delete('ada');
  for await (const { key, partition } of people.read())
    expect(people.partitionOf(key!).name).toBe(`people/${partition}`);
  await expect.poll(() => [...table.keys()].sort(), patiently).toEqual(keys);
  expect((await client.logs.compact('people')).map(({ log }) => log)).toEqual(['people/0', 'people/1', 'people/2']);

  await client.logs.delete('people');
  await expect.poll(() => table.problem?.code, patiently).toBe('LOG_NOT_FOUND');
  await expect(table.set('flo', 0)).rejects.toMatchObject({ code: 'LOG_NOT_FOUND', outcome: 'not-applied' });
  await client.logs.create('people', { compact: true });
  await expect.poll(() => table.size, patiently).toBe(0);
  // The table has appends and reads of its own.
  await client.log('people').close();
  await table.set('flo', 1);
  expect([...table]).toEqual([['flo', 1]]);
});

test('a table of a log without compaction works, and ends with its client', async () => {
  const own = await open();
  onTestFinished(() => own.close());
  const table = await own.table('default');
  await table.set('x', 1);
  await table.set('y', 2);
  await table.delete('x');
  expect([table.get('x'), table.get('y')]).toEqual([undefined, 2]);
  const next = table.changes().next();
  await own.close();
  expect((await next).done).toBe(true);
  expect(() => table.size).toThrow('the client was closed');
});

test('a log with a retention limit becomes compacted only with a decision about that limit', async () => {
  const { logs } = client;
  await logs.create('limited', { retention: { maxAge: '7d' } });
  await expect(logs.change('limited', { compact: true })).rejects.toThrow('retention: {}');
  await expect(logs.change('limited', { compact: true, retention: { maxBytes: 1e9 } })).rejects.toThrow('maxAge');
  expect((await logs.describe('limited')).compaction).toBeUndefined();
  const { compaction, retention } = await logs.change('limited', { compact: true, retention: {} });
  expect({ compaction, retention }).toEqual({ compaction: {}, retention: {} });
});

test('a change keeps the retention limit that it does not name', async () => {
  const { logs } = client;
  await logs.create('lawful', { retention: { maxAgeMs: 9e6 } });
  const changed = async (change: Parameters<typeof logs.change>[1]) => (await logs.change('lawful', change)).retention;
  expect(await changed({ retention: { maxBytes: 1e9 } })).toEqual({ maxAgeMs: 9e6, maxBytes: 1e9 });
  expect(await changed({ retention: { maxAge: '1h' } })).toEqual({ maxAgeMs: 3_600_000, maxBytes: 1e9 });
  expect(await changed(({ retention: { maxBytes } }) => ({ retention: { maxBytes: maxBytes! } }))).toEqual({
    maxBytes: 1e9,
  });
  expect(await changed({ retention: {} })).toEqual({});
});

test('the ages of a log can be changed, but not whether it is compacted', async () => {
  const { logs } = client;
  expect((await logs.create('aged', { compact: { minAge: '1h' } })).compaction).toEqual({ minAgeMs: 3_600_000 });
  const both = { minAgeMs: 3_600_000, tombstoneMs: 0 };
  expect((await logs.change('aged', { compact: { tombstoneMs: 0 } })).compaction).toEqual(both);
  expect((await logs.change('aged', { compact: true })).compaction).toEqual(both);
  await expect(logs.change('aged', { compact: false })).rejects.toThrow('cannot be turned off');
  await expect(logs.create('aged', { compact: false })).rejects.toMatchObject({ code: 'LOG_EXISTS' });
  expect(await logs.compact('aged')).toEqual([{ log: 'aged' }]);
});

test.each<[string, string, () => Promise<unknown>]>([
  ['INVALID_ARGUMENT', 'compact: expected true', () => client.logs.create('x', { compact: 'yes' as never })],
  ['INVALID_ARGUMENT', 'no option "minage"', () => client.logs.create('x', { compact: { minage: '1h' } as never })],
  ['INVALID_ARGUMENT', 'from 0 up', () => client.logs.create('x', { compact: { tombstoneMs: -1 } })],
  ['INVALID_ARGUMENT', 'is not compacted', () => client.logs.compact('default')],
  ['INVALID_ARGUMENT', 'the key to delete', () => client.log('default').delete(undefined as never)],
  [
    'INVALID_ARGUMENT',
    'a value, too',
    () => client.log('default').appendBatch([{ key: 'a', value: 1, tombstone: true }]),
  ],
  ['INVALID_ARGUMENT', 'maxBytes: expected', () => client.table('default', { maxBytes: '1GB' as never })],
  ['LOG_NOT_FOUND', 'there is no log', () => client.table('missing')],
  ['ABORTED', 'aborted', () => client.table('default', { signal: AbortSignal.abort() })],
  ['ABORTED', 'aborted', () => client.logs.compact('default', { signal: AbortSignal.abort() })],
])('refuses a wrong call with %s: %s', async (code, message, call) => {
  await expect(call()).rejects.toMatchObject({ code, message: expect.stringContaining(message) });
});

test.each([true, false])('a trimmed key leaves a table without a new record: compact %s', async (compact) => {
  const name = `trimmed-${compact}`;
  await client.logs.create(name, { compact });
  const table = await client.table(name);
  for (const key of 'ab') await table.set(key, 1);
  await client.logs.trim(name, { before: 1 });
  await expect.poll(() => [...table.keys()], patiently).toEqual(['b']);
  await table.close();
});

test('compacts many partitions without a warning of the process', async () => {
  await client.logs.create('wide', { compact: true, partitions: 32 });
  await Promise.all(Array.from({ length: 32 }, (_, at) => client.log(`wide/${at}`).append(1, { key: 'k' })));
  const warn = vi.spyOn(process, 'emitWarning');
  onTestFinished(() => warn.mockRestore());
  expect(await client.logs.compact('wide')).toHaveLength(32);
  expect(warn).not.toHaveBeenCalled();
});
