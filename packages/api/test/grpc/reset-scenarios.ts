/**
 * Runs the scenario that its argument names. A bug in the handling of resets, such as nodejs/node
 * 52952, allocates memory in an endless loop. So stream-resets.integration.test.ts runs them in
 * limited processes.
 */
import { subscribe } from 'node:diagnostics_channel';
import { EventEmitter, once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, createServer } from 'node:http2';
import { type AddressInfo, connect as connectTcp, createServer as createTcpServer, type Socket } from 'node:net';
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { ChannelCredentials, ServerCredentials } from '@grpc/grpc-js';
import { lingerMs } from '../../src/grpc/base-call.js';
import { ApiChannel, ApiServer, logV1 } from '../../src/index.js';
import { TestCa } from '../certificates.js';

const host = '127.0.0.1';
/** More than the buffers of a socket take. */
const largeBytes = 8_000_000;
/** Flow control never delays a message. */
const settings = { initialWindowSize: 2 ** 30 };
/** Emits `call` with a function that sends a response of a given size. */
const handlers = new EventEmitter();

const messageOf = (bytes: number): logV1.ProduceRequest => ({
  record: { value: Buffer.alloc(bytes), offset: 0n, term: 0n, type: 0 },
  log: '',
});

async function serve(credentials: ServerCredentials): Promise<ApiServer> {
  const { consumeStream, produceStream } = logV1.LogDefinition.methods;
  const server = new ApiServer({ address: `${host}:0` }, { credentials, security: 'insecure', onDefect: () => {} });
  server.serve(
    { ...logV1.LogDefinition, methods: { consumeStream, produceStream } },
    {
      async consumeStream(_request, { signal }, responses) {
        await responses.write(messageOf(1));
        handlers.emit('call', (bytes: number) => void responses.write(messageOf(bytes)));
        await once(signal, 'abort');
      },
      produceStream: (_requests, _context, responses) => responses.write({ offset: 0n }),
    },
  );
  await server.start();
  return server;
}

/** Begins a call with an empty message. */
function call(session: ClientHttp2Session, method: string): ClientHttp2Stream {
  const headers = { ':method': 'POST', ':path': `/log.v1.Log/${method}`, 'content-type': 'application/grpc' };
  const stream = session.request(headers).on('error', () => {});
  stream.write(Buffer.alloc(5));
  return stream.resume();
}

/** Begins a call, and returns the function with which the server responds to it. */
async function follow(session: ClientHttp2Session): Promise<(bytes: number) => void> {
  const [[respond]] = await Promise.all([once(handlers, 'call'), once(call(session, 'ConsumeStream').end(), 'data')]);
  return respond;
}

/** Forwards one connection. Pause one of its sockets to fill the socket of that side. */
async function proxyTo(port: number): Promise<{ target: string; toServer: Socket; toClient: Promise<Socket> }> {
  const proxy = createTcpServer().listen(0, host);
  await once(proxy, 'listening');
  const toServer = connectTcp(port, host).on('error', () => {});
  const toClient = once(proxy, 'connection').then(([socket]: Socket[]) => {
    toServer.on('data', (chunk) => socket!.write(chunk)).on('end', () => socket!.end());
    return socket!.on('data', (chunk) => toServer.write(chunk)).on('error', () => {});
  });
  return { target: `${host}:${(proxy.address() as AddressInfo).port}`, toServer, toClient };
}

/** Node.js passes a message to the socket in the turn after its write. */
async function passedOn(): Promise<void> {
  await nextTurn();
  await nextTurn();
}

async function loseConnection(credentials: ServerCredentials, ca?: string): Promise<void> {
  const server = await serve(credentials);
  const accepted = new Promise<unknown>((resolve) => subscribe('net.server.socket', resolve));
  const session = connect(`${ca === undefined ? 'http' : 'https'}://${host}:${server.port}`, { ca });
  const respond = await follow(session.on('error', () => {}));
  // The reset of this call, which only the server has ended, sends the data of the first one.
  await once(call(session, 'ProduceStream'), 'trailers');
  const { socket } = (await accepted) as { socket: Socket };
  socket.prependListener('close', () => respond(1));
  await once(socket.destroy(), 'close');
  await server.stop();
}

async function loseTlsConnection(): Promise<void> {
  const ca = await TestCa.create();
  const { cert, key } = await ca.issue('server');
  const pair = { private_key: Buffer.from(key), cert_chain: Buffer.from(cert) };
  await loseConnection(ServerCredentials.createSsl(null, [pair]), ca.pem);
}

async function cancelAtServer(): Promise<void> {
  const server = await serve(ServerCredentials.createInsecure());
  const { target, toServer } = await proxyTo(server.port);
  const session = connect(`http://${target}`, { settings }).on('error', () => {});
  await once(session, 'connect');
  session.setLocalWindowSize(settings.initialWindowSize);
  const [respondToFirst, respondToSecond] = [await follow(session), await follow(session)];
  toServer.pause();
  respondToFirst(largeBytes);
  await passedOn();
  respondToSecond(1);
  const stopped = server.stop();
  await passedOn();
  // Timers of equal length fire in order: the server has cancelled both calls after this one.
  await delay(lingerMs);
  toServer.resume();
  await stopped;
}

async function cancelAtClient(): Promise<void> {
  // Like a proxy, it ends its responses without a gRPC status.
  const server = createServer({ settings }).listen(0, host);
  server.on('session', (session) => session.setLocalWindowSize(settings.initialWindowSize));
  server.on('stream', (stream) =>
    stream
      .on('error', () => {})
      .resume()
      .end(Buffer.alloc(5)),
  );
  await once(server, 'listening');
  const { target, toClient } = await proxyTo((server.address() as AddressInfo).port);
  const channel = new ApiChannel({ target }, { credentials: ChannelCredentials.createInsecure() });
  const begin = async () => {
    const stream = channel.client(logV1.LogDefinition).produceStream();
    await stream[Symbol.asyncIterator]().next();
    return stream;
  };
  const [cancelled, large] = [await begin(), await begin()];
  const socket = (await toClient).pause();
  const written = large.write(messageOf(largeBytes));
  await passedOn();
  await cancelled.write(messageOf(1));
  await passedOn();
  cancelled.cancel();
  await passedOn();
  socket.resume();
  await written;
  await begin();
}

const scenarios: Readonly<Record<string, () => Promise<void>>> = {
  'a server loses a connection with unsent responses': () => loseConnection(ServerCredentials.createInsecure()),
  'a server loses a TLS connection with unsent responses': loseTlsConnection,
  'a server cancels a call while its socket is full': cancelAtServer,
  'a client cancels a call while its socket is full': cancelAtClient,
};

await scenarios[process.argv[2]!]!();
process.stdout.write('done\n', () => process.exit());
