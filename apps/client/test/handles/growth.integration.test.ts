import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { ApiError, partitionOf } from '@commitlog/api/client';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { Sender } from '../../src/append/sender.js';
import { type Commitlog, connect, type LogRecord, text } from '../../src/index.js';
import { PartitionWatch } from '../../src/logs/partition-watch.js';

let cluster: TestCluster;
let admin: Commitlog<string>;
const keys = Array.from({ length: 48 }, (_, at) => `k${at}`);
const patience = { timeout: 60_000 };
const homeOf = (key: string, count: number) => partitionOf(key, { count, hash: 'crc32' });
const [staying, moving] = [0, 1].map((home) => keys.find((key) => homeOf(key, 2) === home)!) as [string, string];

function open(settings = {}) {
  return connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '1min', ...settings });
}

async function newClient(settings = {}) {
  const client = await open(settings);
  onTestFinished(() => client.close());
  return client;
}

async function all<I>(items: AsyncIterable<I>): Promise<I[]> {
  const found: I[] = [];
  for await (const item of items) found.push(item);
  return found;
}

function valuesByKey(records: readonly LogRecord<string>[]) {
  const byKey = new Map(keys.map((key) => [key, [] as number[]]));
  for (const { key, value } of records) byKey.get(String(key))!.push(Number(value));
  return [...byKey.values()];
}

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3 });
  admin = await open();
});
afterAll(async () => {
  await admin.close();
  await cluster.stop();
});

test.each(['append', 'appendBatch', 'producer'])('%s keeps each key in order while the log grows', async (way) => {
  const log = await (await newClient()).partitioned(way, 2);
  const stale = await (await newClient()).partitioned(way);
  const reader = await newClient();
  const followed: LogRecord<string>[] = [];
  const reading = (await reader.partitioned(way)).read({ follow: true });
  const following = (async () => {
    for await (const record of reading) followed.push(record);
  })();
  const producer = log.producer({ name: 'shop' });
  const write = (value: string) =>
    way === 'appendBatch'
      ? log.appendBatch(keys.map((key) => ({ key, value })))
      : Promise.all(keys.map((key) => (way === 'append' ? log : producer).append(value, { key })));

  const rounds = [write('0')];
  await rounds[0];
  for (const partitions of [4, 20]) {
    const growing = admin.logs.change(way, { partitions });
    // Several rounds are in flight, until one has reached a new partition.
    do rounds.push(write(String(rounds.length)));
    while (!(await rounds.at(-4))?.some(({ partition }) => partition >= partitions / 2));
    await growing;
  }
  const places = await Promise.all(rounds);
  await producer.close();

  const expected = keys.map(() => [...rounds.keys()]);
  const read = await all(stale.read());
  expect(valuesByKey(read)).toEqual(expected);
  const acknowledged = read.map(({ key, value }) => places[Number(value)]![keys.indexOf(String(key))]);
  expect(acknowledged).toEqual(
    read.map(({ partition, offset, term, timeMs }) => ({ partition, offset, term, timeMs })),
  );
  const handled: LogRecord<string>[] = [];
  const consumer = reader.consumer({ group: way, logs: way });
  const running = consumer.run((record) => void handled.push(record));
  await vi.waitFor(() => expect([followed.length, handled.length]).toEqual([read.length, read.length]), patience);
  await Promise.all([reading.close(), following, consumer.close(), running]);
  expect(valuesByKey(followed)).toEqual(expected);
  expect(valuesByKey(handled)).toEqual(expected);
});

/** Resolves when the former partitions refuse the keys that have moved. */
async function grow(name: string, partitions: number) {
  await admin.logs.change(name, { partitions, unordered: true });
  await all((await admin.partitioned(name)).read());
}

test('transform writes each result once and in order while its input and output grow', async () => {
  const input = await admin.partitioned('raw', 1);
  const output = await admin.partitioned('refined', 2);
  const consumer = (await newClient()).consumer({ group: 'refining', logs: 'raw', maxAttempts: 1 });
  let isBroken = true;
  const running = consumer.transform({ to: 'refined', codec: text() }, ({ key, value }) => {
    if (value === '3' && isBroken) throw new Error('not yet');
    return { key, value };
  });
  const results = (length: number) =>
    vi.waitFor(async () => expect(await all(output.read())).toHaveLength(length), patience);
  await input.append('3', { key: moving });
  for (const round of [0, 1, 2]) {
    await Promise.all([grow('raw', 2 ** round), grow('refined', 2 * 2 ** round)]);
    await input.appendBatch(keys.map((key) => ({ key, value: String(round) })));
    await results((round + 1) * keys.length);
  }
  // The key of this dead letter has left its partition.
  isBroken = false;
  await all(admin.groups.replay('refining', { toSource: true }));
  await results(3 * keys.length + 1);
  await Promise.all([consumer.close(), running]);
  expect(valuesByKey(await all(output.read()))).toEqual(keys.map((key) => (key === moving ? [0, 1, 2, 3] : [0, 1, 2])));
});

test('repeats an append to a new partition that an earlier log with this name also had', async () => {
  const client = await newClient();
  const log = client.log('replaced');
  await admin.logs.create('replaced', { partitions: 1 });
  await grow('replaced', 2);
  await log.append('earlier', { key: moving });
  await admin.logs.delete('replaced');
  await expect(log.append('refused', { key: staying })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  await admin.logs.create('replaced', { partitions: 1 });
  await log.append('first', { key: moving });
  await grow('replaced', 2);
  await vi.waitUntil(async () => (await client.partitioned('replaced')).partitions.length === 2, patience);

  const answered = vi.spyOn(Sender.prototype, 'answered').mockImplementationOnce(function (this: Sender) {
    this.broke(new ApiError('UNAVAILABLE', 'the connection broke'));
  });
  onTestFinished(() => answered.mockRestore());
  await expect(log.append('second', { key: moving })).resolves.toMatchObject({ partition: 1, offset: 0 });
});

test('appends again after a log with fewer partitions has taken the name', async () => {
  const log = (await newClient({ deadline: '1s' })).log('shrunk');
  const append = () => vi.waitFor(() => log.append('tea', { key: staying }), patience);
  await admin.logs.create('shrunk', { partitions: 1 });
  await grow('shrunk', 2);
  await append();
  await admin.logs.delete('shrunk');
  await admin.logs.create('shrunk', { partitions: 1 });
  await append();
  expect(await all(admin.log('shrunk').read())).not.toEqual([]);
});

test('close waits for a record that needs a new partition', async () => {
  const client = await newClient();
  const log = await client.partitioned('closing', 1);
  await grow('closing', 2);
  const appended = log.append('tea', { key: moving });
  await client.close();
  expect(await appended).toMatchObject({ partition: 1, offset: 0 });
});

test('refuses only the moved key if the program chooses the partition or the offset', async () => {
  const log = await (await newClient()).partitioned('chosen', 1);
  await log.append('tea', { key: moving });
  await grow('chosen', 2);
  const refusal = { code: 'LOG_NOT_FOUND', outcome: 'not-applied' };
  await expect(log.append('milk', { key: moving, expectedOffset: 1 })).rejects.toMatchObject(refusal);
  const [moved, stayed] = [moving, staying].map((key) => admin.log('chosen/0').append('wine', { key }));
  await expect(moved).rejects.toMatchObject({ ...refusal, message: expect.stringContaining('grown to 2') });
  expect(await stayed).toMatchObject({ offset: 1 });
});

test('a read that could not count the partitions at its start follows a growth at its end', async () => {
  const log = await (await newClient()).partitioned('slow-read', 1);
  await log.append('before the read', { key: moving });
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(PartitionWatch.prototype, 'tryRefresh').mockResolvedValueOnce(false);
  const refresh = Reflect.get(PartitionWatch.prototype, 'refresh');
  vi.spyOn(PartitionWatch.prototype, 'refresh').mockImplementationOnce(async function (this: PartitionWatch, how) {
    await log.append('before the growth', { key: moving });
    await admin.logs.change('slow-read', { partitions: 2 });
    await log.append('after the growth', { key: moving });
    await refresh.call(this, how);
  });
  const values = (await all(log.read())).map(({ value }) => value);
  expect(values).toEqual(['before the read', 'before the growth', 'after the growth']);
});

test('a read that could not ask for the fences at its start asks again before it gives up', async () => {
  const log = await (await newClient()).partitioned('slow-fences', 1);
  await log.append('before the growth', { key: moving });
  await grow('slow-fences', 2);
  await log.append('after the growth', { key: moving });
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(PartitionWatch.prototype, 'tryRefresh').mockImplementationOnce(async function (this: PartitionWatch) {
    // The handle has last heard of the log in the middle of its growth.
    await this.refresh();
    this.current = { ...this.current, generationEnds: [[], []] };
    return false;
  });
  const values = (await all(log.read())).map(({ value }) => value);
  expect(values).toEqual(['before the growth', 'after the growth']);
});

test('a read with a cursor or with offsets continues in the new partitions', async () => {
  const log = await (await newClient()).partitioned('resumed', 1);
  await log.append('0', { key: moving });
  await all(log.read({ cursor: 'resumed' }));
  await log.append('1', { key: moving });
  await grow('resumed', 2);
  await (await admin.partitioned('resumed', 1)).append('2', { key: moving });
  for (const options of [{ cursor: 'resumed' }, { offsets: [1], from: 'end' as const }]) {
    expect(await all(log.read(options))).toMatchObject([{ value: '1' }, { value: '2', partition: 1 }]);
  }
});

test.each([4, 3])('a table follows a growth from 2 to %i partitions, also with deletions', async (count) => {
  const name = `table-${count}`;
  const log = await admin.partitioned(name, 2);
  await log.appendBatch(keys.map((key) => ({ key, value: 'old' })));
  const running = await (await newClient()).table(name);
  await grow(name, count);
  await Promise.all(keys.slice(0, 16).map((key) => running.set(key, 'new')));
  await Promise.all(keys.slice(32).map((key) => log.delete(key)));

  const expected = new Map(keys.slice(0, 32).map((key, at) => [key, at < 16 ? 'new' : 'old']));
  await vi.waitFor(() => expect(new Map(running)).toEqual(expected), patience);
  expect(new Map(await (await newClient()).table(name))).toEqual(expected);
});

test('no lookup or table returns the value that a trimmed record has replaced', async () => {
  const client = await newClient();
  const log = await client.partitioned('trimmed', 1);
  const resting = keys.find((key) => key !== moving && homeOf(key, 2) === 1)!;
  await log.appendBatch([staying, moving, resting].map((key) => ({ key, value: 'old' })));
  await grow('trimmed', 2);
  const running = await client.table('trimmed');
  const expectValues = async (expected: Record<string, string>): Promise<void> => {
    for (const key of [staying, moving, resting])
      expect((await client.lookup('trimmed', key))?.value).toBe(expected[key]);
    await using loaded = await client.table('trimmed');
    expect(Object.fromEntries(loaded)).toEqual(expected);
    await expect.poll(() => Object.fromEntries(running), patience).toEqual(expected);
  };
  await running.set(moving, 'new');
  await expectValues({ [staying]: 'old', [moving]: 'new', [resting]: 'old' });
  await admin.logs.trim('trimmed/1', { before: 1 });
  await expectValues({ [staying]: 'old' });
  await running.set(moving, 'newest');
  await expectValues({ [staying]: 'old', [moving]: 'newest' });
});

test('a lookup finds the last value from any partitioner, and no deleted one', async () => {
  const log = await admin.partitioned('mixed', 1);
  const find = async (key: string) => (await admin.lookup('mixed', key))?.value;
  await log.appendBatch([staying, moving].map((key) => ({ key, value: 'home' })));
  await grow('mixed', 2);
  await log.delete(moving);
  expect(await find(moving)).toBeUndefined();
  await admin.log('mixed/1').append('stray', { key: staying });
  expect(await find(staying)).toBe('stray');
  await admin.log('mixed/1').delete(staying);
  expect(await find(staying)).toBeUndefined();
});

test('a producer limits the memory of all partitions together, and stops at its first failure', async () => {
  const producer = (await (await newClient({ pendingBytesMax: 2 ** 21 })).partitioned('limited', 4)).producer();
  const value = 'x'.repeat(100_000);
  for (const key of keys) {
    await producer.ready;
    expect(producer.pendingBytes).toBeLessThan(2 ** 21);
    void producer.append(value, { key });
  }
  await producer.flush();
  expect(producer.pendingBytes).toBe(0);
  await expect(producer.append('tea', { key: 7 as never })).rejects.toThrow('key: expected');
  await expect(producer.append('tea', { key: 'a' })).rejects.toMatchObject({ code: 'PRODUCER_FAILED' });
  await expect(producer.close()).rejects.toThrow('key: expected');
});

test('appendBatch says whether a part of it may be appended', async () => {
  const log = await admin.partitioned('parts', 2, { contentType: 'application/json' });
  const valid = { key: staying, value: '1' };
  await expect(log.appendBatch([valid, { key: 7 as never, value: '2' }])).rejects.toThrow('records[1]: key');
  await expect(log.appendBatch([{ key: moving, value: 'tea' }])).rejects.toMatchObject({ outcome: 'not-applied' });
  await expect(log.appendBatch([valid, { key: moving, value: 'tea' }])).rejects.toMatchObject({ outcome: 'unknown' });
  expect(await all(log.read())).toMatchObject([{ value: '1' }]);
});

test('explains each change that is refused, and makes no part of it', async () => {
  const { logs } = admin;
  await logs.create('plain');
  await logs.create('kept', { partitions: 2, compact: true });
  await logs.create('wide', { partitions: 2 });
  expect(await logs.change('wide', { partitions: 4, replicas: 1 })).toMatchObject({ earlierPartitions: [2] });
  await expect(logs.change('plain', { partitions: 2 })).rejects.toThrow('log create NEW --partitions 2');
  await expect(logs.change('kept', { partitions: 4 })).rejects.toThrow('NEW --compact --partitions 4');
  await expect(logs.change('wide', { compact: true })).rejects.toThrow('NEW --compact --partitions 4');
  await expect(logs.change('wide', { partitions: 2 })).rejects.toThrow('cannot have fewer');
  await expect(logs.change('wide', { partitions: 6, replicas: 3 })).rejects.toThrow('--unordered');
  await expect(logs.change('wide/1', { partitions: 8 })).rejects.toThrow('change "wide" instead');
  expect(await logs.describe('wide')).toMatchObject({ partitions: 4, replicas: 1 });
});
