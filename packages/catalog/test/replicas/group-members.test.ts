import { memberId, nodeOf } from '@commitlog/raft';
import { expect, it } from 'vitest';
import { nextMembers } from '../../src/replicas/group-members.js';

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
