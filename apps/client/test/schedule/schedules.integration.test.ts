import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type Commitlog, connect, json, type LogRecord, text } from '../../src/index.js';

const patience = { timeout: 60_000, interval: 10 };
let cluster: TestCluster;
let client: Commitlog<string>;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3, kafka: true });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text() });
});

afterAll(async () => {
  await client.close();
  await cluster.stop();
});

async function created(name: string, settings = {}) {
  await client.logs.create(name, settings);
  return client.log(name);
}

const firstRecords = (log: string, limit: number): Promise<LogRecord<string>[]> =>
  Array.fromAsync(client.log(log).read({ follow: true, limit }));
const valuesOf = async (log: string) => (await Array.fromAsync(client.log(log).read())).map(({ value }) => value);
const idsIn = async (log: string) => (await Array.fromAsync(client.log(log).schedules())).map(({ id }) => id);
const untilEmpty = (log: string) => expect.poll(() => idsIn(log), patience).toEqual([]);

test('delivers a record when it is due, with its key, headers and entry', async () => {
  const log = await created('reminders');
  const due = new Date(Date.now() + 500);
  await log.schedule('call', { id: 'r1', at: due, key: 'ada', headers: { lang: 'en' } });
  const [record] = await firstRecords('reminders', 1);
  expect(record!.timeMs).toBeGreaterThanOrEqual(due.getTime());
  expect([record!.value, `${record!.key}`, `${record!.header('lang')}`]).toEqual(['call', 'ada', 'en']);
  expect(record!.scheduled).toEqual({ id: 'r1', due });
  await untilEmpty('reminders');
});

test('lists the earliest first, and replaces and cancels by id', async () => {
  const log = await created('listed');
  await Promise.all([
    log.schedule('a', { id: 'a', after: '3h' }),
    log.schedule('b', { id: 'b', after: '2h' }),
    log.schedule('c', { id: 'c', at: '2090-01-31T10:00+01:00' }),
    log.schedule('new', { id: 'a', after: '1h' }),
    log.cancel('b'),
    log.cancel('unknown'),
  ]);
  expect(await Array.fromAsync(log.schedules())).toMatchObject([
    { id: 'a', value: 'new', key: Buffer.from('a'), headers: [] },
    { id: 'c', due: new Date('2090-01-31T09:00Z') },
  ]);
  expect(await Array.fromAsync(log.schedules({ id: 'c' }))).toMatchObject([{ value: 'c' }]);
  expect(await valuesOf('listed')).toEqual([]);
});

test('lists more entries than one page has', async () => {
  const log = await created('paged');
  const ids = Array.from({ length: 5000 }, (_, at) => `id-${at}`);
  await Promise.all(ids.map((id, at) => log.schedule(id, { id, at: new Date(4e12 - Math.floor(at / 7)) })));
  const listed = await Array.fromAsync(log.schedules());
  expect(listed.map(({ value }) => value).sort()).toEqual(ids.sort());
  expect(listed.every(({ due }, at) => at === 0 || due >= listed[at - 1]!.due)).toBe(true);
});

test('repeats a cron, and keeps its tick when it is declared again', async () => {
  const log = await created('ticks');
  await log.schedule('old', { id: 'yearly', cron: '0 3 1 1 *', timeZone: 'Europe/Oslo' });
  const [before] = await Array.fromAsync(log.schedules());
  await log.schedule('new', { id: 'yearly', cron: '0 3 1 1 *', timeZone: 'Europe/Oslo' });
  expect(await Array.fromAsync(log.schedules())).toEqual([{ ...before, value: 'new' }]);
  expect(before!.due.toISOString()).toMatch(/-01-01T02:00:00.000Z$/);
  await log.schedule('tick', { id: 'second', cron: '* * * * * *' });
  const [first, second] = await firstRecords('ticks', 2);
  await log.cancel('second');
  expect(second!.scheduled!.due.getTime()).toBeGreaterThan(first!.scheduled!.due.getTime());
});

test.each([
  [{ id: 'x', cron: '61 * * * *' }, 'Invalid value for minute: 61'],
  [{ id: 'x', cron: '0 0 31 2 *' }, 'matches no future time'],
  [{ id: 'x', cron: '0 3 * * *', timeZone: 'Europe/Olso' }, 'got "Europe/Olso"'],
  [{ cron: '0 3 * * *' }, 'a cron needs one'],
  [{ at: '2090-01-31T09:00' }, 'has no time zone'],
  [{ at: '2090-01-31' }, 'has no time zone'],
  [{ at: '2090-02-30T09:00Z' }, 'does not exist'],
  [{ at: new Date(Date.UTC(2090, 0) / 1000) }, 'looks like seconds'],
  [{ at: new Date('soon') }, 'expected a valid Date'],
  [{ at: '2090-01-31T09:00Z', timeZone: 'UTC' }, 'only with cron'],
  [{ after: 5000 }, 'expected a duration'],
  [{ after: '1h', cron: '* * * * *' }, 'got after and cron'],
  [{ delay: '1h' }, "write after: '24h'"],
  [{ id: 'x'.repeat(257), after: '1h' }, '1 to 256 bytes'],
  [{ after: '1h', headers: { 'commitlog-scheduler': 'note' } }, 'only the cluster writes'],
])('refuses %j, and no call around it', async (options, message) => {
  await client.logs.create('refusing');
  const log = client.log('refusing');
  const calls = [{ after: '1h' }, options, { after: '1h' }].map((each) => log.schedule('v', each as never));
  const results = await Promise.allSettled(calls);
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  await expect(calls[1]).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', message: expect.stringContaining(message) });
});

test('names schedule when an append has a delay', async () => {
  const log = client.log('default');
  await expect(log.append('v', { delay: '1h' } as never)).rejects.toThrow('use log.schedule');
  await expect(log.appendBatch([{ value: 'v', delay: 5 } as never])).rejects.toThrow('use log.schedule');
});

test('applies the rules of the target', async () => {
  const typed = await created('typed', { contentType: 'application/json' });
  await expect(typed.schedule('{', { after: '1h' })).rejects.toThrow('log "typed" takes only JSON');
  await typed.withCodec(json()).schedule(null, { id: 'null', after: '1h', key: 'k' });
  expect(await idsIn('typed')).toEqual(['null']);
  await expect(typed.schedule(`"${'x'.repeat(2 ** 20)}"`, { after: '1h' })).rejects.toThrow('at most 1040000 bytes');
  const expiring = await created('expiring', { ttl: '1h' });
  await expect(expiring.schedule('v', { after: '1s' })).rejects.toThrow('because it expires');
  await client.logs.create('parts', { partitions: 2 });
  await expect(client.log('parts/1').schedule('v', { after: '1s' })).rejects.toThrow('schedule the record in "parts"');
  const missing = { code: 'LOG_NOT_FOUND', message: expect.stringContaining('there is no log "absent"') };
  await expect(idsIn('absent')).rejects.toMatchObject(missing);
});

test('delivers each key to its partition, also after a growth', async () => {
  const orders = await client.partitioned('orders', 2);
  const ids = Array.from({ length: 40 }, (_, at) => `key-${at}`);
  await Promise.all(ids.slice(0, 20).map((id) => orders.schedule(id, { id, at: new Date(0) })));
  await untilEmpty('orders');
  await client.logs.change('orders', { partitions: 4 });
  await Promise.all(ids.slice(20).map((id) => orders.schedule(id, { id, after: '0s' })));
  await untilEmpty('orders');
  const grown = await client.partitioned('orders');
  const records = await Array.fromAsync(grown.read());
  expect(records.map(({ value }) => value).sort()).toEqual(ids.toSorted());
  for (const { value, partition } of records.filter((record) => ids.indexOf(record.value) >= 20))
    expect(grown.partitionOf(value).name).toBe(`orders/${partition}`);
});

test('schedules and cancels in a transaction, or not at all', async () => {
  const log = await created('carts');
  await log.schedule('expire', { id: 'old', after: '1h' });
  const records = [
    { value: 'expire', schedule: { id: 'new', after: '1h' as const } },
    { cancel: 'old' },
    { value: 'paid' },
  ];
  await expect(client.transaction([{ log: 'carts', records, expectedOffset: 7 }])).rejects.toMatchObject({
    code: 'OFFSET_MISMATCH',
  });
  expect(await idsIn('carts')).toEqual(['old']);
  await client.transaction([{ log: 'carts', records, expectedOffset: 0 }]);
  expect([await idsIn('carts'), await valuesOf('carts')]).toEqual([['new'], ['paid']]);
});

test('schedules from transact', async () => {
  await created('mails');
  await (await created('signups')).append('ada');
  const worker = client.consumer({ group: 'welcome', logs: ['signups'], from: 'start' });
  const running = worker.transact(({ value }) => [{ log: 'mails', records: [{ value, schedule: { after: '1ms' } }] }]);
  expect(await firstRecords('mails', 1)).toMatchObject([{ value: 'ada' }]);
  await worker.close();
  await running;
});

test('takes entries from a Kafka producer, and is in no list', async () => {
  await created('from-kafka');
  const kafka = new Kafka({ brokers: cluster.kafkaBrokers, logLevel: logLevel.NOTHING, connectionTimeout: 30_000 });
  const [producer, admin] = [kafka.producer({ idempotent: true }), kafka.admin()];
  onTestFinished(async () => {
    await Promise.all([producer.disconnect(), admin.disconnect()]);
  });
  await producer.connect();
  const topic = 'from-kafka..schedule';
  const messages = [
    { key: 'never', value: 'v', headers: { 'commitlog-at': '2090-01-01T00:00Z' } },
    { key: 'now', value: 'v', headers: { 'commitlog-at': `${Date.now()}`, 'commitlog-key': 'ada' } },
    { key: 'never', value: null },
  ];
  await producer.send({ topic, messages });
  expect(await firstRecords('from-kafka', 1)).toMatchObject([{ key: Buffer.from('ada') }]);
  await untilEmpty('from-kafka');
  const names = [...(await admin.listTopics()), ...(await Array.fromAsync(client.logs.list())).map(({ name }) => name)];
  expect(names.filter((name) => name.includes('..'))).toEqual([]);
  await expect(admin.deleteTopics({ topics: [topic] })).rejects.toMatchObject({ type: 'INVALID_REQUEST' });
});

test.each([undefined, 20])('deletes and undeletes a schedule with its log of %s partitions', async (partitions) => {
  const name = `deleted-${partitions}`;
  await (await created(name, { partitions })).schedule('v', { id: 'kept', after: '1h' });
  await client.logs.delete(name);
  await created(name);
  expect(await idsIn(name)).toEqual([]);
  await client.log(name).schedule('v', { id: 'other', after: '1h' });
  const { id } = await client.logs.describe(name);
  await client.logs.delete(name);
  await client.logs.purge(name, { id });
  await client.logs.undelete(name, { as: `${name}-again` });
  expect(await idsIn(`${name}-again`)).toEqual(['kept']);
  await client.log(`${name}-again`).schedule('now', { id: 'kept', after: '0s' });
  expect(await firstRecords(`${name}-again`, 1)).toMatchObject([{ value: 'now' }]);
});

test('trims its log, and delivers each entry once while all nodes restart in turn', async () => {
  const log = await created('restarts');
  await log.schedule('kept', { id: 'kept', after: '1h' });
  const ids = Array.from({ length: 3000 }, (_, at) => `${at}`.padEnd(1000));
  const startMs = Date.now();
  await Promise.all(ids.map((id, at) => log.schedule(id, { id: id.trim(), at: new Date(startMs + 2 * at) })));
  for (const node of ['n1', 'n2', 'n3']) {
    await cluster.stopNode(node);
    await cluster.startNode(node);
  }
  await expect.poll(() => idsIn('restarts'), patience).toEqual(['kept']);
  expect(await valuesOf('restarts')).toEqual(ids);
  const firstOffset = async () =>
    (await Array.fromAsync(client.log('restarts..schedule').read({ limit: 1 })))[0]!.offset;
  await expect.poll(firstOffset, patience).toBeGreaterThan(ids.length);
  expect(await Array.fromAsync(log.schedules())).toMatchObject([{ id: 'kept', value: 'kept' }]);
});
