import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { until } from '@commitlog/simulation/test/until.js';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { ConnectedWorld } from '../../src/group/connected-world.js';
import { bytes, type Commitlog, connect, text } from '../../src/index.js';

let cluster: TestCluster;
let client: Commitlog<string>;
let other: Commitlog<string>;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  const settings = { servers: cluster.addresses, insecure: true, codec: text(), deadline: '1min' } as const;
  [client, other] = await Promise.all([connect(settings), connect(settings)]);
});
afterAll(async () => {
  await Promise.all([client.close(), other.close()]);
  await cluster.stop();
});

async function put(log: string, ...values: readonly string[]): Promise<void> {
  await Promise.all(values.map((value) => client.log(log).append(value)));
}

test('consumers share logs, and another one continues where a closed one has ended', async () => {
  const logs = ['orders/0', 'orders/1', 'orders/2', 'orders/3'];
  for (const log of logs) await client.logs.create(log);
  for (const log of logs) await put(log, `${log} a`, `${log} b`);
  const found: string[] = [];
  const consumers = [client, other].map((from) => from.consumer({ group: 'billing', logs: 'orders/*' }));
  const ended = consumers.map((consumer) => consumer.run(({ value }) => found.push(value)));
  await until('each has half of the logs', () => consumers.every((consumer) => consumer.logs.length === 2));
  await until('all records were processed', () => found.length >= 8);
  await consumers[0]!.close();
  for (const log of logs) await put(log, `${log} c`);
  await until('the other one has all logs', () => found.length >= 12);
  expect(found.toSorted()).toEqual(logs.flatMap((log) => [`${log} a`, `${log} b`, `${log} c`]));
  await consumers[1]!.close();
  await Promise.all(ended);
});

test('a record that keeps failing is in the dead-letter log', async () => {
  await client.logs.create('payments');
  await put('payments', 'good', 'bad', 'good');
  const consumer = client.consumer({ group: 'billing', logs: 'payments', maxAttempts: 2 });
  void consumer.run(({ value }) => {
    if (value === 'bad') throw new Error('no such customer');
  });
  await until('all records are processed', () => consumer.logs[0]?.cursor === 3);
  const letters: string[] = [];
  for await (const letter of client.log('payments.dead').read()) {
    letters.push(`${letter.value}: ${letter.header('commitlog-dead-error')}`);
  }
  expect(letters).toEqual(['bad: Error: no such customer']);
  await consumer.close();
});

test('transform writes results once, also when another consumer continues', async () => {
  await Promise.all(['prices', 'taxes'].map((log) => client.logs.create(log)));
  for (const [count, from] of [client, other].entries()) {
    await put('prices', `${count} a`, `${count} b`);
    const consumer = from.consumer({ group: 'taxes', logs: 'prices' });
    void consumer.transform({ to: 'taxes', codec: text() }, ({ value }) => ({ value: `${value} tax` }));
    await until('all records are processed', () => consumer.logs[0]?.cursor === 2 * (count + 1));
    await consumer.close();
  }
  const results: string[] = [];
  for await (const { value } of client.log('taxes').read()) results.push(value);
  expect(results).toEqual(['0 a tax', '0 b tax', '1 a tax', '1 b tax']);
});

test('transform writes results whose times are too far apart for one batch', async () => {
  await Promise.all(['dates', 'dated'].map((log) => client.logs.create(log)));
  const times = [1, 2, Number.MIN_SAFE_INTEGER, 3];
  await put('dates', ...times.map(String));
  const consumer = client.consumer({ group: 'dated', logs: 'dates' });
  const ended = consumer.transform({ to: 'dated', codec: text() }, ({ value }) => ({
    value,
    producerTimeMs: Number(value),
  }));
  await Promise.race([ended, until('all records are processed', () => consumer.logs[0]?.cursor === times.length)]);
  await consumer.close();
  const results: number[] = [];
  for await (const { producerTimeMs } of client.log('dated').read()) results.push(producerTimeMs);
  expect(results).toEqual(times);
});

test('transform reports a time that is no number as an invalid argument', async () => {
  await Promise.all(['stamps', 'stamped'].map((log) => client.logs.create(log)));
  await put('stamps', 'a', 'b', 'c');
  const consumer = client.consumer({ group: 'stamped', logs: 'stamps', maxAttempts: 1, deadLetterLog: false });
  const ended = consumer.transform({ to: 'stamped', codec: text() }, ({ value }) => {
    return { value, producerTimeMs: value === 'c' ? (5n as never) : 5 };
  });
  await expect(ended).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});

test('transform writes results once if a node still knows an earlier output log', async () => {
  const { catalog } = (await cluster.leader()).node.logs;
  await Promise.all(['sales', 'totals'].map((log) => client.logs.create(log)));
  await put('totals', 'earlier');
  const earlier = await catalog.find('totals', { isCurrent: true });
  await client.logs.delete('totals');
  await client.logs.create('totals');
  const find = catalog.find.bind(catalog);
  const stale = vi.spyOn(catalog, 'find');
  onTestFinished(() => void vi.restoreAllMocks());
  const transform = async (value: string, endOffset: number): Promise<void> => {
    await put('sales', value);
    const consumer = other.consumer({ group: 'totals', logs: 'sales' });
    void consumer.transform({ to: 'totals', codec: text() }, (record) => {
      stale.mockReset();
      return { value: record.value };
    });
    await until('all records are processed', () => consumer.logs[0]?.cursor === endOffset);
    await consumer.close();
  };
  // No cursor is saved, as if each consumer had died.
  const sync = Reflect.get(ConnectedWorld.prototype, 'sync');
  vi.spyOn(ConnectedWorld.prototype, 'sync').mockImplementation(function (
    this: ConnectedWorld,
    { members },
    timeoutMs,
  ) {
    const unsaved = members.map((each) => ({ ...each, held: each.held.map((log) => ({ ...log, cursor: 0n })) }));
    return sync.call(this, { members: unsaved }, timeoutMs);
  });

  await transform('a', 1);
  // The next consumer looks for the last result on a node with an outdated catalog.
  stale.mockImplementation(async (name, how) => (name === 'totals' && !how?.isCurrent ? earlier : find(name, how)));
  await transform('b', 2);

  const results: string[] = [];
  for await (const { value } of client.log('totals').read()) results.push(value);
  expect(results).toEqual(['a', 'b']);
});

test('transform lists only its output log, also if other names begin with that name', async () => {
  await Promise.all(['sums', 'sums/1', 'sums/2'].map((log) => client.logs.create(log)));
  const listLogs = vi.spyOn((await cluster.leader()).node.logsService, 'listLogs');
  onTestFinished(() => listLogs.mockRestore());
  for (const endOffset of [1, 2]) {
    await put('sums/1', 'a');
    const consumer = other.consumer({ group: 'sums', logs: 'sums/1' });
    void consumer.transform({ to: 'sums', codec: text() }, ({ value }) => ({ value }));
    await until('all records are processed', () => consumer.logs[0]?.cursor === endOffset);
    await consumer.close();
  }
  expect(listLogs.mock.settledResults).toMatchObject([{ value: { logs: [{ log: 'sums' }] } }]);
});

test('transform writes the right bytes when the handler reuses its buffer', async () => {
  await Promise.all(['letters', 'copies'].map((log) => client.logs.create(log)));
  await put('letters', 'a', 'b', 'c');
  const buffer = Buffer.alloc(1);
  const consumer = client.consumer({ group: 'copies', logs: 'letters' });
  void consumer.transform({ to: 'copies', codec: bytes() }, ({ value }) => {
    buffer.write(value);
    return { value: buffer, key: buffer, headers: { letter: buffer } };
  });
  await until('all records are processed', () => consumer.logs[0]?.cursor === 3);
  await consumer.close();
  const results: string[] = [];
  for await (const record of client.log('copies').read()) {
    results.push(`${record.value} ${record.key} ${record.header('letter')}`);
  }
  expect(results).toEqual(['a a a', 'b b b', 'c c c']);
});

test('a read with a cursor continues where the last one has ended', async () => {
  await client.logs.create('visits');
  await put('visits', 'a', 'b', 'c');
  const read = async (limit: number): Promise<string[]> => {
    const found: string[] = [];
    for await (const { value } of client.log('visits').read({ cursor: 'nightly-export', limit })) found.push(value);
    return found;
  };
  expect(await read(2)).toEqual(['a', 'b']);
  expect(await read(5)).toEqual(['c']);
  expect(await read(5)).toEqual([]);
  await put('visits', 'd');
  for await (const { value } of client.log('visits').read({ cursor: 'nightly-export' })) {
    expect(value).toBe('d');
    break;
  }
  expect(await read(5)).toEqual(['d']);
});

test('a read with a cursor fails when the client is closed, as other reads do', async () => {
  await client.logs.create('clicks');
  const to = { servers: cluster.addresses, insecure: true, deadline: '1min' } as const;
  const third = await connect({ ...to, codec: text() });
  const records = third.log('clicks').read({ cursor: 'clicks', follow: true })[Symbol.asyncIterator]();
  await put('clicks', 'a');
  expect(await records.next()).toMatchObject({ value: { value: 'a' } });
  const next = records.next();
  await third.close();
  await expect(next).rejects.toMatchObject({ code: 'CLOSED' });
});

test('a read with a cursor names a missing log as a possible cause', async () => {
  const log = await connect({ servers: cluster.addresses, insecure: true, lazy: true, deadline: '3s' });
  const records = log.log('typo').read({ cursor: 'export' })[Symbol.asyncIterator]();
  await expect(records.next()).rejects.toThrow('another reader has it, or there is no log "typo"');
  await log.close();
});

test.each([
  ['key', { value: Buffer.from('c'), key: 5 }],
  ['time', { value: Buffer.from('c'), producerTimeMs: 1.5 }],
  ['value', {}],
  ['header', { value: Buffer.from('c'), headers: [{ name: 'unit', value: 'cup' }] }],
  ['expectedOffset', { value: Buffer.from('c'), expectedOffset: 0 }],
])('transform makes a dead letter of a record whose result has an invalid %s', async (part, invalid) => {
  const [logs, to] = [`inputs-${part}`, `outputs-${part}`];
  await Promise.all([logs, to].map((log) => client.logs.create(log)));
  await put(logs, 'a', 'b', 'c', 'd');
  const letters: unknown[] = [];
  const on = { deadLetter: (failed: unknown) => letters.push(failed) };
  await using consumer = client.consumer({ group: logs, logs, maxAttempts: 1, on });
  void consumer.transform({ to, codec: bytes() }, ({ value }) =>
    value === 'c' ? (invalid as never) : { value: Buffer.from(value) },
  );
  await until('all records are finished', () => consumer.logs[0]?.cursor === 4);
  const error = { code: 'INVALID_ARGUMENT', message: expect.stringContaining(part) };
  expect(letters).toMatchObject([{ offset: 2, error }]);
  expect(await valuesIn(to)).toEqual(['a', 'b', 'd']);
});

test('transform writes no result of a record if one partition would refuse another', async () => {
  await client.logs.create('sheets');
  await client.logs.create('cells', { partitions: 2, compact: true, contentType: 'application/json' });
  await put('sheets', '1', 'keyless', '2', 'no json', '3');
  await using consumer = client.consumer({ group: 'sheets', logs: 'sheets', maxAttempts: 1, on: { deadLetter() {} } });
  void consumer.transform({ to: 'cells', codec: text() }, ({ value, offset }) => [
    ...Array.from('abcd', (key) => ({ key: `${key}${offset}`, value: `${offset}` })),
    value === 'keyless' ? { value: '9' } : { key: `last${offset}`, value: value === 'no json' ? value : `${offset}` },
  ]);
  await until('all records are finished', () => consumer.logs[0]?.cursor === 5);
  expect((await valuesIn('cells')).sort().join('')).toBe('000002222244444');
  expect(await valuesIn('sheets.dead')).toEqual(['keyless', 'no json']);
});

async function valuesIn(log: string): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of client.log(log).read({ consistency: 'linearizable' })) values.push(value);
  return values;
}
