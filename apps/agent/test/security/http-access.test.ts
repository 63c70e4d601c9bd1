import type { Security } from '@commitlog/api';
import { AuthError, TokenKeys, Tokens } from '@commitlog/auth';
import type { Refusal, Visitor } from '@commitlog/http';
import { nodeRandom as random } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { resolveConfiguration } from '../../src/configuration/configuration.js';
import { HttpAccess } from '../../src/security/http-access.js';

const secure = { 'tls.ca': 'a', 'tls.cert': 'b', 'tls.key': 'c', 'acl.policy': 'd' };
const insecure = { insecure: true, 'node-id': 'n1' };

let clock: SimulatedClock;
let tokens: Tokens;
let refusals: string[];
/** What the policy allows, as `subject action log`. */
let allowed: string[];

beforeEach(() => {
  clock = new SimulatedClock();
  tokens = new Tokens({ cluster: 'commitlog' }, { clock, random, keys: TokenKeys.random(random) });
  refusals = [];
  allowed = ['shop consume chat/1', 'shop produce chat/1', 'anonymous consume news'];
});

function accessWith(settings: Record<string, unknown>): HttpAccess {
  const { configuration } = resolveConfiguration({ settings });
  const security: Security = {
    authenticator: { authenticate: () => ({ refused: 'not here' }) },
    authorizer: {
      isAllowed: (principal, action, log) =>
        principal.kind === 'client' && allowed.includes(`${principal.subject} ${action} ${log}`),
      onChange: () => () => {},
    },
    onRefused: ({ why }) => refusals.push(why),
  };
  return new HttpAccess(configuration, {
    tokens,
    clock,
    security: configuration.insecure ? 'insecure' : security,
  });
}

const send = (access: HttpAccess, headers: Record<string, string> = {}): Promise<Visitor | Refusal> =>
  access.authorize({ method: 'GET', headers: { host: 'n1.example:7656', ...headers }, remoteAddress: '10.0.0.9' });

async function admitted(answer: Promise<Visitor | Refusal>): Promise<Visitor> {
  const visitor = await answer;
  if ('may' in visitor) return visitor;
  throw new Error(visitor.reason);
}

async function bearer(): Promise<Record<string, string>> {
  const request = { subject: 'shop', logs: ['chat/*'], allow: ['consume'], ttlMs: 60_000 };
  return { authorization: `Bearer ${(await tokens.create(request)).token}` };
}

describe('a request with a token', () => {
  it('may do what the token and the policy allow, as long as they do', async () => {
    const visitor = await admitted(send(accessWith(secure), await bearer()));
    expect(visitor).toMatchObject({ subject: 'shop', expiresAtMs: expect.any(Number) });
    const may = (): boolean[] => [visitor.may('consume', 'chat/1'), visitor.may('produce', 'chat/1')];
    expect([may(), visitor.may('consume', 'chat/2')]).toEqual([[true, false], false]);
    allowed = [];
    expect(may()).toEqual([false, false]);
  });

  it('is audited when the token does not include the action', async () => {
    const visitor = await admitted(send(accessWith(secure), await bearer()));
    expect([visitor.may('consume', 'chat/1'), visitor.may('produce', 'chat/1')]).toEqual([true, false]);
    expect(refusals).toEqual(['the token does not include produce on "chat/1"']);
  });

  it('is refused with 401 when the token is invalid, and audited', async () => {
    for (const authorization of ['Bearer abc', 'Basic cm9vdDo=']) {
      expect(await send(accessWith(secure), { authorization })).toMatchObject({
        status: 401,
        headers: { 'www-authenticate': 'Bearer error="invalid_token"' },
      });
    }
    expect(refusals).toHaveLength(2);
  });
});

describe('a request without a token', () => {
  it('has the rights of anonymous', async () => {
    const access = accessWith(secure);
    const visitor = await admitted(send(access));
    expect(['news', 'chat/1'].map((log) => visitor.may('consume', log))).toEqual([true, false]);
    expect(['news', 'chat/1'].map((log) => access.isPublic(log))).toEqual([true, false]);
  });

  it('is refused from pages of origins that are not configured', async () => {
    const access = accessWith({ ...secure, 'http.origins': 'https://shop.example' });
    expect(await send(access, { origin: 'https://other.example' })).toMatchObject({ status: 401 });
    for (const origin of ['https://shop.example', 'https://n1.example:7656']) await admitted(send(access, { origin }));
    await admitted(send(accessWith({ ...secure, 'http.origins': '*' }), { origin: 'https://other.example' }));
  });

  it('may do everything on a server without access control, except from other sites', async () => {
    const access = accessWith(insecure);
    const local = { host: 'localhost:7656' };
    expect((await admitted(send(access, local))).may('admin', 'orders')).toBe(true);
    await admitted(send(access, { ...local, origin: 'http://localhost:3000' }));
    expect(await send(access, { ...local, origin: 'https://other.example' })).toMatchObject({ status: 401 });
    expect(await send(access, { host: 'other.example:7656' })).toMatchObject({ status: 401 });
  });
});

describe('a request through a proxy', () => {
  it('is admitted from a page of the same origin, although the host was rewritten', async () => {
    const from = (site: string) => send(accessWith(secure), { origin: 'https://logs.example', 'sec-fetch-site': site });
    await admitted(from('same-origin'));
    for (const site of ['same-site', 'cross-site']) expect(await from(site)).toMatchObject({ status: 401 });
  });

  it('may have the host of a listed origin on a server without access control', async () => {
    const access = accessWith({ ...insecure, 'http.origins': 'https://logs.example:8443,*' });
    await admitted(send(access, { host: 'logs.example' }));
    for (const host of ['other.example', '']) expect(await send(access, { host })).toMatchObject({ status: 401 });
  });
});

describe('an outage of the external issuer', () => {
  it('is answered with 503 if the token cannot be checked', async () => {
    const problem = "cannot fetch the keys of the token's issuer: fetch failed (ECONNREFUSED)";
    vi.spyOn(tokens, 'verify').mockRejectedValue(new AuthError('issuer', problem));
    expect(await send(accessWith(secure), await bearer())).toMatchObject({ status: 503, reason: problem });
  });
});

describe('the limits', () => {
  it('count each token, and each address without one', async () => {
    const access = accessWith({ ...secure, 'http.max-requests': 2 });
    const [one, other] = [await bearer(), await bearer()];
    for (const headers of [one, one, other, {}, {}]) await admitted(send(access, headers));
    const refusal = { status: 429, headers: { 'retry-after': '1' } };
    expect(await send(access, one)).toMatchObject(refusal);
    expect(await send(access)).toMatchObject(refusal);
    clock.advanceTo(clock.monotonicMs() + 1000);
    await admitted(send(access, one));
  });

  it('count open requests until they end', async () => {
    const access = accessWith({ ...secure, 'http.max-open-requests': 1 });
    const first = await admitted(send(access));
    expect(await send(access)).toMatchObject({ status: 429 });
    first.done();
    await admitted(send(access));
  });
});
