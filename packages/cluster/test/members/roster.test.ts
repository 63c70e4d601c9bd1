import { type MemberId, memberId } from '@commitlog/raft';
import { SimulatedClock } from '@commitlog/simulation';
import { describe, expect, it, vi } from 'vitest';
import { Roster, rpcAddressOf } from '../../src/members/roster.js';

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

it('keeps the address of a node that gossip has forgotten', () => {
  let member: object | undefined = { name: 'b', status: 'failed', tags: { rpc: 'host:1' } };
  const roster = new Roster({ self: memberId('a', 'disk') }, {
    gossipOf: () => member,
    clock: new SimulatedClock(),
  } as never);
  expect(roster.addressOf('b')).toBe('host:1');
  member = undefined;
  expect(roster.addressOf('b')).toBe('host:1');
});

it('knows since when a member is down that failed before this node started', async () => {
  const clock = new SimulatedClock();
  const [a, b, c] = ['a', 'b', 'c'].map((node) => memberId(node, 'disk'));
  // Gossip tells a new node only of those that are alive.
  const alive = ['a', 'b'].map((name) => ({ name, status: 'alive', tags: { disk: 'disk', rpc: 'host:1' } }));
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
      return { storageId: 'new' };
    },
    clock: new SimulatedClock(),
  } as never);
  const members = [memberId('same', 'old'), memberId('wiped', 'old')];
  await roster.refresh(members);
  expect(asked).toEqual(['wiped', 'joined']);
  const known = [...roster.known(members).values()].map(({ member }) => member);
  expect(known.sort()).toEqual(['joined@new', 'same@old', 'wiped@new']);
});

describe('a node that changes its disk', () => {
  const [old, replacement] = [memberId('wiped', 'old'), memberId('wiped', 'new')];

  /** The node announces its old disk, and runs on it. */
  function setUp() {
    const node = { name: 'wiped', status: 'alive', tags: { disk: 'old', rpc: 'host:1' } };
    const prove = vi.fn<() => Promise<{ storageId: string }>>(async () => ({ storageId: 'old' }));
    const roster = new Roster({ self: memberId('self', 'disk') }, {
      gossip: () => [node],
      gossipOf: () => node,
      prove,
      clock: new SimulatedClock(),
      logger: { warn: () => {} },
    } as never);
    /** The disk that the leader of a group with these members finds. */
    const diskFor = async (members: MemberId[], removed?: Set<string>) => {
      await roster.refresh(members, removed);
      return roster.known(members).get('wiped')?.member;
    };
    return { node, prove, roster, diskFor };
  }

  it('does not bring the old disk back to a group that has replaced it', async () => {
    const { prove, diskFor } = setUp();
    prove.mockResolvedValue({ storageId: 'new' });
    // The groups `default` and `system` share the roster.
    await diskFor([old]);
    expect(await diskFor([replacement])).not.toBe(old);
  });

  it('replaces the old disk once gossip is up to date', async () => {
    const { node, prove, diskFor } = setUp();
    prove.mockResolvedValue({ storageId: 'new' });
    await diskFor([old, replacement]);
    node.tags.disk = 'new';
    expect(await diskFor([old, replacement])).toBe(replacement);
  });

  it.each([
    ['old', 'alive', 'answers'],
    ['old', 'alive', 'is silent'],
    ['old', 'suspect', 'is silent'],
    ['new', 'alive', 'is silent'],
    ['new', 'suspect', 'is silent'],
  ])('ignores an earlier proof if gossip says "%s" and "%s", and the node %s', async (disk, status, reaction) => {
    const { node, prove, diskFor } = setUp();
    expect(await diskFor([])).toBe(old);
    // Another leader replaces the disk. Then this one leads again.
    node.tags.disk = disk;
    node.status = status;
    if (reaction === 'answers') prove.mockResolvedValue({ storageId: 'new' });
    else prove.mockRejectedValue(new Error('no connection'));
    expect(await diskFor([replacement])).not.toBe(old);
  });

  it('ignores an earlier proof if a suspect node becomes alive during a refresh', async () => {
    const { node, roster, diskFor } = setUp();
    expect(await diskFor([])).toBe(old);
    node.status = 'suspect';
    const refreshed = roster.refresh([replacement]);
    node.status = 'alive';
    await refreshed;
    expect(roster.known([replacement]).get('wiped')?.member).not.toBe(old);
  });

  it('accepts the old disk again after a short start on an empty one', async () => {
    const { prove, diskFor } = setUp();
    // The volume was not mounted. Gossip never reports that start.
    prove.mockResolvedValueOnce({ storageId: 'new' });
    await diskFor([]);
    expect(await diskFor([])).toBe(old);
  });

  it('makes one handshake with a removed node, and another when it is added again', async () => {
    const { prove, diskFor } = setUp();
    await diskFor([], new Set(['wiped']));
    await diskFor([], new Set(['wiped']));
    expect(prove).toHaveBeenCalledTimes(1);
    await diskFor([]);
    expect(prove).toHaveBeenCalledTimes(2);
  });
});
