import type { MemberSync } from '@commitlog/raft';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { Alarms } from '../../src/alarms.js';
import { Followers, type FollowersComponents } from '../../src/health/followers.js';

/** Node a leads one group, in which b is in sync, and the learner d is not. */
function given(state: MemberSync['state'], isRunning: (node: string) => boolean = () => true) {
  const sync = [
    { member: 'a@1', isVoter: true, state: 'in-sync' },
    { member: 'b@1', isVoter: true, state: 'in-sync' },
    { member: 'c@1', isVoter: true, state },
    { member: 'd@1', isVoter: false, state: 'out-of-sync' },
  ];
  const host = { awakeGroups: [{ id: 'g', self: 'a@1', term: 2, isLeader: true, sync }], unreachable: [] as string[] };
  const groups = vi.fn<() => unknown>(() => host.awakeGroups);
  const components = { groups, host, liveness: { isRunning }, isRemoved: () => false };
  return { followers: new Followers(components as unknown as FollowersComponents), sync, host, groups };
}

it('reports a voter that is not in sync, and those that the group then needs', () => {
  const { followers } = given('out-of-sync');
  expect(followers.report()).toEqual([
    { group: 'g', term: 2, inSync: ['a', 'b'], outOfSync: ['c'], needed: ['a', 'b'] },
  ]);
  expect(followers.alarms()).toMatchObject([{ kind: 'out-of-sync' }]);
  expect(Object.fromEntries(followers.outOfSync())).toEqual({ b: 0, c: 1 });
});

it('reports nothing while it cannot judge a voter', () => {
  const { followers } = given('unknown');
  expect([followers.report(), followers.alarms()]).toEqual([[], []]);
});

it.each(['in-sync', 'unknown', 'out-of-sync'] as const)('leaves out a node that is down and was %s', (state) => {
  const { followers, host } = given(state, (node) => node !== 'c');
  host.unreachable = ['c'];
  expect(followers.report()).toMatchObject([{ inSync: ['a', 'b'], outOfSync: [] }]);
  expect(followers.alarms()).toEqual([]);
});

it('looks at sleeping groups for the log only while a reachable voter is behind', () => {
  const { followers, sync, host, groups } = given('in-sync');
  expect(followers.alarms('log')).toEqual([]);
  [host.unreachable, sync[2]!.state] = [['c'], 'out-of-sync'];
  expect(followers.alarms('log')).toMatchObject([{ kind: 'no-link' }]);
  expect(groups).not.toHaveBeenCalled();
});

it('logs each lasting change once, as a warning', () => {
  const { followers, sync, host } = given('in-sync');
  const lines: string[] = [];
  const log = (_: object, line: string): void => void lines.push(line);
  const clock = new SimulatedClock();
  const alarms = new Alarms({ clock, logger: { warn: log, info: log, debug() {}, error() {} } });
  alarms.watch(followers);
  alarms.start();
  host.unreachable = ['b'];
  clock.advance(5000);
  host.unreachable = [];
  clock.advance(60_000);
  sync[2]!.state = 'out-of-sync';
  clock.advance(60_000);
  host.unreachable = ['c'];
  clock.advance(60_000);
  [host.unreachable, sync[2]!.state] = [[], 'in-sync'];
  clock.advance(60_000);
  const expected = ['c is not in sync', 'no working connection with c', 'works again'];
  expect(lines).toEqual(expected.map((part) => expect.stringContaining(part)));
});
