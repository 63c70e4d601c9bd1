import { memberId, nodeOf } from '@commitlog/raft';
import { expect, it } from 'vitest';
import { keptVoter, nextMembers } from '../../src/replicas/group-members.js';

const member = (name: string) => memberId(name[0]!, name);

it.each(['a1 b1 c1', 'a1 c1 b1', 'c1 b1 a1'])('never gives a node two of the votes of %s', (names) => {
  // `b` has lost its disk, and gets a new replica. `c` is drained to `d`, which is not ready yet.
  const replicas = ['a1', 'b2', 'd1'].map((id) => ({ id, node: id[0], state: 'wanted' })) as never;
  const configuration = { voters: names.split(' ').map(member), outgoing: [], learners: [member('b2')] };
  const next = nextMembers({ configuration, replicas, caughtUp: new Set(['a1', 'b2', 'c1'].map(member)) })!;
  expect(next.voters.map(nodeOf).sort()).toEqual(['a', 'b', 'c']);
  expect(next.voters).toContain(member('b2'));
  expect(next.learners).toEqual([member('d1')]);
});

it.each([
  ['keeps a voter on a drained node', 'draining', 3, 'bc', 'a'],
  ['keeps a voter on a node that is down', 'down', 3, 'bc', 'a'],
  ['keeps no voter on a node that is gone', 'gone', 3, 'bc', undefined],
  ['keeps no voter on a removed node', 'removed', 3, 'bc', undefined],
  ['keeps no voter that has a successor', 'draining', 5, 'bcd', undefined],
  ['keeps no surplus voter', 'up', 1, 'b', undefined],
] as const)('%s', (_name, state, count, wanted, expected) => {
  const replicas = `a${wanted}`
    .split('')
    .map((id) => ({ id, node: id, disk: id, state: id === 'a' ? 'leaving' : 'wanted' }));
  const entry = { log: { settings: { replicas: count } }, replicas } as never;
  expect(keptVoter(entry, ['a', 'b', 'c'].map(member), () => new Map([['a', state]]))?.node).toBe(expected);
});
