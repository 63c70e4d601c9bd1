import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { errors, exportJWK, generateKeyPair } from 'jose';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { IssuerKeys } from '../../src/token/issuer-keys.js';
import { SubjectAlternativeNameExtension } from '../../src/x509.js';
import { forgeAuthority, forgeBy, serverAuth } from '../forge.js';
import { World } from '../world.js';

const jwk = await exportJWK((await generateKeyPair('ES256')).publicKey);
const hourMs = 3_600_000;
const setOf = (kid: string): string => JSON.stringify({ keys: [{ ...jwk, kid }] });
const typeOf = async (keys: IssuerKeys, kid: string) => (await keys.keyFor({ alg: 'ES256', kid })).type;

/** An issuer with a private CA. It has the key `1`. */
async function openIssuer() {
  const authority = await forgeAuthority('private');
  const extensions = [new SubjectAlternativeNameExtension([{ type: 'ip', value: '127.0.0.1' }])];
  const own = await forgeBy(authority, { commonNames: ['login'], usages: [serverAuth], extensions });
  const answer = vi.fn<(response: ServerResponse) => void>((response) => response.end(setOf('1')));
  const server = createServer({ cert: own.certificatePem, key: own.keyPem }, (_request, response) => answer(response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const jwks = `https://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
  const world = new World();
  world.put('/ca', authority.certificatePem);
  return { world, jwks, answer, keys: new IssuerKeys({ jwks, ca: '/ca' }, world) };
}

describe('keys at a URL', () => {
  it('are fetched from a server with a private CA only if that CA is given', async () => {
    const { world, jwks, keys } = await openIssuer();
    expect(await typeOf(keys, '1')).toBe('public');
    await expect(typeOf(new IssuerKeys({ jwks }, world), '1')).rejects.toThrow('UNABLE_TO_VERIFY_LEAF_SIGNATURE');
  });

  it('are fetched again after 30 s for an unknown key, and after 10 minutes for any', async () => {
    const { world, answer, keys } = await openIssuer();
    await typeOf(keys, '1');
    answer.mockImplementationOnce((response) => response.end(setOf('2')));
    await expect(typeOf(keys, '2')).rejects.toThrow(errors.JWKSNoMatchingKey);
    await world.pass(30_000);
    expect(await typeOf(keys, '2')).toBe('public');
    await world.pass(600_000);
    await expect(typeOf(keys, '2')).rejects.toThrow(errors.JWKSNoMatchingKey);
    expect(answer).toHaveBeenCalledTimes(3);
  });

  it('are fetched with growing pauses during an outage, while known keys still work', async () => {
    const { world, answer, keys } = await openIssuer();
    await typeOf(keys, '1');
    await world.pass(30_000);
    const fetchedAtS: number[] = [];
    for (let second = 0; second < 91; second += 1) {
      answer.mockImplementation((response) => {
        fetchedAtS.push(second);
        response.writeHead(500).end();
      });
      await expect(Promise.all([typeOf(keys, '2'), typeOf(keys, '3')])).rejects.toMatchObject({ code: 'issuer' });
      expect(await typeOf(keys, '1')).toBe('public');
      if (second === 90) answer.mockImplementation((response) => response.end(setOf('2')));
      await world.pass(1000);
    }
    expect(fetchedAtS).toEqual([0, 1, 3, 7, 15, 31, 61]);
    expect(await typeOf(keys, '2')).toBe('public');
  });

  it('serve for six hours after their last fetch during an outage', async () => {
    const { world, answer, keys } = await openIssuer();
    await typeOf(keys, '1');
    answer.mockImplementation((response) => response.writeHead(503).end());
    await world.pass(600_000);
    expect(await typeOf(keys, '1')).toBe('public');
    expect(keys.outage).toEqual({ problem: expect.stringContaining('got 503'), keysLeftMs: 6 * hourMs - 600_000 });
    world.clock.advanceTo(6 * hourMs - 1);
    expect(await typeOf(keys, '1')).toBe('public');
    world.clock.advanceTo(6 * hourMs);
    await expect(typeOf(keys, '1')).rejects.toMatchObject({ code: 'issuer' });
    expect(keys.outage).toMatchObject({ keysLeftMs: 0 });
  });

  it('keep no token waiting for an issuer that is known to be down', async () => {
    const { world, answer, keys } = await openIssuer();
    await typeOf(keys, '1');
    answer.mockImplementationOnce((response) => response.writeHead(503).end()).mockImplementation(() => {});
    await world.pass(600_000);
    await typeOf(keys, '1');
    await world.pass(1000);
    expect(await typeOf(keys, '1')).toBe('public');
  });

  it('are replaced when an outage ends, although no token asks for them', async () => {
    const { world, answer, keys } = await openIssuer();
    await typeOf(keys, '1');
    answer.mockImplementationOnce((response) => response.writeHead(503).end());
    answer.mockImplementation((response) => response.end(setOf('2')));
    await world.pass(600_000);
    await typeOf(keys, '1');
    await world.pass(1000);
    await expect.poll(() => keys.outage, { timeout: 120_000 }).toBeUndefined();
    await expect(typeOf(keys, '1')).rejects.toThrow(errors.JWKSNoMatchingKey);
    expect(world.clock.nextTimerMs()).toBeUndefined();
  });

  it('are not fetched again after a stop', async () => {
    const { world, answer, keys } = await openIssuer();
    answer.mockImplementation((response) => response.writeHead(503).end());
    await expect(typeOf(keys, '1')).rejects.toMatchObject({ code: 'issuer' });
    keys.stop();
    expect(world.clock.nextTimerMs()).toBeUndefined();
  });

  it.each<[string, (response: ServerResponse, world: World) => unknown]>([
    ['expected the status 200, got 302', (response) => response.writeHead(302, { location: '/other' }).end()],
    ['expected a JSON Web Key Set', (response) => response.end('{"jwks_uri":"/other"}')],
    ['expected at most 1048576 bytes', (response) => response.end(' '.repeat(2_000_000))],
    ['no answer within 5 s', (_response, world) => world.pass(5000)],
  ])('fail with "%s"', async (message, respond) => {
    const { world, answer, keys } = await openIssuer();
    answer.mockImplementation((response) => void respond(response, world));
    await expect(typeOf(keys, '1')).rejects.toThrow(message);
  });
});

describe('files', () => {
  it('of keys are read again when they change', async () => {
    const world = new World();
    const keys = new IssuerKeys({ jwks: '/keys' }, world);
    for (const kid of ['1', '2']) {
      world.put('/keys', setOf(kid));
      await world.pass(2000);
      expect(await typeOf(keys, kid)).toBe('public');
    }
    await expect(typeOf(keys, '1')).rejects.toThrow(errors.JWKSNoMatchingKey);
  });

  it('of keys that become invalid leave the last keys in use, but an empty set does not', async () => {
    const world = new World();
    const keys = new IssuerKeys({ jwks: '/keys' }, world);
    for (const content of [setOf('1'), '']) {
      world.put('/keys', content);
      await world.pass(2000);
      expect(await typeOf(keys, '1')).toBe('public');
    }
    expect(keys.outage?.problem).toContain('/keys: expected a JSON Web Key Set');
    world.put('/keys', '{"keys":[]}');
    await world.pass(2000);
    await expect(typeOf(keys, '1')).rejects.toThrow(errors.JWKSNoMatchingKey);
  });

  it.each([
    [{ jwks: '/missing' }, 'cannot read /missing'],
    [{ jwks: '/text' }, '/text: expected a JSON Web Key Set'],
    [{ jwks: 'https://login.example/keys', ca: '/text' }, '/text has no certificate'],
  ])('in %o are refused, and not named to clients', async (settings, message) => {
    const world = new World();
    world.put('/text', 'hello');
    const keys = new IssuerKeys(settings, world);
    await expect(keys.checkFiles()).rejects.toThrow(message);
    await expect(typeOf(keys, '1')).rejects.toThrow(/issuer: a file on the server is missing or invalid$/);
  });
});
