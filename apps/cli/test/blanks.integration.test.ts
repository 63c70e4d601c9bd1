/** Every reader passes blanks at the start, in the middle and at the end of every kind of log. */

import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestCluster, type LogToRestore, restoreDataDirectory } from '@commitlog/agent';
import { ApiChannel, ChannelCredentials, fromStatus, logV1, manyLogsV1 } from '@commitlog/api';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { text } from '@commitlog/client';
import { blankOf, encodeBatch, encodeBlank, recordsFrom, stampBatch } from '@commitlog/record';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';
import { describe, expect, it, onTestFinished } from 'vitest';
import { newPlace } from './backup-places.js';
import { scratch, typed } from './command-line.js';
import { type ConnectedNode, connectedTo } from './one-node.js';
import { startedAt, valuesOf } from './restored-node.js';

const patiently = { timeout: 60_000 };
const http = { 'http.addr': '127.0.0.1:0' };

/** Each letter is a record with that key and value. The batches in capitals become blanks. */
const layout = ['AB', 'ab', 'ABC', 'C', 'c', 'BC'];
const [values, end] = [['a', 'b', 'c'], 11];

async function* batchesOf(texts: readonly string[] = layout): AsyncGenerator<Buffer> {
  let baseOffset = 0;
  for (const [at, letters] of texts.entries()) {
    const batch = encodeBatch(
      letters
        .toLowerCase()
        .split('')
        .map((each) => ({ key: Buffer.from(each), value: Buffer.from(each) })),
    );
    stampBatch(batch, { index: at + 1, term: 1, baseOffset, appendTime: 1000 + at });
    baseOffset += letters.length;
    yield letters === letters.toUpperCase() ? blankOf(batch) : batch;
  }
}

function logOf(name: string, others: Partial<LogToRestore> = {}): LogToRestore {
  const stream = { contentType: 'text/plain' };
  return {
    id: name,
    name,
    createdMs: 1,
    settings: { replicas: 1, retention: {} },
    stream,
    batches: batchesOf(),
    ...others,
  };
}

const compactedLog = (): LogToRestore =>
  logOf('compacted', {
    settings: { replicas: 1, retention: {}, compaction: {} },
    compacted: { firstOffset: 0, end: { nextOffset: end, term: 1, appendTime: 1005 } },
  });

async function restored(...logs: LogToRestore[]): Promise<ConnectedNode> {
  const dir = join((await scratch()).dir, 'data');
  const bucket = new SimulatedBucket({ url: 's3://acme/archive' }, { clock, random });
  const archive = { bucket, signal: new AbortController().signal };
  const init = { dir, nodeId: 'n1', clusterName: 'commitlog', batches: batchesOf(), logs, archive };
  await restoreDataDirectory(init, { files, clock, random });
  const node = await startedAt(dir, { ...http, 'archive.url': bucket.url }, bucket);
  // Plain calls do not wait for a leader.
  const confirmed = (name: string) => all(node.client.log(name).read({ from: 'end', consistency: 'linearizable' }));
  await Promise.all(['default', ...logs.map(({ name }) => name)].map(confirmed));
  return node;
}

function channelTo({ agent }: ConnectedNode): ApiChannel {
  const credentials = ChannelCredentials.createInsecure();
  const channel = new ApiChannel({ target: agent.address, deadlineMs: 60_000 }, { credentials });
  onTestFinished(() => channel.close());
  return channel;
}

const grpcOf = (node: ConnectedNode) => channelTo(node).client(logV1.LogDefinition);
const get = ({ agent }: ConnectedNode, path: string) => fetch(`${agent.httpUrl}/${path}`);
const jsonOf = async (node: ConnectedNode, path: string) => JSON.parse(await (await get(node, path)).text());
const valuesIn = ({ batches }: logV1.ReadResponse) =>
  Array.from(recordsFrom(Buffer.from(batches), 0), ({ value }) => `${value}`);
const httpOffset = (offset: number) => `${String(offset).padStart(16, '0')}_0000000000000000`;

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

async function textUntil(response: Response, word: string): Promise<string> {
  let body = '';
  for await (const part of response.body!) {
    body += Buffer.from(part);
    if (body.includes(word)) break;
  }
  return body;
}

async function cursorAtEnd({ client }: ConnectedNode, group: string): Promise<number> {
  const described = () => client.groups.describe(group);
  await expect.poll(described, patiently).toMatchObject({ logs: [{ cursor: end, skipped: 0 }] });
  return end;
}

async function consumed(node: ConnectedNode, log: string, group: string, running?: number) {
  const found: string[] = [];
  const consumer = node.client.consumer({ group, logs: log, ...(running && { concurrency: { by: 'key', running } }) });
  void consumer.run(({ value }) => void found.push(value));
  const next = await cursorAtEnd(node, group);
  return { found: found.sort(), next };
}

/** What a reader has found, and where it would continue if it says so. */
type Way = (node: ConnectedNode, log: string) => Promise<{ found: unknown[]; next?: number | undefined }>;

/* oxlint-disable vitest/no-standalone-expect -- only tests call these */
const ways = {
  async read({ client }, log) {
    const reading = client.log(log).read();
    return { found: (await all(reading)).map(({ value }) => value), next: reading.nextOffset };
  },
  async batches({ client }, log) {
    const reading = client.log(log).read();
    const found = (await all(reading.batches())).map(({ records }) => records.map(({ value }) => value).join());
    return { found: found.join().split(','), next: reading.nextOffset };
  },
  async 'read with a limit'({ client }, log) {
    return { found: (await all(client.log(log).read({ limit: 3 }))).map(({ value }) => value) };
  },
  async 'read from a time'({ client }, log) {
    return { found: (await all(client.log(log).read({ from: { time: 1000 } }))).map(({ value }) => value) };
  },
  async get({ client }, log) {
    for (const offset of [0, 1, 4, 6, 7, 9, 10]) {
      await expect(client.log(log).get(offset)).rejects.toMatchObject({ code: 'RECORD_ABORTED', offset });
    }
    return { found: await Promise.all([2, 3, 8].map(async (offset) => (await client.log(log).get(offset)).value)) };
  },
  async lookup({ client }, log) {
    const found = await Promise.all(values.map((key) => client.lookup(log, key)));
    expect(found.map((record) => record?.offset)).toEqual([2, 3, 8]);
    return { found: found.map((record) => record?.value) };
  },
  async table({ client }, log) {
    await using table = await client.table(log, { codec: text() });
    return { found: [...table.values()] };
  },
  async cursor(node, log) {
    const found = (await all(node.client.log(log).read({ cursor: `cursor-${log}` }))).map(({ value }) => value);
    return { found, next: await cursorAtEnd(node, `cursor-${log}`) };
  },
  group: (node, log) => consumed(node, log, `group-${log}`),
  'group with lanes': (node, log) => consumed(node, log, `lanes-${log}`, 4),
  async transform(node, log) {
    const [group, to] = [`transform-${log}`, `copy-${log}`];
    await node.client.logs.create(to);
    void node.client.consumer({ group, logs: log }).transform({ to, codec: text() }, ({ value }) => ({ value }));
    const next = await cursorAtEnd(node, group);
    return { found: await valuesOf(node, to), next };
  },
  async 'consume command'(node, log) {
    return { found: (await typed(['consume', '--log', log, '--from', 'start'], node)).out.trim().split('\n') };
  },
  async 'tail command'(node, log) {
    return {
      found: (await typed(['tail', '--log', log, '-n', '10', '--format', 'value'], node)).out.trim().split('\n'),
    };
  },
  async 'Read without blanks'(node, log) {
    const responses = await all(grpcOf(node).read(logV1.ReadRequest.fromPartial({ log, acceptsGaps: true })));
    const last = responses.at(-1)!;
    // Such clients pass a gap at the end only in such a response.
    expect([last.batches.length, last.compaction]).toEqual([0, expect.anything()]);
    expect(Buffer.concat(responses.map(({ batches }) => batches))).toHaveLength(2 * 72 + 3 * 7);
    return { found: responses.flatMap(valuesIn), next: Number(last.nextOffset) };
  },
  async Consume(node, log) {
    const consume = (offset: bigint) => grpcOf(node).consume({ log, offset });
    for (const [offset, next] of [
      [0n, '2'],
      [5n, '7'],
      [10n, '11'],
    ] as const) {
      await expect(consume(offset)).rejects.toMatchObject({ code: 'RECORD_ABORTED', metadata: { continue_at: next } });
    }
    return { found: await Promise.all([2n, 3n, 8n].map(async (offset) => `${(await consume(offset)).record!.value}`)) };
  },
  async ConsumeStream(node, log) {
    const found: string[] = [];
    for await (const { record } of grpcOf(node).consumeStream({ log, offset: 0n })) {
      if (found.push(`${record!.value}`) === values.length) break;
    }
    return { found };
  },
  async GET(node, log) {
    const response = await get(node, `streams/${log}?offset=${httpOffset(0)}`);
    expect(response.headers.get('stream-up-to-date')).toBe('true');
    return {
      found: (await response.text()).split(''),
      next: Number.parseInt(response.headers.get('stream-next-offset')!, 10),
    };
  },
  async events(node, log) {
    const response = await get(node, `streams/${log}?offset=-1&live=sse`);
    const body = await textUntil(response, 'upToDate');
    const data = /event: data\ndata:(.*)/.exec(body)![1]!;
    const found = String(Buffer.from(data, response.headers.has('stream-sse-data-encoding') ? 'base64' : 'utf8')).split(
      '',
    );
    return { found, next: Number(/"streamNextOffset":"(\d+)_\d+"[^}]*upToDate/.exec(body)![1]) };
  },
  async feed(node, log) {
    const body = await textUntil(await get(node, `events/${log}`), 'event: ready');
    const found = [...body.matchAll(/"value(Base64)?":"([^"]+)"/g)];
    return { found: found.map(([, isEncoded, value]) => `${Buffer.from(value!, isEncoded ? 'base64' : 'utf8')}`) };
  },
  async console(node, log) {
    const { records, next } = await jsonOf(node, `console/records?log=${log}&offset=start`);
    return { found: records.map(({ value }: { value: { text: string } }) => value.text), next };
  },
  async 'console search'(node, log) {
    const { records } = await jsonOf(node, `console/search?log=${log}`);
    return { found: records.map(({ value }: { value: { text: string } }) => value.text) };
  },
} satisfies Record<string, Way>;
/* oxlint-enable vitest/no-standalone-expect */

/** They refuse every compacted log. */
const needsEveryOffset = ['Consume', 'ConsumeStream', 'GET', 'events'];

async function expectPassed(node: ConnectedNode, log: string, names = Object.keys(ways)): Promise<void> {
  const wanted = names.filter((name) => !log.startsWith('compacted') || !needsEveryOffset.includes(name));
  const resultOf = async (name: string) => {
    const way: Way = ways[name as keyof typeof ways];
    return [name, await way(node, log).then(({ found, next = end }) => ({ found, next }), String)];
  };
  const expected = wanted.map((name) => [name, { found: values, next: end }]);
  expect(Object.fromEntries(await Promise.all(wanted.map(resultOf)))).toEqual(Object.fromEntries(expected));
}

async function lastOf({ client }: Parameters<typeof valuesOf>[0], log: string, last: number): Promise<string> {
  let found = '';
  for await (const { value } of client.log(log).read({ from: { last } })) found += value;
  return found;
}

it('every reader passes the blanks of every kind of log', async () => {
  const archived = logOf('archived', { settings: { replicas: 1, retention: {}, archive: { afterMs: 1000 } } });
  const node = await restored(logOf('small'), compactedLog(), archived);
  await Promise.all(['default', 'small', 'compacted', 'archived'].map((log) => expectPassed(node, log)));
  expect((await typed(['log', 'info', 'archived'], node)).out).toMatch(/archived .*offsets 0 to 10/);
  for (const log of ['default', 'small', 'compacted', 'archived']) expect(await lastOf(node, log, 2)).toBe('bc');
});

it('an HTTP reader continues inside a blank, and a fork or a trim cuts one', async () => {
  const node = await restored(logOf('source'));
  const pageAt = async (log: string, offset: string) => {
    const response = await get(node, `streams/${log}?offset=${offset}`);
    return [response.status, await response.text(), response.headers.get('stream-next-offset')];
  };
  expect(await pageAt('source', httpOffset(5))).toEqual([200, 'c', httpOffset(end)]);
  expect(await pageAt('source', httpOffset(10))).toEqual([200, '', httpOffset(end)]);

  const headers = { 'stream-forked-from': '/streams/source', 'stream-fork-offset': httpOffset(5) };
  expect((await fetch(`${node.agent.httpUrl}/streams/fork`, { method: 'PUT', headers })).status).toBe(201);
  expect(await pageAt('fork', '-1')).toEqual([200, 'ab', httpOffset(5)]);
  expect(await node.client.log('fork').append('d')).toMatchObject({ offset: 5 });
  expect(await valuesOf(node, 'fork')).toEqual(['a', 'b', 'd']);
  expect([await lastOf(node, 'fork', 1), await lastOf(node, 'fork', 2)]).toEqual(['d', 'bd']);

  await node.client.logs.trim('source', { before: 6 });
  expect(await pageAt('source', '-1')).toEqual([200, 'c', httpOffset(end)]);
  expect((await pageAt('source', httpOffset(0)))[0]).toBe(410);
  await expect(node.client.log('source').get(6)).rejects.toMatchObject({ code: 'RECORD_ABORTED' });
});

it('compaction keeps a blank only as the last batch', async () => {
  const node = await restored(logOf('keys'));
  const { logs } = node.client;
  const codeAt = (offset: number) =>
    node.client
      .log('keys')
      .get(offset)
      .catch(({ code }) => code);
  await logs.change('keys', { compact: { enable: true } });
  await logs.compact('keys');
  await expectPassed(node, 'keys', ['read', 'table', 'cursor', 'lookup', 'feed']);
  expect([await codeAt(5), await codeAt(10)]).toEqual(['RECORD_COMPACTED', 'RECORD_ABORTED']);
  await node.client.log('keys').append('d', { key: 'd' });
  await logs.compact('keys');
  expect(await codeAt(10)).toBe('RECORD_COMPACTED');
  expect(await valuesOf(node, 'keys')).toEqual([...values, 'd']);
});

it('a client that cannot pass a gap gets the records before a blank, and then the cause', async () => {
  const node = await restored(compactedLog());
  const from = { $case: 'offset', value: 2n } as const;
  const refusal = { code: 'FAILED_PRECONDITION', metadata: { offset: '4', problem: 'aborted' } };
  const backups = [{ forkSource: true }, { log: 'compacted', withStubs: true }];
  for (const request of [{}, ...backups.map((each) => ({ ...each, acceptsGaps: true }))]) {
    const found: string[] = [];
    const read = async (): Promise<void> => {
      for await (const response of grpcOf(node).read(logV1.ReadRequest.fromPartial({ ...request, from }))) {
        found.push(...valuesIn(response));
      }
    };
    await expect(read()).rejects.toMatchObject(refusal);
    expect(found).toEqual(['a', 'b']);
  }
  const stream = channelTo(node).client(manyLogsV1.ManyLogsDefinition).readMany();
  await stream.write({ number: 1n, action: { $case: 'read', value: logV1.ReadRequest.fromPartial({ from }) } });
  await stream.write({ number: 1n, action: { $case: 'more', value: 1000 } });
  for await (const { result } of stream) {
    if (result!.$case === 'response' || result!.$case === 'bundle') continue;
    expect(fromStatus(result!.value)).toMatchObject(refusal);
    break;
  }
});

it('refuses the blank of a client', async () => {
  const node = await restored(logOf('small'), compactedLog());
  for (const log of ['default', 'small', 'compacted']) {
    const stream = grpcOf(node).append();
    await stream.write({ log, batch: encodeBlank(2) });
    const { result } = (await stream[Symbol.asyncIterator]().next()).value as logV1.AppendResponse;
    expect(result!.$case === 'error' && fromStatus(result!.value)).toMatchObject({ code: 'INVALID_BATCH' });
    expect(await node.client.log(log).append('d', { key: 'd' })).toMatchObject({ offset: end });
  }
});

describe.each(['directory', 'bucket'])('a backup in a %s', (kind) => {
  it('stores, continues, repairs and restores blanks', async () => {
    const source = await restored(logOf('small'), compactedLog());
    const { place, bucket, run, json, append, damage, restored: restoredFrom } = await newPlace(kind, source);
    expect((await run('backup PLACE')).out).toMatch(/^added and verified 9: .* with 9 records/);
    // The copies end with blanks, which the next run compares.
    await append('small', 'later');
    expect((await run('backup PLACE')).out).toMatch(/^added and verified 1: .* with at most 26 records/);
    await damage('later');
    await json('backup PLACE --repair');
    expect(await json('log verify PLACE')).toMatchObject({ records: 10 });
    const logs = [3, 3, 4].map((records) => ({ records, firstOffset: 0 }));
    expect(await json('restore PLACE counted --node-id n1')).toMatchObject({ logs });
    const list =
      kind === 'bucket' ? [...bucket.objects.values()].join() : await readFile(join(place, 'BACKUP.json'), 'utf8');
    expect(list).toMatch(kind === 'bucket' ? /\{"checksum":\d+,"version":2,"number"/ : /"version": ?5/);

    const node = await restoredFrom();
    for (const log of ['default', 'compacted']) await expectPassed(node, log, ['read', 'get']);
    expect((await all(node.client.log('small').read())).map(({ offset }) => offset)).toEqual([2, 3, 8, end]);
  });

  it('of one log remembers that it has blanks', async () => {
    const { run } = await newPlace(kind, await restored(logOf('small')));
    expect((await run('backup PLACE --log small')).out).toMatch(/^added and verified 3: .* has 3 records/);
    expect((await run('backup PLACE --log small')).out).toMatch(/^added and verified 0: .* has at most 11 records/);
  });
});

it('a backup finds the blanks of a run that has not written its list', async () => {
  const { place, run } = await newPlace('directory', await restored(logOf('small')));
  await run('backup PLACE --log small');
  for (const name of ['LOG.json', 'LOG.json.copy']) await rm(join(place, name), { force: true });
  expect((await run('backup PLACE --log small')).out).toMatch(/has at most 11 records/);
});

it('a backup finds the blanks that such a run has added to a compacted log', async () => {
  const source = await restored(compactedLog());
  const { place, run } = await newPlace('directory', source);
  await run('backup PLACE');
  for (const name of ['BACKUP.json', 'BACKUP.json.copy']) await rm(join(place, name));
  await run('backup PLACE');
  const { logs } = JSON.parse(await readFile(join(place, 'BACKUP.json'), 'utf8'));
  expect(logs).toContainEqual(expect.objectContaining({ name: 'compacted', hasBlanks: true }));
});

it('`log restore` brings blanks to all replicas, and other nodes pass them on', async () => {
  const source = await restored(
    logOf('three', { settings: { replicas: 3, retention: {} } }),
    logOf('one'),
    compactedLog(),
  );
  const { place, json } = await newPlace('directory', source);
  await json('backup PLACE');
  const cluster = await createTestCluster({ nodes: 3, settings: http });
  onTestFinished(() => cluster.stop());
  const nodes = await Promise.all([...cluster.agents.values()].map(connectedTo));
  const logs = ['three', 'one', 'compacted'];
  for (const log of logs) {
    expect(await typed(['log', 'restore', log, '--from', place], nodes[0])).toMatchObject({ status: 0 });
  }
  const names = ['read', 'Read without blanks', 'Consume', 'GET', 'console'];
  await Promise.all(nodes.flatMap((node) => ['one', 'compacted'].map((log) => expectPassed(node, log, names))));
  await expectPassed(nodes[0]!, 'three', ['read']);
  expect(await typed(['cluster', 'verify'], nodes[0])).toMatchObject({ status: 0 });
});
