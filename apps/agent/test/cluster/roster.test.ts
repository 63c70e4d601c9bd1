import { memberId } from '@commitlog/raft';
import { SimulatedClock } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { Roster, rpcAddressOf } from '../../src/cluster/roster.js';

function addressOf(rpc: string | number, host = '10.0.0.1'): string {
  return rpcAddressOf({ tags: { rpc }, address: { host, port: 7654 } } as never);
}

it('connects to the address that a node publishes by gossip', () => {
  expect(addressOf('node-1.example:7000')).toBe('node-1.example:7000');
  expect(addressOf('[2001:db8::1]:7000')).toBe('[2001:db8::1]:7000');
});

// Gossip may contain any text. A line break made gRPC throw, which ended the processes of all other
// nodes.
it.each(['', '\n', 7, 'unix:/run/other.sock', 'xds:///other', '10.0.0.2:99999', 'a b:1'])(
  'connects to the address that gossip has seen if the published one is invalid: %j',
  (rpc) => {
    expect(addressOf(rpc)).toBe('10.0.0.1:7654');
    expect(addressOf(rpc, '2001:db8::1')).toBe('[2001:db8::1]:7654');
  },
);

it('knows since when a member is down that failed before this node started', async () => {
  const clock = new SimulatedClock();
  const [a, b, c] = ['a', 'b', 'c'].map((node) => memberId(node, 'disk'));
  // Gossip tells a new node only of those that are alive.
  const alive = ['a', 'b'].map((name) => ({ name, status: 'alive', tags: {}, address: { host: name, port: 7654 } }));
  const roster = new Roster({ self: a! }, {
    gossip: () => alive,
    gossipOf: (node: string) => alive.find(({ name }) => name === node),
    prove: async () => ({ storageId: 'disk' }),
    clock,
  } as never);
  await roster.refresh();
  const sinceMs = clock.monotonicMs();
  roster.known([a!, b!, c!]);
  clock.advance(5000);
  await roster.refresh();
  expect([...roster.known([a!, b!, c!]).values()]).toEqual([
    { member: a, failedSinceMs: undefined },
    { member: b, failedSinceMs: undefined },
    { member: c, failedSinceMs: sinceMs },
  ]);
});

it('makes handshakes only with new nodes, and with members that announce another disk', async () => {
  const disks = { same: 'old', wiped: 'new', joined: 'new' };
  const alive = Object.entries(disks).map(([name, disk]) => ({ name, status: 'alive', tags: { disk, rpc: 'host:1' } }));
  const asked: string[] = [];
  const roster = new Roster({ self: memberId('self', 'old') }, {
    gossip: () => alive,
    gossipOf: (node: string) => alive.find(({ name }) => name === node),
    prove: async (node: string) => {
      asked.push(node);
      return { storageId: 'proved' };
    },
    clock: new SimulatedClock(),
  } as never);
  const members = [memberId('same', 'old'), memberId('wiped', 'old')];
  await roster.refresh(members);
  expect(asked).toEqual(['wiped', 'joined']);
  const known = [...roster.known(members).values()].map(({ member }) => member);
  expect(known.sort()).toEqual(['joined@proved', 'same@old', 'wiped@proved']);
});

describe('outdated gossip about a node whose disk was replaced', () => {
  const [old, replacement] = [memberId('wiped', 'old'), memberId('wiped', 'new')];
  const rosterWith = (tags: { disk: string }): Roster => {
    const wiped = { name: 'wiped', status: 'alive', tags, address: { host: 'wiped', port: 7654 } };
    return new Roster({ self: memberId('self', 'disk') }, {
      gossip: () => [wiped],
      gossipOf: () => wiped,
      prove: async () => ({ storageId: 'new' }),
      clock: new SimulatedClock(),
    } as never);
  };

  it('does not replace the disk that a handshake has proved', async () => {
    const tags = { disk: 'new' };
    const roster = rosterWith(tags);
    await roster.refresh([old]);
    tags.disk = 'old';
    await roster.refresh([old, replacement]);
    expect(roster.known([old, replacement]).get('wiped')?.member).toBe(replacement);
  });

  it('does not bring the old disk back to a group that has replaced it', async () => {
    const roster = rosterWith({ disk: 'old' });
    // The groups `default` and `system` share the roster.
    await roster.refresh([old]);
    await roster.refresh([replacement]);
    expect(roster.known([replacement]).get('wiped')?.member).toBe(replacement);
  });
});

it.each(['alive', 'suspect'])(
  'ignores the proof of a replaced disk while its node is %s and silent',
  async (status) => {
    const wiped = { name: 'wiped', status: 'alive', tags: { disk: 'old', rpc: 'host:1' } };
    let prove = () => Promise.resolve({ storageId: 'old' });
    const roster = new Roster({ self: memberId('self', 'disk') }, {
      gossip: () => [wiped],
      gossipOf: () => wiped,
      prove: () => prove(),
      clock: new SimulatedClock(),
      logger: { warn: () => {} },
    } as never);
    await roster.refresh();
    // Another leader replaces the disk. Then the node fails, and this one leads again.
    wiped.tags.disk = 'new';
    wiped.status = status;
    prove = () => Promise.reject(new Error('no connection'));
    const members = [memberId('wiped', 'new')];
    await roster.refresh(members);
    expect(roster.known(members).get('wiped')?.member).not.toBe(memberId('wiped', 'old'));
  },
);
