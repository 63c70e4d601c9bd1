import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import { ApiChannel, ClientTls, logV1 } from '@commitlog/api';
import { createAuthority, saveIssued } from '@commitlog/auth';
import { type Forgery, forgeAuthority, forgeBy, serverAuth } from '@commitlog/auth/test/forge.js';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type Agent, createAgent } from '../../src/index.js';
import { wireTo } from './wire.js';

const world = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };
const patience = { timeout: 30_000 };
/** The CA that the clients had with Kafka. */
const clientsCa = await forgeAuthority('clients CA');
let dir: string;
let ca: string;
let agent: Agent;
let audited = '';

const path = (name: string) => join(dir, name);

beforeEach(() => {
  audited = '';
});

/** Runs a node with one of the settings, for the tests of a block. */
function runNodeWith(setting: 'kafka.allow-missing-eku' | 'kafka.allow-tls12'): void {
  beforeAll(async () => {
    dir = await mkdtemp(join(tmpdir(), 'commitlog-kafka-tls-'));
    const authority = await createAuthority({ dir: path('ca'), name: 'test CA' }, world);
    ca = await readFile(path('ca/ca.crt'), 'utf8');
    await writeFile(path('trusted.crt'), ca + clientsCa.certificatePem);
    await writeFile(path('policy.csv'), 'p, billing, default, consume, allow\n');
    const issued = await authority.issue({ kind: 'node', cluster: 'commitlog', nodeId: 'n1', hosts: ['127.0.0.1'] });
    await saveIssued(issued, { certificate: path('n1.crt'), key: path('n1.key') }, world);
    const note = ({ audit }: { audit?: { reason?: string } }) => {
      audited += audit?.reason ?? '';
    };
    agent = createAgent(
      {
        [setting]: true,
        'tls.ca': path('trusted.crt'),
        'tls.cert': path('n1.crt'),
        'tls.key': path('n1.key'),
        'tls.crl': authority.revocationsPath,
        'acl.policy': path('policy.csv'),
        'data-dir': path('n1'),
        listen: '127.0.0.1:0',
        'admin-addr': '127.0.0.1:0',
        'kafka.listen': '127.0.0.1:0',
        bootstrap: true,
      },
      { logger: { debug() {}, info: note, warn: note, error() {} } },
    );
    await agent.start();
  });

  afterAll(async () => {
    await agent.stop();
    await rm(dir, { recursive: true, maxRetries: 5 });
  });
}

async function credentials(forgery: Forgery = {}) {
  const { certificatePem, keyPem } = await forgeBy(clientsCa, { commonNames: ['billing'], ...forgery });
  return { ca, cert: certificatePem, key: keyPem };
}

async function topicsFor(forgery: Forgery, options: ConnectionOptions = {}) {
  const wire = await wireTo(agent.kafkaAddress!, { tls: { ...(await credentials(forgery)), ...options } });
  return (await wire.metadata(null)).topics.map(({ name }) => name);
}

async function connectWithTls12(address: string, options: ConnectionOptions = {}): Promise<TLSSocket> {
  const [host, port] = address.split(':');
  const socket = connect(Number(port), host, { ...(await credentials()), maxVersion: 'TLSv1.2', ...options });
  onTestFinished(() => void socket.destroy());
  await once(socket, 'secureConnect');
  return socket;
}

describe('with only kafka.allow-missing-eku', () => {
  runNodeWith('kafka.allow-missing-eku');

  it('applies the policy to a certificate without extended key usage', async () => {
    await expect.poll(() => topicsFor({ usages: [] }), patience).toEqual(['default']);
    expect(await topicsFor({ usages: [], commonNames: ['stranger'] })).toEqual([]);
  });

  it('refuses such a certificate over gRPC', async () => {
    const tls = await ClientTls.open(() => credentials({ usages: [] }), { reloadMs: 0 });
    const channel = new ApiChannel({ target: agent.address, deadlineMs: 60_000 }, { credentials: tls });
    onTestFinished(() => channel.close());
    const read = channel.client(logV1.LogDefinition).consume({ log: '', offset: 0n });
    await expect(read).rejects.toThrow('lacks clientAuth');
  });

  it.each<[string, Forgery, string]>([
    ['such a certificate of a node', { usages: [], uris: ['spiffe://commitlog/node/n2'] }, 'a node needs'],
    ['a certificate for servers only', { usages: [serverAuth] }, 'INVALID_PURPOSE'],
  ])('refuses %s', async (_, forgery, reason) => {
    await expect(topicsFor(forgery)).rejects.toThrow(/connection/i);
    expect(audited).toContain(reason);
  });

  it('refuses TLS 1.2, and logs its setting', async () => {
    await expect(connectWithTls12(agent.kafkaAddress!)).rejects.toThrow('protocol version');
    await expect.poll(() => audited, patience).toContain('set kafka.allow-tls12');
  });
});

describe('with only kafka.allow-tls12', () => {
  runNodeWith('kafka.allow-tls12');

  it.each(['TLSv1.2', 'TLSv1.3'] as const)('serves %s, also after the certificates are reloaded', async (version) => {
    const topics = () => topicsFor({}, { minVersion: version, maxVersion: version });
    await expect.poll(topics, patience).toEqual(['default']);
    await agent.reload();
    expect(await topics()).toEqual(['default']);
  });

  it('refuses TLS 1.2 over gRPC', async () => {
    await expect(connectWithTls12(agent.address, { ALPNProtocols: ['h2'] })).rejects.toThrow('protocol version');
  });

  it('refuses a cipher without AEAD', async () => {
    const ciphers = 'ECDHE-ECDSA-AES128-SHA256';
    await expect(connectWithTls12(agent.kafkaAddress!, { ciphers })).rejects.toThrow('handshake failure');
  });

  it('refuses a renegotiation', async () => {
    const socket = await connectWithTls12(agent.kafkaAddress!);
    const outcome = await new Promise((resolve) => socket.on('error', resolve).resume().renegotiate({}, resolve));
    expect(String(outcome)).toContain('no renegotiation');
  });

  it('resumes no session, which would skip the check of the certificate', async () => {
    const session = (await connectWithTls12(agent.kafkaAddress!)).getSession();
    expect((await connectWithTls12(agent.kafkaAddress!, { session })).isSessionReused()).toBe(false);
  });

  it('refuses a missing extended key usage, and logs its setting if that would help', async () => {
    await expect(topicsFor({ usages: [], commonNames: ['two', 'names'] })).rejects.toThrow(/connection/i);
    expect(audited).not.toContain('kafka.allow-missing-eku');
    await expect(topicsFor({ usages: [] })).rejects.toThrow(/connection/i);
    expect(audited).toContain('set kafka.allow-missing-eku');
  });
});
