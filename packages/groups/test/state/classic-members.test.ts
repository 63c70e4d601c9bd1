import { describe, expect, it } from 'vitest';
import { ClassicMembers, emptyRoster } from '../../src/state/classic-members.js';
import { decodeRoster, encodeRoster } from '../../src/state/group-records.js';
import type { Topics } from '../../src/state/kafka-holdings.js';
import { GroupRefusal, kafkaLimits, type Profile } from '../../src/state/kafka-protocol.js';
import { joinRequest } from '../kafka-requests.js';

/** A machine whose members have their names as ids. Each step is one round. */
class TestMembers {
  /** Of each topic. The leader assigns one partition of `orders` to each member. */
  partitions = 2;
  readonly topics: Topics = { topicOf: (id) => ({ id, partitions: this.partitions }), partitionKeyOf: (log) => log };
  machine = new ClassicMembers(emptyRoster, this.topics, 0);
  nowMs = 0;
  /** The last answer of each member: its fields, or the code of the error. */
  readonly answers: Record<string, unknown> = {};
  readonly #senders: string[] = [];

  static stable(members: Record<string, Partial<Profile>>): TestMembers {
    const group = new TestMembers();
    const ids = Object.keys(members);
    for (const id of ids) group.join(id, members[id]);
    group.pass(250);
    for (const id of ids) group.sync(id, ids);
    return group;
  }

  get ids(): string[] {
    return this.machine.roster.members.map(({ id }) => id);
  }

  join(id: string, profile: Partial<Profile> = {}): unknown {
    const request = joinRequest(id, profile, this.ids.includes(id));
    return this.step(id, (ticket) => this.machine.join(request, ticket, this.nowMs));
  }

  sync(id: string, to: string[] = [], assignment?: string): unknown {
    const shares = new Map(
      to.map((each, at) => [
        each,
        { assignment: assignment ?? `for ${each}`, partitions: [{ topic: 'orders', partitions: [at] }] },
      ]),
    );
    return this.step(id, (ticket) => this.machine.sync({ ...this.#claim(id), shares }, ticket, this.nowMs));
  }

  heartbeat(id: string): unknown {
    return this.step(id, () => this.machine.heartbeat(this.#claim(id), this.nowMs));
  }

  commit(id: string, claim = {}): unknown {
    return this.step(id, () => this.machine.requireCommitter({ ...this.#claim(id), ...claim }, this.nowMs));
  }

  step(id: string, send: (ticket: number) => void): unknown {
    this.answers[id] = undefined;
    try {
      send(this.#senders.push(id) - 1);
    } catch (error) {
      this.answers[id] = (error as GroupRefusal).code;
    }
    this.pass(0);
    return this.answers[id];
  }

  pass(ms: number): void {
    this.nowMs += ms;
    this.machine.settle(this.nowMs);
    for (const { ticket, answer } of this.machine.takeReplies()) {
      this.answers[this.#senders[ticket]!] = answer instanceof GroupRefusal ? answer.code : answer;
    }
  }

  #claim(memberId: string) {
    return { memberId, generation: this.machine.roster.generation };
  }
}

const protocols = (...names: string[]) => ({ protocols: names.map((name) => ({ name, metadata: '' })) });

describe('a rebalance', () => {
  it('gathers the first members, and tells only the leader about them', () => {
    const group = new TestMembers();
    expect([group.join('a'), group.join('b'), group.machine.dueMs]).toEqual([undefined, undefined, 250]);
    group.pass(250);
    expect(group.answers).toMatchObject({
      a: { generation: 1, leader: 'a', members: [{ id: 'a' }, { id: 'b' }] },
      b: { generation: 1, leader: 'a', members: [] },
    });
    expect(group.sync('b', ['b'], 'not from the leader')).toBeUndefined();
    group.sync('a', ['a', 'b']);
    expect(group.answers).toMatchObject({ a: { assignment: 'for a' }, b: { assignment: 'for b' } });
  });

  it('begins when the leader joins again, or another member with other metadata', () => {
    const group = TestMembers.stable({ a: {}, b: {} });
    expect(group.join('b')).toMatchObject({ generation: 1 });
    expect(group.join('b', { protocols: [{ name: 'range', metadata: 'revoked' }] })).toBeUndefined();
    expect(group.heartbeat('a')).toBe('REBALANCE_IN_PROGRESS');
    expect(group.join('a')).toMatchObject({ generation: 2 });
    group.sync('a');
    group.join('a');
    expect(group.heartbeat('b')).toBe('REBALANCE_IN_PROGRESS');
  });

  it('ends waiting syncs when a member joins', () => {
    const group = TestMembers.stable({ a: {} });
    group.join('b');
    group.join('a');
    group.sync('b');
    group.join('c');
    expect(group.answers.b).toBe('REBALANCE_IN_PROGRESS');
  });

  it('removes a member that sends heartbeats but no join, and keeps one that waits', () => {
    const group = TestMembers.stable({ a: {} });
    group.join('b');
    for (let count = 0; count < 6; count += 1) {
      expect(group.heartbeat('a')).toBe('REBALANCE_IN_PROGRESS');
      group.pass(5000);
    }
    expect(group.answers.b).toMatchObject({ generation: 2, leader: 'b', members: [{ id: 'b' }] });
  });

  it('chooses the common protocol that most members prefer', () => {
    const group = TestMembers.stable({ a: protocols('x', 'y'), b: protocols('z', 'y', 'x'), c: protocols('y', 'x') });
    expect(group.machine.roster.protocol).toBe('y');
    expect(group.join('d', protocols('z'))).toBe('INCONSISTENT_GROUP_PROTOCOL');
    expect(group.join('d', { ...protocols('y'), protocolType: 'connect' })).toBe('INCONSISTENT_GROUP_PROTOCOL');
  });
});

describe('a member', () => {
  it('counts only after it has confirmed its id', () => {
    const group = new TestMembers();
    const join = (id: string, isKnown: boolean) =>
      group.step(id, (ticket) =>
        group.machine.join({ ...joinRequest(id, {}, isKnown), confirmsId: true }, ticket, group.nowMs),
      );
    expect([join('a', false), join('b', false), group.ids]).toEqual(['MEMBER_ID_REQUIRED', 'MEMBER_ID_REQUIRED', []]);
    expect([join('a', true), group.ids]).toEqual([undefined, ['a']]);
    group.pass(30_000);
    expect(join('b', true)).toBe('UNKNOWN_MEMBER_ID');
  });

  it('expires after its session, which a successor grants again', () => {
    const group = TestMembers.stable({ a: {} });
    group.pass(9999);
    group.machine = new ClassicMembers(group.machine.takeChange()!, group.topics, group.nowMs);
    group.pass(9999);
    expect([group.machine.roster.phase, group.machine.dueMs]).toEqual(['stable', group.nowMs + 1]);
    group.pass(1);
    expect(group.machine.takeChange()).toMatchObject({ phase: 'empty', generation: 2, members: [] });
  });

  it('commits only in its generation, and not before the assignment', () => {
    const group = TestMembers.stable({ a: {} });
    expect(group.commit('', { generation: -1 })).toBe('UNKNOWN_MEMBER_ID');
    group.join('b');
    expect(group.commit('a')).toBeUndefined();
    group.join('a');
    expect([group.commit('a'), group.commit('a', { generation: 1 })]).toEqual([
      'REBALANCE_IN_PROGRESS',
      'ILLEGAL_GENERATION',
    ]);
    for (const memberId of ['a', 'b']) group.step(memberId, () => group.machine.leave({ memberId }, group.nowMs));
    expect(group.commit('', { generation: -1 })).toBeUndefined();
  });
});

describe('a static member', () => {
  const one = { instanceId: 'one', topics: ['orders'] };

  it('keeps its share through a restart, which fences its former process', () => {
    const group = TestMembers.stable({ a: one, b: {} });
    expect(group.join('a2', one)).toMatchObject({ generation: 1, leader: 'a', members: [] });
    expect(group.sync('a2')).toMatchObject({ assignment: 'for a' });
    expect([group.commit('a', one), group.heartbeat('b')]).toEqual(['FENCED_INSTANCE_ID', undefined]);
  });

  it('causes one rebalance if its topic grows after its restart as the leader', () => {
    const group = TestMembers.stable({ a: one, b: {} });
    group.join('a2', one);
    group.machine = new ClassicMembers(group.machine.takeChange()!, group.topics, group.nowMs);
    expect(group.heartbeat('b')).toBeUndefined();
    group.partitions = 3;
    group.pass(1000);
    expect(group.heartbeat('b')).toBe('REBALANCE_IN_PROGRESS');
    group.join('a2', one);
    group.join('b');
    // The new leader may leave a partition out.
    group.sync(group.machine.roster.leader, group.ids);
    group.pass(1000);
    expect(group.machine.roster).toMatchObject({ phase: 'stable', generation: 2 });
  });

  it.each([
    ['an earlier release', { isLeaderWatching: undefined }, 'joining'],
    ['this release', {}, 'stable'],
  ])('may have restarted as the leader only if the roster does not tell: %s', (_, fields, phase) => {
    const group = TestMembers.stable({ a: one, b: {} });
    const value = encodeRoster({ ...group.machine.roster, ...fields });
    group.machine = new ClassicMembers(decodeRoster({ value }), group.topics, group.nowMs);
    group.pass(1000);
    expect(group.machine.roster.phase).toBe('stable');
    group.partitions = 3;
    group.pass(1000);
    expect(group.machine.roster.phase).toBe(phase);
  });

  it('can still ask for a rebalance after its restart as the leader', () => {
    const group = TestMembers.stable({ a: one, b: {} });
    group.join('a2', one);
    group.join('a2', one);
    expect(group.heartbeat('b')).toBe('REBALANCE_IN_PROGRESS');
  });

  it('begins a rebalance if it returns while a partition has no owner', () => {
    const group = TestMembers.stable({ a: {}, b: one });
    group.partitions = 3;
    group.join('b2', one);
    expect(group.heartbeat('a')).toBe('REBALANCE_IN_PROGRESS');
  });

  it('begins a rebalance if it returns with other topics', () => {
    const group = TestMembers.stable({ a: one, b: {} });
    group.join('a2', { ...one, topics: ['more'] });
    expect(group.heartbeat('b')).toBe('REBALANCE_IN_PROGRESS');
  });

  it('outlasts a rebalance, until an administrator removes it', () => {
    const group = TestMembers.stable({ a: { ...one, sessionTimeoutMs: 60_000 } });
    group.join('b');
    group.pass(30_000);
    expect(group.answers.b).toMatchObject({ leader: 'b', members: [{ id: 'a' }, { id: 'b' }] });
    group.step('tool', () => group.machine.leave({ memberId: '', ...one }, group.nowMs));
    expect(group.ids).toEqual(['b']);
  });
});

describe('the limits', () => {
  it.each([999, 1_800_001])('refuse a session of %i ms', (sessionTimeoutMs) => {
    expect(new TestMembers().join('a', { sessionTimeoutMs })).toBe('INVALID_SESSION_TIMEOUT');
  });

  it('count the ids that were not confirmed', () => {
    const { machine } = new TestMembers();
    const join = (at: number) => () => machine.join({ ...joinRequest(`m${at}`), confirmsId: true }, at, 0);
    for (let at = 0; at < kafkaLimits.members; at += 1) expect(join(at)).toThrow('join again');
    expect(join(-1)).toThrow('at most 1000 members');
  });

  it('refuse large subscriptions and assignments, and leave the group as it is', () => {
    const half = { protocols: [{ name: 'range', metadata: 'x'.repeat(kafkaLimits.profilesBytes / 2) }] };
    const group = new TestMembers();
    group.join('a', half);
    expect(group.join('b', half)).toBe('GROUP_MAX_SIZE_REACHED');
    group.pass(250);
    expect(group.sync('a', ['a'], 'x'.repeat(kafkaLimits.sharesBytes))).toBe('UNKNOWN_SERVER_ERROR');
    expect(group.sync('a', ['a'])).toMatchObject({ assignment: 'for a' });
  });
});
