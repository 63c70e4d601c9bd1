import { SeededRandom } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import type { NodeState } from '../../src/placement/placement.js';
import { leaveToNodesWithSpace } from '../../src/replicas/full-leader.js';

it.each<[NodeState, number]>([
  ['up', 1],
  ['full', 0],
  ['down', 0],
])('with a third voter that is %s, a full leader begins %i transfers', (state, count) => {
  const transfers: string[] = [];
  const voters = ['a@1', 'b@2', 'c@3'];
  const members = voters.map((member) => ({ member, isCaughtUp: true }));
  const status = { members, configuration: { configuration: { voters } } };
  const member = { isLeader: true, self: 'a@1', status, transfer: (to: string) => transfers.push(to) };
  const nodes = new Map(Object.entries<NodeState>({ a: 'up', b: 'up', c: state }));
  leaveToNodesWithSpace([{ member } as never], { nodes, random: new SeededRandom('full') });
  expect(transfers).toHaveLength(count);
  expect(transfers).not.toContain('a@1');
});
