import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { constants, createServer as createHttp2Server, type ServerHttp2Stream } from 'node:http2';
import { connect, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { hasLoopbackRange } from '../../../../scripts/test-setup/loopback.mjs';
import { ApiServer, ChannelCredentials, ClientTls, defaultLog, logV1, ServerCredentials } from '../../src/index.js';
import type { TestCa } from '../certificates.js';
import {
  eventually,
  failureOf,
  logClient,
  memoryLog,
  openChannel,
  passTime,
  produceRequest,
  serve,
  serveSecured,
  simulateTime,
  TestAuthorizer,
  until,
} from '../rig.js';

// Read when grpc-js is loaded: makes it send DNS queries to the server that a target names.
vi.hoisted(() => {
  process.env.GRPC_NODE_USE_ALTERNATIVE_RESOLVER = 'true';
});

async function credentialsFrom(ca: TestCa): Promise<ClientTls> {
  const { cert, key } = await ca.issue('alice');
  const credentials = await ClientTls.open(async () => ({ ca: ca.pem, cert, key }), { reloadMs: 0 });
  onTestFinished(() => credentials.close());
  return credentials;
}

/** Forwards connections to a server. `freeze` stops the current ones without closing them. */
async function relayTo(target: string) {
  const port = Number(target.split(':').at(-1));
  const sockets = new Set<Socket>();
  let connections = 0;
  const relay = createServer({ noDelay: true }, (client) => {
    connections += 1;
    const server = connect({ port, host: '127.0.0.1', noDelay: true });
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      sockets.add(from);
      from.on('error', () => {}).on('data', (bytes) => to.write(bytes));
      from.once('close', () => to.destroy());
    }
  });
  relay.listen(0, '127.0.0.1');
  await once(relay, 'listening');
  onTestFinished(() => {
    relay.close();
    for (const socket of sockets) socket.destroy();
  });
  return {
    target: `127.0.0.1:${(relay.address() as { port: number }).port}`,
    freeze: () => {
      for (const socket of sockets) socket.removeAllListeners('data').pause();
    },
    get connections() {
      return connections;
    },
  };
}

it('two channels can share their connections', async () => {
  const relay = await relayTo((await serve()).target);
  const credentials = ChannelCredentials.createInsecure();
  const first = openChannel(relay.target, {}, { credentials });
  await first.client(logV1.LogDefinition).produce(produceRequest('tea'));
  const second = openChannel(relay.target, {}, { credentials, connectionsOf: first });
  await second.client(logV1.LogDefinition).produce(produceRequest('tea'));
  expect(relay.connections).toBe(1);
  second.close();
  await first.client(logV1.LogDefinition).produce(produceRequest('tea'));
  expect(relay.connections).toBe(1);
});

it.each(['without', 'with'])('replaces a connection that has become silent, %s TLS', async (tls) => {
  const secured = tls === 'with' ? await serveSecured(new TestAuthorizer(['alice produce default'])) : undefined;
  const relay = await relayTo((secured ?? (await serve())).target);
  const credentials = secured && (await credentialsFrom(secured.ca));
  const init = { silentMsMax: 400 };
  const log = openChannel(relay.target, init, credentials && { credentials }).client(logV1.LogDefinition);
  await log.produce(produceRequest('one'));
  relay.freeze();
  const failure = await failureOf(log.produce(produceRequest('two'), { timeoutMs: 30_000 }));
  expect(failure.code).toBe('UNAVAILABLE');
  expect(await log.produce(produceRequest('three'))).toBeDefined();
  expect(relay.connections).toBe(2);
});

const breakages = {
  'refuses calls': (stream: ServerHttp2Stream) => stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM),
  'ends with an error': (stream: ServerHttp2Stream) => stream.session!.goaway(constants.NGHTTP2_INTERNAL_ERROR),
};

it.for(Object.entries(breakages))('replaces a connection that %s', async ([, breakAt]) => {
  let connections = 0;
  const server = createHttp2Server().on('session', (session) => {
    const isBroken = ++connections === 1;
    onTestFinished(() => session.destroy());
    session.on('stream', (stream) => {
      stream.on('error', () => {});
      if (isBroken) breakAt(stream);
      else stream.respond({ 'content-type': 'application/grpc', 'grpc-status': 12 }, { endStream: true });
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const log = logClient(`127.0.0.1:${(server.address() as { port: number }).port}`);
  expect(await failureOf(log.produce(produceRequest('one')))).toMatchObject({ code: 'UNAVAILABLE' });
  expect(await failureOf(log.produce(produceRequest('two')))).toMatchObject({ code: 'UNIMPLEMENTED' });
  expect(connections).toBe(2);
});

it('keeps a silent connection for the grace that a busy server gets', async () => {
  simulateTime();
  const relay = await relayTo((await serve()).target);
  const log = logClient(relay.target, { silentMsMax: 400, silenceGraceMs: () => 3000 });
  await log.produce(produceRequest('one'));
  relay.freeze();
  const codes: string[] = [];
  const failed = failureOf(log.produce(produceRequest('two'), { timeoutMs: 30_000 })).then(({ code }) =>
    codes.push(code),
  );
  await passTime(2000);
  expect(codes).toEqual([]);
  await passTime(3000);
  await failed;
  expect(codes).toEqual(['UNAVAILABLE']);
});

it('keeps a connection on which a call waits for data', async () => {
  simulateTime();
  const served = await serve({ consumeStream: (_request, { signal }) => until(signal) });
  const relay = await relayTo(served.target);
  const log = logClient(relay.target, { silentMsMax: 800 });
  const stream = log.consumeStream({ offset: 0n, log: defaultLog });
  let isOver = false;
  const ended = (async () => {
    for await (const _ of stream);
  })().catch(() => {
    isOver = true;
  });
  await eventually(() => served.server.openCalls === 1, 'the call has arrived');
  await passTime(4000);
  expect(isOver).toBe(false);
  stream.cancel();
  await ended;
});

it('connects directly although the environment names a proxy', async () => {
  for (const name of ['grpc_proxy', 'https_proxy', 'http_proxy']) vi.stubEnv(name, 'http://127.0.0.1:1');
  vi.stubEnv('no_proxy', '');
  onTestFinished(() => void vi.unstubAllEnvs());
  const { target } = await serve();
  expect(await logClient(target).produce(produceRequest('direct'))).toEqual({ offset: 0n });
});

it.runIf(hasLoopbackRange)('finds a server whose name has moved to another address', async () => {
  simulateTime();
  const dns = await nameServer();
  const start = async (address: string): Promise<ApiServer> => {
    const server = new ApiServer(
      { address },
      { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: () => {} },
    );
    server.serve(logV1.LogDefinition, memoryLog());
    await server.start();
    onTestFinished(() => server.stop(0));
    return server;
  };
  const before = await start('127.0.0.1:0');
  const log = logClient(`dns://127.0.0.1:${dns.port}/node.test:${before.port}`);
  await log.produce(produceRequest('one'));
  const { port } = before;
  await before.stop(0);
  await failureOf(log.produce(produceRequest('two')));
  await start(`127.0.0.2:${port}`);
  dns.address = '127.0.0.2';
  // With the default of grpc-js this takes up to 30 s.
  await passTime(5000);
  expect(await log.produce(produceRequest('three'))).toEqual({ offset: 0n });
});

/** A DNS server that gives every name the same IPv4 address. */
async function nameServer() {
  const socket = createSocket('udp4');
  const server = { address: '127.0.0.1', port: 0 };
  socket.on('message', (query, { port, address }) => {
    const questionEnd = query.indexOf(0, 12) + 5;
    const question = query.subarray(12, questionEnd);
    const isIpv4 = query.readUInt16BE(questionEnd - 4) === 1;
    // Answer, one question, no further sections; then name, type A, class IN, TTL 0, 4 bytes.
    const header = Buffer.from([...query.subarray(0, 2), 0x81, 0x80, 0, 1, 0, isIpv4 ? 1 : 0, 0, 0, 0, 0]);
    const record = Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, ...server.address.split('.').map(Number)]);
    socket.send(Buffer.concat([header, question, ...(isIpv4 ? [record] : [])]), port, address);
  });
  socket.bind(0, '127.0.0.1');
  await once(socket, 'listening');
  onTestFinished(() => void socket.close());
  server.port = socket.address().port;
  return server;
}

it('ends the error of a refused connection with its reason', async () => {
  const closed = createServer().listen(0, '127.0.0.1');
  await once(closed, 'listening');
  const { port } = closed.address() as { readonly port: number };
  await once(closed.close(), 'close');
  const log = openChannel(`127.0.0.1:${port}`).client(logV1.LogDefinition);
  const { code, message } = await failureOf(log.produce(produceRequest('tea')));
  expect(code).toBe('UNAVAILABLE');
  expect(message).toMatch(/ECONNREFUSED 127\.0\.0\.1:\d+\.?$/);
});

it('keeps a connection on which over 10,000 calls begin together', async () => {
  const log = logClient((await serve()).target);
  const calls = Array.from({ length: 10_500 }, () => log.produce(produceRequest('one'), { timeoutMs: 600_000 }));
  const outcomes = await Promise.allSettled(calls);
  expect(outcomes.find(({ status }) => status === 'rejected')).toBeUndefined();
}, 600_000);
