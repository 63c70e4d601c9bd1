import { once } from 'node:events';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { LogLocator } from '../../src/cluster/log-locator.js';
import { type Commitlog, connect, json, type PartitionedLog, text } from '../../src/index.js';

let cluster: TestCluster;
let client: Commitlog<string>;
let sales: PartitionedLog<string>;
const keys = ['coffee', 'milk', 'tea', 'water', 'wine'];
const patience = { timeout: 120_000 };

async function all<I>(items: AsyncIterable<I>): Promise<I[]> {
  const found: I[] = [];
  for await (const item of items) found.push(item);
  return found;
}

async function valuesOf(records: AsyncIterable<{ readonly value: string }>): Promise<string[]> {
  return (await all(records)).map(({ value }) => value).sort();
}

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2min' });
  sales = await client.partitioned('sales', 3);
  await Promise.all(keys.map((key) => sales.append(key, { key })));
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

test('opens by its name, with its hash and content type', async () => {
  await client.partitioned('typed', 7, { hash: 'murmur2', contentType: 'application/json' });
  const typed = await client.partitioned('typed');
  // The murmur2 of this key is 479,470,107.
  const place = { partition: 479_470_107 % 7, offset: 0 };
  expect(await typed.append('1', { key: 'abc' })).toMatchObject(place);
  expect(await all(typed.read())).toMatchObject([place]);
  await expect(typed.append('tea', { key: 'abc' })).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});

/** A new client of a log, and the lookups that it has begun. Each waits for `released`. */
async function newWriterOf(name: string, released?: Promise<unknown>) {
  const writer = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2min' });
  onTestFinished(() => writer.close());
  const log = await writer.partitioned(name);
  const keyOf = (at: number) =>
    Array.from({ length: 1000 }, (_, key) => `${key}`).find((key) => log.partitionOf(key) === log.partitions[at]);
  const lookups: { log: string; servers: readonly string[]; isForAppend: boolean }[] = [];
  const locate = Reflect.get(LogLocator.prototype, 'locate');
  const spy = vi.spyOn(LogLocator.prototype, 'locate').mockImplementation(async function (
    this: LogLocator,
    wanted,
    term,
  ) {
    if (term === undefined && wanted().log.startsWith(`${name}/`)) lookups.push(wanted());
    await released;
    return await locate.call(this, wanted, term);
  });
  onTestFinished(() => spy.mockRestore());
  return { writer, log, lookups, appendTo: (at: number) => log.append('tea', { key: keyOf(at) }) };
}

test('locates only the first partition that it needs alone, and all others with the second', async () => {
  const filled = await client.partitioned('located', 12);
  await Promise.all(filled.partitions.map((partition) => partition.append('first')));
  const { lookups, appendTo } = await newWriterOf('located');
  // A slow answer makes the client ask again about a log whose servers it knows.
  const located = () => lookups.filter(({ servers }) => servers.length === 0).map(({ log }) => log);
  await appendTo(7);
  expect(located()).toEqual(['located/7']);
  await appendTo(3);
  expect(new Set(located()).size).toBe(12);
  for (let at = 0; at < 12; at += 1) expect(await appendTo(at)).toMatchObject({ partition: at });
  expect(located()).toHaveLength(12);
});

test('has an empty partition placed only by its own first append', async () => {
  await client.partitioned('unplaced', 12);
  const { writer, lookups, appendTo } = await newWriterOf('unplaced');
  await appendTo(0);
  await appendTo(1);
  await vi.waitFor(() => expect(writer.log('unplaced/2').cluster.servers).toHaveLength(1), patience);
  const placed = lookups.filter(({ isForAppend }) => isForAppend).map(({ log }) => log);
  expect(new Set(placed)).toEqual(new Set(['unplaced/0', 'unplaced/1']));
  lookups.length = 0;
  expect(await appendTo(2)).toMatchObject({ partition: 2, offset: 0 });
  // Without known servers, the lookup gets the time that placing takes.
  expect(lookups[0]).toMatchObject({ log: 'unplaced/2', servers: [], isForAppend: true });
});

test('has a limited number of partitions placed at a time, also in a burst', async () => {
  await client.partitioned('burst', 140);
  const release = new AbortController();
  const { log, lookups } = await newWriterOf('burst', once(release.signal, 'abort'));
  const appended = log.appendBatch(Array.from({ length: 3000 }, (_, key) => ({ key: `${key}`, value: 'tea' })));
  await vi.waitFor(() => expect(lookups.length).toBeGreaterThanOrEqual(128), patience);
  const begun = lookups.length;
  release.abort();
  expect(new Set((await appended).map(({ partition }) => partition)).size).toBe(140);
  expect(begun).toBe(128);
});

test('stores text keys as UTF-8, and acknowledges each record with its place', async () => {
  const log = await client.partitioned('texts', 3);
  const texts = ['', 'k', 'k\x7f', 'k\x80', 'thé', '🍵', 'k'.repeat(32), 'k'.repeat(33)];
  const appended = await Promise.all(texts.map((key) => log.append(key, { key })));
  const records = await all(log.read());
  for (const [at, text] of texts.entries()) {
    const { key, offset, term, timeMs, partition } = records.find(({ value }) => value === text)!;
    expect(key).toEqual(Buffer.from(text));
    expect(appended[at]).toStrictEqual({ offset, term, timeMs, partition });
  }
});

test('withCodec changes the type of values, and keeps the order of appends', async () => {
  const texts = await client.partitioned('counts', 2);
  const numbers = texts.withCodec(json<number>());
  const key = 'tea';
  await Promise.all([texts.append('1', { key }), numbers.append(2, { key }), texts.append('3', { key })]);
  expect(await all(numbers.read())).toMatchObject([{ value: 1 }, { value: 2 }, { value: 3 }]);
  expect((await texts.partitionOf(key).get(1)).value).toBe('2');
});

test('withCodec of a deleted log does not disturb the next log with its name', async () => {
  const deleted = await client.partitioned('reused', 2);
  await client.logs.delete('reused');
  const current = await client.partitioned('reused', 3);
  await expect(deleted.withCodec(json()).append(1, { key: 'a' })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  expect(await current.append('1', { key: 'a' })).toMatchObject({ offset: 0 });
});

test('its writes and its table refuse an unknown option', async () => {
  const log = await client.partitioned('delayed', 1);
  const options = { delay: 5, signal: undefined };
  await using table = await client.table('delayed');
  const calls = [
    () => log.append('1', { key: 'a', ...options }),
    () => log.appendBatch([{ key: 'a', value: '2' }], options),
    () => log.delete('a', options),
    () => log.producer().append('3', { key: 'a', ...options }),
    () => log.read(options as never),
    () => table.changes(options),
  ];
  for (const call of calls) await expect(Promise.try<unknown, []>(call)).rejects.toThrow('has no option "delay"');
  expect(await all(log.read())).toEqual([]);
});

test('a read continues at offsets, and at a cursor', async () => {
  const first = await all(sales.read({ limit: 2, cursor: 'export' }));
  const offsets: number[] = [];
  for (const { partition, offset } of first) offsets[partition] = offset + 1;
  const rest = keys.filter((key) => !first.some(({ value }) => value === key));
  expect(rest).toHaveLength(3);
  expect(await valuesOf(sales.read({ offsets }))).toEqual(rest);
  expect(await valuesOf(sales.read({ cursor: 'export' }))).toEqual(rest);
  expect((await all(sales.read().batches())).flatMap(({ records }) => records)).toHaveLength(5);
});

test('a read with a cursor reports trimmed records once, by callback or warning', async () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const log = await client.partitioned('trimmed', 2);
  await Promise.all(['told', 'warned', 'failing'].map((cursor) => all(log.read({ cursor }))));
  for (const value of ['a', 'b', 'c']) await log.partitions[1]!.append(value);
  await client.logs.trim('trimmed/1', { before: 2 });
  const onSkipped = vi.fn<() => void>();
  expect(await valuesOf(log.read({ cursor: 'told', onSkipped }))).toEqual(['c']);
  expect(await valuesOf(log.read({ cursor: 'told', onSkipped }))).toEqual([]);
  expect(onSkipped.mock.calls).toEqual([['trimmed/1', 2]]);
  await all(log.read({ cursor: 'warned' }));
  expect(warn.mock.calls).toMatchObject([
    [expect.stringMatching(/"warned".*skipped 2 records/), { code: 'OFFSET_OUT_OF_RANGE' }],
  ]);
  const failing = log.read({ cursor: 'failing', onSkipped: () => Promise.reject(new Error('incomplete')) });
  await expect(all(failing)).rejects.toMatchObject({ code: 'HANDLER_FAILED', partition: 1, offset: 2 });
});

test('a read ends by close, by its signal, and with the error of a partition', async () => {
  const abort = new AbortController();
  const follow = () => sales.read({ from: 'end', follow: true, signal: abort.signal });
  const reading = follow();
  const [closed, aborted] = [all(reading), all(follow())];
  await reading.close();
  abort.abort();
  await expect(aborted).rejects.toMatchObject({ code: 'ABORTED' });
  expect(await closed).toEqual([]);
  await expect(all(sales.read({ offsets: [0, 99] }))).rejects.toMatchObject({
    code: 'OFFSET_OUT_OF_RANGE',
    partition: 1,
  });
  expect(() => sales.read({ from: { offset: 1 } as never })).toThrow('sales/0 to sales/2');
});

test('is adopted and managed by its name', async () => {
  const { logs } = client;
  await logs.create('chat');
  await logs.delete('chat');
  for (const log of ['chat/0', 'chat/1']) await logs.create(log);
  await expect(client.partitioned('chat')).rejects.toThrow('adopt');
  const { id } = await logs.adopt('chat', { partitions: 2 });
  const changed = { retention: { maxAgeMs: 60_000 } };
  await logs.change('chat', () => changed);
  expect(await logs.describe('chat')).toMatchObject({ id, partitions: 2, logs: [changed, changed] });
  await expect(logs.trim('chat', { before: 0 })).rejects.toThrow('chat/0 to chat/1');
  await logs.delete('chat');
  expect(await all(logs.list({ prefix: 'chat' }))).toEqual([]);
  expect(await logs.undelete('chat')).toMatchObject({ id, state: 'active' });
  await logs.delete('chat/1');
  await expect(client.partitioned('chat')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND', partition: 1 });
  await logs.delete('chat');
  expect(await logs.purge('chat')).toEqual([expect.any(String), id]);
});

test('refuses to use its old count after the log was created again', async () => {
  const old = await client.partitioned('grown', 1);
  await old.append('first', { key: 'tea' });
  const producer = old.partitionOf('tea').producer();
  await producer.append('second', { key: 'tea' });
  await client.logs.delete('grown');
  await client.logs.create('grown', { partitions: 2 });
  const refusal = { code: 'LOG_NOT_FOUND', outcome: 'not-applied' };
  for (const key of keys) await expect(old.append('stale', { key })).rejects.toMatchObject(refusal);
  await expect(all(old.read())).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  const grown = await client.partitioned('grown');
  await Promise.all(keys.map((key) => grown.append(key, { key })));
  await expect(old.append('stale', { key: 'tea' })).rejects.toMatchObject(refusal);
  await expect(producer.append('stale', { key: 'tea' })).rejects.toMatchObject({
    outcome: 'not-applied',
    cause: { code: 'LOG_NOT_FOUND' },
  });
  expect(await valuesOf(grown.read())).toEqual(keys);
});

test('a group pauses, transforms and replays by names', async () => {
  await client.logs.create('bills', { partitions: 2, hash: 'murmur2' });
  const bills = await client.partitioned('bills');
  await using consumer = client.consumer({ group: 'billing', logs: 'sales', maxAttempts: 1 });
  const failures = new Set(['tea']);
  consumer.pause('sales');
  consumer.resume('sales/1');
  void consumer.transform({ to: 'bills', codec: text() }, ({ key, value }) => {
    if (failures.delete(value)) throw new Error('sold out');
    return { key, value };
  });
  await vi.waitUntil(() => consumer.logs.length === 3, patience);
  expect(consumer.logs.filter(({ isPaused }) => !isPaused)).toMatchObject([{ log: 'sales/1' }]);
  consumer.resume('sales');
  await vi.waitUntil(() => consumer.logs.reduce((sum, { cursor }) => sum + cursor, 0) === 5, patience);
  await all(client.groups.replay('billing', { logs: ['sales'] }));
  await expect.poll(() => valuesOf(bills.read()), patience).toEqual(keys);
  for (const key of keys) expect(await valuesOf(bills.partitionOf(key).read())).toContain(key);
});

test('a token for its name is for its partitions', async () => {
  const { logs } = await client.logs.createToken({ logs: ['sales', 'default'], allow: 'consume' });
  expect(logs).toEqual(['sales/*', 'default']);
});

test('its creation fails next to a plain log with the name, and creates nothing', async () => {
  await client.logs.create('plain');
  await expect(client.logs.create('plain', { partitions: 2 })).rejects.toMatchObject({ code: 'LOG_EXISTS' });
  await expect(client.partitioned('plain', 2)).rejects.toMatchObject({ code: 'LOG_EXISTS' });
  expect(await all(client.logs.list({ prefix: 'plain/' }))).toEqual([]);
  // Such logs were stored by earlier releases.
  for (const log of ['plain/0', 'plain/1']) await client.logs.create(log);
  expect((await client.partitioned('plain', 2)).partitions).toHaveLength(2);
  await expect(client.logs.create('plain', { partitions: 2 })).rejects.toThrow('ordinary logs');
});

test('ifMissing creates a missing log, and leaves one of either kind unchanged', async () => {
  const { logs } = client;
  const wanted = { ifMissing: true, retention: { maxAgeMs: 60_000 } };
  expect(await logs.create('tuned', wanted)).toMatchObject({ retention: wanted.retention });
  const changed = await logs.change('tuned', { retention: { maxAgeMs: 120_000 } });
  for (const settings of [wanted, { ...wanted, partitions: 2 }]) {
    expect(await logs.create('tuned', settings)).toMatchObject(changed);
    expect(await logs.create('sales', settings)).toMatchObject({ partitions: 3 });
  }
  await expect(logs.create('sales/7', wanted)).rejects.toMatchObject({ code: 'LOG_EXISTS' });
  await expect(logs.create('tuned', { ifMissing: 'no' as never })).rejects.toThrow('expected true or false');
});

/** Handles of other clients, from before the log grew. The key `a` has moved to partition 1. */
async function staleHandles(name: string) {
  const other = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2min' });
  onTestFinished(() => other.close());
  const stale = await other.partitioned(name, 1);
  await stale.partitionOf('a').appendBatch(['0', '1'].map((value) => ({ key: 'a', value })));
  await client.logs.change(name, { partitions: 2 });
  const current = await client.partitioned(name);
  await current.append('2', { key: 'a' });
  return { stale, current };
}

test('partitionOf learns of a growth from a refusal', async () => {
  const { stale } = await staleHandles('chosen');
  await expect(stale.partitionOf('a').append('3', { key: 'a' })).rejects.toThrow('has grown');
  expect(stale.partitionOf('a').name).toBe('chosen/1');
});

test('a named producer fences its predecessor in partitions that its handle did not know', async () => {
  const { stale, current } = await staleHandles('standby');
  const active = current.producer({ name: 'shop' });
  await active.open();
  await stale.producer({ name: 'shop' }).open();
  await expect(active.append('3', { key: 'a' })).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
});

test('a read of the last records returns a moved key in order', async () => {
  const { stale } = await staleHandles('recent');
  const read = await all(stale.read({ from: { last: 2 }, follow: true, limit: 3 }));
  expect(read.map(({ value }) => value)).toEqual(['0', '1', '2']);
});
