import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createAuthority, saveIssued } from '@commitlog/auth';
import { freePorts, nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type AgentSettings, createAgent } from '../../src/index.js';
import { nodeHostNames } from '../../src/node/host-names.js';

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const world = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };
let dir: string;
let secure: AgentSettings;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'commitlog-names-'));
  const path = (name: string): string => join(dir, name);
  const authority = await createAuthority({ dir: path('ca'), name: 'test CA' }, world);
  const issued = await authority.issue({ kind: 'node', cluster: 'commitlog', nodeId: 'n1', hosts: ['localhost'] });
  await saveIssued(issued, { certificate: path('n1.crt'), key: path('n1.key') }, world);
  await writeFile(path('policy.csv'), 'p, root, *, *, allow\n');
  await writeFile(path('keyring'), `${'ab'.repeat(32)}\n`, { mode: 0o600 });
  secure = {
    'tls.ca': path('ca/ca.crt'),
    'tls.cert': path('n1.crt'),
    'tls.key': path('n1.key'),
    'acl.policy': path('policy.csv'),
    'gossip.keyring': path('keyring'),
    'admin-addr': '127.0.0.1:0',
    bootstrap: true,
    'bootstrap-wait': '0 s',
  };
});
afterAll(() => rm(dir, { recursive: true }));

async function started(name: string, settings: AgentSettings): Promise<string> {
  const agent = createAgent({ ...secure, 'data-dir': join(dir, name), ...settings }, { logger: silent });
  await agent.start();
  const { address } = agent;
  const [self] = agent.node.gossip.members();
  await agent.stop();
  return `${address} ${self!.address.host}`;
}

it('listens on a host name', async (context) => {
  const addresses = await nodeHostNames.resolve(hostname()).catch(() => []);
  const isOwn = addresses.some((address) => nodeHostNames.own().includes(address) || address.startsWith('127.'));
  context.skip(!isOwn, 'the name of this machine is not one of its addresses');
  const [port] = await freePorts(1);
  expect(await started('listen', { listen: `${hostname()}:${port}` })).toMatch(`${hostname()}:${port} `);
});

it('listens on all addresses and advertises a host name', async () => {
  const [port] = await freePorts(1);
  const settings = { listen: `0.0.0.0:${port}`, advertise: `localhost:${port}` };
  expect(await started('advertise', settings)).toBe(`localhost:${port} 127.0.0.1`);
});

it('listens on all addresses without TLS if insecure-remote allows it', async () => {
  const [port] = await freePorts(1);
  const settings = {
    ...{ 'node-id': 'n1', 'data-dir': join(dir, 'remote'), 'admin-addr': '127.0.0.1:0', bootstrap: true },
    'bootstrap-wait': '0 s',
    ...{ insecure: true, 'insecure-remote': true, listen: `0.0.0.0:${port}`, advertise: `localhost:${port}` },
  };
  const agent = createAgent(settings, { logger: silent });
  await agent.start();
  expect(agent.address).toBe(`localhost:${port}`);
  await agent.stop();
});
