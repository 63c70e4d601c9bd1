import { memberId } from '@commitlog/raft';
import { expect, it } from 'vitest';
import { isOn, Quorums } from '../../sim/quorums.js';

it('does not let a second voter die if a founder is on a node that died before it took part', () => {
  const voters = ['a', 'b', 'c'].map((node) => memberId(node, node.repeat(32)));
  const configuration = { index: 1, configuration: { voters, outgoing: [] } };
  const leader = { isLeader: true, status: { term: 1, commitIndex: 2, configuration } };
  const quorums = new Quorums({ hosts: () => [{ groups: new Map([['group', leader]]) }] } as never);
  for (const voter of voters.slice(0, 2)) quorums.opened('group', voter);
  expect(quorums.canLose(isOn('a'))).toBe(true);
  quorums.end('c');
  expect(quorums.canLose(isOn('a'))).toBe(false);
});

it('does not let a founder die before it took part, if the leader has just lost its data', () => {
  const voters = ['a', 'b', 'c'].map((node) => memberId(node, node.repeat(32)));
  const configuration = { index: 1, configuration: { voters, outgoing: [] } };
  const groups = new Map([['group', { isLeader: true, status: { term: 1, commitIndex: 2, configuration } }]]);
  const quorums = new Quorums({ hosts: () => [{ groups }] } as never);
  for (const voter of voters.slice(0, 2)) quorums.opened('group', voter);
  expect(quorums.canLose(isOn('a'))).toBe(true);
  quorums.lose(isOn('a'));
  groups.clear();
  expect(quorums.canLose(isOn('c'))).toBe(false);
  expect(quorums.canLose(isOn('d'))).toBe(true);
});
