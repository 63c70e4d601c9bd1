import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiServer, ChannelCredentials, ServerCredentials } from '@commitlog/api';
import { membershipV1, peerProtocol, type peerV1 } from '@commitlog/api/peer';
import { FileStore } from '@commitlog/membership';
import { SideFile } from '@commitlog/replicated-log';
import { nodeClock as clock, nodeFiles as files, freePorts } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { parseAddress } from '../../src/address.js';
import { readIdentity } from '../../src/identity/data-directory.js';
import { type MembershipServiceComponents, membershipService } from '../../src/node/membership-service.js';
import { type NodeDirectoryInit, openNodeDirectory } from '../../src/node/older-cluster.js';
import { identity } from '../identity/simulated-directory.js';
import { handshakeOf } from '../peers/nodes.js';

const lowest = peerProtocol.min;
const silentLogger = { debug() {}, info() {}, warn() {}, error() {} };

/** A running node whose handshake has these values. @returns its address */
async function running(values: Partial<peerV1.Handshake>): Promise<string> {
  const server = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: () => {} },
  );
  const self = { ...handshakeOf('b', identity.clusterId), ...values };
  const components = { self, gossip: () => {}, clock, logger: silentLogger } as unknown as MembershipServiceComponents;
  server.serve(membershipV1.MembershipServiceDefinition, membershipService(components));
  await server.start();
  onTestFinished(() => server.stop(0));
  return `127.0.0.1:${server.port}`;
}

async function stopped(): Promise<string> {
  return `127.0.0.1:${(await freePorts(1))[0]}`;
}

/** An address that accepts connections, and ends them without an answer. */
async function silent() {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, stop: () => server.close() };
}

/** The directory of node `a`, as a release with this protocol number has left it. */
async function directoryWith(contacts: readonly string[], { protocol = 17, voters = ['a@1'] } = {}) {
  const path = await mkdtemp(join(tmpdir(), 'commitlog-older-'));
  onTestFinished(() => rm(path, { recursive: true }));
  await new SideFile(path, 'IDENTITY', files).save(Buffer.from(JSON.stringify({ ...identity, protocol })), protocol);
  await mkdir(`${path}/logs/default`, { recursive: true });
  const configurations = JSON.stringify([{ configuration: { voters, outgoing: [], learners: [] } }]);
  await new SideFile(`${path}/logs/default`, 'CONFIGURATIONS', files).save(Buffer.from(configurations));
  const saved = {
    cluster: identity.clusterId,
    name: 'a',
    incarnation: 1,
    contacts: contacts.map((text) => parseAddress(text)!),
  };
  if (contacts.length > 0) await new FileStore({ directory: path }, { files }).save(saved);
  const warned = Promise.withResolvers<string>();
  const abort = new AbortController();
  const open = async (init: Partial<NodeDirectoryInit> = {}): Promise<void> => {
    const directory = await openNodeDirectory(
      { path, nodeId: 'a', clusterName: 'test', join: [], assumesStopped: false, ...init },
      {
        files,
        clock,
        logger: { ...silentLogger, warn: (_, message) => warned.resolve(message) },
        credentials: ChannelCredentials.createInsecure(),
        signal: abort.signal,
      },
    );
    await directory.close();
  };
  const number = async () => (await readIdentity(path, { files }))!.protocol;
  return { path, open, number, warning: warned.promise, abort };
}

it.each([
  ['an older release', { protocolMin: 1, protocolMax: 1 }],
  ['a release that knows the number, but has not finalized', { protocolMin: 17, protocolMax: lowest }],
])('refuses, and writes nothing, while a contact runs %s', async (_, numbers) => {
  const { path, open, number } = await directoryWith([await stopped(), await running(numbers), await running({})]);
  const before = await readdir(path);
  const message = expect.stringMatching(/node "b" runs with .* finalize.* or stop all nodes/);
  await expect(open({ assumesStopped: true })).rejects.toMatchObject({ code: 'older-cluster', message });
  expect([await number(), await readdir(path)]).toEqual([17, before]);
});

it('raises the number if the contacts refuse connections, or belong to no or another cluster', async () => {
  const older = { protocolMin: 1, protocolMax: 1 };
  const others = [await running({ ...older, clusterId: 'other' }), await running({ ...older, clusterId: '' })];
  const { open, number } = await directoryWith([await stopped(), ...others], { protocol: 1 });
  await open();
  expect(await number()).toBe(lowest);
});

it('names a contact that does not answer, and waits until it has stopped', async () => {
  const contact = await silent();
  const { open, number, warning } = await directoryWith([contact.address]);
  const opened = open();
  expect(await warning).toMatch(new RegExp(`${contact.address} .*--upgrade-assume-stopped`));
  expect(await number()).toBe(17);
  contact.stop();
  await opened;
  expect(await number()).toBe(lowest);
});

it('stops while it waits, and keeps the number', async () => {
  const { open, number, warning, abort } = await directoryWith([(await silent()).address]);
  const opened = open();
  await warning;
  abort.abort(new Error('stopped'));
  await expect(opened).rejects.toThrow('stopped');
  expect(await number()).toBe(17);
});

it('does not wait if the operator says that all have stopped', async () => {
  const { open, number } = await directoryWith([(await silent()).address]);
  await open({ assumesStopped: true });
  expect(await number()).toBe(lowest);
});

it('does not wait if another node is upgraded already', async () => {
  const { open, number } = await directoryWith([(await silent()).address, await running({})]);
  await open();
  expect(await number()).toBe(lowest);
});

it('needs an address of the other members if it has saved none', async () => {
  const { open, number } = await directoryWith([], { voters: ['a@1', 'b@2'] });
  await expect(open()).rejects.toThrow(/stopped on b: name these nodes with --join/);
  await expect(open({ join: [await running({ protocolMin: 17 })] })).rejects.toThrow('protocol number 17');
  await open({ join: [await stopped()] });
  expect(await number()).toBe(lowest);
});

it('raises the number of a single node', async () => {
  const { open, number } = await directoryWith([]);
  await open();
  expect(await number()).toBe(lowest);
});

it("keeps the number of another node's directory", async () => {
  const { open, number } = await directoryWith([]);
  await expect(open({ nodeId: 'c' })).rejects.toMatchObject({ code: 'not-this-node' });
  expect(await number()).toBe(17);
});

it('asks no contact if the directory has a number of this release', async () => {
  const { open, number } = await directoryWith([await running({ protocolMin: 17 })], { protocol: peerProtocol.max });
  await open();
  expect(await number()).toBe(peerProtocol.max);
});
