import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type Commitlog, connect, type LogDescription, type LogHandle, text } from '../../src/index.js';

let cluster: TestCluster;
let client: Commitlog<string>;

beforeAll(async () => {
  // On a busy machine, three servers in this process need much longer for 150 new logs.
  cluster = await createTestCluster({ nodes: 3 });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2min' });
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

async function valuesOf(log: LogHandle<string>): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of log.read()) values.push(value);
  return values;
}

async function listed(logs: AsyncIterable<LogDescription>): Promise<string[]> {
  const names: string[] = [];
  for await (const { name } of logs) names.push(name);
  return names;
}

describe('logs of a cluster', () => {
  test.each([{}, { partitions: 2 }])(
    'sends no batch with the producer of a log that it has deleted: %o',
    async (shape) => {
      const name = `again-${shape.partitions ?? 1}`;
      const refusals: string[] = [];
      const note = (retry: unknown) => {
        const { log, error } = retry as { log: string; error: { code: string } };
        if (log.startsWith(name)) refusals.push(error.code);
      };
      subscribe('commitlog:client:retry', note);
      onTestFinished(() => void unsubscribe('commitlog:client:retry', note));
      for (const value of ['old', 'new']) {
        await client.logs.create(name, shape);
        await client.log(shape.partitions ? `${name}/1` : name).append(value);
        await client.log(name).schedule(value, { after: '1h' });
        await client.logs.delete(name);
        await client.logs.purge(name);
      }
      expect(refusals).not.toContain('UNKNOWN_PRODUCER');
    },
  );

  test('each log has its own records, over one client', async () => {
    const names = ['orders/0', 'orders/1', 'orders/2'];
    for (const name of names) await client.logs.create(name, { replicas: 1 });
    const logs = names.map((name) => client.log(name));
    expect(await valuesOf(logs[0]!)).toEqual([]);
    await client.log('default').append('of default');
    const appended = await Promise.all(
      logs.flatMap((log) => ['a', 'b'].map((value) => log.append(`${value} of ${log.name}`))),
    );
    expect(appended.map(({ offset }) => offset)).toEqual([0, 1, 0, 1, 0, 1]);
    for (const log of logs) expect(await valuesOf(log)).toEqual([`a of ${log.name}`, `b of ${log.name}`]);
    expect(await valuesOf(client.log('default'))).toEqual(['of default']);
  });

  test('are purged by id or by name', async () => {
    const { logs } = client;
    const ids: string[] = [];
    for (const name of ['run', 'run', 'run-2']) {
      await logs.create(name);
      ids.push((await logs.delete(name)).id);
    }
    const [first, second, other] = ids as [string, string, string];
    await expect(logs.purge('run', { logId: first } as never)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
    await expect(logs.purge('run', { id: other })).rejects.toMatchObject({ code: 'LOG_EXISTS' });
    expect(await logs.purge('run', { id: first })).toEqual([first]);
    expect(await logs.purge('run', { id: first })).toEqual([]);
    expect(await logs.purge('run')).toEqual([second]);
    expect(await logs.purge('run-2')).toEqual([other]);
  });

  test('are created, listed, described, changed, deleted and undeleted', async () => {
    const { logs } = client;
    const settings = { replicas: 3, retention: { maxAge: '30d' } } as const;
    const created = await logs.create('shops/eu', settings);
    expect(created).toMatchObject({ name: 'shops/eu', state: 'created', retention: { maxAgeMs: 2_592_000_000 } });
    expect(await logs.create('shops/eu', settings)).toMatchObject({ id: created.id });
    await expect(logs.create('shops/eu', { replicas: 1 })).rejects.toMatchObject({ code: 'LOG_EXISTS' });
    const shop = client.log('shops/eu');
    await shop.append('tea');
    const { state, servers } = await logs.describe('shops/eu');
    expect([state, servers.length]).toEqual(['active', 3]);
    expect(await logs.change('shops/eu', { retention: { maxBytes: 1e9 } })).toMatchObject({
      retention: { maxBytes: 1e9 },
    });
    expect(await listed(logs.list({ prefix: 'shops/' }))).toEqual(['shops/eu']);
    expect(await listed(logs.list())).toContain('default');
    await logs.delete('shops/eu');
    expect(await listed(logs.list({ prefix: 'shops/' }))).toEqual([]);
    // A server may accept appends for a moment, until it has heard of the deletion.
    await vi.waitFor(() => expect(shop.append('late')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' }), {
      timeout: 120_000,
      interval: 100,
    });
    expect(await listed(logs.list({ deleted: true }))).toEqual(['shops/eu']);
    expect(await logs.undelete('shops/eu', { as: 'shops/europe' })).toMatchObject({ id: created.id });
    expect((await valuesOf(client.log('shops/europe')))[0]).toBe('tea');
  });

  test('are trimmed, `default` too', async () => {
    await client.logs.create('trimmed');
    for (const log of [client.log('trimmed'), client.log('default')]) {
      await log.append('old');
      const { offset } = await log.append('new');
      expect(await client.logs.trim(log.name, { before: offset })).toBe(offset);
      // A server may not have heard of it yet.
      await vi.waitFor(async () => expect(await valuesOf(log)).toEqual(['new']), { timeout: 120_000, interval: 100 });
      const behindTheEnd = client.logs.trim(log.name, { before: offset + 2 });
      await expect(behindTheEnd).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE', end: offset + 1 });
    }
    await expect(client.logs.trim('trimmed', { before: -1 })).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  });

  test('partitions keep the order of the records of each key', async () => {
    const sales = await client.partitioned('sales', 3, { replicas: 1 });
    expect(sales.partitions.map(({ name }) => name)).toEqual(['sales/0', 'sales/1', 'sales/2']);
    const keys = ['tea', 'coffee', 'water', 'milk', 'wine'];
    const rounds = [1, 2, 3];
    await Promise.all(rounds.flatMap((round) => keys.map((key) => sales.append(`${key} ${round}`, { key }))));
    for (const key of keys) {
      const values = await valuesOf(sales.partitionOf(Buffer.from(key)));
      expect(values.filter((value) => value.startsWith(key))).toEqual(rounds.map((round) => `${key} ${round}`));
    }
    // The CRC-32 of this text is 3,421,780,262. All clients must choose the same partition.
    expect(sales.partitionOf('123456789').name).toBe('sales/2');
    await expect(client.partitioned('sales', 4)).rejects.toMatchObject({ code: 'LOG_EXISTS' });
    await expect(sales.append('beer', { key: 7 as never })).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
    await expect(client.partitioned('sales', 0)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  });

  test('a client uses more logs at the same time than a connection has streams', async () => {
    const { partitions } = await client.partitioned('many', 150, { replicas: 1 });
    const readings = partitions.map((log) => log.read({ follow: true, from: 'start' }));
    const firsts = readings.map(async (reading) => {
      for await (const { value } of reading) return value;
      return undefined;
    });
    await Promise.all(partitions.map((log) => log.append(`of ${log.name}`)));
    expect(await Promise.all(firsts)).toEqual(partitions.map(({ name }) => `of ${name}`));
  });

  test('a misspelt name gets a helpful error at once', async () => {
    await client.logs.create('invoices');
    const error = { code: 'LOG_NOT_FOUND', message: expect.stringContaining('did you mean "invoices"?') };
    await expect(client.log('invioces').append('x')).rejects.toMatchObject(error);
    await expect(valuesOf(client.log('invioces'))).rejects.toMatchObject(error);
    expect(() => client.log('a//b')).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }));
  });

  test('closing one log leaves the others open', async () => {
    await client.logs.create('closed', { replicas: 1 });
    const log = client.log('closed');
    await log.append('one');
    await log.close();
    await expect(log.append('two')).rejects.toMatchObject({ code: 'CLOSED' });
    expect((await client.log('closed').append('two')).offset).toBe(1);
    await client.log('default').append('still open');
  });
});

test('the first append creates a log, if the servers allow it', async () => {
  const small = await createTestCluster({ nodes: 1, settings: { 'auto-create': true } });
  try {
    const to = { servers: small.addresses, insecure: true, deadline: '1min' } as const;
    await using creating = await connect({ ...to, codec: text() });
    const log = creating.log('shops/new');
    await expect(valuesOf(log)).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    await log.append('tea');
    await creating.log('shops/newer').append('coffee');
    expect(await valuesOf(log)).toEqual(['tea']);
    expect(await listed(creating.logs.list({ prefix: 'shops/' }))).toEqual(['shops/new', 'shops/newer']);
    // A client that has scheduled a record looks up this name in the background.
    await expect(valuesOf(creating.log('later..schedule'))).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    expect(await listed(creating.logs.list({ prefix: 'later' }))).toEqual([]);
    await creating.log('later').schedule('milk', { after: '1h' });
    expect(await listed(creating.logs.list({ prefix: 'later' }))).toEqual(['later']);
  } finally {
    await small.stop();
  }
});

describe('a log that takes only JSON', () => {
  test('refuses only the invalid values among independent appends', async () => {
    await client.logs.create('json/mixed', { contentType: 'application/json' });
    const log = client.log('json/mixed');
    const values = ['1', 'tea', '2', '\ufeff3', 'milk', '4'];
    const results = await Promise.all(values.map((value) => log.append(value).catch((error: unknown) => error)));
    const refusal = (part: string) => ({
      ...{ code: 'INVALID_ARGUMENT', outcome: 'not-applied' },
      message: expect.stringMatching(`takes only JSON.*${part}`),
    });
    expect(results).toMatchObject([
      { offset: 0 },
      refusal('tea'),
      { offset: 1 },
      refusal('3'),
      refusal('milk'),
      { offset: 2 },
    ]);
    expect(await valuesOf(log)).toEqual(['1', '2', '4']);
  });

  test('keeps the order when several batches in flight have invalid values', async () => {
    await client.logs.create('json/large', { contentType: 'application/json' });
    const log = client.log('json/large');
    const numbers = Array.from({ length: 12 }, (_, at) => at);
    const isValid = (at: number): boolean => at !== 1 && at !== 10;
    await Promise.allSettled(numbers.map((at) => log.append((isValid(at) ? `${at}` : 'tea').padEnd(300_000))));
    expect((await valuesOf(log)).map(Number)).toEqual(numbers.filter(isValid));
  });

  test('stops a producer, without a gap in its stream', async () => {
    await client.logs.create('json/stream', { contentType: 'application/json' });
    const log = client.log('json/stream');
    const producer = log.producer();
    await producer.append('1');
    for (const value of ['tea', '2']) void producer.append(value);
    await expect(producer.close()).rejects.toMatchObject({
      ...{ code: 'INVALID_ARGUMENT', outcome: 'not-applied' },
      message: expect.stringContaining('No record of this batch was appended'),
    });
    expect(await valuesOf(log)).toEqual(['1']);
  });
});

test('a read from a time after the last record catches up', async () => {
  await client.logs.create('quiet');
  const log = client.log('quiet');
  const { timeMs } = await log.append('tea');
  await using reading = log.read({ from: { time: timeMs + 3_600_000 }, follow: true });
  void reading[Symbol.asyncIterator]().next();
  await vi.waitFor(() => expect([reading.caughtUp, reading.lag]).toEqual([true, 0]), 120_000);
  expect(reading.nextOffset).toBeUndefined();
});
