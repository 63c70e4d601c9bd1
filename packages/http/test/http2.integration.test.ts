import { execFile } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { type ClientHttp2Stream, connect } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Clock } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Caller, type GatewayComponents, MemoryStreamStore } from '../src/index.js';
import { openGateway } from './open-gateway.js';
import { selfSigned } from './self-signed.js';

const tls = await selfSigned();
const plain = { 'content-type': 'text/plain' };

async function open(components: Partial<GatewayComponents> = {}) {
  const { url, gateway } = await openGateway({ tls }, components);
  const socket = connectTcp(Number(new URL(url).port), '127.0.0.1');
  const session = connect(url, { socket, ca: tls.certificate }).on('error', () => {});
  onTestFinished(async () => {
    session.destroy();
    await gateway.stop();
  });
  const cancel = new AbortController();
  /** Sends no `Content-Length` by default, because HTTP/2 does not need it. */
  const begin = (method: string, headers = {}): ClientHttp2Stream =>
    session
      .request({ ':method': method, ':path': '/streams/a', ...headers }, { signal: cancel.signal })
      .on('error', () => {});
  const send = (method: string, headers = {}, body?: string): ClientHttp2Stream => begin(method, headers).end(body);
  const departures = {
    cancels: () => cancel.abort(),
    'resets without an error': (request: ClientHttp2Stream) => request.destroy(),
    'ends its session': () => session.destroy(),
    'loses its connection': () => socket.destroy(),
  };
  return { begin, send, departures };
}

async function statusOf(request: ClientHttp2Stream): Promise<number> {
  const [headers] = await once(request.resume(), 'response');
  return headers[':status'];
}

describe('a body without a length and a type', () => {
  it('is the content of a new stream', async () => {
    const { send } = await open();
    expect(await statusOf(send('PUT', {}, 'first'))).toBe(201);
    expect(await text(send('GET'))).toBe('first');
  });

  it('is refused by an append that would close the stream', async () => {
    const { send } = await open();
    await statusOf(send('PUT', plain));
    expect(await statusOf(send('POST', { 'stream-closed': 'true' }, 'last'))).toBe(400);
    expect(await statusOf(send('POST', plain, 'last'))).toBe(204);
  });
});

it.each(['PUT', 'POST'])('answers 401 to a %s that loses its permission during the upload', async (method) => {
  const may = vi.fn<() => boolean>(() => true);
  const { begin } = await open({ authorize: () => ({ subject: 'a', may, done() {} }) });
  const request = begin(method, plain);
  await vi.waitFor(() => expect(may).toHaveBeenCalled(), 10_000);
  may.mockReturnValue(false);
  expect(await statusOf(request.end('tea'))).toBe(401);
});

/** Begins a read whose response is too large to arrive unless the client takes it. */
async function unreadResponse(query: string, clock: Clock = nodeClock) {
  const done = vi.fn<() => void>();
  const { send, departures } = await open({ clock, authorize: () => ({ subject: 'a', may: () => true, done }) });
  await statusOf(send('PUT', plain, 'a'.repeat(1_000_000)));
  const request = send('GET', { ':path': `/streams/a${query}` });
  await once(request, 'readable');
  return { request, departures, isOpen: () => done.mock.calls.length < 2 };
}

const queries = ['?offset=-1', '?offset=-1&live=sse'];

it.each(queries)('ends an unread response to %s with an error after some minutes', async (query) => {
  const after = vi.fn<Clock['after']>((ms, work) => nodeClock.after(ms, work));
  const { request, isOpen } = await unreadResponse(query, { ...nodeClock, after });
  const [, expire] = after.mock.calls.findLast(([ms]) => ms > 120_000)!;
  expire();
  await expect.poll(isOpen, { timeout: 10_000 }).toBe(false);
  await expect(text(request)).rejects.toMatchObject({ code: 'ERR_HTTP2_STREAM_ERROR' });
});

it('goes on when it loses a connection with unsent responses', async () => {
  const limits = new URL('../../../scripts/test-setup/process-limits.mjs', import.meta.url).href;
  const args = ['--conditions=@commitlog/source', '--import', limits, '--import', 'tsx', 'lost-connection.ts'];
  const cwd = fileURLToPath(new URL('.', import.meta.url));
  expect(await promisify(execFile)(process.execPath, args, { cwd })).toMatchObject({ stdout: 'done\n' });
});

const ways = ['cancels', 'resets without an error', 'ends its session', 'loses its connection'] as const;

describe.each(ways)('a client that %s', (departure) => {
  it.each([{}, { 'content-length': '100' }])('appends no part of its body, with the headers %j', async (headers) => {
    const store = new MemoryStreamStore(nodeClock);
    const append = vi.spyOn(store, 'append');
    const steps = new EventEmitter();
    const { begin, departures } = await open({
      store,
      authorize: () => ({ subject: 'a', may: () => true, done: () => steps.emit('done') }),
      routes: ({ server }) =>
        server.on('request', (body) => body.once('resume', () => body.once('data', () => steps.emit('data')))),
    });
    const request = begin('POST', { ...plain, ...headers });
    request.write('half of a rec');
    await once(steps, 'data');
    departures[departure](request);
    await once(steps, 'done');
    await nextTurn();
    expect(append).not.toHaveBeenCalled();
  });

  it.each(queries)('ends its unread response to %s', async (query) => {
    const { request, departures, isOpen } = await unreadResponse(query);
    departures[departure](request);
    await expect.poll(isOpen, { timeout: 10_000 }).toBe(false);
  });

  it.each([
    ['GET', 'read'],
    ['HEAD', 'describe'],
    ['PUT', 'create'],
    ['POST', 'append'],
    ['DELETE', 'delete'],
  ] as const)('ends the work of its %s, which then counts as open no more', async (method, work) => {
    const store = new MemoryStreamStore(nodeClock);
    const steps = new EventEmitter();
    vi.spyOn(store, work).mockImplementation(async (...all: unknown[]) => {
      const { signal } = all.at(-1) as Caller;
      steps.emit('begun', signal);
      await once(signal, 'abort');
      throw signal.reason;
    });
    const done = vi.fn<() => void>();
    const { send, departures } = await open({ store, authorize: () => ({ subject: 'a', may: () => true, done }) });
    const request = send(method, plain, method === 'POST' ? 'tea' : undefined);
    const [signal] = await once(steps, 'begun');
    departures[departure](request);
    await vi.waitFor(() => expect([signal.aborted, done.mock.calls.length]).toEqual([true, 1]), 10_000);
  });
});
