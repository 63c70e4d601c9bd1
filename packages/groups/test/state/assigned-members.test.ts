import { describe, expect, it } from 'vitest';
import { emptyRoster } from '../../src/state/classic-members.js';
import { decodeRoster, encodeRoster } from '../../src/state/group-records.js';
import type { Topic } from '../../src/state/kafka-holdings.js';
import { KafkaMembers } from '../../src/state/kafka-members.js';
import { type Assigned, GroupRefusal, type MemberHeartbeat } from '../../src/state/kafka-protocol.js';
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
    return answer.partitions.map(({ topic, partitions }) => `${topic}:${partitions.toSorted()}`).join(' ');
  }

  commit(memberId: string, generation: number, ...logs: string[]): unknown {
    return this.round((clients) => clients.requireCommitter({ memberId, generation }, this.nowMs, logs));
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

it('repeats a lost answer, and takes no release from a request that has not seen it', () => {
  const group = revoking();
  const epoch = group.epochOf('a');
  for (const old of [1, 0]) {
    expect([group.beat('a', { epoch: old, ...owning() }), group.beat('b')]).toEqual(['orders:0,1', '']);
  }
  expect(group.epochOf('a')).toBe(epoch);
  expect(group.beat('a', { epoch: epoch + 1 })).toBe('FENCED_MEMBER_EPOCH');
  expect(group.beat('c', { epoch })).toBe('UNKNOWN_MEMBER_ID');
});

it('accepts a commit of the previous epoch only for partitions that the member has kept', () => {
  const group = revoking();
  const epoch = group.epochOf('a');
  expect(group.commit('a', 1, 'o/3')).toBeUndefined();
  group.beat('a', owning(0, 1));
  expect(group.commit('a', epoch, 'o/0')).toBeUndefined();
  expect([group.commit('a', epoch, 'o/0', 'o/3'), group.commit('a', 1, 'o/0')]).toEqual([
    'STALE_MEMBER_EPOCH',
    'STALE_MEMBER_EPOCH',
  ]);
  expect(group.round((clients) => clients.requireReader({ memberId: 'a', generation: 1 }))).toBe('STALE_MEMBER_EPOCH');
  expect(group.commit('', -1, 'o/0')).toBe('UNKNOWN_MEMBER_ID');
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
    expect([group.beat('new'), heartbeat(1), group.commit('old', 1)]).toEqual(['', 'REBALANCE_IN_PROGRESS', undefined]);
    expect([rejoin(group, 0, 1, 2, 3).partitions, group.beat('new')]).toEqual([[0, 1], '']);
    const { generation } = rejoin(group, 0, 1);
    expect([group.beat('new'), heartbeat(generation)]).toEqual(['orders:2,3', undefined]);
    expect(group.commit('old', 1)).toBe('ILLEGAL_GENERATION');

    group.beat('new', { epoch: -1 });
    group.clients = group.load();
    expect(group.stored.assignor).toBeUndefined();
    expect([heartbeat(generation), group.commit('old', generation)]).toEqual(['REBALANCE_IN_PROGRESS', undefined]);
    expect(group.round((clients) => clients.join(joinRequest('old', {}, true), 1, 0))).toMatchObject({ leader: 'old' });
    expect(group.commit('old', generation)).toBe('ILLEGAL_GENERATION');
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
