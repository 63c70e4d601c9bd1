import { connect as connectHttp2 } from 'node:http2';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { homesOf, logsV1 } from '@commitlog/api';
import { type Commitlog, connect, json } from '@commitlog/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type SecureCluster, secureCluster } from '../../apps/agent/test/ways/secure-cluster.js';

interface Shown {
  readonly key?: string;
  readonly value?: string;
}

let cluster: SecureCluster;
let client: Commitlog;

beforeAll(async () => {
  cluster = await secureCluster();
  client = await connect({ servers: cluster.agents[0]!.address, tls: cluster.tls, deadline: '1min' });
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

const get = (url: string, node = 0) => cluster.http(cluster.agents[node]!, 'GET', url);
const statusOf = async (url: string) => (await get(url)).resume().statusCode;
const bytes = (value: string) => Buffer.from(value);
const pairsOf = (records: Shown[]) => records.map(({ key, value }) => `${key}=${value}`);

/** Connects as an `EventSource` does over TLS. */
async function open(path: string, node = 0, lastId?: string) {
  const session = connectHttp2(cluster.agents[node]!.httpUrl!, { ca: cluster.tls.ca });
  const response = session.request({
    ':path': `/events/${path}`,
    accept: 'text/event-stream',
    ...(lastId && { 'last-event-id': lastId }),
  });
  onTestFinished(() => session.destroy());
  const lines = createInterface(response)[Symbol.asyncIterator]();
  /** Reads up to an event of a type, or a number of records. */
  return async (wanted: string | number) => {
    const fields: Record<string, string> = {};
    const records: Shown[] = [];
    for (let line = await lines.next(); !line.done; line = await lines.next()) {
      const [, name, value] = /^(\w*): ?(.*)/s.exec(line.value) ?? [];
      if (name !== undefined) fields[name] = value!;
      if (line.value !== '') continue;
      if (fields.event === 'records') records.push(...JSON.parse(fields.data!));
      if (fields.event === wanted || records.length === wanted) return { records, id: fields.id!, data: fields.data };
    }
    throw new Error(`expected ${wanted}, but the response has ended`);
  };
}

describe('events', () => {
  it('follow all partitions, and continue on each other node', async () => {
    const orders = await client.partitioned('orders', 2);
    await orders.append(bytes('old'), { key: 'a' });
    let { id } = await (await open('orders?offset=now'))('records');
    for (const node of cluster.agents.keys()) {
      await orders.append(bytes(`${node}`), { key: 'a' });
      const until = await open('orders?offset=now', node, id);
      await orders.append(bytes(`${node}`), { key: 'd' });
      const page = await until(2);
      expect(pairsOf(page.records).sort()).toEqual([`a=${node}`, `d=${node}`]);
      id = page.id;
    }
  });

  it('keep a key in order when its log grows, during a connection or between two', async () => {
    const log = await client.partitioned('growing', 1);
    const live = await open('growing');
    const { id } = await live('ready');
    // These need several events, so a new partition could overtake them.
    await Promise.all([0, 1, 2].map((at) => log.append(bytes(`${at}`.padEnd(300_000)), { key: 'a' })));
    await client.logs.change('growing', { partitions: 2 });
    expect(await client.lookup('growing', 'a')).toMatchObject({ log: 'growing/0', offset: 2 });
    await (await client.partitioned('growing')).append(bytes('3'), { key: 'a' });
    expect(await client.lookup('growing', 'a')).toMatchObject({ log: 'growing/1', offset: 0 });
    for (const until of [live, await open('growing', 1, id)]) {
      expect((await until(4)).records.map(({ value }) => Number(value))).toEqual([0, 1, 2, 3]);
    }
    expect(pairsOf((await (await open('growing/1'))('ready')).records)).toEqual(['a=3']);
  });

  it('bring back no replaced value after a trim of a new partition', async () => {
    const log = await client.partitioned('trimmed', 1);
    const loaded = async () => pairsOf((await (await open('trimmed'))('ready')).records);
    await log.append(bytes('kept'), { key: 'd' });
    await log.append(bytes('old'), { key: 'a' });
    await client.logs.change('trimmed', { partitions: 2 });
    await (await client.partitioned('trimmed')).append(bytes('new'), { key: 'a' });
    expect(await loaded()).toEqual(['d=kept', 'a=old', 'a=new']);
    await client.logs.trim('trimmed/1', { before: 1 });
    for (const node of cluster.agents.keys()) {
      const response = await get('/values/trimmed?key=a', node);
      expect(response.resume().statusCode).toBe(404);
    }
    expect(await loaded()).toEqual(['d=kept']);
  });

  it('keep bytes, line breaks and deletions while their log becomes compacted', async () => {
    await client.logs.create('state');
    const log = client.log('state');
    const until = await open('state');
    await log.append(bytes('\r\n\nevent: reset'), { key: '' });
    await until(1);
    await client.logs.change('state', { compact: { enable: true } });
    await log.append(Buffer.of(0xff), { key: Buffer.of(0xfe) });
    await log.append(bytes('gone'), { key: 'a' });
    await log.delete('a');
    await until(3);
    await client.logs.compact('state');
    await log.append(bytes(''), { key: 'b' });
    expect(pairsOf((await until(1)).records)).toEqual(['b=']);
    expect((await (await open('state', 3))('ready')).records).toMatchObject([
      { partition: 0, offset: 0, key: '', value: '\r\n\nevent: reset' },
      { offset: 1, keyBase64: '/g==', valueBase64: '/w==' },
      { offset: 3, key: 'a', tombstone: true },
      { offset: 4 },
    ]);
  });

  it('start over after a trim of keys, and in a new log with the name', async () => {
    await client.logs.create('short', { compact: true });
    for (const key of ['a', 'b']) await client.log('short').append(bytes('1'), { key });
    const live = await open('short');
    const { id } = await live('ready');
    await cluster.client(cluster.agents[0]!.address, logsV1.LogsDefinition).trimLog({ log: 'short', beforeOffset: 1n });
    for (const until of [live, await open(`short?offset=${id}`, 1)]) {
      expect((await until('reset')).data).toContain('trim');
      expect(pairsOf((await until('ready')).records)).toEqual(['b=1']);
    }
    await client.logs.delete('short');
    expect((await (await open('short', 2, id))('error')).data).toContain('404');
    await client.logs.create('short');
    expect((await (await open('short', 3, id))('reset')).data).toContain('created again');
  });

  it('need all partitions for as long as they last, and a lookup those that it reads', async () => {
    const log = await client.partitioned('private', 2, { compact: true });
    await log.append(bytes('1'), { key: 'a' });
    await expect
      .poll(() => client.logs.describe('private'), { timeout: 60_000 })
      .toMatchObject({ keyPlacement: 'hash' });
    const { token } = await client.logs.createToken({ logs: 'private', allow: 'consume' });
    const until = await open('private');
    await until('ready');
    await cluster.addRule(`p, anonymous, ${log.partitionOf('d').name}, consume, deny`);
    await until('expired');
    const urls = ['/events/private', '/values/private?key=d', '/values/private?key=a'];
    expect(await Promise.all(urls.map(statusOf))).toEqual([401, 401, 200]);
    await client.logs.change('private', { keyPlacement: 'any' });
    expect(await statusOf('/values/private?key=a')).toBe(401);
    expect((await (await open(`private?access_token=${token}`))('ready')).records).toHaveLength(1);
  });
});

describe('a lookup', () => {
  it('sees each acknowledged write on every node', async () => {
    const log = await client.partitioned('customers', 2, { compact: true, contentType: 'application/json' });
    const key = Buffer.from('a /\xff', 'latin1');
    for (const node of cluster.agents.keys()) {
      await log.append(bytes(`${node}`), { key });
      const response = await get('/values/customers?key=a+%2F%ff', node);
      expect([await text(response), response.headers['record-offset']]).toEqual([`${node}`, `${node}`]);
    }
    expect(await client.lookup('customers', key, { codec: json() })).toMatchObject({
      value: 3,
      log: log.partitionOf(key).name,
    });
    await log.delete(key);
    expect(await client.lookup('customers', key)).toBeUndefined();
    expect(await statusOf('/values/customers?key=a+%2F%ff')).toBe(404);
  });

  // In a compacted log, the index may lead to the key before the budget is used.
  it('ends at its budget in a log without an index', async () => {
    await client.logs.create('visits');
    for (const key of ['a', 'b', 'c']) await client.log('visits').append(bytes('1'), { key });
    await expect(client.lookup('visits', 'a', { maxBytes: 1 })).rejects.toMatchObject({ code: 'LIMIT_REACHED' });
  });

  it('finds the newest record of a key that has returned to an earlier partition', async () => {
    const key = 'abcdefghijklmnop'
      .split('')
      .find((each) => `${homesOf(each, { earlierCounts: [1, 2], count: 3, hash: 'crc32' })}` === '0,1,0')!;
    for (const count of [1, 2]) {
      await (await client.partitioned('uneven', count)).append(bytes(`${count}`), { key });
      await client.logs.change('uneven', { partitions: count + 1, unordered: true });
    }
    expect(await client.lookup('uneven', key)).toMatchObject({ log: 'uneven/1' });
  });

  it('searches all partitions, and ignores the tombstone that removes a replaced copy', async () => {
    await (await client.partitioned('mixed', 2)).partitionOf('d').append(bytes('1'), { key: 'a' });
    expect(await text(await get('/values/mixed?key=a'))).toBe('1');
    await using table = await client.table('mixed');
    await table.delete('a');
    await table.set('a', bytes('2'));
    expect(await text(await get('/values/mixed?key=a'))).toBe('2');
    const { records } = await (await open('mixed'))('ready');
    expect(records).toContainEqual(expect.objectContaining({ key: 'a', tombstone: true, local: true }));
  });

  it('tells a missing key from a missing log or permission', async () => {
    expect(await client.lookup('default', 'a')).toBeUndefined();
    await expect(client.lookup('missing', 'a')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    await expect(client.lookup('forbidden', 'a')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  });
});

it.each(['/events/default?offset=5', '/events/default?from=now', '/values/default', '/values/default?key=%'])(
  'refuses %s',
  async (url) => expect(await statusOf(url)).toBe(400),
);
