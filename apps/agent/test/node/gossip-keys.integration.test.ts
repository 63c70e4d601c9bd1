import { mkdir, mkdtemp, readFile, rename, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiChannel, adminV1, ChannelCredentials, type ServiceDefinition } from '@commitlog/api';
import { membershipV1 } from '@commitlog/api/peer';
import { keyIdOf } from '@commitlog/cluster/test/internals.js';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';

const patience = { timeout: 120_000, interval: 50 };
const nodes = ['n1', 'n2', 'n3'];
const [old, fresh, unwanted] = ['11', '22', '33'].map((byte) => Buffer.from(byte.repeat(32), 'hex')) as [
  Buffer,
  Buffer,
  Buffer,
];
const [oldId, freshId] = [keyIdOf(old), keyIdOf(fresh)];

describe('gossip keys, changed by admin calls', () => {
  let directory: string;
  let cluster: TestCluster;
  const channels: ApiChannel[] = [];
  const ring = (node: string): string => join(directory, `${node}.ring`);
  const keysOnDisk = async (node: string): Promise<string[]> => (await readFile(ring(node), 'utf8')).trim().split('\n');

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'commitlog-rings-'));
    for (const node of nodes) await writeFile(ring(node), `${old.toString('hex')}\n`, { mode: 0o600 });
    cluster = await createTestCluster({ nodes: 1, settings: { 'gossip.keyring': ring('n1') } });
    for (const node of nodes.slice(1)) await cluster.startNode(node, { 'gossip.keyring': ring(node) });
    await everybodyHearsEverybody();
  });
  afterAll(async () => {
    for (const channel of channels) channel.close();
    await cluster.stop();
    await rm(directory, { recursive: true });
  });

  function client<S extends ServiceDefinition>(agent: Agent, service: S) {
    const channel = new ApiChannel({ target: agent.address }, { credentials: ChannelCredentials.createInsecure() });
    channels.push(channel);
    return channel.client(service);
  }
  const admin = (node = 'n1') => client(cluster.agents.get(node)!, adminV1.AdminServiceDefinition);
  async function everybodyHearsEverybody(): Promise<void> {
    const alive = () =>
      [...cluster.agents.values()].map(
        ({ node }) => node.view.gossip().filter(({ status }) => status === 'alive').length,
      );
    await vi.waitFor(() => expect(alive()).toEqual(alive().map(() => cluster.agents.size)), patience);
    await cluster.leader();
  }

  it('applies each step of a rotation to every node and its file, while gossip continues', async () => {
    expect(await admin().listGossipKeys({})).toEqual({
      keys: [{ id: oldId, nodeIds: nodes, sealingNodeIds: nodes }],
      unreachableNodeIds: [],
    });
    await expect(admin().useGossipKey({ keyId: freshId })).rejects.toMatchObject({ code: 'GOSSIP_KEY_NOT_FOUND' });
    expect(await admin('n2').installGossipKey({ key: fresh })).toEqual({ keyId: freshId, unreachableNodeIds: [] });
    for (const node of nodes) expect(await keysOnDisk(node)).toEqual([old, fresh].map((key) => key.toString('hex')));
    await expect(admin().removeGossipKey({ keyId: oldId })).rejects.toMatchObject({ code: 'GOSSIP_KEY_IN_USE' });
    expect(await admin('n3').useGossipKey({ keyId: freshId })).toEqual({ unreachableNodeIds: [] });
    expect((await admin().listGossipKeys({})).keys).toEqual(
      [
        { id: oldId, nodeIds: nodes, sealingNodeIds: [] as string[] },
        { id: freshId, nodeIds: nodes, sealingNodeIds: nodes },
      ].sort((a, b) => (a.id < b.id ? -1 : 1)),
    );
    expect(await admin().removeGossipKey({ keyId: oldId })).toEqual({ unreachableNodeIds: [] });
    for (const node of nodes) {
      expect(await keysOnDisk(node)).toEqual([fresh.toString('hex')]);
      expect((await stat(ring(node))).mode & 0o777).toBe(0o600);
    }
    await everybodyHearsEverybody();
  });

  it('a node that restarts after a rotation has the key in its file, and rejoins', async () => {
    await cluster.stopNode('n3');
    await cluster.startNode('n3', { 'gossip.keyring': ring('n3') });
    await everybodyHearsEverybody();
    expect((await admin().listGossipKeys({})).keys).toEqual([{ id: freshId, nodeIds: nodes, sealingNodeIds: nodes }]);
  });

  it('no node encrypts with a key before every node has it', async () => {
    await admin().installGossipKey({ key: unwanted });
    const keyId = keyIdOf(unwanted);
    await writeFile(ring('n3'), `${fresh.toString('hex')}\n`);
    await cluster.agents.get('n3')!.reload();
    await expect(admin().useGossipKey({ keyId })).rejects.toMatchObject({
      code: 'GOSSIP_KEY_IN_USE',
      message: expect.stringContaining('"n3"'),
    });
    expect((await admin().listGossipKeys({})).keys.find(({ id }) => id === keyId)).toEqual({
      id: keyId,
      nodeIds: ['n1', 'n2'],
      sealingNodeIds: [],
    });
    expect(await admin().removeGossipKey({ keyId })).toEqual({ unreachableNodeIds: [] });
  });

  it.each([
    ['a key that is too short', () => admin().installGossipKey({ key: fresh.subarray(1) }), 'INVALID_REQUEST'],
    ['an invalid id', () => admin().useGossipKey({ keyId: 'primary' }), 'INVALID_REQUEST'],
    ['an unknown key', () => admin().removeGossipKey({ keyId: oldId }), 'GOSSIP_KEY_NOT_FOUND'],
    ['a key that is in use', () => admin().removeGossipKey({ keyId: freshId }), 'GOSSIP_KEY_IN_USE'],
  ] as const)('refuses %s', async (_, call, code) => {
    await expect(call()).rejects.toMatchObject({ code });
  });

  it('refuses a change by a node of another cluster', async () => {
    const { protocolMin, protocolMax } = { protocolMin: 1, protocolMax: 1 };
    const handshake = { protocolMin, protocolMax, clusterId: 'f'.repeat(32), nodeId: 'n9', storageId: '0'.repeat(32) };
    const service = client(cluster.agents.get('n1')!, membershipV1.MembershipServiceDefinition);
    const change = { $case: 'install', value: unwanted } as const;
    await expect(
      service.keyring({ handshake: { ...handshake, toNodeId: '', toStorageId: '' }, change }),
    ).rejects.toMatchObject({ code: 'WRONG_CLUSTER' });
    expect(await keysOnDisk('n1')).toEqual([fresh.toString('hex')]);
  });

  it('names a node whose file cannot be used, and why, and works once it can', async () => {
    await writeFile(ring('n2'), 'nonsense\n');
    await expect(admin().installGossipKey({ key: old })).rejects.toMatchObject({
      code: 'FAILED_PRECONDITION',
      message: expect.stringMatching(/"n2".*64 hexadecimal digits/s),
    });
    await writeFile(ring('n2'), `${fresh.toString('hex')}\n`);
    expect(await admin().installGossipKey({ key: old })).toMatchObject({ unreachableNodeIds: [] });
    expect(await admin().removeGossipKey({ keyId: oldId })).toEqual({ unreachableNodeIds: [] });
  });

  it('names a node that is down, and changes the others', async () => {
    await cluster.stopNode('n3');
    expect(await admin().installGossipKey({ key: old })).toEqual({ keyId: oldId, unreachableNodeIds: ['n3'] });
    expect((await admin().listGossipKeys({})).unreachableNodeIds).toEqual(['n3']);
    expect(await keysOnDisk('n3')).toEqual([fresh.toString('hex')]);
  });
});

describe('gossip keys in a Kubernetes Secret', () => {
  it('are taken up by themselves, while gossip continues', async () => {
    // Kubernetes mounts `keyring` -> `..data/keyring`, and replaces the link `..data`.
    const secret = await mkdtemp(join(tmpdir(), 'commitlog-secret-'));
    const publish = async (version: string, ...keys: readonly Buffer[]): Promise<void> => {
      await mkdir(join(secret, version));
      const text = keys.map((key) => `${key.toString('hex')}\n`).join('');
      await writeFile(join(secret, version, 'keyring'), text, { mode: 0o440 });
      await symlink(version, join(secret, '..data_tmp'));
      await rename(join(secret, '..data_tmp'), join(secret, '..data'));
    };
    await publish('..1', old);
    await symlink('..data/keyring', join(secret, 'keyring'));
    const cluster = await createTestCluster({ nodes: 2, settings: { 'gossip.keyring': join(secret, 'keyring') } });
    const channel = new ApiChannel(
      { target: cluster.addresses[0]! },
      { credentials: ChannelCredentials.createInsecure() },
    );
    const admin = channel.client(adminV1.AdminServiceDefinition);
    const [both, none] = [['n1', 'n2'], [] as string[]];
    const keyOf = (id: string, sealingNodeIds: string[]) => ({ id, nodeIds: both, sealingNodeIds });
    try {
      for (const [version, keys, expected] of [
        ['..2', [old, fresh], [keyOf(oldId, both), keyOf(freshId, none)]],
        ['..3', [fresh, old], [keyOf(oldId, none), keyOf(freshId, both)]],
        ['..4', [fresh], [keyOf(freshId, both)]],
      ] as const) {
        await publish(version, ...keys);
        const sorted = [...expected].sort((a, b) => (a.id < b.id ? -1 : 1));
        await vi.waitFor(async () => expect((await admin.listGossipKeys({})).keys).toEqual(sorted), patience);
        for (const { node } of cluster.agents.values()) {
          expect(node.view.gossip().map(({ status }) => status)).toEqual(['alive', 'alive']);
        }
      }
    } finally {
      channel.close();
      await cluster.stop();
      await rm(secret, { recursive: true });
    }
  });
});

describe('gossip that is not encrypted', () => {
  it('has no keys to list or change, and the error explains how to get them', async () => {
    await using cluster = await createTestCluster({ nodes: 1 });
    const channel = new ApiChannel(
      { target: cluster.addresses[0]! },
      { credentials: ChannelCredentials.createInsecure() },
    );
    const admin = channel.client(adminV1.AdminServiceDefinition);
    const refused = { code: 'FAILED_PRECONDITION', message: expect.stringContaining('gossip.keyring') };
    await expect(admin.listGossipKeys({})).rejects.toMatchObject(refused);
    await expect(admin.installGossipKey({ key: old })).rejects.toMatchObject(refused);
    channel.close();
  });
});
