import { ApiChannel, ChannelCredentials, fromStatus, logsV1, logV1 } from '@commitlog/api';
import { batches, encodeBatch, records } from '@commitlog/record';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';
import { BrowserPage, whyNoBrowser } from './browser-page.js';

const patience = { timeout: 120_000, interval: 50 };
const json = { 'content-type': 'application/json' };
if (whyNoBrowser !== undefined) console.warn(`No page in a browser follows a stream: ${whyNoBrowser}`);

describe('three agents with HTTP clients', () => {
  let cluster: TestCluster;
  const urlOf = (node: string, stream: string) => `${cluster.agents.get(node)!.httpUrl}/streams/${stream}`;
  const put = (url: string, headers: Record<string, string>, body?: string) =>
    fetch(url, { method: 'PUT', headers, ...(body !== undefined && { body }) });
  const post = (url: string, body: string) => fetch(url, { method: 'POST', headers: json, body });
  const forkOf = (source: string, offset: number) => ({
    'stream-forked-from': `/streams/${source}`,
    'stream-fork-offset': `000000000000000${offset}_0000000000000000`,
  });
  const channelTo = (node: string) => {
    const init = { target: cluster.agents.get(node)!.address, deadlineMs: patience.timeout };
    const channel = new ApiChannel(init, { credentials: ChannelCredentials.createInsecure() });
    onTestFinished(() => channel.close());
    return channel;
  };

  /** Opens a producer through n2. Returns a function that appends its next record. */
  const producerOf = async (log: string) => {
    const client = channelTo('n2').client(logV1.LogDefinition);
    const { producerId, epoch } = await client.openProducer({ log, name: '' });
    let baseSequence = 0;
    return async (value: string): Promise<void> => {
      const producer = { producerId: Number(producerId), producerEpoch: epoch, baseSequence };
      baseSequence += 1;
      const stream = client.append();
      await stream.write({ log, batch: encodeBatch([{ value: Buffer.from(value) }], producer) });
      stream.end();
      for await (const { result } of stream) if (result?.$case === 'error') throw fromStatus(result.value);
    };
  };
  /** Creates a stream again. The copy of the catalog on n2 has the old one until n2 asks. */
  const replaceUnnoticed = async (name: string): Promise<void> => {
    const { catalog } = cluster.agents.get('n2')!.node.logs;
    await put(urlOf('n2', name), json);
    await post(urlOf('n2', name), '["old"]');
    const old = await catalog.find(name, { isCurrent: true });
    await fetch(urlOf('n1', name), { method: 'DELETE' });
    await put(urlOf('n2', name), json);
    await post(urlOf('n2', name), '["first"]');
    const find = catalog.find.bind(catalog);
    const stale = vi.spyOn(catalog, 'find').mockImplementation(async (asked, options) => {
      if (asked === name && options?.isCurrent !== true) return old;
      if (asked === name) stale.mockRestore();
      return await find(asked, options);
    });
    onTestFinished(() => stale.mockRestore());
  };

  /** Creates a log with one record and one replica. Returns it, its node, and another node. */
  const storedOnce = async (name: string) => {
    const { catalog } = cluster.agents.get('n2')!.node.logs;
    await catalog.create(name, { replicas: 1 }, { contentType: 'application/json' });
    await post(urlOf('n2', name), '["old"]');
    const old = (await catalog.find(name, { isCurrent: true }))!;
    const { node } = old.replicas[0]!;
    return { old, node, other: node === 'n1' ? 'n2' : 'n1' };
  };

  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 3, settings: { 'http.addr': '127.0.0.1:0' } });
  });
  afterAll(async () => await cluster.stop());

  it('every node creates streams, appends to them, reads and deletes them', async () => {
    expect((await put(urlOf('n1', 'chat/1'), json)).status).toBe(201);
    expect((await put(urlOf('n2', 'chat/1'), json)).status).toBe(200);
    for (const node of ['n2', 'n3', 'n1']) {
      expect((await post(urlOf(node, 'chat/1'), JSON.stringify([{ node }]))).status).toBe(204);
    }
    const expected = [{ node: 'n2' }, { node: 'n3' }, { node: 'n1' }];
    for (const node of cluster.agents.keys()) {
      expect(await (await fetch(urlOf(node, 'chat/1'))).json()).toEqual(expected);
    }
    expect((await fetch(urlOf('n3', 'chat/1'), { method: 'DELETE' })).status).toBe(204);
    for (const node of cluster.agents.keys()) expect((await fetch(urlOf(node, 'chat/1'))).status).toBe(404);
  });

  it('an append finds out that its stream was deleted or replaced through another node', async () => {
    const url = urlOf('n1', 'chat/2');
    for (const round of [1, 2]) {
      await put(urlOf('n3', 'chat/2'), json);
      expect((await post(url, `["first ${round}"]`)).status).toBe(204);
      expect((await post(url, `["second ${round}"]`)).status).toBe(204);
      await fetch(urlOf('n2', 'chat/2'), { method: 'DELETE' });
    }
    expect((await post(url, '["lost"]')).status).toBe(404);
    await put(urlOf('n3', 'chat/2'), json);
    expect((await post(url, '["new"]')).status).toBe(204);
    expect(await (await fetch(url)).json()).toEqual(['new']);
  });

  it('a POST reaches the new stream although its leader still knows the deleted one', async () => {
    await replaceUnnoticed('again/1');
    expect((await post(urlOf('n1', 'again/1'), '["second"]')).status).toBe(204);
    expect(await (await fetch(urlOf('n3', 'again/1'))).json()).toEqual(['first', 'second']);
  });

  it('a new producer appends to the new log although its leader still knows the deleted one', async () => {
    await replaceUnnoticed('again/2');
    const append = await producerOf('again/2');
    await append('"second"');
    expect(await (await fetch(urlOf('n3', 'again/2'))).json()).toEqual(['first', 'second']);
  });

  it('a new log does not take a producer of the deleted one for one of its own', async () => {
    await put(urlOf('n2', 'again/3'), json);
    const appendOld = await producerOf('again/3');
    await appendOld('"old 0"');
    await fetch(urlOf('n2', 'again/3'), { method: 'DELETE' });
    await put(urlOf('n2', 'again/3'), json);
    const appendNew = await producerOf('again/3');
    await appendNew('"new 0"');
    // Otherwise the next record of the new producer would count as a repetition of this one.
    await expect(appendOld('"old 1"')).rejects.toMatchObject({ code: 'UNKNOWN_PRODUCER' });
    await appendNew('"new 1"');
    expect(await (await fetch(urlOf('n3', 'again/3'))).json()).toEqual(['new 0', 'new 1']);
  });

  it('the leader of a deleted log with forks refuses an append that is passed on', async () => {
    const { old, node, other } = await storedOnce('kept');
    await put(urlOf(node, 'kept/fork'), forkOf('kept', 1));
    await fetch(urlOf(node, 'kept'), { method: 'DELETE' });
    expect((await fetch(urlOf(node, 'kept'))).status).toBe(410);
    const stale = vi.spyOn(cluster.agents.get(other)!.node.logs.catalog, 'find').mockResolvedValue(old);
    onTestFinished(() => stale.mockRestore());
    const record = { value: Buffer.from('"late"'), offset: 0n, term: 0n, type: 0 };
    const produced = channelTo(other).client(logV1.LogDefinition).produce({ log: 'kept', record });
    await expect(produced).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  });

  it('a GET finds the new stream on a node that still knows the deleted one', async () => {
    const { old, node, other } = await storedOnce('again/4');
    await fetch(urlOf(node, 'again/4'), { method: 'DELETE' });
    await put(urlOf(node, 'again/4'), json, '["new"]');
    const { catalog } = cluster.agents.get(other)!.node.logs;
    // The gateway and the router each look it up.
    const answers = [old, old];
    const find = catalog.find.bind(catalog);
    const stale = vi.spyOn(catalog, 'find').mockImplementation(async (name, options) => {
      return (options?.isCurrent ? undefined : answers.pop()) ?? (await find(name, options));
    });
    onTestFinished(() => stale.mockRestore());
    expect(await (await fetch(urlOf(other, 'again/4'))).text()).toBe('["new"]');
  });

  it('refuses a Content-Type of 15,000 characters, also for a fork', async () => {
    const long = { 'content-type': `application/json; a=${'b'.repeat(14_980)}` };
    await put(urlOf('n1', 'typed-source'), json);
    for (const headers of [long, { ...long, ...forkOf('typed-source', 0) }]) {
      const response = await put(urlOf('n1', 'long-type'), headers);
      expect(response.status).toBe(400);
      expect(await response.text()).toContain('at most 255 characters, got 15000');
    }
  });

  it('keeps a Content-Type with a tab and bytes beyond ASCII', async () => {
    const type = 'text/plain;\ttitle="\xe2\x82\xac"';
    const response = await put(urlOf('n1', 'titled'), { 'content-type': type });
    expect([response.status, response.headers.get('content-type')]).toEqual([201, type]);
  });

  it('creates a fork just after the fork of that name has expired', async () => {
    await put(urlOf('n1', 'lasting'), json);
    const fork = forkOf('lasting', 0);
    const expired = { ...fork, 'stream-expires-at': '2020-01-01T00:00:00Z' };
    for (const headers of [expired, fork]) expect((await put(urlOf('n1', 'retry'), headers)).status).toBe(201);
  });

  it('reads a fork of very many small records', async () => {
    await put(urlOf('n1', 'tiny'), json);
    const ones = JSON.stringify(Array.from({ length: 100_000 }, () => 1));
    for (const body of [ones, ones]) expect((await post(urlOf('n1', 'tiny'), body)).status).toBe(204);
    await put(urlOf('n1', 'tiny-fork'), { 'stream-forked-from': '/streams/tiny' });
    expect(await (await fetch(urlOf('n1', 'tiny-fork'))).json()).toHaveLength(200_000);
  });

  it('a reader of the SDK that waits at the end of an empty fork gets its first record', async () => {
    await put(urlOf('n1', 'trunk'), json, '[1, 2, 3]');
    await put(urlOf('n1', 'branch'), forkOf('trunk', 2));
    const request = { log: 'branch', consistency: 0, follow: true, responseBytesMax: 0 };
    const read = channelTo('n2')
      .client(logV1.LogDefinition)
      .read({ ...request, from: { $case: 'end', value: true } });
    const offsets: bigint[] = [];
    for await (const { batches, nextOffset } of read) {
      if (offsets.length === 0) await post(urlOf('n1', 'branch'), '[4]');
      offsets.push(nextOffset);
      if (batches.length > 0) break;
    }
    expect([offsets[0], offsets.at(-1)]).toEqual([2n, 3n]);
  });

  it('tells a reader at offset 0 that records were removed, and begins later for -1', async () => {
    await put(urlOf('n1', 'trimmed'), json);
    const offset = (await fetch(urlOf('n1', 'trimmed'))).headers.get('stream-next-offset');
    for (const batch of ['[1]', '[2]']) await post(urlOf('n1', 'trimmed'), batch);
    await channelTo('n1').client(logsV1.LogsDefinition).trimLog({ log: 'trimmed', beforeOffset: 1n });
    await vi.waitFor(async () => {
      expect(await (await fetch(`${urlOf('n1', 'trimmed')}?offset=-1`)).json()).toEqual([2]);
    }, patience);
    expect((await fetch(`${urlOf('n1', 'trimmed')}?offset=${offset}`)).status).toBe(410);
  });

  it('what the SDK appends is read over HTTP, and must be JSON in a JSON stream', async () => {
    await put(urlOf('n1', 'mixed'), json, '[1]');
    const channel = channelTo('n2');
    const produce = (value: string) =>
      channel
        .client(logV1.LogDefinition)
        .produce({ log: 'mixed', record: { value: Buffer.from(value), offset: 0n, term: 0n, type: 0 } });
    expect((await produce('{"a":2}')).offset).toBe(1n);
    // Within an array, a byte-order mark would break the answer to every reader.
    for (const wrong of ['no JSON', '\uFEFF{"a":3}']) {
      await expect(produce(wrong)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
    }
    expect(await (await fetch(urlOf('n3', 'mixed'))).json()).toEqual([1, { a: 2 }]);
  });

  it('a fork shares the first records with its source, and keeps them when that is deleted', async () => {
    await put(urlOf('n1', 'source'), json, '[1, 2, 3]');
    expect((await put(urlOf('n2', 'fork'), forkOf('source', 2))).status).toBe(201);
    await post(urlOf('n3', 'fork'), '[4]');
    await fetch(urlOf('n1', 'source'), { method: 'DELETE' });
    expect((await fetch(urlOf('n2', 'source'))).status).toBe(410);
    for (const node of cluster.agents.keys())
      expect(await (await fetch(urlOf(node, 'fork'))).json()).toEqual([1, 2, 4]);
  });

  it('gRPC reads a fork with the records of its sources, from any position', async () => {
    await put(urlOf('n1', 'root'), json, '[0, 1, 2, "root"]');
    await put(urlOf('n1', 'middle'), forkOf('root', 3));
    await post(urlOf('n1', 'middle'), '[3, "middle"]');
    await put(urlOf('n1', 'leaf'), forkOf('middle', 4));
    await put(urlOf('n1', 'early-leaf'), forkOf('middle', 2));
    await post(urlOf('n1', 'leaf'), '[4, 5]');
    await fetch(urlOf('n1', 'root'), { method: 'DELETE' });
    const client = channelTo('n1').client(logV1.LogDefinition);
    /** Each record has its offset as its value. */
    const read = async (options: Partial<logV1.ReadRequest>): Promise<string> => {
      const request = { ...logV1.ReadRequest.fromPartial({ log: 'leaf' }), ...options };
      const found: number[] = [];
      for await (const response of client.read({ ...request, consistency: logV1.Consistency.LINEARIZABLE })) {
        for (const record of [...batches(Buffer.from(response.batches))].flatMap((batch) => [...records(batch)])) {
          expect(`${record.value}`).toBe(`${record.offset}`);
          found.push(record.offset);
        }
      }
      return found.join('');
    };
    expect(await read({})).toBe('012345');
    expect(await read({ from: { $case: 'offset', value: 3n } })).toBe('345');
    expect(await read({ from: { $case: 'last', value: 3n } })).toBe('345');
    expect(await read({ from: { $case: 'last', value: 100n } })).toBe('012345');
    expect(await read({ from: { $case: 'timeMs', value: 0n } })).toBe('012345');
    expect(await read({ from: { $case: 'timeMs', value: 2n ** 50n } })).toBe('');
    expect(await read({ log: 'early-leaf' })).toBe('01');
    expect(await read({ forkSource: true })).toBe('45');
    await expect(read({ log: 'root' })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  });

  it('a fork keeps its own records when its source is trimmed, and can be trimmed', async () => {
    const logs = channelTo('n1').client(logsV1.LogsDefinition);
    // Two nodes have no replica of it, and read it from the third.
    await logs.createLog({ log: 'old', replicas: 1, retention: undefined, contentType: 'application/json' });
    for (const batch of ['[1, 2, 3, 4]', '[5]']) await post(urlOf('n1', 'old'), batch);
    await put(urlOf('n2', 'young'), forkOf('old', 2));
    for (const batch of ['[9]', '[10]']) await post(urlOf('n2', 'young'), batch);
    await put(urlOf('n3', 'youngest'), forkOf('young', 4));
    const trim = (log: string, beforeOffset: bigint) =>
      vi.waitFor(async () => {
        expect(await logs.trimLog({ log, beforeOffset })).toEqual({ startOffset: beforeOffset });
      }, patience);
    const everywhere = (text: string) =>
      vi.waitFor(async () => {
        for (const node of cluster.agents.keys()) {
          for (const stream of ['young', 'youngest']) {
            expect(await (await fetch(urlOf(node, stream))).text()).toBe(text);
          }
        }
      }, patience);
    await everywhere('[1,2,9,10]');
    await trim('old', 4n);
    await everywhere('[9,10]');
    await trim('young', 3n);
    await everywhere('[10]');
  });

  it('a trimmed fork no longer has the records of its source', async () => {
    const logs = channelTo('n1').client(logsV1.LogsDefinition);
    await put(urlOf('n1', 'whole'), json, '[1]');
    // Two of them fill a page, so that a read ends before the records of the fork.
    for (const letter of 'ab') await post(urlOf('n1', 'whole'), `"${letter.repeat(1_000_000)}"`);
    await put(urlOf('n1', 'cut'), forkOf('whole', 3));
    for (const batch of ['[3]', '[4]']) await post(urlOf('n1', 'cut'), batch);
    const readFrom1 = (node: string) => fetch(`${urlOf(node, 'cut')}?offset=0000000000000001_0000000000000000`);
    expect(await (await readFrom1('n1')).json()).toHaveLength(1);
    await vi.waitFor(() => logs.trimLog({ log: 'cut', beforeOffset: 4n }), patience);
    for (const node of cluster.agents.keys()) expect((await readFrom1(node)).status).toBe(410);
  });

  it('does not close the log default, which could never be replaced', async () => {
    const response = await fetch(urlOf('n1', 'default'), { method: 'POST', headers: { 'stream-closed': 'true' } });
    expect([response.status, await response.text()]).toEqual([400, expect.stringContaining('cannot be closed')]);
    expect((await fetch(urlOf('n2', 'default'), { method: 'HEAD' })).headers.get('stream-closed')).toBeNull();
  });

  it('refuses a fork within a record that was trimmed', async () => {
    const text = { 'content-type': 'text/plain' };
    await put(urlOf('n1', 'words'), text, 'hello');
    await fetch(urlOf('n1', 'words'), { method: 'POST', headers: text, body: 'world' });
    const logs = channelTo('n1').client(logsV1.LogsDefinition);
    expect(await logs.trimLog({ log: 'words', beforeOffset: 1n })).toEqual({ startOffset: 1n });
    for (const node of cluster.agents.keys()) {
      const response = await put(urlOf(node, 'part'), { ...forkOf('words', 0), 'stream-fork-sub-offset': '2' });
      expect(response.status).toBe(410);
    }
  });

  it('deletes a stream that was not used for its time to live', async () => {
    await put(urlOf('n1', 'brief'), { ...json, 'stream-ttl': '1' });
    const status = async () => (await fetch(urlOf('n2', 'brief'), { method: 'HEAD' })).status;
    await vi.waitFor(async () => expect(await status()).toBe(404), patience);
  });

  it('takes appends and live readers where the time to live is years', async () => {
    await put(urlOf('n1', 'archive'), { ...json, 'stream-ttl': '315360000' });
    expect((await post(urlOf('n2', 'archive'), '[1]')).status).toBe(204);
    const live = await fetch(`${urlOf('n3', 'archive')}?offset=-1&live=sse`);
    const { value } = await live.body!.getReader().read();
    expect([live.status, Buffer.from(value!).toString()]).toEqual([200, expect.stringContaining('data:[1]')]);
  });

  it.skipIf(whyNoBrowser !== undefined)(
    'a page follows a stream while its node restarts, and misses nothing',
    async () => {
      await put(urlOf('n1', 'page'), json, '["before"]');
      const url = urlOf('n3', 'page');
      const page = await BrowserPage.open(url);
      onTestFinished(() => page.close());
      const received = (values: readonly string[]) =>
        vi.waitFor(async () => expect(await page.received()).toEqual(values), patience);
      await received(['before']);
      await cluster.stopNode('n3');
      await post(urlOf('n1', 'page'), '["while it is down"]');
      await cluster.startNode('n3', { 'http.addr': new URL(url).host });
      await post(urlOf('n2', 'page'), '["after"]');
      await received(['before', 'while it is down', 'after']);
    },
  );

  it('a node that stops ends its live readers, who continue on another one', async () => {
    await put(urlOf('n1', 'live'), json, '[1]');
    const live = await fetch(`${urlOf('n3', 'live')}?offset=-1&live=sse`);
    const body = live.text();
    await cluster.stopNode('n3');
    const [, next] = /"streamNextOffset":"(\w+)"/.exec(await body)!;
    await post(urlOf('n1', 'live'), '[2]');
    expect(await (await fetch(`${urlOf('n2', 'live')}?offset=${next}`)).json()).toEqual([2]);
  });
});
