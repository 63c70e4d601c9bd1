import { memberId } from '@commitlog/raft';
import { expect, it } from 'vitest';
import { Fleet } from '../../sim/fleet.js';

/** The invariants that are violated when a voter of a group with a leader is deleted. */
function violationsOfDeletion({ isServed }: { readonly isServed: boolean }): readonly string[] {
  const violations: string[] = [];
  const world = { random: { fork: () => {} }, violated: (invariant: string) => violations.push(invariant) };
  const fleet = new Fleet({ world } as never);
  const voters = ['a', 'b', 'c'].map((node) => memberId(node, node.repeat(32)));
  const configuration = { configuration: { voters, outgoing: [] } };
  const member = { id: 'group', isLeader: true, status: { term: 1, configuration } };
  const replicas = { groups: () => (isServed ? [[{}, { member }]] : []) };
  fleet.nodes.push({ service: { host: { groups: new Map([['group', member]]) }, logs: { replicas } } } as never);
  fleet.quorums.opened('group', voters[1]!);
  fleet.quorums.deleted(voters[1]!);
  return violations;
}

it('reports the deletion of a voter whose group serves a log', () => {
  expect(violationsOfDeletion({ isServed: true })).toEqual(['voters keep their data']);
});

it('allows the deletion of a founder of a move that is given up', () => {
  expect(violationsOfDeletion({ isServed: false })).toEqual([]);
});
