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

describe('finds the members that are used without a check', () => {
  it('of a connector and its transport', async () => {
    const connector = Http2SubchannelConnector.prototype;
    const connect = vi.spyOn(connector, 'connect');
    const tcpConnect = vi.spyOn(connector as unknown as { tcpConnect(): unknown }, 'tcpConnect');
    onTestFinished(() => void vi.restoreAllMocks());
    const { target } = await serve(memoryLog());
    await logClient(target).produce(produceRequest('tea'));
    // Our own `tcpConnect`, which has the time limits, has taken its place.
    expect(tcpConnect).not.toHaveBeenCalled();
    expect(typeof connector.shutdown).toBe('function');
    const transport = await connect.mock.results[0]!.value;
    expect(transport.session.request).toBeTypeOf('function');
    expect(transport.activeCalls).toBeInstanceOf(Set);
    expect(transport.handleDisconnect).toBeTypeOf('function');
  });

  it('of a stream', async () => {
    const stream = Readable.from([1, 2], { highWaterMark: 16 });
    expect(await drain(incoming(stream, () => undefined))).toEqual([1, 2]);
    expect(stream.readableHighWaterMark).toBe(1);
  });
});
