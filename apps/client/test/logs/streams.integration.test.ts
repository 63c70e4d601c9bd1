import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { type Commitlog, connect, giveUp, text } from '../../src/index.js';

let cluster: TestCluster;
let client: Commitlog<string>;
const asJson = { contentType: 'application/json' };
const patience = { timeout: 60_000 };

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3 });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '1min' });
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

async function logWith(name: string, values: string[], settings = {}) {
  await client.logs.create(name, settings);
  const log = client.log(name);
  for (const value of values) await log.append(value, { key: value });
  return log;
}

async function valuesOf(name: string, options = {}) {
  const values: string[] = [];
  for await (const { value } of client.log(name).read(options)) values.push(value);
  return values;
}

const refusal = (message: string, code = 'INVALID_ARGUMENT') => ({ code, message: expect.stringContaining(message) });
const typeOf = async (name: string) => (await client.logs.describe(name)).contentType;

describe('close', () => {
  test('ends readers after the appends that were not awaited, and refuses further ones', async () => {
    const log = await logWith('answer', []);
    const reading = valuesOf('answer', { follow: true, untilClosed: true });
    const tokens = Array.from({ length: 500 }, (_, at) => `${at}`);
    const appends = tokens.map((token) => log.append(token));
    expect(await client.logs.close('answer')).toBe(500);
    await Promise.all(appends);
    expect(await reading).toEqual(tokens);
    await expect(log.append('late')).rejects.toMatchObject({ code: 'LOG_CLOSED' });
    expect(await client.logs.close('answer')).toBe(500);
  });

  test('takes an empty log, and refuses the names that it cannot close', async () => {
    await client.logs.create('silent');
    expect(await client.logs.close('silent')).toBe(0);
    await client.logs.create('divided', { partitions: 2 });
    await expect(client.logs.close('divided')).rejects.toMatchObject(refusal('close one of divided/0'));
    await expect(client.logs.close('default')).rejects.toMatchObject(refusal('cannot be closed'));
    await expect(client.logs.close('nothing')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  });
});

describe('fork', () => {
  test('shares the records before an offset, and continues on its own', async () => {
    await logWith('talk', ['1', '2', '3'], { ...asJson, ttl: '1d' });
    const fork = await client.logs.fork('talk', 'edited', { before: 2 });
    expect(fork).toMatchObject({ ...asJson, ttlMs: 86_400_000, fork: { offset: 2 } });
    await client.log('edited').append('4');
    expect([await valuesOf('edited'), await valuesOf('talk')].map(String)).toEqual(['1,2,4', '1,2,3']);
    expect(await client.logs.fork('talk', 'edited', { before: 2 })).toMatchObject({ id: fork.id, existed: true });
    await expect(client.logs.fork('talk', 'edited', { before: 1 })).rejects.toMatchObject({ code: 'LOG_EXISTS' });
    await expect(client.logs.fork('talk', 'far', { before: 9 })).rejects.toMatchObject(refusal('ends at offset 3'));
    await expect(client.logs.fork('nothing', 'far')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  });

  test('includes the appends that were begun, and does not wait for later ones', async () => {
    const log = await logWith('busy', []);
    let isForked = false;
    const writers = Array.from({ length: 20 }, async () => {
      while (!isForked) await log.append('token');
    });
    const { fork } = await client.logs.fork('busy', 'branch');
    isForked = true;
    await Promise.all(writers);
    expect(fork!.offset).toBeGreaterThanOrEqual(20);
  });
});

describe('a change of the time to live', () => {
  test('keeps a pinned log, and deletes one that has got a time to live', async () => {
    await logWith('pinned', ['1'], { ttl: '3s' });
    expect((await client.logs.change('pinned', { ttl: false })).ttlMs).toBeUndefined();
    await logWith('fleeting', ['1']);
    expect((await client.logs.change('fleeting', { ttl: '4s' })).ttlMs).toBe(4000);
    const isGone = () => expect(client.logs.describe('fleeting')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    await vi.waitFor(isGone, patience);
    expect(await valuesOf('pinned')).toEqual(['1']);
  });

  test('is refused where it would lose keys, partitions or scheduled records', async () => {
    await client.logs.create('table', { compact: true });
    await client.logs.create('parts', { partitions: 2 });
    await (await logWith('planned', [])).schedule('later', { after: '1d' });
    const reasons = { table: 'keeps its keys', parts: 'one by one', 'parts/0': 'one partition', planned: 'schedule' };
    for (const [name, reason] of Object.entries(reasons))
      await expect(client.logs.change(name, { ttl: '1h' })).rejects.toMatchObject(refusal(reason));
    await expect(client.logs.change('planned', asJson)).rejects.toMatchObject(refusal('may not be JSON'));
  });
});

describe('a change of the content type', () => {
  test.each([{}, { partitions: 3 }])('makes a log with %o take only JSON, until it is undone', async (settings) => {
    const name = `typed-${Object.keys(settings).length}`;
    const log = await logWith(name, ['1', '2', '3', '4'], settings);
    expect(await client.logs.change(name, asJson)).toMatchObject(asJson);
    for (const key of ['1', '2', '3', '4'])
      await expect(log.append('text', { key })).rejects.toMatchObject(refusal('takes only JSON'));
    await client.logs.change(name, { contentType: 'text/plain' });
    await vi.waitFor(() => log.append('text', { key: '1' }), patience);
    await expect(client.logs.change(name, asJson)).rejects.toMatchObject(refusal('is not JSON'));
    expect(await typeOf(name)).toBe('text/plain');
  });

  test.each([{}, { partitions: 2 }])(
    'comes with other settings of a log with %o, and can be repeated',
    async (settings) => {
      const name = `combined-${Object.keys(settings).length}`;
      await logWith(name, ['1', '2', '3', '4'], settings);
      for (const maxAgeMs of [3_600_000, 7_200_000]) {
        const change = { ...asJson, retention: { maxAgeMs } };
        expect(await client.logs.change(name, change)).toMatchObject(change);
      }
    },
  );

  test('checks the records that a fork shares', async () => {
    await logWith('prose', ['1', 'words']);
    await client.logs.fork('prose', 'prose-fork');
    await expect(client.logs.change('prose-fork', asJson)).rejects.toMatchObject(refusal('offset 1 of "prose-fork"'));
  });

  test.each([false, true])('is passed on to the dead letters, also if deleted meanwhile: %s', async (isDeleted) => {
    const [name, letters] = [`jobs-${isDeleted}`, `jobs-${isDeleted}.dead`];
    await logWith(name, ['1'], asJson);
    await using worker = client.consumer({ group: 'failing', logs: name });
    void worker.run(() => Promise.reject(giveUp('refused')));
    await vi.waitFor(async () => expect(await valuesOf(letters)).toEqual(['1']), patience);
    if (isDeleted) await client.logs.delete(letters);
    await client.logs.change(name, { contentType: 'text/plain' });
    if (isDeleted) await client.logs.undelete(letters);
    await vi.waitFor(() => client.log(name).append('text'), patience);
    await vi.waitFor(async () => expect(await valuesOf(letters)).toEqual(['1', 'text']), patience);
    await client.logs.trim(name, { before: 2 });
    await expect(client.logs.change(name, asJson)).rejects.toMatchObject(refusal(`"${letters}" is not JSON`));
  });

  test('never leaves a log of JSON with another value that was appended meanwhile', async () => {
    for (let awaited = 0; awaited < 12; awaited += 1) {
      const name = `race-${awaited}`;
      const log = await logWith(name, ['1']);
      const late = async () => {
        for (let count = 0; count < awaited; count += 1) await log.append('2');
        await log.append('text');
      };
      const [change] = await Promise.allSettled([client.logs.change(name, { ...asJson, ttl: '1d' }), late()]);
      const hasText = (await valuesOf(name)).includes('text');
      const isJson = (await typeOf(name)) === 'application/json';
      expect((await client.logs.describe(name)).ttlMs !== undefined).toBe(isJson);
      expect({ isJson, hasSucceeded: change.status === 'fulfilled' }).toEqual({
        isJson: !hasText,
        hasSucceeded: !hasText,
      });
    }
  });
});

test.each([{}, { partitions: 2 }, { ifMissing: true }])('create with %o says that a log existed', async (settings) => {
  const name = `twice-${Object.keys(settings).join()}`;
  const results = [await client.logs.create(name, settings), await client.logs.create(name, settings)];
  expect(results.map(({ existed }) => existed)).toEqual([undefined, true]);
});
