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
  /** The protocol number in gossip. Default: the lowest. */
  hint?: number;
  /** The protocol number in the node's handshake. */
  proves?: number;
  /** Whether the node's handshake asks for a manual upgrade. */
  isManual?: boolean;
  /** Whether gossip says so. Default: `isManual`. */
  seemsManual?: boolean;
}

const { min: lowest, max: newest } = peerProtocol;
const patience = { timeout: 120_000 };

/** The leader `n1` and its peers, in a cluster that an earlier release has created. */
function leaderOf(peers: Record<string, FakeNode>, removed: string[] = [], protocol = lowest) {
  const state = { clusterId: 'c1', targetVoters: 3 as const, protocol, removed: new Set(removed) };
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
    identity: { nodeId: 'n1', protocol: lowest } as Identity,
    change: async (values: Partial<Identity>) => {
      directory.identity = { ...directory.identity, ...values };
    },
  };
  const wakeup = new Wakeup({ clock: new SimulatedClock() });
  const prove = vi.fn<(node: string) => Promise<peerV1.Handshake>>(async (node) => {
    const { status = 'alive', proves = nodes[node]!.hint ?? lowest } = nodes[node]!;
    if (status === 'failed') throw new Error('no answer');
    return { ...handshakeOf(node), protocolMax: proves, finalizesManually: nodes[node]!.isManual };
  });
  const upgrade = new ProtocolUpgrade({
    ...{ log, directory, wakeup, prove },
    self: { ...handshakeOf('n1'), protocolMax: newest, finalizesManually: nodes.n1!.isManual },
    nodes: () => Object.keys(nodes),
    gossipOf: (name: string) => {
      const { status = 'alive', hint = lowest, isManual, seemsManual = isManual } = nodes[name]!;
      return { name, status, tags: { [tagNames.protocol]: hint, [tagNames.manual]: seemsManual } };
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
  expect(protocol()).toBe(lowest);
  expect(upgrade.heldBackBy).toEqual(['n3']);
  nodes.n3!.hint = newest;
  await look();
  await vi.waitFor(() => expect(protocol()).toBe(newest), patience);
  expect(upgrade.heldBackBy).toEqual([]);
  await look();
  await vi.waitFor(() => expect(directory.identity.protocol).toBe(newest), patience);
  upgrade.stop();
});

it('commits the lowest number at once, although a node is down and one is manual', async () => {
  const peers = { n2: { hint: newest, isManual: true }, n3: { hint: 1, status: 'failed' } } as const;
  const { upgrade, protocol, look } = leaderOf(peers, [], 1);
  await look();
  expect(protocol()).toBe(lowest);
  upgrade.stop();
});

it('ignores gossip: a node that went back to an old release holds the number', async () => {
  const { prove, protocol, look, upgrade } = leaderOf({ n2: { hint: newest, proves: lowest } });
  await look();
  await vi.waitFor(() => expect(prove).toHaveBeenCalled(), patience);
  await look();
  expect(protocol()).toBe(lowest);
  upgrade.stop();
});

it('waits for a node that is down, but not for a removed one', async () => {
  const down = leaderOf({ n2: { hint: newest, status: 'failed' } });
  await down.look();
  expect(down.upgrade.heldBackBy).toEqual(['n2']);
  expect(down.protocol()).toBe(lowest);
  down.upgrade.stop();
  const removed = leaderOf({ n2: {} }, ['n2']);
  await vi.waitFor(() => expect(removed.protocol()).toBe(newest), patience);
  removed.upgrade.stop();
});

it.each(['n1', 'n2'])('keeps the number until it is finalized, if %s is manual', async (node) => {
  const { upgrade, prove, protocol, look } = leaderOf({
    n2: { hint: newest },
    [node]: { hint: newest, isManual: true },
  });
  await look();
  expect(protocol()).toBe(lowest);
  expect(prove).not.toHaveBeenCalled();
  expect(upgrade.pending).toEqual({
    protocol: newest,
    manualNodeIds: [node],
    features: expect.arrayContaining(['key placement']),
  });
  expect(await upgrade.finalize()).toEqual({ protocol: newest, previousProtocol: lowest });
  expect([protocol(), upgrade.pending]).toEqual([newest, undefined]);
  upgrade.stop();
});

it.each(['n1', 'n2'])('keeps the number if gossip has not yet heard that %s is manual', async (node) => {
  const manual = { hint: newest, isManual: true, seemsManual: false };
  const { upgrade, prove, protocol, look } = leaderOf({ n2: { hint: newest }, [node]: manual });
  await look();
  expect(prove).toHaveBeenCalled();
  expect(protocol()).toBe(lowest);
  upgrade.stop();
});

it('does not wait for an operator because of a removed node', async () => {
  const { upgrade, protocol, look } = leaderOf({ n2: { hint: newest, isManual: true } }, ['n2']);
  await look();
  expect(protocol()).toBe(newest);
  upgrade.stop();
});

it.each<[string, Record<string, FakeNode>]>([
  ['n2 does not answer', { n2: { hint: newest, status: 'failed' } }],
  ['n2 runs an older release', { n2: { hint: newest, proves: newest - 1 } }],
  ['n1 runs an older release', { n2: { hint: newest + 1 } }],
])('refuses to finalize while %s', async (reason, peers) => {
  const { upgrade, protocol } = leaderOf({ n1: { hint: newest, isManual: true }, ...peers });
  await expect(upgrade.finalize()).rejects.toMatchObject({
    code: 'FAILED_PRECONDITION',
    message: expect.stringContaining(`because ${reason}:`),
  });
  expect(protocol()).toBe(lowest);
  upgrade.stop();
});

it('does not finalize if a node joins during the handshakes', async () => {
  const { nodes, upgrade, protocol } = leaderOf({ n2: { hint: newest, isManual: true } });
  const finalized = upgrade.finalize();
  nodes.n3 = {};
  await expect(finalized).rejects.toMatchObject({ code: 'ABORTED' });
  expect(protocol()).toBe(lowest);
  upgrade.stop();
});

it('repeats a finalization without an error, even if a node is down', async () => {
  const { nodes, upgrade } = leaderOf({ n2: { hint: newest, isManual: true } });
  await upgrade.finalize();
  nodes.n2!.status = 'failed';
  expect(await upgrade.finalize()).toEqual({ protocol: newest, previousProtocol: newest });
  upgrade.stop();
});

it('keeps the protocol number when the record limit changes', async () => {
  const { log, protocol, upgrade } = leaderOf({ n2: { hint: newest } });
  await vi.waitFor(() => expect(protocol()).toBe(newest), patience);
  for (const bytes of [0, 2 ** 20 - 1, 2 ** 23 + 1]) {
    await expect(setRecordLimit(log, bytes)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  }
  await setRecordLimit(log, 2 ** 22);
  expect(decodeClusterState(log.metadata)).toMatchObject({ recordBytesMax: 2 ** 22, protocol: newest });
  upgrade.stop();
});
