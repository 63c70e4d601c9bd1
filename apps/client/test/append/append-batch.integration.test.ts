import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Commitlog, connect, type LogHandle, type NewLogSettings, type NewRecord, text } from '../../src/index.js';

let cluster: TestCluster;
let client: Commitlog<string>;
let other: Commitlog<string>;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  const settings = { servers: cluster.addresses, insecure: true, codec: text(), deadline: '60s' } as const;
  [client, other] = await Promise.all([connect(settings), connect(settings)]);
});
afterAll(async () => {
  await Promise.all([client.close(), other.close()]);
  await cluster.stop();
});

async function newLog(name: string, settings: NewLogSettings = {}): Promise<LogHandle<string>> {
  await client.logs.create(name, settings);
  return client.log(name);
}

async function valuesOf(log: LogHandle<string>): Promise<string[]> {
  const found: string[] = [];
  for await (const { value } of log.read()) found.push(value);
  return found;
}

const batchOf = (...values: readonly string[]): NewRecord<string>[] => values.map((value) => ({ value }));

test('reports the first and last offset, and stores the key and headers of each record', async () => {
  const log = await newLog('offsets');
  const [, appended, after] = await Promise.all([
    log.append('before'),
    log.appendBatch([{ value: 'debit', key: 'a' }, { value: 'credit', headers: { unit: 'EUR' } }, { value: 'done' }]),
    log.append('after'),
  ]);
  expect([appended.firstOffset, appended.offset, after.offset]).toEqual([1, 3, 4]);
  expect((await log.get(appended)).value).toBe('done');
  expect([`${(await log.get(1)).key}`, `${(await log.get(2)).header('unit')}`]).toEqual(['a', 'EUR']);
});

test('stores the right values while two clients reuse the memory of large batches', async () => {
  await Promise.all([newLog('reuse-0'), newLog('reuse-1')]);
  const appendAndRead = async (connection: Commitlog<string>, number: number): Promise<void> => {
    const log = connection.log(`reuse-${number}`);
    const values = Array.from({ length: 20 }, (_, at) => ''.padEnd(600_000 - at, `${number}-${at} `));
    await Promise.all(values.map((value) => log.append(value)));
    expect((await valuesOf(log)).map((value) => values.indexOf(value))).toEqual([...values.keys()]);
  };
  await Promise.all([client, other].map(appendAndRead));
});

test('keeps 3 MB of records together while another client appends', async () => {
  const log = await newLog('together');
  const values = Array.from({ length: 30 }, (_, at) => `${at}`.padEnd(100_000));
  let isDone = false;
  const disturb = async (): Promise<void> => {
    await other.log('together').append('between');
    if (!isDone) await disturb();
  };
  const disturbing = disturb();
  const { firstOffset, offset } = await log.appendBatch(batchOf(...values)).finally(() => {
    isDone = true;
  });
  await disturbing;
  expect((await valuesOf(log)).slice(firstOffset, offset + 1).map(Number)).toEqual(values.map(Number));
});

test('of two batches that expect the same offset, one is appended and the other is not', async () => {
  const log = await newLog('conditional');
  await log.append('opened');
  const results = await Promise.allSettled([
    log.appendBatch(batchOf('a1', 'a2'), { expectedOffset: 1 }),
    log.appendBatch(batchOf('b1', 'b2'), { expectedOffset: 1 }),
  ]);
  expect(results).toMatchObject([
    { value: { firstOffset: 1, offset: 2 } },
    { reason: { code: 'OFFSET_MISMATCH', outcome: 'not-applied', actual: 3 } },
  ]);
  expect(await valuesOf(log)).toEqual(['opened', 'a1', 'a2']);
});

test('a JSON log refuses a whole batch for one invalid value, but not other appends', async () => {
  const log = await newLog('json', { contentType: 'application/json' });
  const batches = [batchOf('1', '2'), batchOf('3', 'tea', '4'), batchOf('5', '6')];
  expect(await Promise.allSettled(batches.map((batch) => log.appendBatch(batch)))).toMatchObject([
    { value: { firstOffset: 0, offset: 1 } },
    { reason: { outcome: 'not-applied', message: expect.stringMatching(/takes only JSON.*records\[1\].*tea/) } },
    { value: { firstOffset: 2, offset: 3 } },
  ]);
  expect(await valuesOf(log)).toEqual(['1', '2', '5', '6']);
});

test('appends none of the records if they are too large together', async () => {
  const log = await newLog('large');
  const refused = log.appendBatch(batchOf(...Array.from({ length: 9 }, () => 'x'.repeat(2 ** 20))));
  const next = log.append('next');
  await expect(refused).rejects.toMatchObject({
    ...{ code: 'TOO_LARGE', outcome: 'not-applied' },
    message: expect.stringMatching(/the 9 records take \d+ bytes.*send fewer/),
  });
  expect((await next).offset).toBe(0);
});

test.each<[string, unknown, object, string]>([
  ['no records', [], {}, 'expected an array with at least one { value }, got []'],
  ['one record without an array', { value: 'a' }, {}, 'expected an array'],
  ['values in place of records', ['a'], {}, "records[0]: expected { value, key?, headers? }, got 'a'"],
  ['a value of another type', [{ value: 'a' }, { value: 5 }], {}, 'records[1]: cannot encode the value'],
  ['an invalid key', [{ value: 'a' }, { value: 'b', key: 5 }], {}, "records[1]: a record's key must be"],
  ['an invalid time', [{ value: 'a' }, { value: 'b', producerTimeMs: 0.5 }], {}, 'records[1]: record time'],
  ['data next to the value', [{ sensor: 't1', value: '21' }], {}, 'a record has no field "sensor"'],
  ['a condition in a record', [{ value: 'a', expectedOffset: 5 }], {}, 'records[0]: a record has no field'],
  ['a misspelled condition', [{ value: 'a' }], { expected_offset: 5 }, 'did you mean "expectedOffset"'],
  ['a second list of records', [{ value: 'a' }], [{ value: 'b' }], 'expected an object with options'],
  ['a key for the whole batch', [{ value: 'a' }], { key: 'k' }, 'belong to each record'],
])('refuses %s, and appends nothing', async (_name, records, options, message) => {
  await expect(client.log('default').appendBatch(records as never, options)).rejects.toMatchObject({
    ...{ code: 'INVALID_ARGUMENT', outcome: 'not-applied' },
    message: expect.stringContaining(message),
  });
  expect(await valuesOf(client.log('default'))).toEqual([]);
});

test('a producer mixes batches and single records, and stops at an invalid batch', async () => {
  const log = await newLog('produced');
  const producer = log.producer();
  void producer.append('a');
  const batch = producer.appendBatch(batchOf('b', 'c'));
  expect(await producer.flush()).toMatchObject({ offset: 2 });
  expect(await batch).toMatchObject({ firstOffset: 1, offset: 2 });
  void producer.appendBatch([{ value: 'd' }, { value: 5 as never }]);
  await expect(producer.appendBatch(batchOf('e'))).rejects.toMatchObject({ code: 'PRODUCER_FAILED' });
  await expect(producer.close()).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  expect(await valuesOf(log)).toEqual(['a', 'b', 'c']);
});

test('a producer refuses options, and continues after an empty list', async () => {
  const log = await newLog('empty');
  const producer = log.producer();
  void producer.append('a');
  await expect(producer.appendBatch([])).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  const untyped = producer.appendBatch.bind(producer) as (...args: unknown[]) => Promise<unknown>;
  await untyped(batchOf('b'), { signal: undefined });
  await expect(untyped(batchOf('c'), { expectedOffset: 9 })).rejects.toThrow('has no option');
  expect(await valuesOf(log)).toEqual(['a', 'b']);
});

test('resolves batches and single appends in the order of their offsets', async () => {
  const log = await newLog('ordered');
  const seen: number[] = [];
  const appends = [log.appendBatch(batchOf('a', 'b')), log.append('c'), log.appendBatch(batchOf('d'))];
  await Promise.all(appends.map((append) => append.then(({ offset }) => seen.push(offset))));
  expect(seen).toEqual([1, 2, 3]);
});

test('copies records that were read, with their keys and headers', async () => {
  const [source, copy] = await Promise.all([newLog('source'), newLog('copy')]);
  const original = await source.get(await source.append('tea', { key: 'k', headers: { unit: 'cup' } }));
  const copied = await copy.get(await copy.appendBatch([original]));
  expect([copied.value, `${copied.key}`, `${copied.header('unit')}`]).toEqual(['tea', 'k', 'cup']);
});
