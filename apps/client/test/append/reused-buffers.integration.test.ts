import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bytes, type Commitlog, connect, type LogHandle, type LogRecord, type RecordOptions } from '../../src/index.js';

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
});
afterAll(() => cluster.stop());

type Next = () => RecordOptions & { readonly value: Buffer };
/** Together they exceed `pendingBytesMax`, so most wait for space. */
const count = 60;
const times = <R>(call: () => R): R[] => Array.from({ length: count }, call);

const ways: Record<string, (log: LogHandle, next: Next, client: Commitlog) => Promise<unknown>> = {
  append: (log, next) => Promise.all(times(() => [next()].map((record) => log.append(record.value, record))).flat()),
  appendBatch: (log, next) => Promise.all(times(() => log.appendBatch([next()]))),
  transaction: (log, next, client) =>
    Promise.all(times(() => client.transaction([{ log: log.name, records: [next()] }]))),
  write(log, next) {
    const producer = log.producer();
    times(() => [next()].map((record) => producer.write(record.value, record)));
    return producer.close();
  },
};

describe.each([undefined, 2])('with %s partitions', (partitions) => {
  test.each(Object.keys(ways))('a record of %s has the bytes that it had at the call', async (way) => {
    const settings = { servers: cluster.addresses, insecure: true, deadline: '2min' } as const;
    await using client = await connect({ ...settings, pendingBytesMax: 2 * 1024 * 1024 });
    const log = client.log(`${way}-${partitions}`);
    await client.logs.create(log.name, partitions === undefined ? {} : { partitions });
    const [value, key, header] = [Buffer.alloc(200_000), Buffer.alloc(1), Buffer.alloc(1)];
    let number = 0;
    await ways[way]!(
      log,
      () => {
        for (const buffer of [value, key, header]) buffer[0] = number;
        number += 1;
        return { value, key, headers: { header } };
      },
      client,
    );
    const stored = await Array.fromAsync(log.read(), (each) => [
      each.value[0]!,
      each.key![0],
      each.header('header')![0],
    ]);
    expect(stored.toSorted(([one], [other]) => one! - other!)).toEqual(
      Array.from({ length: count }, (_, at) => [at, at, at]),
    );
  });
});

test('a codec may use one buffer for all records of a batch', async () => {
  const buffer = Buffer.alloc(1);
  const codec = { encode: (value: number) => buffer.fill(value), decode: (bytes: Buffer) => bytes[0]! };
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec });
  await client.logs.create('numbers');
  const log = client.log('numbers');
  await log.appendBatch([{ value: 1 }, { value: 2 }]);
  await client.transaction([{ log: log.name, records: [{ value: 3 }, { value: 4 }] }]);
  await using producer = log.producer();
  await producer.appendBatch([{ value: 5 }, { value: 6 }]);
  expect(await Array.fromAsync(log.read(), ({ value }) => value)).toEqual([1, 2, 3, 4, 5, 6]);
});

test.each([
  ['transform', false],
  ['transform', true],
  ['transact', false],
] as const)('%s may use one buffer for all logs (traceHeaders: %s)', async (way, traceHeaders) => {
  await using client = await connect({ servers: cluster.addresses, insecure: true, deadline: '2min', traceHeaders });
  const [input, output] = [`${way}-${traceHeaders}`, `${way}-${traceHeaders}-results`];
  await client.logs.create(input, { partitions: 4 });
  await client.logs.create(output);
  await using consumer = client.consumer({ group: input, logs: input });
  const buffer = Buffer.alloc(1);
  const resultOf = ({ value }: LogRecord<Uint8Array>) => ({ value: buffer.fill(value) });
  if (way === 'transform') void consumer.transform({ to: output, codec: bytes() }, resultOf);
  else void consumer.transact((record) => [{ log: output, records: [resultOf(record)] }]);
  const numbers = Array.from({ length: 250 }, (_, at) => at);
  const stored: number[] = [];
  while (stored.length < numbers.length) {
    const round = numbers.slice(stored.length, stored.length + 50);
    // The logs continue together after a pause, so that their handlers take turns.
    consumer.pause();
    await Promise.all(round.map((at) => client.log(input).append(Buffer.of(at), { key: `${at}` })));
    consumer.resume();
    const results = client.log(output).read({ from: { offset: stored.length }, follow: true, limit: round.length });
    for await (const { value } of results) stored.push(value[0]!);
  }
  expect(stored.toSorted((one, other) => one - other)).toEqual(numbers);
});
