import { peerProtocol, type peerV1 } from '@commitlog/api/peer';
import { Wakeup } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import type { Identity } from '../../src/identity/data-directory.js';
import { decodeClusterState, encodeClusterState } from '../../src/members/cluster-state.js';
import { ProtocolUpgrade, type ProtocolUpgradeComponents } from '../../src/members/protocol-upgrade.js';
import { setRecordLimit } from '../../src/members/record-limit.js';
import { tagNames } from '../../src/members/roster.js';
import { handshakeOf } from '../peers/nodes.js';

interface FakeNode {
  status?: 'alive' | 'failed';
  /** The protocol number in gossip. The first release publishes none. */
  hint?: number;
  /** The protocol number in the node's handshake. */
  proves?: number;
}

const newest = peerProtocol.max;
const patience = { timeout: 120_000 };

/** The leader `n1` and its peers, in a cluster that the first release has created. */
function leaderOf(peers: Record<string, FakeNode>, removed: string[] = []) {
  const state = { clusterId: 'c1', targetVoters: 3 as const, protocol: 1, removed: new Set(removed) };
  const nodes: Record<string, FakeNode> = { n1: { hint: newest }, ...peers };
  let metadata = encodeClusterState(state);
  const log = {
    member: { isLeader: true, self: 'n1@disk' },
    get metadata() {
      return metadata;
    },
    changeMetadata: async (change: (current: string) => string) => {
      metadata = change(metadata);
    },
  };
  const directory = {
    identity: { nodeId: 'n1', protocol: 1 } as Identity,
    change: async (values: Partial<Identity>) => {
      directory.identity = { ...directory.identity, ...values };
    },
  };
  const wakeup = new Wakeup({ clock: new SimulatedClock() });
  const prove = vi.fn<(node: string) => Promise<peerV1.Handshake>>(async (node) => {
    const { status = 'alive', proves = nodes[node]!.hint ?? 1 } = nodes[node]!;
    if (status === 'failed') throw new Error('no answer');
    return { ...handshakeOf(node), protocolMax: proves };
  });
  const upgrade = new ProtocolUpgrade({
    ...{ log, directory, wakeup, prove },
    nodes: () => Object.keys(nodes),
    gossipOf: (name: string) => {
      const { status = 'alive', hint } = nodes[name]!;
      return { name, status, tags: hint === undefined ? {} : { [tagNames.protocol]: `${hint}` } };
    },
    roster: { addressOf: () => '127.0.0.1:1' },
    logger: { debug() {}, info() {}, warn() {}, error() {} },
  } as unknown as ProtocolUpgradeComponents);
  upgrade.start();
  /** Triggers a check, and waits until it has ended. */
  const look = async (): Promise<void> => {
    wakeup.ring();
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { nodes, upgrade, directory, log, prove, look, protocol: () => decodeClusterState(metadata)!.protocol };
}

it('raises the number once every node has proved that it knows it', async () => {
  const { nodes, upgrade, directory, protocol, look } = leaderOf({ n2: { hint: newest }, n3: {} });
  await look();
  expect(protocol()).toBe(1);
  expect(upgrade.heldBackBy).toEqual(['n3']);
  nodes.n3!.hint = newest;
  await look();
  await vi.waitFor(() => expect(protocol()).toBe(newest), patience);
  expect(upgrade.heldBackBy).toEqual([]);
  await look();
  await vi.waitFor(() => expect(directory.identity.protocol).toBe(newest), patience);
  upgrade.stop();
});

it('ignores gossip: a node that went back to an old release holds the number', async () => {
  const { prove, protocol, look, upgrade } = leaderOf({ n2: { hint: newest, proves: 1 } });
  await look();
  await vi.waitFor(() => expect(prove).toHaveBeenCalled(), patience);
  await look();
  expect(protocol()).toBe(1);
  upgrade.stop();
});

it('waits for a node that is down, but not for a removed one', async () => {
  const down = leaderOf({ n2: { hint: newest, status: 'failed' } });
  await down.look();
  expect(down.upgrade.heldBackBy).toEqual(['n2']);
  expect(down.protocol()).toBe(1);
  down.upgrade.stop();
  const removed = leaderOf({ n2: {} }, ['n2']);
  await vi.waitFor(() => expect(removed.protocol()).toBe(newest), patience);
  removed.upgrade.stop();
});

it('refuses larger records until every node can store them', async () => {
  const { nodes, log, look, protocol, upgrade } = leaderOf({ n2: {} });
  await expect(setRecordLimit(log, 2 ** 22)).rejects.toMatchObject({ code: 'FAILED_PRECONDITION' });
  expect(decodeClusterState(log.metadata)!.recordBytesMax).toBeUndefined();
  nodes.n2!.hint = newest;
  await look();
  await vi.waitFor(() => expect(protocol()).toBe(newest), patience);
  for (const bytes of [0, 2 ** 20 - 1, 2 ** 23 + 1]) {
    await expect(setRecordLimit(log, bytes)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  }
  await setRecordLimit(log, 2 ** 22);
  expect(decodeClusterState(log.metadata)).toMatchObject({ recordBytesMax: 2 ** 22, protocol: newest });
  upgrade.stop();
});
