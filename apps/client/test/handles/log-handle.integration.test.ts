import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { partitionOf } from '@commitlog/api/client';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type Commitlog, connect, json, type LogHandle, text } from '../../src/index.js';
import { LogsClient } from '../../src/logs/logs-client.js';

let cluster: TestCluster;
let client: Commitlog<string>;
let logs = 0;
const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
const mixed = keys.map((key) => ({ key, value: key }));
const open = () => connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2min' });

async function all<I>(items: AsyncIterable<I>): Promise<I[]> {
  const found: I[] = [];
  for await (const item of items) found.push(item);
  return found;
}

async function newLog(partitions: number | undefined, compact = false): Promise<LogHandle<string>> {
  const { name } = await client.logs.create(`log-${logs++}`, { compact, ...(partitions && { partitions }) });
  return client.log(name);
}

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  client = await open();
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

describe.each([undefined, 1, 3])('with %s partitions', (count) => {
  test.each(['handle', 'producer'])('a %s keeps each key in order from its first append', async (kind) => {
    const log = await newLog(count);
    const writer = kind === 'handle' ? log : log.producer();
    const appends = [writer.append('0', { key: 'a', headers: { by: 'ada' }, producerTimeMs: 7 })];
    // Appends in every turn, so that some come before, during and after the lookup.
    while (!(await Promise.race([appends[0]!, new Promise((resolve) => setImmediate(resolve))]))) {
      appends.push(writer.append(`${appends.length}`, { key: keys[appends.length % 7] }));
    }
    const places = await Promise.all(appends);
    const records = await all(log.read());
    expect(records.toSorted((one, other) => Number(one.value) - Number(other.value))).toMatchObject(places);
    for (const key of keys) {
      const values = records.filter((record) => record.key?.toString() === key).map(({ value }) => Number(value));
      expect(values).toEqual(values.toSorted((one, other) => one - other));
    }
    const first = await log.get(places[0]!);
    const partition = count && partitionOf('a', { count, hash: 'crc32' });
    expect([first.partition, first.producerTimeMs, first.header('by')?.toString()]).toEqual([partition, 7, 'ada']);
  });

  test.each(['client', 'handle'])('closing the %s stores the first appends, and ends reads', async (kind) => {
    const { name } = await newLog(count);
    await using other = await open();
    const log = other.log(name);
    const following = all(log.read({ follow: true })).catch((error: unknown) => error);
    const producer = log.producer();
    let acknowledged = 0;
    for (const key of keys) {
      for (const writer of [log, producer]) void writer.append(key, { key }).then(() => acknowledged++);
    }
    const closing = (kind === 'client' ? other : log).close();
    for (const writer of [log, producer]) await expect(writer.append('late')).rejects.toMatchObject({ code: 'CLOSED' });
    await closing;
    expect(await all(client.log(name).read())).toHaveLength(12);
    expect([acknowledged, await following]).toMatchObject([12, { code: 'CLOSED' }]);
  });

  test('closing the client ends a read with a cursor that has just begun', async () => {
    const { name } = await newLog(count);
    const other = await open();
    const read = all(other.log(name).read({ cursor: name }));
    await Promise.all([other.close(), expect(read).rejects.toMatchObject({ code: 'CLOSED' })]);
  });

  test('a read continues at its cursor, and tells when it has caught up', async () => {
    const log = await newLog(count);
    const producer = log.producer();
    for (const key of keys) producer.write(key, { key });
    await producer.close();
    expect(await all(log.read({ cursor: log.name, limit: 2 }))).toHaveLength(2);
    expect(await all(log.read({ cursor: log.name }))).toHaveLength(4);
    const reading = log.read({ follow: true });
    const items = reading[Symbol.asyncIterator]();
    await Promise.all(keys.slice(1).map(() => items.next()));
    expect(reading.caughtUp).toBe(false);
    await items.next();
    const last = items.next();
    await expect.poll(() => reading.caughtUp, { timeout: 60_000 }).toBe(true);
    await reading.close();
    expect(await last).toMatchObject({ done: true });
  });
});

test('calls that need one order work with one partition', async () => {
  const log = await newLog(1);
  expect(await log.appendBatch(mixed, { expectedOffset: 0 })).toMatchObject({
    firstOffset: 0,
    offset: 5,
    partition: 0,
  });
  await expect(log.append('g', { expectedOffset: 0 })).rejects.toMatchObject({ code: 'OFFSET_MISMATCH' });
  expect(await log.get(1)).toMatchObject({ value: 'b' });
  const reading = log.read({ from: { offset: 4 }, limit: 1 });
  expect(await all(reading.batches())).toMatchObject([{ records: [{ value: 'e', partition: 0 }] }]);
  expect(await all(log.read({ from: { offset: reading.nextOffset! }, logId: reading.logId }))).toHaveLength(1);
});

test('with several partitions, they append nothing and name the call to use', async () => {
  const log = await newLog(2);
  const producer = log.producer();
  const calls = [
    log.append('a', { key: 'a', expectedOffset: 0 }),
    log.appendBatch(mixed),
    producer.appendBatch(mixed),
    log.get(0),
    all(log.read({ from: { offset: 0 } })),
  ];
  const later = producer.append('after the gap');
  const reason = { code: 'INVALID_ARGUMENT', message: expect.stringMatching(/client\.(log|partitioned)\(/) };
  expect(await Promise.allSettled(calls)).toMatchObject(calls.map(() => ({ reason })));
  await expect(later).rejects.toMatchObject({ code: 'PRODUCER_FAILED' });
  expect(await all(log.read())).toEqual([]);
});

test('a growth does not divide a batch', async () => {
  const log = await newLog(1);
  await log.append('first');
  await client.logs.change(log.name, { partitions: 2 });
  await using other = await open();
  await other.log(log.name).append('moved', { key: 'a' });
  await expect(log.appendBatch(mixed)).rejects.toMatchObject({ outcome: 'not-applied' });
  expect(await log.appendBatch([mixed[0]!, mixed[0]!])).toMatchObject({ partition: 1, firstOffset: 1, offset: 2 });
});

test('batches without keys go to the partitions in turn', async () => {
  const log = await newLog(3);
  const places = await Promise.all([1, 2, 3].map(() => log.appendBatch([{ value: 'a' }, { value: 'b' }])));
  expect(places.map(({ offset }) => offset)).toEqual([1, 1, 1]);
  expect(await (await client.partitioned(log.name)).append('c')).toMatchObject({ offset: 2 });
});

test('a named producer fences its predecessor, and an aborted append is not handed over', async () => {
  const log = await newLog(2);
  const abort = new AbortController();
  const [aborted, kept] = [log.append('a', { signal: abort.signal }), log.append('b')];
  abort.abort();
  await expect(aborted).rejects.toMatchObject({ code: 'ABORTED', outcome: 'not-applied' });
  const former = log.producer({ name: 'shop' });
  await former.open();
  await log.producer({ name: 'shop' }).open();
  await expect(former.append('c')).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
  expect(await all(log.read({ atLeast: await kept }))).toMatchObject([{ value: 'b' }]);
});

test('a deletion reaches every partition with the key before its next value', async () => {
  const log = await newLog(2, true);
  const stray = client.log(`${log.name}/0`);
  await stray.append('stray', { key: 'a' });
  void log.delete('a');
  expect(await log.appendBatch([{ key: 'a', value: 'new' }])).toMatchObject({ partition: 1, offset: 1 });
  expect((await stray.get(1)).isTombstone).toBe(true);
});

test('a handle follows its name to logs of other kinds', async () => {
  const log = await newLog(undefined);
  await log.append('a');
  for (const partitions of [2, 3, undefined]) {
    await client.logs.delete(log.name);
    await client.logs.create(log.name, { ...(partitions && { partitions }) });
    await log.append('a').catch(() => log.append('a'));
    expect(await all(log.read())).toHaveLength(1);
  }
});

test('a missing partition stops only its own keys', async () => {
  const log = await newLog(2);
  await log.append('a', { key: 'a' });
  await client.logs.delete(`${log.name}/1`);
  await expect(log.append('a', { key: 'a' })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  expect(await log.append('d', { key: 'd' })).toMatchObject({ partition: 0 });
});

test('a handle uses the codec that it is given', async () => {
  const { name } = await newLog(undefined);
  const orders = client.log(name, { codec: json<{ item: string }>() });
  await orders.append({ item: 'tea' });
  expect([(await orders.get(0)).value.item, (await client.log(name).get(0)).value]).toEqual(['tea', '{"item":"tea"}']);
  expect(() => client.log(name, { codec: 'json' as never })).toThrow(/codec/);
});

test('the client has no call that goes to a log without naming it', () => {
  for (const name of ['append', 'appendBatch', 'delete', 'producer', 'read', 'get']) expect(name in client).toBe(false);
});

test('locate finds the partitions of a log, and the client waits for their appends when it closes', async () => {
  const { name } = await newLog(3);
  const clients = await Promise.all([open(), open()]);
  const logs = clients.map((each) => each.log(name));
  expect((await logs[0]!.locate())?.partitions).toHaveLength(3);
  await logs[0]!.append('first', { key: 'a' });
  expect(await all(logs[0]!.read())).toMatchObject([{ value: 'first' }]);
  const appends = logs.flatMap((each) => keys.map((key) => each.append(key, { key })));
  await Promise.all([...clients.map((each) => each.close()), ...appends]);
  expect(await all(client.log(name).read())).toHaveLength(13);
  await expect(client.log(`${name}x`).locate()).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

test('one name reads the dead letters of all partitions', async () => {
  const { name } = await newLog(3);
  await using reader = await open();
  const letters = reader.log(`${name}.dead`);
  expect(await letters.locate()).toBeUndefined();
  expect(await all(letters.read())).toEqual([]);
  const followed = all(letters.read({ follow: true, limit: 2 }));
  const consumer = client.consumer({ group: name, logs: name, maxAttempts: 1, on: { error() {}, deadLetter() {} } });
  const running = consumer.run(() => Promise.reject(new Error('declined')));
  for (const partition of [0, 2]) await client.log(`${name}/${partition}`).append(`from ${partition}`);
  expect(await followed).toHaveLength(2);
  await Promise.all([consumer.close(), running]);

  const expected = [0, 2].map((partition) => ({ partition, offset: 0, value: `from ${partition}` }));
  expect(await all(client.log(`${name}.dead`).read())).toMatchObject(expected);
  expect(await all(letters.read({ cursor: `${name}-audit` }))).toMatchObject(expected);
  expect(await all(letters.read({ cursor: `${name}-audit` }))).toEqual([]);
  expect(await client.groups.reset(`${name}-audit`, { to: 'start', logs: [letters.name] })).toHaveLength(2);
  await expect(all(letters.read({ from: { offset: 0 } }))).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  await expect(letters.get(0)).rejects.toThrow(`"${name}/0.dead"`);
  await expect(all(client.log('missing.dead').read())).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  const explained = `"${name}/0.dead"`;
  await expect(client.partitioned(letters.name)).rejects.toThrow(explained);
  await expect(client.logs.describe(letters.name)).rejects.toThrow(explained);

  const values: string[] = [];
  await using auditor = client.consumer({ group: `${name}-auditor`, logs: letters.name });
  auditor.pause(`${name}/0.dead`);
  void auditor.run(({ value }) => void values.push(value));
  await expect.poll(() => values, { timeout: 60_000 }).toEqual(['from 2']);
  auditor.resume(letters.name);
  await expect.poll(() => values, { timeout: 60_000 }).toEqual(['from 2', 'from 0']);
});

test('a reset takes a log with the name of dead letters, also if it cannot list logs', async () => {
  const { name } = await newLog(2);
  await client.logs.create(`${name}.dead`);
  const list = vi.spyOn(LogsClient.prototype, 'list').mockImplementation(() => {
    throw new Error('this release cannot list partitioned logs');
  });
  onTestFinished(() => list.mockRestore());
  const moved = await client.groups.reset(name, { to: 'start', logs: [`${name}.dead`] });
  expect(moved).toMatchObject([{ log: `${name}.dead` }]);
});

test.each(['signal', 'client'])('a read that waits for the first dead letter ends with its %s', async (kind) => {
  const { name } = await newLog(2);
  await using other = await open();
  const abort = new AbortController();
  const reading = other.log(`${name}.dead`).read({ follow: true, signal: abort.signal });
  const ended = all(reading).catch((error: unknown) => error);
  await expect.poll(() => reading.caughtUp, { timeout: 60_000 }).toBe(true);
  await (kind === 'signal' ? abort.abort() : other.close());
  expect(await ended).toMatchObject({ code: kind === 'signal' ? 'ABORTED' : 'CLOSED' });
});

test.each(['before', 'after'])('a producer stays closed with its handle, %s it has found partitions', async (when) => {
  const log = await newLog(2);
  const producer = log.producer();
  const appended = producer.append('a');
  if (when === 'after') await appended;
  const closing = log.close();
  await appended;
  await expect(producer.append('late')).rejects.toMatchObject({ code: 'CLOSED' });
  await closing;
  expect(await all(client.log(log.name).read())).toMatchObject([{ value: 'a' }]);
});

test('a copied tombstone deletes its key from every partition, also through client.partitioned', async () => {
  const source = await newLog(undefined, true);
  const tombstone = await source.get(await source.delete('a'));
  const log = await newLog(2, true);
  const stray = client.log(`${log.name}/0`);
  await stray.append('stray', { key: 'a' });
  await (await client.partitioned(log.name)).append(tombstone.value, tombstone);
  expect((await stray.get(1)).isTombstone).toBe(true);
});
