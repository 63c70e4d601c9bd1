import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Above 10 s, or kafkajs would authenticate again before each request. */
export const tokenLifetimeS = 15;

/** Imitates an identity provider. It gives every caller a token for the subject `writer`. */
export interface Issuer {
  /** The endpoint for the grant of client credentials (RFC 6749, section 4.4). */
  readonly tokenUrl: string;
  /** With these, a node accepts its tokens. */
  readonly flags: readonly string[];
}

/** Serves on loopback until the process ends. */
export async function startIssuer(): Promise<Issuer> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const header = { alg: 'RS256', kid: 'key' };
  const keys = [{ ...publicKey.export({ format: 'jwk' }), ...header }];
  const grant = (): object => {
    const iat = Math.floor(Date.now() / 1000);
    const claims = { iss: url, aud: 'commitlog', sub: 'writer', iat, exp: iat + tokenLifetimeS };
    const signed = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    const signature = sign('sha256', Buffer.from(signed), privateKey).toString('base64url');
    return { access_token: `${signed}.${signature}`, token_type: 'Bearer', expires_in: tokenLifetimeS };
  };
  const server = createServer((request, response) => {
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(request.url === '/token' ? grant() : { keys }));
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    tokenUrl: `${url}/token`,
    flags: ['--http-token-jwks', `${url}/keys`, '--http-token-issuer', url, '--http-token-audience', 'commitlog'],
  };
}
