import { once } from 'node:events';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { ConnectionLimit } from '@commitlog/runtime';
import { describe, expect, it, vi } from 'vitest';
import { forwardedHeaders } from '../../src/grpc/forwarded.js';
import {
  CallFrames,
  callsPreface,
  callsProtocol,
  frameKinds,
  timeoutHeader,
} from '../../src/grpc/framed-calls/call-frames.js';
import {
  type ApiChannel,
  ApiError,
  ApiServer,
  type CallOutcome,
  type CallSettings,
  type CallStart,
  type ChannelInit,
  ClientTls,
  type Handlers,
  type Limits,
  logV1,
  type Refusal,
} from '../../src/index.js';
import { TestCa } from '../certificates.js';
import {
  closeAfterTest,
  drain,
  eventually,
  failureOf,
  logClient,
  memoryLog,
  openChannel,
  produceRequest,
  roundTrips,
  serve,
  serveSecured,
  simulateTime,
  TestAuthorizer,
  testAuthenticator,
  until,
} from '../rig.js';
import { AnyProtocol, rawServer } from './frames-rig.js';

type LogHandlers = Partial<Handlers<typeof logV1.LogDefinition>>;

const mebibyte = 1 << 20;
const appendPath = '/log.v1.Log/Append';
const request = (batch: Buffer | string, log = 'orders') =>
  logV1.AppendRequest.fromPartial({ log, batch: Buffer.from(batch) });

/** Answers each batch with an error whose message is that batch. */
const echo: LogHandlers = {
  async append(requests, _context, responses) {
    for await (const { batch } of requests) {
      const value = { code: 2, message: Buffer.from(batch).toString(), details: [] };
      await responses.write({ result: { $case: 'error', value } });
    }
  },
};
const textOf = ({ result }: logV1.AppendResponse) => (result?.$case === 'error' ? result.value.message : undefined);

/** Records the calls of a server or a channel. */
function watcher() {
  const calls: (CallStart & { outcome?: CallOutcome })[] = [];
  const observer = (start: CallStart) => {
    const call: (typeof calls)[number] = { ...start };
    calls.push(call);
    return {
      ended(outcome: CallOutcome) {
        call.outcome = outcome;
      },
    };
  };
  return { calls, observers: [observer] };
}

const appendOf = (channel: ApiChannel, framedTo: string, settings: CallSettings = {}) =>
  channel.client(logV1.LogDefinition).append({ framedTo, ...settings });

async function connectAndAppend(channel: ApiChannel, target: string, settings?: CallSettings) {
  await channel.connectFrames(target);
  return appendOf(channel, target, settings);
}

async function exchange(call: ReturnType<typeof appendOf>, ...texts: string[]) {
  for (const text of texts) void call.write(request(text));
  call.end();
  return (await drain(call)).map(textOf);
}

async function setUp(handlers = echo, limits: Partial<Limits> = {}, init: Partial<ChannelInit> = {}) {
  const { calls, observers } = watcher();
  const served = await serve(handlers, { limits }, { observers });
  const channel = openChannel(served.target, init);
  await channel.connectFrames(served.target);
  return { ...served, calls, channel, append: (settings?: CallSettings) => appendOf(channel, served.target, settings) };
}

/** Passes connections on. `refuses` judges one by its first byte. */
async function proxyTo(port: number, refuses = (_first: number) => false) {
  const proxy = { target: '', connections: 0, isSilent: false, sockets: [] as Socket[] };
  proxy.target = await rawServer((socket) => {
    proxy.connections += 1;
    socket.once('data', (first: Buffer) => {
      if (proxy.isSilent) return;
      if (refuses(first[0]!)) return void socket.end('HTTP/1.1 400 Bad Request\r\n\r\n');
      const upstream = connect(port, '127.0.0.1').on('error', () => {});
      closeAfterTest(() => void upstream.destroy());
      upstream.write(first);
      socket.pipe(upstream).pipe(socket);
      proxy.sockets.push(socket, upstream);
    });
  });
  return proxy;
}

/** A client that sends any frames, and reads unless it is paused. */
function rawClient(port: number, silentMsMax = 120_000) {
  const socket = connect(port, '127.0.0.1');
  socket.write(callsPreface);
  const frames = new CallFrames(socket, { unreadBytesMax: mebibyte, silentMsMax });
  closeAfterTest(() => frames.close());
  const statuses = new Map<number, string>();
  const ended = failureOf(
    frames.receive((kind, number, body) => {
      if (kind === frameKinds.status) statuses.set(number, `${body}`);
    }),
  );
  const open = (number: number, path = appendPath) =>
    frames.send(frameKinds.open, number, Buffer.from(JSON.stringify([path])));
  const announce = (number: number, bytes: number) => {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(bytes);
    frames.send(frameKinds.large, number, length);
  };
  const statusOf = async (number: number) => {
    await eventually(() => statuses.has(number), `call ${number} has ended`);
    return statuses.get(number);
  };
  return { socket, frames, ended, open, announce, statusOf };
}

describe('a framed call', () => {
  it('carries messages of any size in their order, and is observed on both sides', async () => {
    const { target, calls } = await setUp();
    const own = watcher();
    const channel = openChannel(target, {}, own);
    const texts = [0, 1, 70_000, 2 * mebibyte - 20, 5 * mebibyte, 2].map((bytes) => `${bytes % 7}`.repeat(bytes));
    const answers = await exchange(await connectAndAppend(channel, target, { metadata: { colour: 'red' } }), ...texts);
    expect(answers.map((answer, at) => answer === texts[at])).toEqual(texts.map(() => true));
    const outcome = { code: 'OK', messagesSent: 6, messagesReceived: 6 };
    for (const side of [calls, own.calls])
      expect(side).toMatchObject([{ method: appendPath, isFramed: true, outcome }]);
    expect(calls[0]!.metadata.get('colour')).toEqual(['red']);
  });

  it('shares one connection with the others, and ends alone', async () => {
    const { append, calls } = await setUp();
    const [one, other] = [append(), append()];
    await eventually(() => calls.length === 2, 'both have begun');
    one.cancel();
    expect(await failureOf(drain(one))).toMatchObject({ code: 'CANCELLED' });
    expect(await exchange(other, 'tea')).toEqual(['tea']);
    expect(await exchange(append(), 'milk')).toEqual(['milk']);
    expect(calls.map(({ outcome }) => outcome?.code)).toEqual(['CANCELLED', 'OK', 'OK']);
    expect(new Set(calls.map(({ peer }) => peer)).size).toBe(1);
  });

  it('delivers its responses before the error of the handler, and hides a defect', async () => {
    const defect = new Error('a secret');
    const { append, defects } = await setUp({
      async append(requests, _context, responses) {
        for await (const { log } of requests) {
          await responses.write({ result: undefined });
          throw log === 'orders' ? new ApiError('OVERLOADED', 'later', { retryAfterMs: 7 }) : defect;
        }
      },
    });
    const [one, other] = [append(), append()];
    void one.write(request(''));
    void other.write(request('', 'other'));
    const responses = one[Symbol.asyncIterator]();
    expect(await responses.next()).toMatchObject({ done: false });
    expect(await failureOf(responses.next())).toMatchObject({ code: 'OVERLOADED', retryAfterMs: 7 });
    expect(await failureOf(one.write(request('')))).toMatchObject({ code: 'OVERLOADED' });
    expect(await failureOf(drain(other))).toMatchObject({
      code: 'INTERNAL',
      message: expect.not.stringMatching(/secret/),
    });
    expect(defects).toMatchObject([{ error: defect }]);
  });

  it('is cancelled by its signal', async () => {
    const abort = new AbortController();
    const call = (await setUp()).append({ signal: abort.signal });
    abort.abort('enough');
    expect(await failureOf(drain(call))).toMatchObject({ code: 'CANCELLED', cause: 'enough' });
  });

  it('continues after its channel was closed', async () => {
    const { append, channel, calls } = await setUp();
    const call = append();
    await eventually(() => calls.length === 1, 'it has begun');
    channel.close();
    expect(() => append()).toThrow('the channel was closed');
    expect(await exchange(call, 'tea')).toEqual(['tea']);
  });

  it('ends with STOPPING, and does not delay the stop', async () => {
    const { append, server, calls } = await setUp();
    const failure = failureOf(drain(append()));
    await eventually(() => calls.length === 1, 'it has begun');
    await server.stop(3_600_000);
    expect(await failure).toMatchObject({ code: 'STOPPING' });
  });

  it('ends on both sides when its connection is lost, and the next one connects again', async () => {
    const { server, calls } = await setUp();
    const proxy = await proxyTo(server.port);
    const channel = openChannel(proxy.target);
    const failure = failureOf(drain(await connectAndAppend(channel, proxy.target)));
    await eventually(() => calls.length === 1, 'it has begun');
    for (const socket of proxy.sockets) socket.destroy();
    expect(await failure).toMatchObject({ code: 'UNAVAILABLE' });
    await eventually(() => server.openCalls === 0, 'the server has noticed');
    await exchange(await connectAndAppend(channel, proxy.target));
    expect(calls).toMatchObject([{ outcome: { code: 'CANCELLED' } }, { isFramed: true }]);
  });

  it('notices a silent server, and closes the connection of gRPC too', async () => {
    const { server, calls } = await setUp();
    const proxy = await proxyTo(server.port);
    const channel = openChannel(proxy.target, { silentMsMax: 400 });
    await channel.connect(120_000);
    const failure = failureOf(drain(await connectAndAppend(channel, proxy.target)));
    await eventually(() => calls.length === 1, 'it has begun');
    const framed = proxy.sockets[3]!;
    const { bytesRead } = framed;
    await eventually(() => framed.bytesRead >= bytesRead + 4 * 4, 'the server has answered four pings');
    expect(calls[0]!.outcome).toBeUndefined();
    framed.unpipe().pause();
    expect(await failure).toMatchObject({ code: 'UNAVAILABLE' });
    await eventually(() => proxy.sockets[0]!.readableEnded || proxy.sockets[0]!.destroyed, 'gRPC has disconnected');
  });

  it('does not take a server for silent that has stopped reading', async () => {
    const { server } = await setUp({ append: (_requests, { signal }) => until(signal) });
    const proxy = await proxyTo(server.port);
    const channel = openChannel(proxy.target, { silentMsMax: 1500 });
    await channel.connect(120_000);
    const call = await connectAndAppend(channel, proxy.target);
    let failure: unknown;
    void failureOf(drain(call)).then((error) => (failure = error));
    for (let count = 0; count < 6; count += 1) void call.write(request(Buffer.alloc(mebibyte)));
    const framed = proxy.sockets[3]!;
    const { bytesRead } = framed;
    await eventually(
      () => failure !== undefined || framed.bytesRead >= bytesRead + 16 * 4,
      'it has sent 16 signs of life',
    );
    expect(failure).toBeUndefined();
    call.cancel();
  });

  it('notices a silent server while a call waits for its handshake', async () => {
    const { server } = await setUp();
    const proxy = await proxyTo(server.port);
    const channel = openChannel(proxy.target, { silentMsMax: 400 });
    await channel.connect(120_000);
    proxy.isSilent = true;
    proxy.sockets[1]!.unpipe().pause();
    expect(await channel.connectFrames(proxy.target)).toBe(false);
    await eventually(() => proxy.sockets[0]!.readableEnded || proxy.sockets[0]!.destroyed, 'gRPC has disconnected');
  });
});

describe('a framed connection', () => {
  it('stays open for the calls that a node forwards, although clients need the room', async () => {
    const { append, target, calls, channel } = await setUp(echo, { connectionsMax: 4 });
    await channel.connect(120_000);
    const call = append({ metadata: forwardedHeaders({ subject: 'alice', times: 1 }) });
    await eventually(() => calls.length === 1, 'it has begun');
    await logClient(target).produce(produceRequest('tea'));
    expect(await exchange(call, 'tea')).toEqual(['tea']);
  });

  it.each(['127.0.0.1', 'localhost'])(
    'is not used again after the connection of gRPC to %s has ended',
    async (host) => {
      const { server, calls } = await setUp();
      const proxy = await proxyTo(server.port);
      proxy.target = proxy.target.replace('127.0.0.1', host);
      const channel = openChannel(proxy.target);
      await channel.connect(120_000);
      await exchange(await connectAndAppend(channel, proxy.target));
      proxy.sockets[0]!.destroy();
      await eventually(() => proxy.sockets[2]!.readableEnded || proxy.sockets[2]!.destroyed, 'it is closed');
      await exchange(await connectAndAppend(channel, proxy.target));
      expect(calls.map(({ isFramed }) => isFramed)).toEqual([true, true]);
    },
  );

  it("lets a call pass another one's backlog, which a cancellation drops", async () => {
    const order: string[] = [];
    const { append, calls } = await setUp({
      async append(requests) {
        for await (const { log } of requests) order.push(log);
      },
    });
    await exchange(append());
    const [bulk, small] = [append(), append()];
    for (let count = 0; count < 50; count += 1) void bulk.write(request(Buffer.alloc(mebibyte), 'bulk'));
    void small.write(request('', 'small'));
    bulk.cancel();
    await exchange(small);
    expect(calls[1]!.outcome?.code).toBe('CANCELLED');
    expect([['small'], ['bulk', 'small']]).toContainEqual(order);
  });
});

describe('a call uses gRPC instead', () => {
  it('if a proxy completes TLS without the protocol', async () => {
    const ca = await TestCa.create();
    const server = createTlsServer(await ca.issue('server'), (socket) => socket.on('error', () => {}).resume());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    closeAfterTest(() => void server.close());
    const identity = await ca.issue('alice');
    const credentials = await ClientTls.open(async () => ({ ca: ca.pem, ...identity }));
    closeAfterTest(() => credentials.close());
    const target = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    // No timer ends the attempt.
    simulateTime();
    expect(await openChannel(target, {}, { credentials }).connectFrames(target)).toBe(false);
  });

  it('behind a proxy, and tries frames again only on a new connection', async () => {
    const { server, calls } = await setUp();
    let isHttp2Only = true;
    const proxy = await proxyTo(server.port, (first) => isHttp2Only && first !== 'P'.charCodeAt(0));
    const channel = openChannel(proxy.target);
    await channel.connect(120_000);
    for (const text of ['tea', 'milk'])
      expect(await exchange(await connectAndAppend(channel, proxy.target), text)).toEqual([text]);
    expect(await channel.connectFrames(proxy.target, 'another lane')).toBe(false);
    expect([proxy.connections, ...calls.map(({ isFramed }) => isFramed)]).toEqual([2, false, false]);

    isHttp2Only = false;
    const failure = failureOf(drain(await connectAndAppend(channel, proxy.target)));
    await eventually(() => calls.length === 3, 'it has begun');
    for (const socket of proxy.sockets) socket.destroy();
    await failure;
    await channel.connect(120_000);
    await exchange(await connectAndAppend(channel, proxy.target));
    expect(calls.at(-1)).toMatchObject({ isFramed: true });
  });

  it("if the server's TLS knows only HTTP/2", async () => {
    const { calls, observers } = watcher();
    const { target, ca } = await serveSecured(new TestAuthorizer(['alice produce orders']), echo, { observers });
    const identity = await ca.issue('alice');
    const credentials = await ClientTls.open(async () => ({ ca: ca.pem, ...identity }));
    closeAfterTest(() => credentials.close());
    expect(await exchange(await connectAndAppend(openChannel(target, {}, { credentials }), target), 'tea')).toEqual([
      'tea',
    ]);
    expect(calls).toMatchObject([{ isFramed: false }]);
  });

  it('if other clients need the room for connections', async () => {
    const { append, target, calls, channel } = await setUp(echo, { connectionsMax: 4 });
    await channel.connect(120_000);
    const failure = failureOf(drain(append()));
    await eventually(() => calls.length === 1, 'it has begun');
    await logClient(target).produce(produceRequest('tea'));
    expect(await failure).toMatchObject({ code: 'UNAVAILABLE' });
    expect(await channel.connectFrames(target)).toBe(false);
    expect(await exchange(append(), 'tea')).toEqual(['tea']);
    expect([calls[0]!.isFramed, calls.at(-1)!.isFramed]).toEqual([true, false]);
    for (const value of ['third', 'fourth']) await logClient(target).produce(produceRequest(value));
  });

  it('if other clients at its address need the room', async () => {
    const connections = new ConnectionLimit({ connectionsMax: 100, perAddressMax: 4 });
    const { target } = await serve(echo, {}, { connections });
    const channel = openChannel(target);
    await channel.connect(120_000);
    expect(await channel.connectFrames(target)).toBe(true);
    for (const value of ['second', 'third', 'fourth']) await logClient(target).produce(produceRequest(value));
    expect(await channel.connectFrames(target)).toBe(false);
  });

  it('if it has a time limit, and the server is from before unary calls on frames', async () => {
    const { target, calls } = await setUp();
    const old = await rawServer((socket) => {
      socket.once('data', (first: Buffer) => {
        if (first[0] === callsPreface[0]) {
          const frames = new CallFrames(socket, { unreadBytesMax: mebibyte });
          return frames.send(frameKinds.hello, 0, Buffer.from(callsProtocol));
        }
        const upstream = connect(Number(target.split(':')[1]), '127.0.0.1').on('error', () => {});
        closeAfterTest(() => void upstream.destroy());
        upstream.write(first);
        socket.pipe(upstream).pipe(socket);
      });
    });
    const channel = openChannel(old);
    expect([await channel.connectFrames(old), channel.hasFrames(old)]).toEqual([true, false]);
    await exchange(appendOf(channel, old, { timeoutMs: 120_000 }));
    await channel.client(logV1.LogDefinition).produce(produceRequest('one'), { framedTo: old });
    expect(calls).toMatchObject([{ isFramed: false }, { isFramed: false }]);
  });
});

describe('a unary call on frames', () => {
  async function setUpUnary(handlers: LogHandlers = {}, limits: Partial<Limits> = {}) {
    const rig = await setUp(handlers, limits, { limits });
    const produce = (value: string | Uint8Array, settings: CallSettings = {}) =>
      rig.channel.client(logV1.LogDefinition).produce(produceRequest(value), { framedTo: rig.target, ...settings });
    return { ...rig, produce };
  }

  it('gets its response, and counts as a unary call', async () => {
    const { produce, calls } = await setUpUnary();
    expect(await Promise.all([produce('one'), produce('two')])).toEqual([{ offset: 0n }, { offset: 1n }]);
    const call = { isFramed: true, isStream: false, outcome: { code: 'OK', messagesReceived: 1, messagesSent: 1 } };
    expect(calls).toMatchObject([call, call]);
  });

  it("gets the handler's error", async () => {
    const { produce } = await setUpUnary({ produce: () => Promise.reject(new ApiError('LOG_CLOSED', 'closed')) });
    expect(await failureOf(produce('one'))).toMatchObject({ code: 'LOG_CLOSED', message: 'closed' });
  });

  it('tells the handler its deadline, and ends there on both sides', async () => {
    const ended = Promise.withResolvers<number>();
    const { produce, target } = await setUpUnary({
      async produce(_, { signal, deadlineMs }) {
        await until(signal);
        ended.resolve(deadlineMs);
        return { offset: 0n };
      },
    });
    const startMs = Date.now();
    const { code, message } = await failureOf(produce('one', { timeoutMs: 200 }));
    expect([code, message]).toEqual(['DEADLINE_EXCEEDED', `no response from ${target} before the deadline`]);
    expect(await ended.promise).toBeGreaterThanOrEqual(startMs + 200);
    expect(await ended.promise).toBeLessThan(Date.now() + 200);
  });

  it('ends at its deadline if the client does not cancel it', async () => {
    const raw = rawClient((await setUp()).server.port);
    raw.frames.send(frameKinds.open, 1, Buffer.from(`["/log.v1.Log/Produce", ["${timeoutHeader}", "1"]]`));
    expect(await raw.statusOf(1)).toContain('no response before the deadline');
  });

  it('is answered while the server stops', async () => {
    const [begun, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<logV1.ProduceResponse>()];
    const { produce, server } = await setUpUnary({
      produce() {
        begun.resolve();
        return answer.promise;
      },
    });
    const produced = produce('one');
    await begun.promise;
    const stopped = server.stop();
    answer.resolve({ offset: 7n });
    expect(await produced).toEqual({ offset: 7n });
    await stopped;
  });

  it('sends all answers to a slow client before a stopping server closes the connection', async () => {
    const answer = Promise.withResolvers<logV1.ConsumeResponse>();
    const { server, calls } = await setUp({ consume: () => answer.promise });
    const proxy = await proxyTo(server.port);
    const channel = openChannel(proxy.target);
    await channel.connectFrames(proxy.target);
    const request = logV1.ConsumeRequest.fromPartial({});
    const consume = () => channel.client(logV1.LogDefinition).consume(request, { framedTo: proxy.target });
    const responses = Promise.all(Array.from({ length: 30 }, consume));
    await eventually(() => calls.length === 30, 'they have begun');
    const [client, upstream] = proxy.sockets as [Socket, Socket];
    upstream.unpipe().pause();
    const stopped = server.stop(120_000);
    answer.resolve({ record: logV1.Record.fromPartial({ value: Buffer.alloc(900_000) }) });
    await eventually(() => calls.every(({ outcome }) => outcome !== undefined), 'the handlers have answered');
    // The delay is the fault: it exceeds the time for which a closed connection lingers.
    setTimeout(() => upstream.pipe(client), 1000);
    expect(await responses).toHaveLength(30);
    await stopped;
  });

  it('uses gRPC for a large request, which the server would refuse on frames', async () => {
    const { produce, calls, server } = await setUpUnary();
    await produce(Buffer.alloc(3 * mebibyte));
    expect(calls).toMatchObject([{ isFramed: false }]);
    const raw = rawClient(server.port);
    raw.open(1, '/log.v1.Log/Produce');
    raw.announce(1, 3 * mebibyte);
    expect(await raw.statusOf(1)).toContain('MESSAGE_TOO_LARGE');
  });

  it('uses gRPC while earlier requests are unsent, which no deadline could take back', async () => {
    const { produce, calls } = await setUpUnary();
    await Promise.all(Array.from({ length: 10 }, () => produce(Buffer.alloc(100_000))));
    expect(calls.filter(({ isFramed }) => isFramed)).toHaveLength(2);
  });

  it('waits on gRPC while the framed connection is full', async () => {
    const { produce, calls } = await setUpUnary({}, { streamsMax: 10 });
    expect(await Promise.all(Array.from({ length: 12 }, () => produce('one')))).toHaveLength(12);
    expect(calls.filter(({ isFramed }) => isFramed)).toHaveLength(8);
  });
});

describe('access to framed calls', () => {
  async function secured() {
    const ca = await TestCa.create();
    const authorizer = new TestAuthorizer(['alice produce orders']);
    const refusals: Refusal[] = [];
    const { calls, observers } = watcher();
    const security = { authenticator: testAuthenticator, authorizer, onRefused: (one: Refusal) => refusals.push(one) };
    const credentials = new AnyProtocol(ca, await ca.issue('server'));
    const server = new ApiServer({ address: '127.0.0.1:0' }, { credentials, security, observers, onDefect: () => {} });
    await server.serve(logV1.LogDefinition, { ...memoryLog(), ...echo }).start();
    closeAfterTest(() => server.stop(0));
    const target = `127.0.0.1:${server.port}`;
    const appendAs = async (name: string, settings?: CallSettings) => {
      const identity = await ca.issue(name);
      const tls = await ClientTls.open(async () => ({ ca: ca.pem, ...identity }));
      closeAfterTest(() => tls.close());
      return await connectAndAppend(openChannel(target, {}, { credentials: tls }), target, settings);
    };
    return { authorizer, refusals, calls, appendAs };
  }

  it.each([
    ['unnamed', {}, 'UNAUTHENTICATED'],
    ['bob', {}, 'PERMISSION_DENIED'],
    ['bob', { 'commitlog-forwarded': '1 alice' }, 'PERMISSION_DENIED'],
  ])('is refused and audited for %s with the headers %j', async (name, metadata, code) => {
    const { appendAs, authorizer, refusals, calls } = await secured();
    expect(await failureOf(exchange(await appendAs(name, { metadata }), 'tea'))).toMatchObject({ code });
    expect(calls).toMatchObject([{ isFramed: true, outcome: { messagesSent: 0 } }]);
    // The authorizer audits its own denials.
    expect([...refusals, ...authorizer.asked]).toHaveLength(1);
  });

  it('ends for an idle call when its grant is revoked', async () => {
    const { appendAs, authorizer, calls } = await secured();
    const call = await appendAs('alice');
    const responses = call[Symbol.asyncIterator]();
    void call.write(request('tea'));
    expect(textOf((await responses.next()).value)).toBe('tea');
    authorizer.change([]);
    expect(await failureOf(responses.next())).toMatchObject({ code: 'PERMISSION_DENIED' });
    expect(calls).toMatchObject([{ isFramed: true, outcome: { principal: { subject: 'alice' } } }]);
  });
});

describe('limits of framed calls', () => {
  it.each([
    ['server', 1000, 2000],
    ['server', 3 * mebibyte, 4 * mebibyte],
    ['client', 1000, 2000],
  ])(
    'end only the call whose message is too large for the %s, above %i bytes',
    async (side, messageBytesMax, bytes) => {
      const limits = { messageBytesMax };
      const { append } = await (side === 'server' ? setUp(echo, limits) : setUp(echo, {}, { limits }));
      const other = append();
      expect(await failureOf(exchange(append(), 'x'.repeat(bytes)))).toMatchObject({ code: 'MESSAGE_TOO_LARGE' });
      expect(await exchange(other, 'tea')).toEqual(['tea']);
    },
  );

  it('reject the write of a message that is too large, on both sides', async () => {
    const limits = { messageBytesMax: mebibyte };
    const { append, server } = await setUp(
      flood(1, () => {}, 2 * mebibyte),
      limits,
      { limits },
    );
    const tooLarge = { code: 'MESSAGE_TOO_LARGE' };
    expect(await failureOf(drain(append()))).toMatchObject(tooLarge);
    expect(await failureOf(append().write(request(Buffer.alloc(2 * mebibyte))))).toMatchObject(tooLarge);
    // It waits for all handlers.
    await server.stop(3_600_000);
  });

  it('keep few small responses for a client that does not read', async () => {
    const unsentBytes: number[] = [];
    const value = { code: 2, message: 'x'.repeat(1000), details: [] };
    const { server } = await setUp({
      async append(_requests, _context, responses) {
        for (;;) {
          const written = responses.write({ result: { $case: 'error', value } });
          unsentBytes.push(responses.unsentBytes);
          await written;
        }
      },
    });
    const raw = rawClient(server.port);
    raw.socket.pause();
    raw.open(1);
    await untilStill(() => unsentBytes.length);
    expect(unsentBytes.reduce((most, bytes) => Math.max(most, bytes))).toBeLessThan(17 * 1020);
  });

  it('close a paused connection whose client has frozen', async () => {
    simulateTime();
    let written = 0;
    // Its own interval, because connections with the same one share a timer.
    const { server } = await setUp(
      flood(100, () => (written += 1)),
      { pingTimeoutMs: 2000, firstMessageMs: 3_600_000 },
    );
    const raw = rawClient(server.port, 3_600_000);
    raw.socket.pause();
    raw.open(1);
    for (let count = 0; count < 5; count += 1) raw.frames.send(frameKinds.message, 1, Buffer.alloc(mebibyte));
    await untilStill(() => written);
    await eventually(() => raw.frames.unsentBytes === 0, 'the requests are sent');
    expect(server.openCalls).toBe(1);
    await eventually(
      () => {
        vi.advanceTimersByTime(8000);
        return server.openCalls === 0;
      },
      'the server has given up',
      20_000,
    );
  });

  it('share the space for large messages with gRPC, and give it back', async () => {
    const { server, target, calls, append } = await setUp(echo, { largeMessagesBytesMax: 4 * mebibyte });
    const raw = rawClient(server.port);
    raw.open(1);
    raw.announce(1, 3 * mebibyte);
    raw.open(2);
    raw.announce(2, 3 * mebibyte);
    expect(await raw.statusOf(2)).toContain('OVERLOADED');
    const large = produceRequest(Buffer.alloc(3 * mebibyte));
    expect(await failureOf(logClient(target).produce(large))).toMatchObject({ code: 'OVERLOADED' });
    raw.frames.close();
    await eventually(() => calls[0]!.outcome !== undefined, 'the server has noticed');
    const text = 'x'.repeat(3 * mebibyte);
    expect(await exchange(append(), text, text)).toHaveLength(2);
  });

  it('count the calls of a connection, and the time until their first message', async () => {
    const { append } = await setUp(echo, { streamsMax: 1, firstMessageMs: 200 });
    const failures = await Promise.all([append(), append()].map((call) => failureOf(drain(call))));
    expect(failures).toMatchObject([{ code: 'DEADLINE_EXCEEDED' }, { code: 'OVERLOADED' }]);
  });

  it('slow a client down while the handler does not read', async () => {
    const gate = new AbortController();
    let received = 0;
    const { append } = await setUp(
      {
        async append(requests) {
          await until(gate.signal);
          for await (const _ of requests) received += 1;
        },
      },
      {},
      { silentMsMax: 3_600_000 },
    );
    const call = append();
    let written = 0;
    const writing = (async () => {
      for (; written < 100; written += 1) await call.write(request(Buffer.alloc(mebibyte)));
      call.end();
    })();
    await untilStill(() => written);
    expect(written).toBeLessThan(50);
    gate.abort();
    await Promise.all([writing, drain(call)]);
    expect(received).toBe(100);
  });

  it('slow a handler down while the client does not read', async () => {
    let written = 0;
    const { append } = await setUp(
      flood(100, () => (written += 1)),
      {},
      { silentMsMax: 200 },
    );
    const call = append();
    call.end();
    await untilStill(() => written);
    expect(written).toBeLessThan(50);
    expect(await drain(call)).toHaveLength(100);
  });

  it('do not keep a connection waiting for the unread responses of an ended call', async () => {
    const { append, calls } = await setUp(
      flood(1, () => {}, 600_000),
      {},
      { limits: { streamWindowBytes: mebibyte } },
    );
    const unread = [append(), append()];
    await eventually(() => calls.filter(({ outcome }) => outcome).length === 2, 'both have ended');
    // The second response pauses the connection until one of them is read or cancelled.
    await drain(unread[1]!);
    expect(await drain(append())).toHaveLength(1);
    expect(await drain(unread[0]!)).toHaveLength(1);
  });

  it('close a connection that begins calls and reads none of their responses', async () => {
    const { server, calls } = await setUp(
      flood(100, () => {}),
      { sessionMemoryMb: 8 },
    );
    const raw = rawClient(server.port);
    raw.socket.pause();
    let number = 0;
    await eventually(() => {
      raw.frames.send(frameKinds.cancel, number);
      raw.open(++number);
      return !raw.frames.isOpen;
    }, 'the connection is closed');
    expect(calls.length).toBeLessThan(50);
  });
});

describe('bad frames', () => {
  const bytes = (text: string) => Buffer.from(text);

  it.each([
    ['a message that cannot be decoded', frameKinds.message, Buffer.from([0xff])],
    ['a length of three bytes', frameKinds.large, Buffer.alloc(3)],
    ['a small length', frameKinds.large, Buffer.alloc(4)],
    ['an unknown kind', 99, Buffer.alloc(0)],
  ])('end their call: %s', async (_, kind, body) => {
    const { server, defects } = await setUp();
    const raw = rawClient(server.port);
    raw.open(1);
    raw.frames.send(kind, 1, body);
    expect(await raw.statusOf(1)).toContain('MALFORMED_MESSAGE');
    expect([raw.frames.isOpen, defects]).toEqual([true, []]);
  });

  it('end a call whose large message is cut off', async () => {
    const raw = rawClient((await setUp()).server.port);
    raw.open(1);
    raw.announce(1, 3 * mebibyte);
    raw.frames.send(frameKinds.end, 1);
    expect(await raw.statusOf(1)).toContain('MALFORMED_MESSAGE');
  });

  it.each([
    ['no JSON', 2, bytes('[')],
    ['no path', 2, bytes('[7]')],
    ['an invalid header', 2, bytes(`["${appendPath}", ["a b", "c"]]`)],
    ['long headers', 2, bytes(`["${appendPath}", ["a", "${'b'.repeat(20_000)}"]]`)],
    ['a time limit that is no number', 2, bytes(`["${appendPath}", ["${timeoutHeader}", "-1"]]`)],
    ['the number of an open call', 1, bytes(`["${appendPath}"]`)],
  ])('end their connection: %s', async (_, number, body) => {
    const { server, defects } = await setUp();
    const raw = rawClient(server.port);
    raw.open(1);
    raw.frames.send(frameKinds.open, number, body);
    expect(await raw.ended).toMatchObject({ code: 'MALFORMED_MESSAGE' });
    await eventually(() => server.openCalls === 0, 'its calls have ended');
    expect(defects).toEqual([]);
  });

  it('end their connection before a long error is decoded', async () => {
    const raw = rawClient((await setUp()).server.port);
    raw.socket.write(Buffer.from([0x80, 0x10, 0, 0]));
    expect(await raw.ended).toMatchObject({ code: 'MESSAGE_TOO_LARGE' });
  });

  it('reach no observer if they name a method that frames do not carry', async () => {
    const { server, calls } = await setUp();
    const raw = rawClient(server.port);
    for (const [number, path] of ['/log.v1.Log/Read', '/none'].entries()) {
      raw.open(number, path);
      expect(await raw.statusOf(number)).toContain('UNIMPLEMENTED');
    }
    expect(calls).toEqual([]);
  });
});

/** Sends responses without reading a request. */
function flood(count: number, onWritten: () => void, bytes = mebibyte): LogHandlers {
  const value = { code: 2, message: 'x'.repeat(bytes), details: [] };
  return {
    async append(_requests, _context, responses) {
      for (let sent = 0; sent < count; sent += 1) {
        await responses.write({ result: { $case: 'error', value } });
        onWritten();
      }
    },
  };
}

/** Waits until a count has begun to grow, and has stopped. */
async function untilStill(count: () => number): Promise<void> {
  await eventually(() => count() > 0, 'it has begun');
  for (let before = 0; count() > before; await roundTrips()) before = count();
}
