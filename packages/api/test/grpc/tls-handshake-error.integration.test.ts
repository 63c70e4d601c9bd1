import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { ApiChannel, ChannelCredentials, ClientTls, logV1, TlsHandshakeError } from '../../src/index.js';
import { type Identity, TestCa } from '../certificates.js';
import { failureOf, serve, serveSecured, TestAuthorizer } from '../rig.js';

const past = new Date('2021-01-01T00:00:00Z');

/** A TLS server with this certificate. */
async function tlsServer({ cert, key }: Identity): Promise<string> {
  const server = createServer({ cert, key }).listen(0, '127.0.0.1');
  server.on('tlsClientError', () => {});
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it.each([
  ['untrusted', /was not issued by a CA that this client trusts: use the CA certificate of this cluster$/],
  ['expired', /has expired: renew it on the server$/],
  ['wrong-name', /is for localhost, 127\.0\.0\.1, not for n9\.example: /],
  ['server-without-tls', /^the server does not use TLS: connect without certificates/],
  ['server-with-tls', /^the server requires TLS: connect with certificates$/],
] as const)('names the cause when client and server do not fit: %s', async (code, message) => {
  const secured = await serveSecured(new TestAuthorizer([]));
  const ca = code === 'untrusted' ? await TestCa.create() : secured.ca;
  const targets = {
    expired: () => secured.ca.issue('server', undefined, past).then(tlsServer),
    'server-without-tls': () => serve().then(({ target }) => target),
  };
  const target = await (code in targets ? targets[code as keyof typeof targets]() : secured.target);
  const tls = await ClientTls.open(async () => ({ ca: ca.pem, ...(await ca.issue('alice')) }));
  onTestFinished(() => tls.close());
  const credentials = code === 'server-with-tls' ? ChannelCredentials.createInsecure() : tls;
  const options = code === 'wrong-name' ? { 'grpc.ssl_target_name_override': 'n9.example' } : {};
  const channel = new ApiChannel({ target, options }, { credentials });
  onTestFinished(() => channel.close());

  const failure = await failureOf(channel.client(logV1.LogDefinition).getServers({}));
  expect(failure.code).toBe('UNAVAILABLE');
  const error = channel.connectionErrors.get(target);
  expect(error).toBeInstanceOf(TlsHandshakeError);
  expect(error).toMatchObject({ code, message: expect.stringMatching(message) });
  expect(failure.message).toContain((error as Error).message);
});
