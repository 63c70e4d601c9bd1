/** Markers and readers on three agents. `Broker.mark` stands in for the coordinator. */

import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { type Agent, createTestCluster, type TestCluster } from '@commitlog/agent';
import { ApiChannel, ChannelCredentials, logV1, partitionOf } from '@commitlog/api';
import { type Commitlog, connect, type LogSettings, text } from '@commitlog/client';
import { encodeBatch, encodeControlBatch, nullHeader, recordsFrom } from '@commitlog/record';
import { nodeClock } from '@commitlog/runtime/node';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { newPlace } from './backup-places.js';
import { scratch, typed } from './command-line.js';
import { type ConnectedNode, connectedTo } from './one-node.js';
import { startedAt, valuesOf } from './restored-node.js';

type Kind = 'begin' | 'commit' | 'abort';

const patiently = { timeout: 60_000 };
const { signal } = new AbortController();
const smallBytesMax = 64 * 1024;
const named = /the open transaction "pay" holds back the records from offset 1 on, and times out at 2\d{3}-/;

let cluster: TestCluster;
let producers = 0;
beforeAll(async () => {
  cluster = await createTestCluster({ settings: { 'http.addr': '127.0.0.1:0', 'small-log.max-bytes': '64 KiB' } });
}, 120_000);
afterAll(() => cluster.stop());

const agents = (): Agent[] => [...cluster.agents.values()];
const httpOffset = (offset: number) => `${String(offset).padStart(16, '0')}_0000000000000000`;
const get = ({ agent }: ConnectedNode, path: string) => fetch(`${agent.httpUrl}/${path}`);

function sessionOf({ node }: Agent, subject = 'ann') {
  const principal = { kind: 'client', subject } as const;
  const caller = { principal, mayUse: () => true, timesForwarded: 0, signal, deadlineMs: Date.now() + 60_000 };
  const session = node.broker.session(caller);
  onTestFinished(() => session.close());
  return session;
}

/** The transaction "pay" in one log. Each record has the key `k`, and the time 2,000. */
async function transactionIn(name: string, agent: Agent) {
  const { id } = (await sessionOf(agent).logs.describe(name)).log;
  const producerId = 2 ** 51 + ++producers;
  const transaction = { id: 'pay', producerId, epoch: 0, number: 1, subject: 'ann', deadlineMs: Date.now() + 600_000 };
  let baseSequence = 0;
  return {
    mark: (kind: Kind, { node } = agent) => node.broker.mark({ name, id }, { ...transaction, kind }, signal),
    append: async (value: string | null, by = agent, subject?: string) => {
      const content =
        value === null ? { value: Buffer.alloc(0), headers: [{ key: nullHeader }] } : { value: Buffer.from(value) };
      const record = { key: Buffer.from('k'), ...content, time: 2000 };
      const batch = encodeBatch([record], { producerId, producerEpoch: 0, baseSequence });
      const options = { registersProducer: true, isTransactional: true };
      const { baseOffset } = await sessionOf(by, subject).append({ log: name }, batch, options);
      baseSequence += 1;
      return baseOffset;
    },
  };
}

/**
 * A log with one replica, and the records `before`, `open` and `behind`. Only the second is in the
 * transaction. `node` stores no replica, so it passes each call on.
 */
async function blockedLog(name: string, settings: LogSettings = {}) {
  const { client } = await connectedTo(agents()[0]!);
  await client.logs.create(name, { replicas: 1, ...settings });
  const append = (key: string, value: string, time: number) =>
    sessionOf(agents()[0]!).append(
      { log: name },
      encodeBatch([{ key: Buffer.from(key), value: Buffer.from(value), time }]),
    );
  await append('k', 'before', 1000);
  const { leader } = await sessionOf(agents()[0]!).leaderOf(name);
  const [other] = [...cluster.agents].find(([id]) => id !== leader)!.slice(1) as [Agent];
  const transaction = await transactionIn(name, other);
  await transaction.mark('begin');
  await transaction.append('open');
  await append('other', 'behind', 3000);
  return { ...transaction, node: await connectedTo(other), leader: cluster.agents.get(leader!)! };
}

async function hastyClient({ agent }: ConnectedNode): Promise<Commitlog<string>> {
  const client = await connect({ servers: [agent.address], insecure: true, codec: text(), deadline: '1500ms' });
  onTestFinished(() => client.close());
  return client;
}

function grpcOf({ agent }: ConnectedNode, deadlineMs = 60_000) {
  const channel = new ApiChannel(
    { target: agent.address, deadlineMs },
    { credentials: ChannelCredentials.createInsecure() },
  );
  onTestFinished(() => channel.close());
  return channel.client(logV1.LogDefinition);
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

/** Collects the text of a live response until the test ends. */
async function listen(node: ConnectedNode, path: string): Promise<() => string> {
  const reader = (await get(node, path)).body!.getReader();
  onTestFinished(() => reader.cancel());
  let body = '';
  void (async () => {
    for (let part = await reader.read(); !part.done; part = await reader.read()) body += Buffer.from(part.value);
  })();
  return () => body;
}

const base64In = (body: string, pattern: RegExp) =>
  Array.from(body.matchAll(pattern), ([, value]) => `${Buffer.from(value!, 'base64')}`);

describe('markers', () => {
  it('reach a new log and `default` from each node, and admit only their subject', async () => {
    const node = await connectedTo(agents()[0]!);
    await node.client.logs.create('fresh');
    for (const log of ['fresh', 'default']) {
      for (const [at, agent] of agents().entries()) {
        const { mark, append } = await transactionIn(log, agent);
        await expect(append('early')).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
        await mark('begin');
        await expect(append('foreign', agent, 'bob')).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
        await append(`v${at}`);
        await mark(at === 1 ? 'abort' : 'commit', agents()[(at + 1) % 3]);
        await expect(append('late')).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
      }
      expect(await valuesOf(node, log)).toEqual(['v0', 'v2']);
    }
  });

  it('a client cannot append one', async () => {
    const [agent] = agents() as [Agent];
    await sessionOf(agent).logs.create('forged');
    const marker = {
      kind: 'begin',
      id: 'pay',
      producerId: 2 ** 51,
      epoch: 0,
      number: 1,
      subject: 'ann',
      deadlineMs: 1,
    };
    const batch = encodeControlBatch(11, Buffer.from(JSON.stringify(marker)));
    for (const log of ['forged', 'default']) {
      await expect(sessionOf(agent).append({ log }, batch)).rejects.toMatchObject({ code: 'INVALID_BATCH' });
    }
  });

  it('`begin` chooses the nodes of a log, and a final marker does not', async () => {
    const [agent] = agents() as [Agent];
    const session = sessionOf(agent);
    await session.logs.create('unused');
    const { mark } = await transactionIn('unused', agent);
    await mark('abort');
    expect((await session.logs.describe('unused')).log.state).toBe('created');
    await mark('begin');
    expect((await session.logs.describe('unused')).log.state).toBe('active');
  });

  it.each(['commit', 'abort'] as const)('follow a small log that moves before its %s', async (kind) => {
    const name = `moving-${kind}`;
    const node = await connectedTo(agents()[0]!);
    const session = sessionOf(node.agent);
    await session.logs.create(name);
    const { mark, append } = await transactionIn(name, node.agent);
    const carrierOf = async () => (await session.logs.describe(name)).log.carrier;
    await mark('begin');
    expect(await carrierOf()).toBeDefined();
    await append('x'.repeat(2 * smallBytesMax));
    await expect.poll(carrierOf, patiently).toBeUndefined();
    await append('after the move');
    expect(await session.bounds({ log: name })).toMatchObject({ stableEndOffset: 0, endOffset: 2 });
    await Promise.all(agents().map((agent) => mark(kind, agent)));
    expect(await valuesOf(node, name)).toHaveLength(kind === 'commit' ? 2 : 0);
  });

  it('only final ones reach a deleted log, under any name, until it is purged', async () => {
    const { node, mark } = await blockedLog('deleted');
    const { logs } = node.client;
    const later = await transactionIn('deleted', node.agent);
    await logs.delete('deleted');
    await logs.create('deleted');
    await expect(later.mark('begin')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    await mark('commit');
    const session = sessionOf(node.agent);
    await session.logs.undelete('deleted', 'returned');
    expect(await valuesOf(node, 'returned')).toEqual(['before', 'open', 'behind']);
    await expect(later.mark('begin')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    await session.logs.purge('returned', (await session.logs.delete('returned')).id);
    // A marker that meets the removal of the replica must be repeated.
    for (const agent of agents()) await expect.poll(() => mark('commit', agent), patiently).toBeUndefined();
    expect((await session.logs.describe('deleted')).log.state).toBe('created');
  });

  it('a closed log refuses `begin`, and is closed for readers after its last transaction', async () => {
    const { node, mark } = await blockedLog('closed');
    const url = `${node.agent.httpUrl}/streams/closed`;
    expect((await fetch(url, { method: 'POST', headers: { 'stream-closed': 'true' } })).status).toBe(204);
    await expect((await transactionIn('closed', node.agent)).mark('begin')).rejects.toMatchObject({
      code: 'LOG_CLOSED',
    });
    expect((await fetch(`${url}?offset=-1`)).headers.get('stream-closed')).toBeNull();
    await mark('commit');
    expect((await fetch(`${url}?offset=-1`)).headers.get('stream-closed')).toBe('true');
  });
});

describe.each(['commit', 'abort'] as const)('until the %s', (kind) => {
  const values = kind === 'commit' ? ['before', 'open', 'behind'] : ['before', 'behind'];
  const current = kind === 'commit' ? 'open' : 'before';

  it('live readers stop before the transaction, and confirmed ones wait for it', async () => {
    const name = `readers-${kind}`;
    const { node, mark } = await blockedLog(name);
    const { client } = node;
    const [followed, consumed]: [string[], string[]] = [[], []];
    const following = client.log(name).read({ follow: true });
    void (async () => {
      for await (const { value } of following) followed.push(value);
    })();
    onTestFinished(() => following.close());
    void client.consumer({ group: name, logs: name }).run(({ value }) => void consumed.push(value));
    // This reader has its offset from an append. It must not keep the next one from waiting.
    const ahead = await listen(node, `streams/${name}?offset=${httpOffset(2)}&live=sse`);
    const events = await listen(node, `streams/${name}?offset=-1&live=sse`);
    const feed = await listen(node, `events/${name}`);
    const live = () => [
      followed,
      consumed,
      [base64In(events(), /event: data\ndata:(.*)/g).join('')],
      Array.from(feed().matchAll(/"value":"([^"]+)"/g), ([, value]) => value),
    ];
    const waiting = {
      read: valuesOf(node, name),
      get: client
        .log(name)
        .get(2)
        .then(({ value }) => value),
      consume: grpcOf(node)
        .consume({ log: name, offset: 2n })
        .then(({ record }) => `${record!.value}`),
      lookup: client.lookup(name, 'k').then((record) => record?.value),
      value: get(node, `values/${name}?key=other`).then((response) => response.text()),
      table: client.table(name, { codec: text() }).then((table) => table.get('k')),
      poll: get(node, `streams/${name}?offset=${httpOffset(1)}&live=long-poll`).then((response) => response.text()),
    };
    const done: string[] = [];
    for (const [way, answer] of Object.entries(waiting)) void answer.finally(() => done.push(way));

    await expect.poll(live, patiently).toEqual([['before'], ['before'], ['before'], ['before']]);
    await expect
      .poll(() => client.groups.describe(name), patiently)
      .toMatchObject({ logs: [{ cursor: 1, end: 3, lag: 2, lagMs: expect.any(Number) }] });
    expect(following).toMatchObject({ lag: 0, blockedBy: { id: 'pay', firstOffset: 1 } });
    expect([done, feed().includes('event: ready')]).toEqual([[], false]);

    await mark(kind);
    await expect.poll(live, patiently).toEqual([values, values, [values.join('')], values]);
    await expect.poll(() => base64In(ahead(), /event: data\ndata:(.*)/g), patiently).toEqual(['behind']);
    await expect.poll(feed, patiently).toContain('event: ready');
    const poll = values.slice(1).join('');
    expect(await Promise.all(Object.values(waiting))).toEqual([
      values,
      'behind',
      'behind',
      current,
      'behind',
      current,
      poll,
    ]);
  });

  it('pages, the console and searches by time answer at once, without open records', async () => {
    const name = `pages-${kind}`;
    const { node, leader, mark } = await blockedLog(name);
    const pageAt = async (offset: string, at = node) => {
      const response = await get(at, `streams/${name}?offset=${offset}`);
      return [response.status, await response.text(), response.headers.get('stream-next-offset')];
    };
    const shown = async (path: string) => {
      const { records } = JSON.parse(await (await get(node, `console/${path}&log=${name}`)).text());
      return records.map(({ value }: { value: { text: string } }) => value.text);
    };
    const [session, call] = [sessionOf(node.agent), { log: name }];
    for (const at of [node, await connectedTo(leader)]) {
      expect(await pageAt('-1', at)).toEqual([200, 'before', httpOffset(1)]);
      expect(await pageAt('now', at)).toEqual([200, '', httpOffset(1)]);
      expect(await pageAt(httpOffset(3), at)).toEqual([200, '', httpOffset(3)]);
      expect((await pageAt(httpOffset(4), at))[0]).toBe(400);
    }
    expect([await shown('records?last=5'), await shown('records?offset=1'), await shown('search?text=')]).toEqual([
      ['before'],
      [],
      ['before'],
    ]);
    expect((await all(node.client.log(name).read({ consistency: 'committed' }))).map(({ value }) => value)).toEqual([
      'before',
    ]);
    expect(await session.findTime(call, 1500)).toBeUndefined();
    expect(await session.findTime(call, 'highest')).toMatchObject({ offset: 0 });
    expect(await session.findTime(call, 1500, { uncommitted: true })).toMatchObject({ offset: 1 });
    expect(await session.findBatch(call, { offset: 1 })).toBeUndefined();
    expect(await session.findBatch(call, { last: 1 })).toMatchObject({ offset: 0 });
    const slices = await all(session.read(call, { from: 'start', uncommitted: true }));
    expect(slices.flatMap(({ bytes }) => [...recordsFrom(bytes, 0)])).toHaveLength(3);
    expect((await all(session.read(call, { from: 'end' }))).at(-1)).toMatchObject({ endOffset: 1, logEndOffset: 3 });

    await mark(kind);
    const offset = kind === 'commit' ? 1 : 2;
    expect(await pageAt('-1')).toEqual([200, values.join(''), httpOffset(3)]);
    expect(await session.findTime(call, 1500)).toMatchObject({ offset });
    expect(await session.findBatch(call, { offset: 1 })).toMatchObject({ offset });
  });
});

it('finds the newest batch before aborted ones', async () => {
  const { node, mark } = await blockedLog('newest');
  await mark('abort');
  const last = await transactionIn('newest', node.agent);
  await last.mark('begin');
  for (const value of 'abcde') await last.append(value);
  await last.mark('abort');
  const session = sessionOf(node.agent);
  expect(await session.findBatch({ log: 'newest' }, { last: 1 })).toMatchObject({ offset: 2 });
  await session.logs.trim({ log: 'newest' }, 3);
  expect(await session.findBatch({ log: 'newest' }, { last: 1 })).toBeUndefined();
});

it('a timeout names the transaction, and a read that follows the log has none', async () => {
  const { node, mark } = await blockedLog('late');
  const client = await hastyClient(node);
  const following = all(client.log('late').read({ follow: true, consistency: 'linearizable', limit: 2 }));
  const environment = { ...node.environment, COMMITLOG_DEADLINE: '2s' };
  const printed = async (line: string) => (await typed(line.split(' '), { environment })).err;
  const ways = {
    read: all(client.log('late').read()),
    get: client.log('late').get(2),
    lookup: client.lookup('late', 'k'),
    table: client.table('late', { codec: text() }),
    consume: grpcOf(node, 1500).consume({ log: 'late', offset: 1n }),
    command: printed('consume --log late --from start'),
    group: printed('consume --log late --group late --from start --no-follow'),
  };
  const outcomes = await Promise.all(
    Object.entries(ways).map(async ([way, answer]) => [way, await answer.catch(String)]),
  );
  expect(Object.fromEntries(outcomes)).toEqual(
    Object.fromEntries(Object.keys(ways).map((way) => [way, expect.stringMatching(named)])),
  );
  await mark('abort');
  expect((await following).map(({ value }) => value)).toEqual(['before', 'behind']);
});

it('a fork begins at or before the stable end, and keeps a deleted source open for markers', async () => {
  const { node, mark } = await blockedLog('source');
  const fork = async (name: string, offset?: number) => {
    const headers = {
      'stream-forked-from': '/streams/source',
      ...(offset && { 'stream-fork-offset': httpOffset(offset) }),
    };
    const response = await fetch(`${node.agent.httpUrl}/streams/${name}`, { method: 'PUT', headers });
    return [response.status, await response.text()];
  };
  expect(await fork('too-far', 2)).toEqual([503, expect.stringContaining('an open transaction holds back')]);
  expect((await fork('fork'))[0]).toBe(201);
  expect(await node.client.log('fork').append('own')).toMatchObject({ offset: 1 });
  expect(await valuesOf(node, 'fork')).toEqual(['before', 'own']);
  await node.client.logs.delete('source');
  await mark('abort');
  const kept = await all(node.client.log('source').read({ forkSource: true }));
  expect(kept.map(({ value }) => value)).toEqual(['before', 'behind']);
  expect(await valuesOf(node, 'fork')).toEqual(['before', 'own']);
});

it('a read that needs no confirmation ends before the first own record of a fork, if that is open', async () => {
  const { node } = await blockedLog('trunk');
  const headers = { 'stream-forked-from': '/streams/trunk' };
  await fetch(`${node.agent.httpUrl}/streams/branch`, { method: 'PUT', headers });
  const { mark, append } = await transactionIn('branch', node.agent);
  await mark('begin');
  await append('open');
  const client = await hastyClient(node);
  for (const from of ['start', { offset: 0 }, { last: 1 }] as const) {
    const records = await all(client.log('branch').read({ from, consistency: 'committed' }));
    expect(records.map(({ value }) => value)).toEqual(['before']);
  }
});

it('a follower without blanks learns the confirmed end, and then that no record is due', async () => {
  const { node } = await blockedLog('released');
  const from = { $case: 'start', value: true } as const;
  const request = { log: 'released', from, follow: true, consistency: logV1.Consistency.LINEARIZABLE };
  const places: bigint[][] = [];
  const responses = grpcOf(node).read(logV1.ReadRequest.fromPartial(request), { signal: AbortSignal.timeout(30_000) });
  for await (const { nextOffset, endOffset } of responses) {
    places.push([nextOffset, endOffset]);
    // Until then, these clients take silence for a failure of the server.
    if (nextOffset === endOffset) break;
  }
  expect(places.slice(-2)).toEqual([
    [1n, 3n],
    [1n, 1n],
  ]);
});

it('`transform` finds its last result behind the transaction of another writer', async () => {
  const { node, mark } = await blockedLog('results');
  const { client } = node;
  await client.logs.create('inputs');
  const copy = async (value: string): Promise<void> => {
    const { offset } = await client.log('inputs').append(value);
    await using consumer = client.consumer({ group: 'copy', logs: 'inputs' });
    void consumer.transform({ to: 'results', codec: text() }, (record) => ({ value: record.value }));
    await expect.poll(() => consumer.logs[0]?.cursor, patiently).toBe(offset + 1);
  };
  await copy('first');
  await copy('second');
  await mark('abort');
  expect(await valuesOf(node, 'results')).toEqual(['before', 'behind', 'first', 'second']);
});

it('`log info`, `log trim` and `log compact` name the transaction, and `cluster verify` passes it', async () => {
  const { node, mark } = await blockedLog('keys', { compact: true, replicas: 3 });
  const run = (line: string, options = {}) => typed(line.split(' '), { ...node, ...options });
  expect((await run('log info keys')).out).toMatch(/stable end +1: the open transaction "pay"/);
  expect(JSON.parse((await run('log info keys --json')).out)).toMatchObject({ end: 3, stableEnd: 1 });
  for (const line of ['log trim keys --before 2 --yes', 'log trim keys --before 2 --yes --dry-run']) {
    expect(await run(line)).toMatchObject({ status: 4, err: expect.stringMatching(named) });
  }
  expect((await run('log trim keys --before 9 --yes')).err).toContain('no record at offset 9');
  expect(await run('cluster verify')).toMatchObject({ status: 0 });
  const aborts: Promise<void>[] = [];
  const compacted = await run('log compact keys', { onErr: () => void aborts.push(mark('abort')) });
  await Promise.all(aborts);
  expect(compacted).toMatchObject({ status: 0, err: expect.stringMatching(named) });
  expect(await valuesOf(node, 'keys')).toEqual(['before', 'behind']);
  expect((await run('log info keys')).out).not.toContain('stable end');
});

it('`log compact` begins in all partitions at once, and waits for no later transaction', async () => {
  const node = await connectedTo(agents()[0]!);
  await node.client.logs.create('wide', { compact: true, partitions: 9, replicas: 1 });
  const partitions = Array.from({ length: 9 }, (_, at) => `wide/${at}`);
  const begin = async (name: string, value: string) => {
    const transaction = await transactionIn(name, node.agent);
    await transaction.mark('begin');
    await transaction.append(value);
    return transaction;
  };
  const inAll = <T>(work: (name: string) => Promise<T>) => Promise.all(partitions.map(work));
  for (const value of ['old', 'new']) await inAll(async (name) => (await begin(name, value)).mark('commit'));
  const open = await inAll((name) => begin(name, 'open'));
  const compacting = typed(['log', 'compact', 'wide'], node);
  const stable = () =>
    inAll(async (name) =>
      (await all(node.client.log(name).read({ consistency: 'committed' }))).map(({ value }) => value),
    );
  await expect.poll(stable, patiently).toEqual(partitions.map(() => ['new']));
  await inAll((name) => begin(name, 'later'));
  await Promise.all(open.map(({ mark }) => mark('commit')));
  expect(await compacting).toMatchObject({ status: 0 });
  await expect.poll(stable, patiently).toEqual(partitions.map(() => ['open']));
});

it('a compaction that a transaction divides reports what both runs have removed', async () => {
  const node = await connectedTo(agents()[0]!);
  await node.client.logs.create('divided', { compact: true });
  await node.client.log('divided').appendBatch(['1', '2', '3'].map((value) => ({ key: 'k', value })));
  const { mark, append } = await transactionIn('divided', node.agent);
  await mark('begin');
  await append('4');
  let commit: Promise<void> | undefined;
  const compacted = await node.client.logs.compact('divided', {
    onProgress: (_, { blockedBy }) => {
      if (blockedBy !== undefined) commit ??= mark('commit');
    },
  });
  await commit;
  expect(compacted).toMatchObject([{ run: { recordsBefore: 4, recordsAfter: 1 } }]);
});

it.each([
  ['value', 'commit'],
  [null, 'abort'],
] as const)('a deletion passes an open %s of its key in another partition, before the %s', async (value, kind) => {
  const node = await connectedTo(agents()[0]!);
  const name = `strays-${kind}`;
  await node.client.logs.create(name, { compact: true, partitions: 2, replicas: 1 });
  const stray = `${name}/${1 - partitionOf(Buffer.from('k'), { count: 2, hash: 'crc32' })}`;
  const earlier = encodeBatch([{ key: Buffer.from('k'), value: Buffer.from('earlier') }]);
  if (value === null) await sessionOf(node.agent).append({ log: stray }, earlier);
  const { mark, append } = await transactionIn(stray, node.agent);
  await mark('begin');
  await append(value);
  expect(await typed(['produce', '--log', name, '--key', 'k', '--tombstone'], node)).toMatchObject({ status: 0 });
  await mark(kind);
  expect(await node.client.lookup(stray, 'k')).toBeUndefined();
});

describe('a backup', () => {
  /** A cluster of its own, whose logs have the records `before`, `open` and `behind`. */
  async function blockedLogs(names: readonly string[]) {
    const own = await createTestCluster({ nodes: 1 });
    onTestFinished(() => own.stop());
    const node = await connectedTo(own.agents.get('n1')!);
    const open = async (name: string, value: string) => {
      const transaction = await transactionIn(name, node.agent);
      await transaction.mark('begin');
      await transaction.append(value);
      return transaction;
    };
    const transactions = await Promise.all(
      names.map(async (name) => {
        await node.client.logs.create(name, { compact: name === 'table' });
        await node.client.log(name).append('before', { key: 'a' });
        const transaction = await open(name, 'open');
        await node.client.log(name).append('behind', { key: 'b' });
        return transaction;
      }),
    );
    return { ...(await newPlace('directory', node)), transactions, open };
  }

  it.each([
    // More logs than a run copies at a time.
    ['', ['table', ...Array.from({ length: 17 }, (_, at) => `log-${at}`), 'orders']],
    ['--log orders', ['orders']],
  ])('waits for the open transactions, and not for later ones: %s', async (flags, names) => {
    const { run, json, dir, transactions, open } = await blockedLogs(names);
    const handOver = async (): Promise<void> => {
      for (const name of names) await open(name, 'later');
      for (const { mark } of transactions) await mark('commit');
    };
    let handedOver: Promise<void> | undefined;
    const onErr = (): void => {
      handedOver ??= handOver();
    };
    const result = await run(`backup PLACE ${flags}`, { onErr });
    await handedOver;
    expect(result).toMatchObject({ status: 0, err: expect.stringMatching(named) });
    await json(`restore PLACE new --node-id n1 ${flags}`);
    const restored = await startedAt(join(dir, 'new'));
    // The transaction was undecided at the cut. The backup of one plain log needs no cut.
    const values = flags === '' ? ['before', 'behind'] : ['before', 'open', 'behind'];
    for (const name of names) expect(await valuesOf(restored, name)).toEqual(values);
  });

  it('stores the records before a transaction that outlasts its timeout, and fails', async () => {
    const { run, json, restored, transactions } = await blockedLogs(['orders']);
    let waitedMs = 0;
    const clock = Object.create(nodeClock, { wallMs: { value: () => Date.now() + waitedMs } });
    const onErr = (): void => {
      waitedMs = 700_000;
    };
    const { status, out, err } = await run('backup PLACE', { clock, onErr });
    expect([status, err]).toEqual([3, expect.stringContaining('records from offset 1 may be missing: the open')]);
    expect(out).toMatch(/orders +1 +1 +0\n/);
    await transactions[0]!.mark('abort');
    await json('backup PLACE');
    expect(await valuesOf(await restored(), 'orders')).toEqual(['before', 'behind']);
  });
});

/** Stops a node whose log `default` has the records `before`, `open` and `behind`. */
async function stoppedWhileOpen(beforeStop?: (node: ConnectedNode) => Promise<unknown>) {
  const { dir } = await scratch();
  const node = await startedAt(join(dir, 'old'), { bootstrap: true });
  await node.client.log('default').append('before');
  const { mark, append } = await transactionIn('default', node.agent);
  await mark('begin');
  await append('open');
  await node.client.log('default').append('behind');
  await beforeStop?.(node);
  await node.stop();
  return { dir, mark, restore: (line: string) => typed(`restore ${line} new --node-id n1`.split(' '), { cwd: dir }) };
}

it('a restore takes a commit that only the backup has', async () => {
  const { dir, mark, restore } = await stoppedWhileOpen();
  await cp(join(dir, 'old'), join(dir, 'later'), { recursive: true });
  const later = await startedAt(join(dir, 'later'));
  await mark('commit', later.agent);
  await typed(['backup', 'backup'], { cwd: dir, environment: later.environment });
  expect(await restore('old backup')).toMatchObject({ status: 0 });
  expect(await valuesOf(await startedAt(join(dir, 'new')), 'default')).toEqual(['before', 'open', 'behind']);
});

it('a restore refuses the files of one replica, which may have no marker left', async () => {
  const { restore } = await stoppedWhileOpen(({ client }) => client.logs.trim('default', { before: 1 }));
  for (const source of ['old/logs/default', 'old/logs/default/log']) {
    expect(await restore(source)).toMatchObject({
      status: 2,
      err: expect.stringContaining('name the right directory'),
    });
  }
});
