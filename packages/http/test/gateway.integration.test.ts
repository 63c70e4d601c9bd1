import { once } from 'node:events';
import { request, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import { nodeClock as clock } from '@commitlog/runtime/node';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type GatewayComponents, type GatewaySettings, MemoryStreamStore, type StreamStore } from '../src/index.js';
import { eventsOf, next } from './events.js';
import { openGateway } from './open-gateway.js';

const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
  await Promise.all(stops.splice(0).map((stop) => stop()));
});

async function open(settings: Partial<GatewaySettings> = {}, components: Partial<GatewayComponents> = {}) {
  const { url, gateway } = await openGateway(settings, components);
  stops.push(() => gateway.stop());
  const send = (path: string, init?: RequestInit) => fetch(`${url}/streams/${path}`, init);
  const put = (name: string, type: string, body?: string | Uint8Array) =>
    send(name, { method: 'PUT', headers: { 'content-type': type }, ...(body !== undefined && { body }) });
  const post = (name: string, type: string, body: string | Uint8Array) =>
    send(name, { method: 'POST', headers: { 'content-type': type }, body });
  return { url, gateway, send, put, post };
}

describe('JSON streams', () => {
  it('name both types when a body has another one', async () => {
    const { put, post } = await open();
    await put('chat', 'application/json');
    const response = await post('chat', 'application/x-www-form-urlencoded', '{}');
    expect(response.status).toBe(409);
    expect(await response.text()).toContain(
      'the request has application/x-www-form-urlencoded: send the header "Content-Type: application/json"',
    );
  });

  it('return numbers and spaces inside of strings as they came', async () => {
    const { send, put, post } = await open();
    await put('sums', 'application/json');
    await post('sums', 'application/json', ' [ 12345678901234567890.10 , "a, ]\\" b" , { "c" : [ 1 , 2 ] } ] ');
    expect(await (await send('sums')).text()).toBe('[12345678901234567890.10,"a, ]\\" b",{ "c" : [ 1 , 2 ] }]');
  });

  it('accept a file that begins with a byte-order mark', async () => {
    const { send, put, post } = await open();
    await put('sums', 'application/json', Buffer.from('\uFEFF[1,2]'));
    await post('sums', 'application/json', Buffer.from('\uFEFF{"a":3}'));
    expect(await (await send('sums')).json()).toEqual([1, 2, { a: 3 }]);
  });

  it('refuse invalid UTF-8 and say why', async () => {
    const { put, post } = await open();
    await put('sums', 'application/json');
    const response = await post('sums', 'application/json', Uint8Array.of(0x22, 0xff, 0x22));
    expect([response.status, await response.text()]).toEqual([400, expect.stringContaining('UTF-8')]);
  });
});

describe('an invalid Content-Type', () => {
  it.each(['PUT', 'POST'])('is refused in a %s with an example of a valid one', async (method) => {
    const { send } = await open();
    const response = await send('notes', { method, headers: { 'content-type': 'nonsense' }, body: 'tea' });
    expect([response.status, await response.text()]).toEqual([
      415,
      'Content-Type must be a media type such as text/plain or application/json, got "nonsense"\n',
    ]);
  });
});

describe('compressed bodies', () => {
  const body = gzipSync('tea');
  const encoded = (encoding: string) => ({ 'content-type': 'text/plain', 'content-encoding': encoding });

  it.each([
    ['POST', 'gzip'],
    ['POST', 'identity, br'],
    ['PUT', 'gzip'],
  ])('are refused in a %s with Content-Encoding: %s', async (method, encoding) => {
    const { send, put } = await open();
    if (method === 'POST') await put('notes', 'text/plain');
    const response = await send('notes', { method, headers: encoded(encoding), body });
    expect([response.status, response.headers.get('accept-encoding')]).toEqual([415, 'identity']);
    expect(await response.text()).toContain('send it uncompressed');
    const stored = await send('notes');
    expect([stored.status, stored.ok ? await stored.text() : '']).toEqual([method === 'POST' ? 200 : 404, '']);
  });

  it('are refused with Transfer-Encoding: gzip', async () => {
    const { url, send, put } = await open();
    await put('notes', 'text/plain');
    const headers = { 'content-type': 'text/plain', 'transfer-encoding': 'gzip, chunked' };
    const status = await new Promise((resolve, reject) => {
      request(`${url}/streams/notes`, { method: 'POST', headers }, (response) => resolve(response.resume().statusCode))
        .on('error', reject)
        .end(body);
    });
    expect([status, await (await send('notes')).text()]).toEqual([501, '']);
  });

  it('are not assumed for an empty body, or for the encoding identity', async () => {
    const { send } = await open();
    await send('notes', { method: 'PUT', headers: encoded('gzip') });
    await send('notes', { method: 'POST', headers: encoded('Identity'), body: 'tea' });
    expect(await (await send('notes')).text()).toBe('tea');
  });
});

describe('the time at which a stream expires', () => {
  it.each(['2030-02-30T12:00:00Z', '2030-13-01T12:00:00Z', '2030-01-31 12:00', '2030-01-31'])(
    'cannot be %s',
    async (time) => {
      const { send } = await open();
      const response = await send('a', { method: 'PUT', headers: { 'stream-expires-at': time } });
      expect([response.status, await response.text()]).toEqual([400, expect.stringContaining('RFC 3339')]);
    },
  );
});

describe('names', () => {
  it('contain slashes and encoded characters, below both paths', async () => {
    const { url, put } = await open();
    const created = await put('chat/caf%C3%A9/42', 'text/plain', 'hello');
    expect(created.headers.get('location')).toBe(`${url}/streams/chat/caf%C3%A9/42`);
    expect(await (await fetch(`${url}/v1/stream/chat/caf%C3%A9/42`)).text()).toBe('hello');
  });
});

describe('content of streams', () => {
  it('is never a page, a script or a file name for a browser', async () => {
    const { send, put } = await open();
    await put('evil.exe', 'text/html', '<script>alert(1)</script>');
    const { headers } = await send('evil.exe');
    expect(headers.get('content-disposition')).toBe('attachment; filename="stream"');
    expect(headers.get('content-security-policy')).toContain('sandbox');
    expect(headers.get('x-content-type-options')).toBe('nosniff');
    const missing = await send('%3Cb%3E');
    expect(missing.headers.get('content-type')).toContain('text/plain');
  });

  it('arrives in events as it was sent, also spaces and characters in two parts', async () => {
    const { send, put, post } = await open();
    const text = Buffer.from(' a\n b€');
    await put('text', 'text/plain', text.subarray(0, -1));
    const events = eventsOf(await send('text?offset=-1&live=sse'));
    await post('text', 'text/plain', text.subarray(-1));
    await post('text', 'text/plain', ' c');
    const received: string[] = [];
    while (received.join('').length < 8) received.push(await next(events, 'data'));
    expect(received.join('')).toBe(' a\n b€ c');
  });

  it.each([
    ['an empty record', [[0x61], []], 'a'],
    ['only an empty record', [[]], ''],
    ['a character in two records', [[0x61, 0xe2, 0x82], [0xac]], 'a€'],
    ['a character around an empty record', [[0xc3], [], [0xa9]], 'é'],
    ['a byte that continues no character', [[0x61], [0xb0]], 'a\uFFFD'],
    ['a byte that begins no character', [[0x61], [0xff]], 'a\uFFFD'],
  ])('arrives in events up to its end, if that is %s', async (_what, records, text) => {
    const store = new MemoryStreamStore(clock);
    const { send } = await open({ eventsMs: 1 }, { store });
    const values = records.map((bytes) => Buffer.from(bytes));
    await store.create('text', { contentType: 'text/plain', values });
    const events = eventsOf(await send('text?offset=-1&live=sse'));
    expect(await next(events, 'data')).toBe(text);
    expect(JSON.parse(await next(events, 'control'))).toMatchObject({ upToDate: true });
  });

  it.each([
    ['CR and LF in two records', ['a\r', '\nb'], 'a\nb'],
    ['CR and LF around an empty record', ['a\r', '', '\nb'], 'a\nb'],
    ['CR, LF and LF in three records', ['a\r', '\n', '\nb'], 'a\n\nb'],
    ['CR at the end of a record', ['a\r', ' b\r'], 'a\n b\n'],
  ])('has the same lines in stored and live events, with %s', async (_what, records, text) => {
    const store = new MemoryStreamStore(clock);
    // One record per page.
    const { send } = await open({ readBytesMax: 1 }, { store });
    await store.create('text', { contentType: 'text/plain' });
    const caller = { subject: 'ann', signal: new AbortController().signal };
    const live = eventsOf(await send('text?offset=-1&live=sse'));
    let received = '';
    for (const record of records) {
      await store.append('text', { contentType: 'text/plain', values: [Buffer.from(record)], close: false }, caller);
      received += await next(live, 'data');
    }
    expect(received).toBe(text);
    await send('text', { method: 'POST', headers: { 'stream-closed': 'true' } });
    let stored = '';
    for await (const { type, data } of eventsOf(await send('text?offset=-1&live=sse'))) {
      if (type === 'data') stored += data;
    }
    expect(stored).toBe(text);
  });

  it('cannot pretend to be another event, also after a line break at its start', async () => {
    const { send, put } = await open();
    for (const [name, lineBreak] of Object.entries({ lf: '\n', cr: '\r', both: '\r\n' })) {
      await put(name, 'text/plain', `${lineBreak}event: control${lineBreak}{"streamNextOffset":"9"}`);
      const events = eventsOf(await send(`${name}?offset=-1&live=sse`));
      expect(await next(events, 'data')).toBe('\nevent: control\n{"streamNextOffset":"9"}');
    }
  });
});

describe('a client that closes its connection', () => {
  it.each([
    ['the reason', (reason: unknown) => reason],
    ['its own error', (cause: unknown) => new Error('the call was cancelled', { cause })],
  ])('is no failure of the server if the store throws %s', async (_what, errorOf) => {
    const store: StreamStore = new MemoryStreamStore(clock);
    const onFailure = vi.fn<(error: unknown) => void>();
    const { send } = await open({}, { store, onFailure });
    const client = new AbortController();
    const read = vi.spyOn(store, 'read').mockImplementationOnce(async (_name, _read, { signal }) => {
      client.abort();
      await once(signal, 'abort');
      throw errorOf(signal.reason);
    });
    await expect(send('slow', { signal: client.signal })).rejects.toThrow('aborted');
    await Promise.allSettled([read.mock.results[0]!.value]);
    expect((await send('slow')).status).toBe(404);
    expect(onFailure).not.toHaveBeenCalled();
  });
});

describe('live reads', () => {
  it('end cleanly when the server stops, and continue elsewhere without a gap', async () => {
    let polls = 0;
    const { gateway, send, put, post } = await open(
      {},
      {
        routes: (server) =>
          server.addHook('onRequest', (request, _reply, done) => {
            if (request.url.includes('long-poll')) polls += 1;
            done();
          }),
      },
    );
    await put('news', 'application/json', '[1]');
    const events = eventsOf(await send('news?offset=-1&live=sse'));
    const { streamNextOffset } = JSON.parse(await next(events, 'control')) as { streamNextOffset: string };
    const poll = send(`news?offset=${streamNextOffset}&live=long-poll`);
    const second = eventsOf(await send('news?offset=now&live=sse'));
    await next(second, 'control');
    await post('news', 'application/json', '[2]');
    expect(await next(events, 'data')).toBe('[2]');
    expect(await (await poll).json()).toEqual([2]);
    await next(second, 'control');
    const waiting = send('news?offset=now&live=long-poll');
    await vi.waitFor(() => expect(polls).toBe(2), { timeout: 120_000 });
    await gateway.stop();
    expect((await second.next()).done).toBe(true);
    const { status, headers } = await waiting;
    expect([status, headers.get('stream-next-offset')]).toEqual([204, '0000000000000002_0000000000000000']);
  });

  it('fail for their clients if the server crashes, so that no event is taken for complete', async () => {
    let socket: Socket | undefined;
    const { send, put } = await open(
      {},
      {
        routes: (server) =>
          server.addHook('onRequest', (request, _reply, done) => {
            socket = request.raw.socket;
            done();
          }),
      },
    );
    await put('news', 'application/json', '[1]');
    const events = eventsOf(await send('news?offset=-1&live=sse'));
    await next(events, 'control');
    // The connections of a crashed process end like this.
    socket!.destroySoon();
    await expect(events.next()).rejects.toThrow('terminated');
  });

  it('write nothing after their end, although the store answers late', async () => {
    let reads = 0;
    let answer = (): void => {};
    class LateStore extends MemoryStreamStore {
      override async read(...request: Parameters<MemoryStreamStore['read']>) {
        reads += 1;
        if (reads === 2) {
          await new Promise<void>((resolve) => {
            answer = resolve;
          });
        }
        return await super.read(...request);
      }
    }
    let response: ServerResponse | undefined;
    const { gateway, send, put } = await open(
      // One record per page, so that the reader reads again.
      { readBytesMax: 1 },
      {
        store: new LateStore(clock),
        routes: (server) =>
          server.addHook('onRequest', (_request, reply, done) => {
            response = reply.raw as ServerResponse;
            done();
          }),
      },
    );
    await put('news', 'application/json', '[1,2]');
    const events = eventsOf(await send('news?offset=-1&live=sse'));
    await next(events, 'data');
    await expect.poll(() => reads).toBe(2);
    await gateway.stop();
    const write = vi.spyOn(response!, 'write');
    answer();
    await new Promise((resolve) => setImmediate(resolve));
    expect(write).not.toHaveBeenCalled();
  });

  it('keep little in memory for a client that reads slowly, and lose nothing', async () => {
    let served: ServerResponse | undefined;
    const { send, put, post } = await open(
      { readBytesMax: 65_536 },
      {
        routes: (server) =>
          server.addHook('onRequest', (request, reply, done) => {
            if (request.url.includes('live=sse')) served = reply.raw as ServerResponse;
            done();
          }),
      },
    );
    await put('big', 'text/plain');
    const response = await send('big?offset=-1&live=sse');
    const [part, count] = ['x'.repeat(60_000), 120];
    for (let sent = 0; sent < count; sent += 1) {
      await post('big', 'text/plain', part);
      expect(served!.writableLength).toBeLessThan(1_000_000);
    }
    const events = eventsOf(response);
    let received = 0;
    while (received < part.length * count) received += (await next(events, 'data')).length;
    expect(received).toBe(part.length * count);
  });

  it('end with a reason when the token expires', async () => {
    const expiresAtMs = clock.wallMs() + 300;
    const visitor = { subject: 'ann', may: () => true, done: () => {}, expiresAtMs };
    const { send, put } = await open({}, { authorize: () => visitor });
    await put('news', 'text/plain');
    const poll = send('news?offset=now&live=long-poll');
    const events = eventsOf(await send('news?offset=now&live=sse'));
    expect(JSON.parse(await next(events, 'expired'))).toEqual({ reason: 'the token has expired' });
    expect((await events.next()).done).toBe(true);
    expect((await poll).status).toBe(401);
  });
});

describe('access', () => {
  it('is asked for each action, and for the source of a fork', async () => {
    let done = 0;
    const may = (action: string, stream: string) => action !== 'admin' || stream.startsWith('own/');
    const mayAll = { subject: 'ann', may, done: () => (done += 1) };
    const { send, put } = await open({}, { authorize: () => mayAll });
    const refused = await put('other', 'text/plain');
    expect([refused.status, refused.headers.get('www-authenticate')]).toEqual([401, 'Bearer']);
    expect(await refused.text()).toContain('ann has no permission to admin "other"');
    expect((await put('own/a', 'text/plain')).status).toBe(201);
    expect((await send('own/a')).status).toBe(200);
    await vi.waitFor(() => expect(done).toBe(3), { timeout: 120_000 });
  });

  it('to the partitions is enough for a POST without a key', async () => {
    const partitionsOf = vi.fn<NonNullable<StreamStore['partitionsOf']>>(async (name) => {
      const only = `${name}/0`;
      return { first: only, last: only, of: () => only };
    });
    const store = Object.assign(new MemoryStreamStore(clock), { partitionsOf });
    const may = (_: string, stream: string) => ['plain', 'jobs/0', 'named'].includes(stream);
    const { put, post } = await open({}, { store, authorize: () => ({ subject: 'ann', may, done: () => {} }) });
    for (const name of ['plain', 'jobs/0']) await put(name, 'text/plain');
    expect((await post('plain', 'text/plain', 'tea')).status).toBe(204);
    expect(partitionsOf).not.toHaveBeenCalled();
    expect((await post('jobs', 'text/plain', 'tea')).status).toBe(204);
    for (const name of ['named', 'secret']) {
      const refused = await post(name, 'text/plain', 'tea');
      expect([refused.status, await refused.text()]).toEqual([401, expect.stringContaining(`"${name}/*"`)]);
    }
  });

  it('lets pages of trusted origins in, and no others', async () => {
    const { send } = await open({}, { isTrustedOrigin: (origin) => origin === 'https://app.example.com' });
    const preflight = (origin: string) =>
      send('a', { method: 'OPTIONS', headers: { origin, 'access-control-request-method': 'PUT' } });
    const trusted = await preflight('https://app.example.com');
    expect(trusted.headers.get('access-control-allow-origin')).toBe('https://app.example.com');
    expect(trusted.headers.get('access-control-allow-methods')).toContain('PUT');
    expect((await preflight('https://evil.example.com')).headers.get('access-control-allow-origin')).toBeNull();
  });
});

describe('limits', () => {
  it('refuse a body that is too large, and say how large it may be', async () => {
    const { put, post } = await open({ bodyBytesMax: 1000 });
    await put('a', 'text/plain');
    const response = await post('a', 'text/plain', 'x'.repeat(2_000_000));
    expect([response.status, await response.text()]).toEqual([413, expect.stringContaining('at most 1000 bytes')]);
  });

  it('refuse large bodies while others take the memory, and accept them again afterwards', async () => {
    const store = new MemoryStreamStore(clock);
    const append = store.append.bind(store);
    let answerFirst = (): void => {};
    const first = new Promise<void>((resolve) => {
      answerFirst = resolve;
    });
    let appends = 0;
    store.append = async (...request) => {
      appends += 1;
      if (appends === 1) await first;
      return await append(...request);
    };
    const { put, post } = await open({ bodyBytesMax: 1_000_000, largeBodiesBytesMax: 1_000_000 }, { store });
    await put('a', 'text/plain');
    const send = async (bytes: number) => (await post('a', 'text/plain', 'x'.repeat(bytes))).status;
    const waiting = send(600_000);
    await vi.waitFor(() => expect(appends).toBe(1), { timeout: 120_000 });
    expect([await send(600_000), await send(10)]).toEqual([503, 204]);
    answerFirst();
    expect(await waiting).toBe(204);
    await vi.waitFor(async () => expect(await send(600_000)).toBe(204), { timeout: 120_000 });
  });

  it('refuse requests of too many connections, and say when to try again', async () => {
    const trusted = 'https://app.example';
    const { send, put } = await open({ connectionsMax: 2 }, { isTrustedOrigin: (origin) => origin === trusted });
    await put('a', 'text/plain');
    const events = [eventsOf(await send('a?offset=now&live=sse')), eventsOf(await send('a?offset=now&live=sse'))];
    await Promise.all(events.map((each) => next(each, 'control')));
    const response = await send('a', { headers: { origin: trusted } });
    expect([response.status, response.headers.get('retry-after')]).toEqual([503, '5']);
    expect(response.headers.get('access-control-allow-origin')).toBe(trusted);
  });
});
