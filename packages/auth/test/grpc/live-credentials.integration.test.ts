import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Http2SecureServer } from 'node:http2';
import { Socket } from 'node:net';
import { connect, TLSSocket } from 'node:tls';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Connection, LiveCredentials } from '../../src/grpc/live-credentials.js';
import type { Issued } from '../../src/index.js';
import { type Credentials, readCredentials } from '../../src/tls/credential-files.js';
import { lookalikeOf } from '../forge.js';
import { Mutual } from '../tls/mutual.js';

// Undocumented behaviour that LiveCredentials depends on. If a test fails after an update of
// grpc-js or Node.js, read the comment of that class first.

let mutual: Mutual;
let alice: Issued;
let connections: Connection[];
let live: LiveCredentials;
let server: Server;
/** All HTTP/2 sessions. */
let sessions: number;
/** Called with each connection. */
let onConnection: (connection: Connection) => void;

const load = async (): Promise<Credentials> => {
  const { certificate, key, authorities, revocations } = mutual.paths;
  const contents = await Promise.all([certificate, key, authorities, revocations].map((path) => readFile(path)));
  return readCredentials(mutual.paths, contents, { nowMs: Date.now() });
};
const bind = (address: string): Promise<number> =>
  new Promise((resolve, reject) =>
    server.bindAsync(address, live, (error, port) => (error === null ? resolve(port) : reject(error))),
  );

/** Connects, and waits until the server closes the connection. */
async function knock(port: number, { certificatePem: cert, keyPem: key }: Issued = alice): Promise<void> {
  const identity = { ca: mutual.authority.certificatePem, cert, key };
  const socket = connect({ port, host: '127.0.0.1', servername: 'localhost', ALPNProtocols: ['h2'], ...identity });
  await new Promise((resolve) => socket.on('error', () => {}).on('close', resolve));
}

/** Connects, and returns the serial number of the server's certificate after the first data. */
async function greet(port: number, cert = alice.certificatePem): Promise<string> {
  const identity = { ca: mutual.authority.certificatePem, cert, key: alice.keyPem };
  const socket = connect({ port, host: '127.0.0.1', servername: 'localhost', ALPNProtocols: ['h2'], ...identity });
  await new Promise((resolve) => socket.once('data', resolve));
  const { serialNumber } = socket.getPeerCertificate();
  socket.destroy();
  return serialNumber;
}

beforeEach(async () => {
  mutual = await Mutual.make();
  alice = await mutual.issue('alice');
  connections = [];
  onConnection = () => {};
  live = new LiveCredentials(await load(), 5000, (connection) => {
    connections.push(connection);
    onConnection(connection);
  });
  server = new Server();
  sessions = 0;
  const internals = server as unknown as { createHttp2Server(credentials: ServerCredentials): Http2SecureServer };
  const create = internals.createHttp2Server.bind(server);
  internals.createHttp2Server = (credentials) =>
    create(credentials).on('session', () => {
      sessions += 1;
    });
});
afterEach(async () => {
  server.forceShutdown();
  await mutual.remove();
});

describe('grpc-js', () => {
  it('accepts a subclass of ServerCredentials, and passes its options to TLS', async () => {
    expect(live).toBeInstanceOf(ServerCredentials);
    expect(live._isSecure()).toBe(true);
    expect(live._getInterceptors()).toEqual([]);
    expect(live._getConstructorOptions()).toMatchObject({
      requestCert: true,
      rejectUnauthorized: true,
      handshakeTimeout: 5000,
    });
    expect(live._getSecureContextOptions()).toMatchObject({ minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3' });
    await greet(await bind('127.0.0.1:0'));
  });

  it('updates the credentials of all bound servers, but not of closed ones', async () => {
    const ports = [await bind('127.0.0.1:0'), await bind('localhost:0')];
    const first = await Promise.all(ports.map((port) => greet(port)));
    const { serialNumber } = await mutual.issueServer();
    live.swap(await load());
    expect(first).not.toContain(serialNumber);
    expect(await Promise.all(ports.map((port) => greet(port)))).toEqual([serialNumber, serialNumber]);
    const watching = (): number => (live as unknown as { getWatcherCount(): number }).getWatcherCount();
    expect(watching()).toBeGreaterThanOrEqual(2);
    await new Promise((closed) => server.tryShutdown(closed));
    expect(watching()).toBe(0);
  });

  it('accepts the same credentials twice for one address', async () => {
    const port = await bind('127.0.0.1:0');
    expect(live._equals(live)).toBe(true);
    expect(live._equals(ServerCredentials.createInsecure())).toBe(false);
    expect(await bind(`127.0.0.1:${port}`)).toBe(port);
  });
});

describe('Node.js', () => {
  it('calls ALPNCallback as a method of the socket', async () => {
    const port = await bind('127.0.0.1:0');
    await greet(port);
    expect(connections).toHaveLength(1);
    const { presented, from } = connections[0]!;
    expect(from).toMatch(/^127\.0\.0\.1:\d+$/);
    expect(presented[0]!.serialNumber).toBe(alice.serialNumber);
  });

  it('returns all certificates of a peer in their order, unrelated ones included', async () => {
    const port = await bind('127.0.0.1:0');
    const others = [await lookalikeOf(mutual.authority.certificatePem), mutual.authority.certificatePem];
    await greet(port, alice.certificatePem + others.join(''));
    const serials = [alice.certificatePem, ...others].map((pem) => new X509Certificate(pem).serialNumber);
    expect(connections[0]!.presented.map(({ serialNumber }) => serialNumber)).toEqual(serials);
  });

  it.each([
    ['is destroyed', (connection: Connection) => connection.destroy()],
    [
      'causes an error',
      () => {
        throw new Error('a defect');
      },
    ],
  ])('creates no HTTP/2 session for a connection that %s when it is reported', async (_, judge) => {
    const port = await bind('127.0.0.1:0');
    onConnection = judge;
    await knock(port);
    expect([connections.length, sessions]).toEqual([1, 0]);
    onConnection = () => {};
    await greet(port);
    expect([connections.length, sessions]).toEqual([2, 1]);
  });

  it('does not report peers that OpenSSL refuses', async () => {
    const port = await bind('127.0.0.1:0');
    await knock(port, await mutual.issueShortly('alice', -1000));
    await knock(port, await (await mutual.otherAuthority()).issue({ kind: 'client', subject: 'alice' }));
    expect([connections.length, sessions]).toEqual([0, 0]);
  });

  it('closes a connection when its socket is destroyed', async () => {
    const port = await bind('127.0.0.1:0');
    const identity = { ca: mutual.authority.certificatePem, cert: alice.certificatePem, key: alice.keyPem };
    const socket = connect({ port, host: '127.0.0.1', servername: 'localhost', ALPNProtocols: ['h2'], ...identity });
    await new Promise((resolve) => socket.once('data', resolve));
    const endsHere = new Promise((resolve) => socket.on('error', () => {}).on('close', resolve));
    const endsThere = new Promise<void>((resolve) => connections[0]!.onClose(resolve));
    connections[0]!.destroy();
    await Promise.all([endsHere, endsThere]);
  });
});

describe('without an internal', () => {
  const handleOf = (socket: TLSSocket): object => Reflect.get(socket, '_handle');

  it.each(['_getConstructorOptions', '_getSecureContextOptions', 'updateSecureContextOptions', 'verifyError'])(
    'no credentials are created: %s',
    async (name) => {
      const socket = new TLSSocket(new Socket());
      const owner = name === 'verifyError' ? Object.getPrototypeOf(handleOf(socket)) : ServerCredentials.prototype;
      socket.destroy();
      const [first, member] = [await load(), owner[name]];
      onTestFinished(() => void Reflect.set(owner, name, member));
      owner[name] = undefined;
      expect(() => new LiveCredentials(first, 5000, () => {})).toThrow(
        new RegExp(`cannot check certificates.*${name}`),
      );
    },
  );

  it('a connection whose check Node.js skips has no certificate, and is closed', async () => {
    const port = await bind('127.0.0.1:0');
    const seen: unknown[] = [];
    const emit = vi.spyOn(TLSSocket.prototype, 'emit').mockImplementation(function (this: TLSSocket, event, ...args) {
      if (event === 'secure' && this.localPort === port) {
        Reflect.deleteProperty(handleOf(this), 'verifyError');
        seen.push(this.getPeerCertificate());
      }
      return (Socket.prototype as NodeJS.EventEmitter).emit.call(this, event, ...args);
    } as NodeJS.EventEmitter['emit']);
    onTestFinished(() => emit.mockRestore());
    await knock(port);
    expect([seen, connections]).toEqual([[{}], []]);
  });
});
