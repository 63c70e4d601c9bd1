import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChannelCredentials } from '@commitlog/api';
import { Keyring } from '@commitlog/membership';
import { SealedEnvelope } from '@commitlog/membership/seal';
import type { Clock, Datagrams } from '@commitlog/runtime';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Gossip, type GossipComponents, type GossipSettings } from '../../src/members/gossip.js';
import { handshakeOf } from '../../src/peers/handshake.js';

const listen = { host: '0.0.0.0', port: 7654 };
const socket = { local: listen, send: () => {}, close: async () => {} };
const silent = { debug() {}, info() {}, warn() {}, error() {} };

/** The gossip of a node that is alone, without a network. */
async function started(components: Partial<GossipComponents>, settings: Partial<GossipSettings> = {}): Promise<Gossip> {
  const directory = await mkdtemp(join(tmpdir(), 'commitlog-gossip-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const configuration = {
    ...{ listen, advertise: { host: 'n1.example', port: 7654 }, join: [], 'gossip.profile': 'local' },
    ...{ 'data-dir': directory, 'insecure-remote': true },
    ...settings,
  } as GossipSettings;
  const identity = {
    clusterId: 'c',
    clusterName: 'c',
    nodeId: 'n1',
    storageId: 'd',
    state: 'whole',
    protocol: 5,
  } as const;
  const gossip = new Gossip(configuration, identity, {
    ...{ files: nodeFiles, random: nodeRandom, clock: nodeClock, keyring: undefined, onNews: () => {} },
    ...{ self: handshakeOf(identity), credentials: ChannelCredentials.createInsecure() },
    logger: silent,
    datagrams: { bind: async () => socket },
    hosts: { resolve: async () => ['192.0.2.1'], own: () => [] },
    ...components,
  });
  await gossip.start({ port: 7654, address: 'n1.example:7654', externalAddress: undefined });
  return gossip;
}

it('has its address among its tags', async () => {
  const gossip = await started({});
  expect(Object.values(gossip.member('n1')!.tags)).toContain('n1.example:7654');
  await gossip.stop();
});

it('does not look up the name of a node that has left', async () => {
  /** Due after 2 s: the next look-up. */
  const due = new Set<() => void>();
  const clock: Clock = {
    ...nodeClock,
    after(delayMs, run) {
      if (delayMs !== 2000) return nodeClock.after(delayMs, run);
      due.add(run);
      return { cancel: () => void due.delete(run) };
    },
  };
  const gossip = await started({ clock });
  expect(due.size).toBe(1);
  await gossip.leave();
  expect(due.size).toBe(0);
  await gossip.stop();
});

it('warns at most once a minute about packets that it cannot decrypt', async () => {
  const clock = new SimulatedClock();
  const warn = vi.fn<GossipComponents['logger']['warn']>();
  const bind = vi.fn<Datagrams['bind']>(async () => socket);
  const gossip = await started({ clock, logger: { ...silent, warn }, datagrams: { bind } });
  const [, receive] = bind.mock.calls[0]!;
  const keyring = new Keyring(nodeRandom.bytes(32));
  const other = new SealedEnvelope({ cluster: 'c', peersMax: 1 }, { keyring, random: nodeRandom, clock });

  for (let second = 0; second < 100; second += 1) {
    receive(other.seal(listen, Buffer.from('ping')), { host: '192.0.2.2', port: 7654 });
    clock.advance(1000);
  }
  expect(warn).toHaveBeenCalledTimes(2);
  expect(warn).toHaveBeenLastCalledWith(expect.anything(), expect.stringContaining('cannot decrypt'));

  // The last packets are reported once more.
  clock.advance(100_000);
  expect(warn).toHaveBeenCalledTimes(3);
  await gossip.stop();
});

it('follows a name with IPv4 and IPv6 addresses in the family that it has bound', async () => {
  const clock = new SimulatedClock();
  let addresses = ['192.0.2.1'];
  const hosts = { resolve: async () => addresses, own: () => [] };
  const gossip = await started({ clock, hosts }, { listen: { host: '::', port: 7654 } });
  addresses = ['2001:db8::9', '192.0.2.9'];
  clock.advance(2000);
  await expect.poll(() => gossip.member('n1')!.address.host).toBe('192.0.2.9');
  await gossip.stop();
});
