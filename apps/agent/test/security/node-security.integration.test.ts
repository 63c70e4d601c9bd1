import { generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { appendFile, copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { ApiServer, ClientTls, pemFiles } from '@commitlog/api';
import { connectFrames, membershipV1, peerV1 } from '@commitlog/api/peer';
import { type Authority, createAuthority, openAuthority, saveIssued } from '@commitlog/auth';
import { identify } from '@commitlog/cluster/test/internals.js';
import { handshakeOf } from '@commitlog/cluster/test/peers/nodes.js';
import type { StreamStore } from '@commitlog/http';
import { freePorts, nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { resolveConfiguration } from '../../src/configuration/configuration.js';
import type { Configuration } from '../../src/configuration/settings.js';
import { HttpCertificate } from '../../src/http/http-certificate.js';
import { HttpGateway } from '../../src/http/http-gateway.js';
import { agentOf } from '../../src/node/create-agent.js';
import { type NodeSecurity, openSecurity } from '../../src/security/node-security.js';

const logger = {
  debug() {},
  info() {},
  warn: vi.fn<(fields: { reason?: string }, message: string) => void>(),
  error() {},
};
const world = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };

let dir: string;
let authority: Authority;
let closing: (() => Promise<unknown>)[];

beforeEach(async () => {
  logger.warn.mockClear();
  dir = await mkdtemp(join(tmpdir(), 'commitlog-security-'));
  authority = await createAuthority({ dir: join(dir, 'ca'), name: 'test CA' }, world);
  await writeFile(join(dir, 'policy.csv'), 'p, root, *, *, allow\n');
  closing = [() => rm(dir, { recursive: true })];
});
afterEach(async () => {
  for (const close of closing.reverse()) await close();
});

/** Replaces the certificate of a node. @returns its serial number */
async function certify(nodeId: string, by = authority): Promise<string> {
  const issued = await by.issue({ kind: 'node', cluster: 'shop', nodeId, hosts: ['127.0.0.1'] });
  await saveIssued(issued, { certificate: join(dir, `${nodeId}.crt`), key: join(dir, `${nodeId}.key`) }, world);
  return issued.serialNumber;
}

function otherAuthority(): Promise<Authority> {
  return createAuthority({ dir: join(dir, 'other'), name: 'other CA' }, world);
}

function configurationOf(nodeId: string, more: Record<string, unknown>): Configuration {
  const paths = { ca: 'ca/ca.crt', cert: `${nodeId}.crt`, key: `${nodeId}.key` };
  const tls = Object.entries(paths).map(([name, path]) => [`tls.${name}`, join(dir, path)]);
  const settings = {
    ...Object.fromEntries(tls),
    'acl.policy': join(dir, 'policy.csv'),
    'cluster-name': 'shop',
    ...more,
  };
  return resolveConfiguration({ settings }).configuration;
}

/** Opens the security of an agent with its settings. */
async function secure(nodeId: string, more: Record<string, unknown> = {}): Promise<NodeSecurity> {
  const security = await openSecurity(configurationOf(nodeId, more), { ...world, logger });
  closing.push(() => security.stop());
  return security;
}

/** Starts a server that returns the node's handshake. @returns its address */
async function serve(nodeId: string, { serverCredentials, security }: NodeSecurity): Promise<string> {
  const server = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: serverCredentials, security, onDefect: ({ error }) => console.error(error) },
  );
  server.serve(membershipV1.MembershipServiceDefinition, {
    identify: () => ({ handshake: handshakeOf(nodeId) }),
    gossip: async () => {},
    leave: () => ({}),
    keyring: () => ({ keyIds: [], sealingKeyId: '' }),
  });
  await server.start();
  closing.push(() => server.stop(0));
  return `127.0.0.1:${server.port}`;
}

/** Copies a certificate and its key over those of n1. */
async function install(name: string): Promise<void> {
  for (const kind of ['crt', 'key']) await copyFile(join(dir, `${name}.${kind}`), join(dir, `n1.${kind}`));
}

async function installClientCertificate(): Promise<void> {
  const issued = await authority.issue({ kind: 'client', subject: 'root' });
  await saveIssued(issued, { certificate: join(dir, 'root.crt'), key: join(dir, 'root.key') }, world);
  await install('root');
}

/** Rejects unless the server has the certificate of this node, and accepts the caller as a node. */
async function reach({ nodeId, peers }: NodeSecurity, node: string, target: string): Promise<void> {
  const peer = await peers.ofNode(node);
  closing.push(async () => peer.close());
  for (const credentials of [peers.ofAnyNode, peer.credentials])
    await identify({ target, self: handshakeOf(nodeId), timeoutMs: 60_000 }, { credentials });
}

describe('a node that connects to others', () => {
  it('refuses a node with a revoked certificate until it has a new one', async () => {
    const stolen = await certify('n2');
    await certify('n1');
    // The refused node has not loaded the revocation list, like an attacker with a stolen key.
    const n2 = await secure('n2');
    const n1 = await secure('n1', { 'tls.crl': authority.revocationsPath });
    const target = await serve('n2', n2);
    const toN2 = await n1.peers.ofNode('n2');
    closing.push(async () => toN2.close());
    const ask = (by = n1.peers.ofAnyNode) =>
      identify({ target, self: handshakeOf('n1'), timeoutMs: 60_000 }, { credentials: by });
    for (const by of [n1.peers.ofAnyNode, toN2.credentials])
      await expect(ask(by)).resolves.toMatchObject({ handshake: { nodeId: 'n2' } });
    await authority.revoke(stolen);
    await n1.reload();
    for (const by of [n1.peers.ofAnyNode, toN2.credentials])
      await expect(ask(by)).rejects.toThrow(/not trusted: its certificate was revoked/);
    await certify('n2');
    await n2.reload();
    for (const by of [n1.peers.ofAnyNode, toN2.credentials])
      await expect(ask(by)).resolves.toMatchObject({ handshake: { nodeId: 'n2' } });
  });
});

describe('a node whose files change', () => {
  beforeEach(async () => {
    await certify('n2');
  });

  it.each([
    ['an incomplete certificate', () => writeFile(join(dir, 'n1.crt'), '-----BEGIN CERTIFICATE-----\nMIIB')],
    ['a missing key', () => rm(join(dir, 'n1.key'))],
    ['the certificate of a client', installClientCertificate],
    ['the certificate of another node', () => install('n2')],
    ['a certificate of an unknown CA', async () => certify('n1', await otherAuthority())],
  ])('connects in both directions after refusing %s', async (_, change) => {
    await certify('n1');
    const [n1, n2] = [await secure('n1'), await secure('n2')];
    await change();
    await n1.reload();
    await reach(n1, 'n2', await serve('n2', n2));
    await reach(n2, 'n1', await serve('n1', n1));
    expect(n1.tls!.status).toMatchObject({ changes: 0, refusals: 1 });
    expect(logger.warn).toHaveBeenCalledWith(expect.anything(), 'audit: certificates-refused');
  });

  it('warns about a policy that it refuses', async () => {
    const n2 = await secure('n2');
    await writeFile(join(dir, 'policy.csv'), 'p, root\n');
    await n2.reload();
    expect(logger.warn).toHaveBeenCalledWith(expect.anything(), 'audit: policy-refused');
  });

  it('keeps its certificate if the new one is revoked', async () => {
    await certify('n1');
    const lists = { 'tls.crl': authority.revocationsPath };
    const n1 = await secure('n1', lists);
    await n1.tls!.stop();
    await authority.revoke(await certify('n1'));
    await n1.reload();
    await expect(reach(await secure('n2', lists), 'n1', await serve('n1', n1))).resolves.toBeUndefined();
  });

  it('uses a refused certificate once its CA is added', async () => {
    await certify('n1');
    const n1 = await secure('n1');
    await certify('n1', await otherAuthority());
    expect(await n1.tls!.reload()).toBe(false);
    logger.warn.mockClear();
    await appendFile(join(dir, 'ca/ca.crt'), await readFile(join(dir, 'other/ca.crt')));
    expect(await n1.tls!.reload()).toBe(true);
    expect(logger.warn).not.toHaveBeenCalled();
  });

  it('applies the removal of its own CA, and warns', async () => {
    await certify('n1');
    const n1 = await secure('n1');
    await otherAuthority();
    await copyFile(join(dir, 'other/ca.crt'), join(dir, 'ca/ca.crt'));
    expect(await n1.tls!.reload()).toBe(true);
    expect(logger.warn).toHaveBeenCalled();
  });

  it('does not ask for the revocation list of a removed CA', async () => {
    await certify('n1');
    const n1 = await secure('n1', { 'tls.crl': authority.revocationsPath });
    const record = vi.spyOn(n1.audit!, 'record');
    await certify('n1', await otherAuthority());
    for (const file of ['ca.crt', 'ca.crl']) await copyFile(join(dir, 'other', file), join(dir, 'ca', file));
    expect(await n1.tls!.reload()).toBe(true);
    expect(record.mock.calls.map(([{ kind }]) => kind)).not.toContain('revocations-kept');
  });

  it('starts with a certificate of an unknown CA, warns, and accepts its renewal', async () => {
    const other = await otherAuthority();
    await certify('n1', other);
    const n1 = await secure('n1');
    expect(logger.warn).toHaveBeenCalledOnce();
    await certify('n1', other);
    expect(await n1.tls!.reload()).toBe(true);
  });

  it('connects with a new certificate as soon as it serves with it', async () => {
    await authority.revoke(await certify('n1'));
    const [n1, n2] = [await secure('n1'), await secure('n2', { 'tls.crl': authority.revocationsPath })];
    await certify('n1');
    await vi.waitFor(() => expect(n1.tls!.status.changes).toBe(1), 20_000);
    await expect(reach(n1, 'n2', await serve('n2', n2))).resolves.toBeUndefined();
  });
});

describe.each([
  ['tls.cert', 'n1'],
  ['http.tls-cert', 'web'],
])('HTTP with the certificate in %s', (_, name) => {
  let paths: { readonly certificate: string; readonly key: string };
  let n1: NodeSecurity;
  let gateway: HttpGateway;

  beforeEach(async () => {
    for (const each of ['n1', 'web']) await certify(each);
    paths = { certificate: join(dir, `${name}.crt`), key: join(dir, `${name}.key`) };
    const own = name === 'web' && { 'http.tls-cert': paths.certificate, 'http.tls-key': paths.key };
    n1 = await secure('n1');
    gateway = await HttpGateway.start(configurationOf('n1', { 'http.addr': '127.0.0.1:0', ...own }), {
      ...{ ...world, logger, tls: n1.tls, store: {} as StreamStore },
      authorize: () => ({ status: 401, headers: {}, reason: 'handshakes only' }),
    });
    closing.push(() => gateway.stop());
  });

  const saved = async (): Promise<string> => new X509Certificate(await readFile(paths.certificate)).serialNumber;

  /** Reloads the files. @returns the serial number that a client then gets */
  async function served(): Promise<string> {
    await Promise.all([n1.reload(), gateway.reload()]);
    const socket = connect({ ...gateway.address, ca: await readFile(join(dir, 'ca/ca.crt')) });
    await once(socket, 'secureConnect');
    const { serialNumber } = socket.getPeerCertificate();
    socket.destroy();
    return serialNumber;
  }

  it('uses a renewed one', async () => {
    await certify(name);
    expect(await served()).toBe(await saved());
  });

  it.each([
    ['has expired', -100],
    ['is not valid yet', 1],
  ])('keeps it if the new one %s', async (_, days) => {
    const before = await saved();
    const clock = { ...nodeClock, wallMs: () => Date.now() + days * 86_400_000 };
    const shifted = await openAuthority({ dir: join(dir, 'ca') }, { ...world, clock });
    const issued = await shifted.issue({ kind: 'node', cluster: 'shop', nodeId: name, hosts: ['127.0.0.1'] });
    await saveIssued(issued, paths, world);
    expect(await served()).toBe(before);
  });
});

it.each([
  ['is valid', 0, []],
  ['has expired', 100, [expect.stringContaining('expired on')]],
  ['is not valid yet', -1, [expect.stringContaining('not valid before')]],
])('opens an http.tls-cert that %s, and warns unless it is valid', async (_, days, reasons) => {
  await certify('web');
  const own = { 'http.tls-cert': join(dir, 'web.crt'), 'http.tls-key': join(dir, 'web.key') };
  const clock = { ...nodeClock, wallMs: () => Date.now() + days * 86_400_000 };
  await HttpCertificate.open(configurationOf('n1', { 'http.addr': '127.0.0.1:0', ...own }), {
    ...world,
    clock,
    logger,
  });
  expect(logger.warn.mock.calls.map(([{ reason }]) => reason)).toEqual(reasons);
});

it('a node warns of its expiring certificates, CA and revocation list', async () => {
  const earlier = { ...world, clock: { ...nodeClock, wallMs: () => Date.now() - 80 * 86_400_000 } };
  await certify('n1', await createAuthority({ dir: join(dir, 'old'), name: 'old CA', days: 100 }, earlier));
  const settings = {
    'tls.ca': join(dir, 'old/ca.crt'),
    'tls.crl': join(dir, 'old/ca.crl'),
    'http.tls-cert': join(dir, 'n1.crt'),
    'http.tls-key': join(dir, 'n1.key'),
    'data-dir': join(dir, 'data'),
    listen: '127.0.0.1:0',
    'admin-addr': '127.0.0.1:0',
    'http.addr': '127.0.0.1:0',
    bootstrap: true,
  };
  const agent = agentOf(configurationOf('n1', settings), { logger });
  closing.push(() => agent.stop());
  await agent.start();
  for (const kind of ['certificate-expiry', 'authority-expiry', 'revocations-expiry', 'http-expiry']) {
    expect(logger.warn).toHaveBeenCalledWith({ kind }, agent.node.alarms.find((each) => each.kind === kind)?.message);
  }
});

it('only a node of its own CA keeps a new node from creating a cluster', async () => {
  await certify('n1');
  const target = `127.0.0.1:${(await freePorts(1))[0]}`;
  const places = { 'data-dir': join(dir, 'data'), listen: target, 'admin-addr': '127.0.0.1:0' };
  const [info, error] = [vi.fn<typeof logger.warn>(), vi.fn<typeof logger.warn>()];
  const configuration = configurationOf('n1', { ...places, bootstrap: true, 'bootstrap-wait': '1 h' });
  const agent = agentOf(configuration, { logger: { ...logger, info, error } });
  closing.push(() => agent.stop());
  // It fails when the test stops the node.
  agent.start().catch(() => {});
  await expect.poll(() => info.mock.calls.flat()).toContainEqual(expect.stringContaining('listening for former peers'));

  /** Opens a Raft connection with the certificate in `NAME.crt`. @returns the code of its error */
  const greet = async (name: string): Promise<unknown> => {
    const paths = { ca: join(dir, 'ca/ca.crt'), key: join(dir, `${name}.key`), cert: join(dir, `${name}.crt`) };
    const credentials = await ClientTls.open(pemFiles(paths), { reloadMs: 0 });
    const closed = new AbortController();
    closing.push(async () => closed.abort());
    const frames = await connectFrames({ target, signal: closed.signal }, { credentials });
    frames.send([peerV1.Handshake.encode(handshakeOf(name)).finish()]);
    return await frames.receive(() => {}).catch((failure: { code: string }) => failure.code);
  };
  const client = { certificate: join(dir, 'root.crt'), key: join(dir, 'root.key') };
  await saveIssued(await authority.issue({ kind: 'client', subject: 'root' }), client, world);
  await certify('stranger', await otherAuthority());
  await certify('n2');
  expect(await greet('root')).toBe('PERMISSION_DENIED');
  expect(await greet('stranger')).toBe('UNAVAILABLE');
  await greet('n2');
  // The error names the first peer that has counted.
  await expect.poll(() => error.mock.calls.flat()).toContainEqual(expect.stringContaining('node "n2" expects'));
});

describe('a node that serves HTTP', () => {
  /** Its external issuer has a file of keys. `jwt:shop` may do everything, except with `secret`. */
  async function startNode() {
    await certify('n1');
    const rules = ['p, jwt:shop, *, *, allow', 'p, jwt:shop, secret, *, deny', '# end\n'];
    await writeFile(join(dir, 'policy.csv'), rules.join('\n'));
    const { publicKey, privateKey } = generateKeyPairSync('ed25519');
    const keys = {
      path: join(dir, 'keys.json'),
      text: JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }),
    };
    await writeFile(keys.path, keys.text);
    const settings = {
      ...{ 'data-dir': join(dir, 'data'), bootstrap: true },
      ...{ listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'http.addr': '127.0.0.1:0' },
      ...{ 'http.token-jwks': keys.path, 'http.token-issuer': 'login', 'http.token-audience': 'commitlog' },
    };
    const agent = agentOf(configurationOf('n1', settings), { logger });
    closing.push(() => agent.stop());
    await agent.start();
    const ca = await readFile(join(dir, 'ca/ca.crt'));
    const encoded = (part: object): string => Buffer.from(JSON.stringify(part)).toString('base64url');
    /** Sends a request with a new token. @returns the status and the body */
    const send = async (method: string, path: string, rights: object = {}): Promise<string> => {
      const claims = { iss: 'login', aud: 'commitlog', sub: 'shop', exp: Date.now() / 1000 + 3600, ...rights };
      const signed = `${encoded({ alg: 'EdDSA' })}.${encoded({ jti: crypto.randomUUID(), ...claims })}`;
      const authorization = `Bearer ${signed}.${sign(null, Buffer.from(signed), privateKey).toString('base64url')}`;
      const sent = request(`${agent.httpUrl}${path}`, { method, ca, headers: { authorization } }).end();
      const [response] = await once(sent, 'response');
      return `${response.statusCode} ${await text(response)}`;
    };
    return { agent, keys, send };
  }

  it('accepts tokens, with an alarm, while it cannot load the keys of their issuer', async () => {
    const { agent, keys, send } = await startNode();
    const alarm = () => agent.node.alarms.find(({ kind }) => kind === 'token-issuer');
    const alarmAfterRequest = async () => {
      expect(await send('HEAD', '/streams/default')).toBe('200 ');
      return alarm();
    };
    expect(await alarmAfterRequest()).toBeUndefined();
    await writeFile(keys.path, '');
    await expect.poll(alarmAfterRequest, { timeout: 120_000 }).toBeDefined();
    expect(alarm()).toEqual({
      kind: 'token-issuer',
      subject: 'has keys',
      message: expect.stringMatching(/keys\.json: expected a JSON Web Key Set.* for another 3\d\d min/),
    });
    await writeFile(keys.path, keys.text);
    await expect.poll(alarm, { timeout: 120_000 }).toBeUndefined();
  });

  it('says in each 401 whether the token or the policy lacks the permission', async () => {
    const { send } = await startNode();
    const requests = [
      ['GET', '/streams/NAME'],
      ['POST', '/streams/NAME'],
      ['DELETE', '/streams/NAME'],
      ['GET', '/events/NAME'],
      ['GET', '/values/NAME?key=a'],
      ['GET', '/console/log?log=NAME'],
      ['POST', '/console/delete-log?log=NAME'],
    ] as const;
    for (const [method, path] of requests) {
      const ofToken = await send(method, path.replace('NAME', 'orders'), { logs: ['chat'] });
      expect.soft(ofToken, path).toMatch(/^401 the token of "?jwt:shop/);
      const ofPolicy = await send(method, path.replace('NAME', 'secret'), { logs: ['secret', 'secret/*'] });
      expect.soft(ofPolicy, path).toMatch(/^401 .*jwt:shop/);
      expect.soft(ofPolicy, path).not.toContain('token');
    }
    expect(await send('GET', '/console/group?group=billing', { logs: ['chat'] })).toMatch(/^401 the token of/);
  });
});
