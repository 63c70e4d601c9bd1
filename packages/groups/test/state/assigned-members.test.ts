import { describe, expect, it } from 'vitest';
import { emptyRoster } from '../../src/state/classic-members.js';
import { decodeRoster, encodeRoster } from '../../src/state/group-records.js';
import type { Topic } from '../../src/state/kafka-holdings.js';
import { KafkaMembers } from '../../src/state/kafka-members.js';
import {
  type Assigned,
  GroupRefusal,
  type JoinRequest,
  jsonBytesOf,
  type MemberHeartbeat,
} from '../../src/state/kafka-protocol.js';
import { heartbeatRequest, joinRequest } from '../kafka-requests.js';

/** A group and its clock. The id of a log is its partition's key. */
class Driver {
  readonly topics = new Map<string, Topic>([['orders', { id: 'o', partitions: 4 }]]);
  readonly #epochs = new Map<string, number>();
  stored = emptyRoster;
  nowMs = 0;
  clients = this.load();

  /** As a successor does. */
  load(): KafkaMembers {
    const topics = { topicOf: (name: string) => this.topics.get(name), partitionKeyOf: (log: string) => log };
    return new KafkaMembers(decodeRoster({ value: encodeRoster(this.stored) }), topics, this.nowMs);
  }

  /** Runs a round. @returns the last reply, or the code of a refusal */
  round(request: (clients: KafkaMembers) => void = () => {}): unknown {
    try {
      request(this.clients);
    } catch (error) {
      if (error instanceof GroupRefusal) return error.code;
      throw error;
    }
    this.clients.settle(this.nowMs);
    this.stored = this.clients.takeChange() ?? this.stored;
    const answer = this.clients.takeReplies().at(-1)?.answer;
    return answer instanceof GroupRefusal ? answer.code : answer;
  }

  epochOf(id: string): number {
    return this.#epochs.get(id) ?? 0;
  }

  /** @returns its partitions as `orders:0,1`, or the code of a refusal */
  beat(id: string, fields: Partial<MemberHeartbeat> = {}): string {
    const request = heartbeatRequest(id, { epoch: this.epochOf(id), ...fields });
    const answer = this.round((clients) => clients.memberHeartbeat(request, 1, this.nowMs)) as Assigned | string;
    if (typeof answer === 'string') return answer;
    this.#epochs.set(id, answer.epoch);
    return answer.partitions
      .map(({ topic, partitions }) => `${topic}:${partitions.toSorted((a, b) => a - b)}`)
      .join(' ');
  }

  /** @returns the logs whose offsets are stored, or the code of a refusal */
  commit(memberId: string, generation: number, ...logs: string[]): unknown {
    let accepted: readonly string[] = [];
    const refusal = this.round((clients) => {
      accepted = clients.acceptCommit({ memberId, generation }, this.nowMs, logs);
    });
    return refusal ?? accepted;
  }
}

const owning = (...partitions: number[]) => ({ owned: [{ topicId: 'o', partitions }] });

/** `a` must give the partitions 2 and 3 to `b`. */
function revoking(fields: Partial<MemberHeartbeat> = {}): Driver {
  const group = new Driver();
  expect([group.beat('a', fields), group.beat('b'), group.beat('a')]).toEqual(['orders:0,1,2,3', '', 'orders:0,1']);
  return group;
}

it('moves a partition only after its owner has released it, also with a new coordinator', () => {
  const group = revoking();
  group.clients = group.load();
  for (const fields of [{}, owning(0, 1, 2, 3)]) {
    expect([group.beat('a', fields), group.beat('b'), group.stored.phase]).toEqual(['orders:0,1', '', 'assigning']);
  }
  group.beat('a', owning(0, 1));
  expect([group.beat('b'), group.stored.phase]).toEqual(['orders:2,3', 'stable']);
  const { stored } = group;
  group.clients = group.load();
  expect([group.beat('a'), group.beat('b')]).toEqual(['orders:0,1', 'orders:2,3']);
  expect(group.stored).toBe(stored);
});

it('repeats a lost answer, and takes no release from a late copy of a join', () => {
  const group = revoking();
  const epoch = group.epochOf('a');
  for (const fields of [{ epoch: 1 }, { epoch: 0, ...owning() }]) {
    expect([group.beat('a', fields), group.beat('b')]).toEqual(['orders:0,1', '']);
  }
  expect(group.epochOf('a')).toBe(epoch);
  expect(group.beat('a', { epoch: epoch + 1 })).toBe('FENCED_MEMBER_EPOCH');
  expect(group.beat('c', { epoch })).toBe('UNKNOWN_MEMBER_ID');
});

it('takes a release from the heartbeat after a lost answer', () => {
  const group = revoking({ rebalanceTimeoutMs: 5000 });
  expect([group.beat('a', { epoch: 1, ...owning(0, 1) }), group.clients.dueMs]).toEqual(['orders:0,1', 45_000]);
  group.clients = group.load();
  expect([group.beat('b'), group.beat('a', { epoch: 1 })]).toEqual(['orders:2,3', 'orders:0,1']);
});

it('stores a commit of the previous epoch only for partitions that the member has kept', () => {
  const group = revoking();
  const epoch = group.epochOf('a');
  expect(group.commit('a', 1, 'o/3')).toEqual(['o/3']);
  group.beat('a', owning(0, 1));
  expect(group.commit('a', epoch, 'o/0', 'o/3')).toEqual(['o/0']);
  expect([group.commit('a', epoch, 'o/0', 'other/0'), group.commit('a', 1, 'o/0')]).toEqual([
    'STALE_MEMBER_EPOCH',
    'STALE_MEMBER_EPOCH',
  ]);
  expect(group.round((clients) => clients.requireReader({ memberId: 'a', generation: 1 }))).toBe('STALE_MEMBER_EPOCH');
  expect(group.commit('', -1, 'o/0')).toBe('UNKNOWN_MEMBER_ID');
});

it('ignores a commit of the previous epoch for partitions that the member got after it', () => {
  const group = revoking();
  group.beat('a', owning(0, 1));
  expect(group.beat('b')).toBe('orders:2,3');
  group.beat('b', { epoch: -1 });
  const epoch = group.epochOf('a');
  expect(group.beat('a')).toBe('orders:0,1,2,3');
  expect(group.commit('a', epoch, 'o/0', 'o/3')).toEqual(['o/0']);
  expect(group.commit('a', group.epochOf('a'), 'o/0', 'o/3')).toEqual(['o/0', 'o/3']);
  // A successor does not know which partitions are new.
  group.clients = group.load();
  expect(group.commit('a', epoch, 'o/0', 'o/3')).toBe('STALE_MEMBER_EPOCH');
});

it('ignores a commit of the present epoch for the partitions of other members', () => {
  const group = revoking();
  const logs = ['o/0', 'o/2', 'o/3', 'other/0'];
  expect(group.commit('a', group.epochOf('a'), ...logs)).toEqual(logs);
  group.beat('a', owning());
  expect(group.beat('b')).toBe('orders:2,3');
  expect(group.commit('a', group.epochOf('a'), ...logs)).toEqual(['o/0', 'other/0']);
  expect(group.commit('b', group.epochOf('b'), 'o/2', 'o/3')).toEqual(['o/2', 'o/3']);
});

it('refuses the partitions of other members in requireCommitter', () => {
  const group = revoking();
  group.beat('a', owning(0, 1));
  group.beat('b');
  const claim = { memberId: 'a', generation: group.epochOf('a') };
  const commit = (...logs: string[]): void => group.clients.requireCommitter(claim, 0, logs);
  expect(() => commit('o/0')).not.toThrow();
  expect(() => commit('o/0', 'o/3')).toThrow(expect.objectContaining({ code: 'UNKNOWN_MEMBER_ID', logs: ['o/3'] }));
});

it('keeps the last offsets of a member that has left, also with a new coordinator', () => {
  const group = revoking();
  group.beat('a', owning(0, 1));
  expect(group.beat('b')).toBe('orders:2,3');
  group.beat('b', { epoch: -1 });
  const { epoch, previousEpoch } = group.stored.members[0]!;
  expect(group.commit('a', previousEpoch!, 'o/0', 'o/3')).toEqual(['o/0']);
  expect(group.commit('a', epoch!, 'o/0', 'o/3')).toEqual(['o/0']);
  group.clients = group.load();
  expect(group.commit('a', epoch!, 'o/0', 'o/3')).toEqual(['o/0']);
});

it.each([
  ['is silent', 45_000, 300_000],
  ['keeps revoked partitions', 5000, 5000],
])('removes a member that %s, and refuses its commits', (_, endMs, rebalanceTimeoutMs) => {
  const group = revoking({ rebalanceTimeoutMs });
  group.nowMs = endMs - 1;
  expect([group.beat('b'), group.clients.dueMs]).toEqual(['', endMs]);
  group.nowMs = endMs;
  expect(group.beat('b')).toBe('orders:0,1,2,3');
  expect(group.commit('a', group.epochOf('a'), 'o/0')).toBe('UNKNOWN_MEMBER_ID');
});

it('keeps the partitions of a static member for its next process', () => {
  const pod = { instanceId: 'pod' };
  const group = revoking(pod);
  expect(group.beat('c', pod)).toBe('UNRELEASED_INSTANCE_ID');
  group.beat('a', { ...pod, epoch: -2 });
  expect([group.beat('b'), group.beat('c', pod)]).toEqual(['orders:2,3', 'orders:0,1']);
  expect(group.beat('a', { ...pod, epoch: 1 })).toBe('FENCED_INSTANCE_ID');
  group.round((clients) => clients.leave({ memberId: '', ...pod }, 0));
  expect(group.beat('b')).toBe('orders:0,1,2,3');
});

it('follows topics that are created, deleted and created again', () => {
  const group = new Driver();
  expect(group.beat('a', { topics: ['later'] })).toBe('');
  group.topics.set('later', { id: 'first', partitions: 2 });
  expect(group.beat('a')).toBe('later:0,1');
  group.topics.set('later', { id: 'second', partitions: 1 });
  expect([group.beat('a'), group.beat('a', { owned: [] })]).toEqual(['', 'later:0']);
});

it.each([
  ['before', () => {}],
  ['after', (group: Driver) => group.beat('a', { topics: [] })],
])('needs no release of a topic that is deleted %s its revocation', (_, prepare) => {
  const group = new Driver();
  group.beat('a', { rebalanceTimeoutMs: 5000 });
  prepare(group);
  group.topics.delete('orders');
  expect([group.beat('a'), group.stored.members[0]!.holdings]).toEqual(['', []]);
  expect([group.stored.phase, group.clients.dueMs]).toEqual(['stable', 45_000]);
});

it.each([
  [{ topics: [], ...owning(0) }, 'orders:1,2,3'],
  [{ topics: [] }, ''],
  [owning(0, 1), 'orders:2,3'],
  [owning(0, 1, 2), 'orders:3'],
])('releases in the revoking step what a member does not report: %j', (fields, expected) => {
  const group = new Driver();
  group.beat('a');
  group.beat('b');
  group.beat('a', fields);
  expect(group.beat('b')).toBe(expected);
});

it('counts the partitions of topics that are new to the group as growth', () => {
  const group = new Driver();
  const growthBy = (id: string, fields: Partial<MemberHeartbeat>) =>
    group.clients.growthBy(heartbeatRequest(id, { epoch: group.epochOf(id), ...fields }));
  const topics = ['large', 'later'];
  group.topics.set('large', { id: 'l', partitions: 1024 });
  const first = growthBy('a', { topics });
  group.beat('a', { topics });
  const bytes = jsonBytesOf(group.stored.members[0]!.holdings);
  expect(first).toBeGreaterThan(bytes);
  expect(first).toBeLessThan(2 * bytes);
  expect(growthBy('b', { topics })).toBeLessThan(300);
  group.clients = group.load();
  expect(growthBy('a', {})).toBe(0);
  group.topics.set('later', { id: 'm', partitions: 1024 });
  expect(growthBy('a', {})).toBeGreaterThan(bytes);
});

it('uses the matches of the present pattern only', () => {
  const group = new Driver();
  const matches = { pattern: 'o.*', topics: ['orders'] };
  expect(group.beat('a', { topics: [], pattern: 'x', matches })).toBe('');
  expect([group.beat('a', { pattern: 'o.*', matches }), group.beat('a')]).toEqual(['orders:0,1,2,3', 'orders:0,1,2,3']);
  expect(group.beat('a', { pattern: '', matches })).toBe('');
});

it.each([
  ['range', ['orders:0,1 users:0,1', 'orders:2 users:2', 'orders:3 users:3']],
  ['uniform', [3, 3, 2]],
] as const)('shares two topics among three members with the assignor %s', (assignor, expected) => {
  const group = new Driver();
  group.topics.set('users', { id: 'u', partitions: 4 });
  const ids = ['a', 'b', 'c'];
  const fields = { assignor, topics: ['orders', 'users'] };
  group.round((clients) => {
    for (const id of ids) clients.memberHeartbeat(heartbeatRequest(id, fields), 1, 0);
  });
  const shares = ids.map((id) => group.beat(id, fields));
  expect(assignor === 'range' ? shares : shares.map((text) => text.match(/\d/g)!.length)).toEqual(expected);
  expect(group.stored).toMatchObject({ assignor, phase: 'stable' });
});

it('refuses subscriptions and assignments that would not fit into the stored value', () => {
  const group = new Driver();
  const topics = Array.from({ length: 3000 }, (_, at) => `${at}`.padEnd(240, 'x'));
  for (const name of topics) group.topics.set(name, { id: name.slice(0, 32), partitions: 1 });
  expect([group.beat('a', { topics }), group.stored]).toEqual(['GROUP_MAX_SIZE_REACHED', emptyRoster]);
  expect(group.beat('a', { topics: topics.slice(0, 1500) })).toBe('GROUP_MAX_SIZE_REACHED');
  expect(group.stored.members[0]!.holdings).toEqual([]);
});

describe('with a classic member', () => {
  const claimOf = (generation: number) => ({ memberId: 'old', generation, shares: new Map() });

  function classicGroup(profile = {}): Driver {
    const group = new Driver();
    group.round((clients) => clients.join(joinRequest('old', { topics: ['orders'], ...profile }), 1, 0));
    group.nowMs = 250;
    group.round();
    group.round((clients) => clients.sync(claimOf(1), 1, 0));
    return group;
  }

  /** Joins and syncs. */
  function rejoin(group: Driver, ...partitions: number[]) {
    const join = { ...joinRequest('old', { topics: ['orders'] }, true), owned: [{ topic: 'orders', partitions }] };
    const { generation } = group.round((clients) => clients.join(join, 1, 0)) as { generation: number };
    const synced = group.round((clients) => clients.sync(claimOf(generation), 1, 0)) as Assigned;
    return { generation, partitions: synced.partitions.flatMap((each) => each.partitions) };
  }

  it('changes the protocol, and back, without a second owner or a lost commit', () => {
    const group = classicGroup();
    const heartbeat = (generation: number) => group.round((clients) => clients.heartbeat(claimOf(generation), 0));
    expect([group.beat('new'), heartbeat(1), group.commit('old', 1)]).toEqual(['', 'REBALANCE_IN_PROGRESS', []]);
    expect([rejoin(group, 0, 1, 2, 3).partitions, group.beat('new')]).toEqual([[0, 1], '']);
    const { generation } = rejoin(group, 0, 1);
    expect([group.beat('new'), heartbeat(generation)]).toEqual(['orders:2,3', undefined]);
    expect(group.commit('old', 1)).toBe('ILLEGAL_GENERATION');

    group.beat('new', { epoch: -1 });
    group.clients = group.load();
    expect(group.stored.assignor).toBeUndefined();
    expect([heartbeat(generation), group.commit('old', generation)]).toEqual(['REBALANCE_IN_PROGRESS', []]);
    expect(group.round((clients) => clients.join(joinRequest('old', {}, true), 1, 0))).toMatchObject({ leader: 'old' });
    expect(group.commit('old', generation)).toBe('ILLEGAL_GENERATION');
  });

  it('stores its commits while its partitions are unknown', () => {
    const group = classicGroup();
    group.beat('new');
    expect([group.commit('old', 1, 'o/0'), group.commit('new', group.epochOf('new'), 'o/0')]).toEqual([['o/0'], []]);
  });

  /** `old` and the static member `gone` have these partitions of `orders`. */
  function sharedGroup(shares: Record<'old' | 'gone', number[]>): Driver {
    const group = new Driver();
    group.round((clients) => {
      const profile = { topics: ['orders'], sessionTimeoutMs: 1_800_000 };
      clients.join(joinRequest('old', profile), 1, 0);
      clients.join(joinRequest('gone', { ...profile, instanceId: 'pod' }), 2, 0);
    });
    group.nowMs = 250;
    group.round();
    const given = Object.entries(shares).map(
      ([id, partitions]) => [id, { assignment: '', partitions: [{ topic: 'orders', partitions }] }] as const,
    );
    group.round((clients) => clients.sync({ ...claimOf(1), shares: new Map(given) }, 1, 0));
    return group;
  }

  it('does not wait for an absent one if the shares show all owners', () => {
    const group = sharedGroup({ old: [0, 1, 2], gone: [3] });
    expect(group.beat('new')).toBe('');
    group.clients = group.load();
    const { generation, partitions } = rejoin(group);
    expect([partitions, group.beat('new')]).toEqual([[0, 1], 'orders:2']);
    expect(group.commit('old', generation, 'o/0', 'o/3')).toEqual(['o/0']);
  });

  it.each([
    ['a partition is in no share', [1]],
    ['it must give one up', [1, 2, 3]],
  ])('removes an absent one after its rebalance timeout if %s', (_, gone) => {
    const group = sharedGroup({ old: [0], gone });
    expect([group.beat('new'), rejoin(group, 0).partitions, group.beat('new')]).toEqual(['', [0], '']);
    group.nowMs = 30_249;
    group.round((clients) => clients.heartbeat(claimOf(group.stored.members[0]!.epoch!), group.nowMs));
    expect(group.beat('new')).toBe('');
    group.nowMs = 30_250;
    expect([group.beat('new'), group.clients.size]).toEqual([expect.stringMatching(/^orders:\d,\d$/), 2]);
  });

  it('answers a sync with the protocol that the members had elected', () => {
    const group = sharedGroup({ old: [0, 1], gone: [2, 3] });
    group.beat('new');
    expect(group.round((clients) => clients.sync({ ...claimOf(1), protocol: 'sticky' }, 1, 0))).toMatchObject({
      protocol: 'sticky',
      partitions: [{ partitions: [0, 1] }],
    });
  });

  it('does not tell it whether a topic exists that it only claims', () => {
    const group = sharedGroup({ old: [], gone: [] });
    group.topics.set('secret', { id: 's', partitions: 1 });
    group.beat('new');
    const join = { ...joinRequest('old', {}, true), owned: [{ topic: 'secret', partitions: [0] }] };
    const { generation } = group.round((clients) => clients.join(join, 1, 0)) as { generation: number };
    expect(group.round((clients) => clients.sync(claimOf(generation), 1, 0))).toMatchObject({ partitions: [] });
  });

  it('counts a new one only after it has confirmed its id', () => {
    const group = revoking();
    const join = (id: string, isKnown: boolean) => {
      const request: JoinRequest = { ...joinRequest(id, { topics: ['orders'] }, isKnown), confirmsId: true };
      return group.round((clients) => clients.join(request, 1, group.nowMs));
    };
    for (const id of ['lost', 'old']) expect([join(id, false), group.clients.size]).toEqual(['MEMBER_ID_REQUIRED', 2]);
    expect([join('old', true), group.clients.size]).toMatchObject([{ memberId: 'old' }, 3]);
    group.nowMs = 30_000;
    group.round();
    expect(join('lost', true)).toBe('UNKNOWN_MEMBER_ID');
  });

  it('gives the place of a static one to its next process, which has the new protocol', () => {
    const group = classicGroup({ instanceId: 'pod' });
    expect([group.beat('new', { instanceId: 'pod' }), group.clients.size]).toEqual(['orders:0,1,2,3', 1]);
  });

  it.each([{ protocolType: 'connect' }, { protocols: [{ name: 'stream', metadata: '' }] }])(
    'does not mix the new protocol with %j',
    (profile) => {
      const classic = classicGroup(profile);
      expect([classic.beat('new'), classic.clients.roster.phase]).toEqual(['INCONSISTENT_GROUP_PROTOCOL', 'stable']);
      const join = joinRequest('old', profile);
      expect(revoking().round((clients) => clients.join(join, 1, 0))).toBe('INCONSISTENT_GROUP_PROTOCOL');
    },
  );
});
