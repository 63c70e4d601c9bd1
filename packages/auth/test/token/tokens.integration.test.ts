import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { nodeRandom as random } from '@commitlog/runtime/node';
import { type CryptoKey, exportJWK, generateKeyPair, type JWTPayload, SignJWT, UnsecuredJWT } from 'jose';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { AuthError, TokenKeys, type TokenRequest, Tokens } from '../../src/index.js';
import { World } from '../world.js';

const [oldKey, newKey] = ['aa'.repeat(32), 'bb'.repeat(32)];
const hourMs = 3_600_000;
const request: TokenRequest = { subject: 'shop', logs: ['chat/*'], allow: ['consume'], ttlMs: hourMs };

let world: World;
let refused: string[];
let keys: TokenKeys;
let tokens: Tokens;

beforeEach(async () => {
  world = new World();
  refused = [];
  world.put('/keys', `# first\n${oldKey}\n`, 0o600);
  keys = await TokenKeys.open('/keys', {
    files: world.files,
    clock: world.clock,
    onRefused: (reason) => refused.push(reason),
  });
  tokens = new Tokens({ cluster: 'prod' }, { clock: world.clock, random, keys });
});

describe('a token', () => {
  it('allows its creator less than the policy', async () => {
    const { token, expiresAtMs } = await tokens.create(request);
    const answer = await tokens.verify(token);
    if ('refused' in answer) throw new Error(answer.refused);
    expect(answer.token).toMatchObject({ subject: 'shop', expiresAtMs });
    const asked = [
      ['consume', 'chat/42'],
      ['produce', 'chat/42'],
      ['consume', 'chats'],
    ] as const;
    expect(asked.map(([action, log]) => answer.token.includes(action, log))).toEqual([true, false, false]);
  });

  it('is refused after its time', async () => {
    const { token } = await tokens.create(request);
    expect(await tokens.verify(token)).toHaveProperty('token');
    await world.pass(hourMs + 1000);
    expect(await tokens.verify(token)).toEqual({ refused: 'it has expired' });
  });

  it('is refused by another cluster, and when it was changed or is not signed', async () => {
    const { token } = await tokens.create(request);
    const other = new Tokens({ cluster: 'test' }, { clock: world.clock, random, keys });
    expect(await other.verify(token)).toEqual({ refused: 'its claim "iss" is missing or not accepted' });
    const [head, , signature] = token.split('.');
    const more = Buffer.from(JSON.stringify({ iss: 'prod', sub: 'root', exp: 1e11 })).toString('base64url');
    expect(await tokens.verify(`${head}.${more}.${signature}`)).toEqual({ refused: 'its signature is not valid' });
    const unsigned = new UnsecuredJWT({ sub: 'root', iss: 'prod', exp: 1e11 }).encode();
    for (const bad of [unsigned, 'secret', '', 'a.b.c']) expect(await tokens.verify(bad)).toHaveProperty('refused');
  });

  it('includes only the groups that it names', async () => {
    const mayJoin = async (join?: string[]) => {
      const { token } = await tokens.create({ ...request, logs: ['billing'], allow: ['consume'], join });
      const answer = await tokens.verify(token);
      return ['billing', 'connect-my sink'].map((group) => 'token' in answer && answer.token.includes('join', group));
    };
    expect([await mayJoin(), await mayJoin(['connect-*'])]).toEqual([
      [false, false],
      [false, true],
    ]);
  });

  it('cannot be created with rights that mean nothing', async () => {
    for (const [change, message] of [
      [{ logs: ['chat*42'] }, 'chat*42'],
      [{ logs: [] }, 'expected 1 to 32 logs'],
      [{ allow: ['read'] }, 'expected one of produce, consume, admin'],
      [{ join: ['a*b'] }, 'neither the name of a group'],
      [{ ttlMs: 10 }, 'expected a time to live of 1 s to 90 days'],
    ] as const) {
      await expect(tokens.create({ ...request, ...change })).rejects.toThrow(message);
    }
  });
});

describe('the keys', () => {
  it('rotate: tokens of the old key count until it is removed', async () => {
    const before = await tokens.create(request);
    world.put('/keys', `${newKey}\n${oldKey}\n`, 0o600);
    await keys.reload();
    const after = await tokens.create(request);
    for (const { token } of [before, after]) expect(await tokens.verify(token)).toHaveProperty('token');
    world.put('/keys', `${newKey}\n`, 0o600);
    await keys.reload();
    expect(await tokens.verify(before.token)).toEqual({ refused: 'it is signed with an unknown key' });
    expect(await tokens.verify(after.token)).toHaveProperty('token');
  });

  it('take all rights from a verified token when its key is removed', async () => {
    const answer = await tokens.verify((await tokens.create(request)).token);
    if ('refused' in answer) throw new Error(answer.refused);
    expect(answer.token.includes('consume', 'chat/42')).toBe(true);
    world.put('/keys', `${newKey}\n`, 0o600);
    await keys.reload();
    expect(answer.token.includes('consume', 'chat/42')).toBe(false);
  });

  it('stay in use when the changed file is invalid', async () => {
    const { token } = await tokens.create(request);
    world.put('/keys', 'secret\n', 0o600);
    await keys.reload();
    expect(refused).toEqual(['/keys: line 1: expected a key of 64 hexadecimal digits']);
    expect(await tokens.verify(token)).toHaveProperty('token');
  });

  it('are refused at the start if all users can read them, or there are none', async () => {
    const components = { files: world.files, clock: world.clock, onRefused: () => {} };
    world.put('/open', `${oldKey}\n`, 0o644);
    await expect(TokenKeys.open('/open', components)).rejects.toMatchObject({ code: 'key-exposed' });
    world.put('/empty', '# none yet\n', 0o600);
    await expect(TokenKeys.open('/empty', components)).rejects.toMatchObject({ code: 'token-keys' });
  });
});

describe('tokens of an external issuer', () => {
  const names = { issuer: 'https://login.example/', audience: 'commitlog' };
  let server: Server;
  let key: CryptoKey;
  let external: Tokens;
  const sign = (payload: JWTPayload, { issuer, audience } = names): Promise<string> =>
    new SignJWT(payload)
      .setProtectedHeader({ alg: 'ES256', kid: '1' })
      .setIssuer(issuer)
      .setAudience(audience)
      .setExpirationTime(Math.ceil(world.clock.wallMs() / 1000) + 60)
      .sign(key);

  beforeEach(async () => {
    const pair = await generateKeyPair('ES256');
    key = pair.privateKey;
    const jwk = { ...(await exportJWK(pair.publicKey)), kid: '1', alg: 'ES256' };
    server = createServer((_request, response) => response.end(JSON.stringify({ keys: [jwk] })));
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
    const jwks = `http://127.0.0.1:${(server.address() as AddressInfo).port}/jwks.json`;
    external = new Tokens({ cluster: 'prod', issuer: { jwks, ...names } }, { clock: world.clock, random });
  });
  afterEach(() => void server.close());

  it('have subjects of their own, and all rights of the policy unless they say less', async () => {
    const whole = await external.verify(await sign({ sub: 'root' }));
    const limited = await external.verify(await sign({ sub: 'root', logs: 'chat/*' }));
    if ('refused' in whole || 'refused' in limited) throw new Error('refused');
    expect([whole.token.subject, limited.token.subject]).toEqual(['jwt:root', 'jwt:root']);
    expect([whole.token, limited.token].map((token) => token.includes('admin', 'orders'))).toEqual([true, false]);
  });

  it('are refused if they are for another service, or have no subject', async () => {
    const elsewhere = await sign({ sub: 'a' }, { ...names, audience: 'mail' });
    expect(await external.verify(elsewhere)).toEqual({ refused: 'its claim "aud" is missing or not accepted' });
    expect(await external.verify(await sign({}))).toEqual({ refused: 'its claim "sub" is missing or not accepted' });
    expect(await external.verify((await tokens.create(request)).token)).toHaveProperty('refused');
  });

  it('may have the subjects that identity providers generate', async () => {
    for (const sub of ['a'.repeat(255), 'spiffe://example.org/ns/shop/sa/till', 'CN=Ann Lee,O=Shop', '#7', 'Алиса']) {
      expect(await external.verify(await sign({ sub }))).toMatchObject({ token: { subject: `jwt:${sub}` } });
    }
  });

  it('are refused if their subject is no string, too long, or a pattern', async () => {
    for (const sub of [7, null, true, {}, ['root'], '', 'a'.repeat(256), '山'.repeat(200), '*', 'a\nb']) {
      const answer = await external.verify(await sign({ sub: sub as string }));
      expect(answer).toEqual({ refused: expect.stringMatching(/^its (claim "sub"|subject)/) });
    }
  });

  it('are refused with a hint at the clocks if they are not valid yet', async () => {
    const nowS = Math.floor(world.clock.wallMs() / 1000);
    expect(await external.verify(await sign({ sub: 'a', nbf: nowS + 3 }))).toHaveProperty('token');
    expect(await external.verify(await sign({ sub: 'a', nbf: nowS + 30 }))).toEqual({
      refused: 'it is not valid yet: compare the clocks of its issuer and this node',
    });
  });

  it('cannot be judged while the keys of the issuer cannot be fetched', async () => {
    const token = await sign({ sub: 'a' });
    await new Promise((resolve) => server.close(resolve));
    await expect(external.verify(token)).rejects.toThrow(AuthError);
    await expect(external.verify(token)).rejects.toMatchObject({
      code: 'issuer',
      message: "cannot fetch the keys of the token's issuer: fetch failed (ECONNREFUSED)",
    });
  });
});
