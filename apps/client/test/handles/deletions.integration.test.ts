import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type Commitlog, connect, json, type LogHandle } from '../../src/index.js';

let cluster: TestCluster;
let client: Commitlog<unknown>;
const open = () => connect({ servers: cluster.addresses, insecure: true, codec: json(), deadline: '2min' });

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3 });
  client = await open();
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

/** A log in whose partition `other` another partitioner has written the key `ada`. */
async function withStrayKey(name: string, compact = true) {
  const log = await client.partitioned(name, 3, { compact, replicas: 1 });
  const home = log.partitionOf('ada');
  const [other, third] = log.partitions.filter((each) => each !== home);
  await other!.append('old', { key: 'ada' });
  await log.append('new', { key: 'ada' });
  const valuesIn = async (partition: LogHandle<unknown>): Promise<string> => {
    const values: unknown[] = [];
    for await (const { key, value, isTombstone } of partition.read({ consistency: 'linearizable' })) {
      if (`${key}` === 'ada') values.push(isTombstone ? 'deleted' : value);
    }
    return values.join(' ');
  };
  return { log, other: other!, third: third!, values: () => Promise.all([home, other!, third!].map(valuesIn)) };
}

test('a deletion reaches exactly the partitions that have its key, and keeps its order', async () => {
  const { log, other, third, values } = await withStrayKey('spread');
  // More than one call searches.
  for (const partition of [other, third]) await partition.append('x'.repeat(3_000_000), { key: 'filler' });
  await Promise.all([log.delete('ada'), log.append('newer', { key: 'ada' })]);
  expect(await values()).toEqual(['new deleted newer', 'old deleted', '']);
  await third.append('late', { key: 'ada' });
  await log.delete('ada');
  expect(await values()).toEqual(['new deleted newer deleted', 'old deleted', 'late deleted']);
});

test('a refused deletion changes no partition, and closing the client completes one', async () => {
  const { log, values } = await withStrayKey('closed');
  await expect(log.delete('ada', { expectedOffset: 0 })).rejects.toMatchObject({ code: 'OFFSET_MISMATCH' });
  expect(await values()).toEqual(['new', 'old', '']);
  const leaving = await open();
  const closed = await leaving.partitioned('closed');
  void closed.delete('ada');
  void closed.append('last', { key: 'ada' });
  await leaving.close();
  expect(await values()).toEqual(['new deleted last', 'old deleted', '']);
});

test('later writes of a key wait for its deletion, with the values that they had', async () => {
  const { log, values } = await withStrayKey('ordered');
  const same = await client.partitioned('ordered');
  const [key, value, abort] = ['ada', ['a'], new AbortController()];
  const deleted = log.delete(key);
  const dropped = log.append('dropped', { key, signal: abort.signal });
  const writes = [same.append(value, { key }), log.delete(key), log.append('b', { key }), same.append('c', { key })];
  value[0] = 'changed';
  abort.abort();
  await expect(dropped).rejects.toMatchObject({ outcome: 'not-applied' });
  expect(await Promise.race([deleted, ...writes])).toBe(await deleted);
  await Promise.all(writes);
  expect(await values()).toEqual(['new deleted a deleted b c', 'old deleted', '']);
});

test.each([
  ['bob', 'old'],
  ['ada', 'old deleted'],
])('an aborted deletion of ada that shares its search with one of %s leaves: %s', async (key, left) => {
  const { log, values } = await withStrayKey(`aborted-${key}`);
  const abort = new AbortController();
  const dropped = log.deleteStray({ key: 'ada', signal: abort.signal });
  const kept = log.deleteStray({ key });
  abort.abort();
  await expect(dropped).rejects.toMatchObject({ outcome: 'unknown' });
  await kept;
  expect(await values()).toEqual(['new', left, '']);
});

test.each(['delete', 'appendBatch', 'producer'])('%s learns that its log has become compacted', async (way) => {
  const { log, values } = await withStrayKey(`later-${way}`, false);
  const writer = way === 'producer' ? log.producer() : log;
  const remove = () => (way === 'delete' ? log.delete('ada') : writer.appendBatch([{ key: 'ada', tombstone: true }]));
  await remove();
  expect(await values()).toEqual(['new deleted', 'old', '']);
  await client.logs.change(log.name, { compact: true });
  await remove();
  expect(await values()).toEqual(['new deleted deleted', 'old deleted', '']);
});

test('a batch keeps its place among waiting writes, also if its handle does not know of compaction', async () => {
  const { log: earlier, values } = await withStrayKey('unaware', false);
  await client.logs.change('unaware', { compact: true });
  const later = await client.partitioned('unaware');
  const key = 'ada';
  await Promise.all([later.delete(key), earlier.append('a', { key }), earlier.appendBatch([{ key, value: 'b' }])]);
  expect(await values()).toEqual(['new deleted a b', 'old deleted', '']);
});

test('a deletion fails, and names the partition that it cannot search', async () => {
  const { log, other } = await withStrayKey('incomplete');
  await client.logs.delete(other.name);
  await expect(log.delete('ada')).rejects.toMatchObject({
    outcome: 'unknown',
    partition: log.partitions.indexOf(other),
  });
});

test('null deletes its key in every call that appends', async () => {
  await client.logs.create('nulls', { compact: true, partitions: 2 });
  await using table = await client.table('nulls');
  const log = client.log('nulls');
  const view = await client.partitioned('nulls');
  const writes: Record<string, (key: string) => Promise<unknown>> = {
    append: (key) => log.append(null, { key }),
    batch: (key) => log.appendBatch([{ key, value: null }]),
    producer: (key) => log.producer().append(null, { key }),
    view: (key) => view.append(null, { key }),
    transaction: (key) => client.transaction([{ log: 'nulls', records: [{ key, value: null }] }]),
    table: (key) => table.set(key, null),
  };
  for (const [key, write] of Object.entries(writes)) {
    await table.set(key, 'a value');
    await write(key);
    expect({ key, found: await client.lookup('nulls', key) }).toEqual({ key, found: undefined });
  }
  await expect.poll(() => [...table], { timeout: 120_000 }).toEqual([]);
});

test('a tombstone from transform reaches each partition with its key, once the log is compacted', async () => {
  const { values } = await withStrayKey('copied', false);
  await client.logs.create('original', { compact: true, replicas: 1 });
  await client.log('original').delete('ada');
  const consumer = client.consumer({ group: 'copier', logs: 'original' });
  onTestFinished(() => consumer.close());
  void consumer.transform({ to: 'copied', codec: json() }, ({ key, value }) => ({ key: key!, value }));
  await expect.poll(() => consumer.logs[0]?.cursor, { timeout: 120_000 }).toBe(1);
  await client.logs.change('copied', { compact: true });
  await client.log('original').delete('ada');
  await expect.poll(() => consumer.logs[0]?.cursor, { timeout: 120_000 }).toBe(2);
  expect(await values()).toEqual(['new deleted deleted deleted', 'old deleted', '']);
});

test('tables follow and load the deletion of a key from several partitions', async () => {
  const { log, other } = await withStrayKey('shown');
  await using following = await client.table('shown');
  await log.delete('ada');
  await log.append('again', { key: 'ada' });
  await expect.poll(() => following.get('ada'), { timeout: 60_000 }).toBe('again');
  await other.append('stray', { key: 'ada' });
  await using loaded = await client.table('shown');
  await loaded.delete('ada');
  expect(loaded.get('ada')).toBeUndefined();
});
