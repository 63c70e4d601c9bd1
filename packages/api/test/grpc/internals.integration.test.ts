import { Readable } from 'node:stream';
import { ChannelCredentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { BaseServerInterceptingCall } from '@grpc/grpc-js/build/src/server-interceptors.js';
import { SubchannelPool } from '@grpc/grpc-js/build/src/subchannel-pool.js';
import { Http2SubchannelConnector } from '@grpc/grpc-js/build/src/transport.js';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { incoming } from '../../src/grpc/incoming.js';
import { ClientTls } from '../../src/index.js';
import { TestCa } from '../certificates.js';
import { drain, logClient, memoryLog, openChannel, produceRequest, serve } from '../rig.js';

/** Replaces a member until the end of the test. Without a value, it is missing. */
function replace(owner: object, name: string, value?: unknown): void {
  const member: unknown = Reflect.get(owner, name);
  Reflect.set(owner, name, value);
  onTestFinished(() => void Reflect.set(owner, name, member));
}

describe('refuses to start', () => {
  it.each([
    ['createHttp2Server', Server.prototype],
    ['handleDataFrame', BaseServerInterceptingCall.prototype],
    ['decompressMessage', BaseServerInterceptingCall.prototype],
    ['sendStatus', BaseServerInterceptingCall.prototype],
  ])('a server without %s', async (name, owner) => {
    replace(owner, name);
    await expect(serve()).rejects.toThrow(`expected the function ${name} in a`);
  });

  it('a server that cannot inspect its credentials', async () => {
    replace(ServerCredentials.prototype, '_getInterceptors');
    await expect(serve()).rejects.toThrow('_getInterceptors');
  });

  it('a channel without a pool of connections', () => {
    replace(SubchannelPool.prototype, 'getOrCreateSubchannel');
    expect(() => openChannel('127.0.0.1:1')).toThrow('getOrCreateSubchannel in a channel of grpc-js, found undefined');
  });

  it.each(['_createSecureConnector', '_isSecure'])('TLS of a client without %s', async (name) => {
    const ca = await TestCa.create();
    replace(Object.getPrototypeOf(ChannelCredentials.createSsl()), name);
    const load = async () => ({ ca: ca.pem, ...(await ca.issue('alice')) });
    await expect(ClientTls.open(load)).rejects.toThrow(`expected the function ${name}`);
  });
});

describe('falls back with one warning', () => {
  async function expectFallback(name: string, work: () => Promise<void> | void): Promise<void> {
    const warn = vi.fn<() => void>();
    replace(process, 'emitWarning', warn);
    await work();
    await work();
    expect(warn.mock.calls).toEqual([[expect.stringContaining(name), { code: 'COMMITLOG_MISSING_INTERNAL' }]]);
  }

  async function produce(): Promise<void> {
    const { target } = await serve(memoryLog());
    expect(await logClient(target).produce(produceRequest('tea'))).toMatchObject({ offset: 0n });
  }

  const connector = Http2SubchannelConnector.prototype;
  type Connect = (...args: unknown[]) => Promise<object>;
  const connect = Reflect.get(connector, 'connect') as Connect;

  it('if a connector has no tcpConnect', async () => {
    const tcpConnect: unknown = Reflect.get(connector, 'tcpConnect');
    replace(connector, 'tcpConnect');
    replace(connector, 'connect', function (this: object, ...args: unknown[]) {
      return connect.apply(Object.assign(Object.create(this), { tcpConnect }), args);
    });
    await expectFallback('connector.tcpConnect', produce);
  });

  it('if a transport has no session', async () => {
    replace(connector, 'connect', async function (this: object, ...args: unknown[]) {
      return hiding(await connect.apply(this, args), 'session');
    });
    await expectFallback('session', produce);
  });

  it('if a stream has no state', () =>
    expectFallback('_readableState', async () => {
      const stream = hiding(Readable.from([1, 2]), '_readableState');
      expect(await drain(incoming(stream, () => undefined))).toEqual([1, 2]);
    }));
});

/** The same object with a member that only its own methods see, as if that had become private. */
function hiding<T extends object>(object: T, name: string): T {
  return new Proxy(object, {
    get(target, key) {
      const member: unknown = key === name ? undefined : Reflect.get(target, key);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
