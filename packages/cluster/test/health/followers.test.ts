import type { MemberSync } from '@commitlog/raft';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { Followers, type FollowersComponents } from '../../src/health/followers.js';

/** Node a leads one group, in which b is in sync, and the learner d is not. */
function given(state: MemberSync['state'], isUp: (node: string) => boolean = () => true) {
  const sync = [
    { member: 'a@1', isVoter: true, state: 'in-sync' },
    { member: 'b@1', isVoter: true, state: 'in-sync' },
    { member: 'c@1', isVoter: true, state },
    { member: 'd@1', isVoter: false, state: 'out-of-sync' },
  ];
  const host = { awakeGroups: [{ id: 'g', self: 'a@1', term: 2, isLeader: true, sync }], unreachable: [] as string[] };
  const groups = vi.fn<() => unknown>(() => host.awakeGroups);
  const lines: string[] = [];
  const log = (_: object, line: string): number => lines.push(line);
  const clock = new SimulatedClock();
  const components = { groups, host, isUp, isRemoved: () => false, clock, logger: { warn: log, info: log } };
  return { followers: new Followers(components as unknown as FollowersComponents), sync, host, groups, lines, clock };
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

it('logs each lasting change once, and looks at sleeping groups only then', () => {
  const { followers, sync, host, groups, lines, clock } = given('in-sync');
  followers.start();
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
  expect(groups).toHaveBeenCalledTimes(3);
});
