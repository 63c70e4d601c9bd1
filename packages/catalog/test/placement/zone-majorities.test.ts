import { expect, it } from 'vitest';
import type { NodeState } from '../../src/placement/placement.js';
import { ZoneMajorities } from '../../src/placement/zone-majorities.js';

const zones = new Map(Object.entries({ a: '1', b: '1', c: '2', d: '2', e: '3' }));

/** Node e is the only one of the third zone. Nodes x and y have no zone. */
function majoritiesOf(e: NodeState = 'gone'): ZoneMajorities {
  const nodes = new Map<string, NodeState>('abcdxy'.split('').map((node) => [node, 'up']));
  return new ZoneMajorities(nodes.set('e', e), zones);
}

it.each<[string, string, NodeState]>([
  ['three voters in three zones', 'ace', 'up'],
  ['five voters in three zones', 'abcde', 'up'],
  ['a replica that moves within its zone', 'abce', 'up'],
  ['a single voter', 'a', 'up'],
  ['a cluster whose third zone was removed', 'abc', 'removed'],
])('does not warn of %s', (_, voters, e) => {
  const majorities = majoritiesOf(e);
  majorities.addGroup('orders', voters.split(''));
  expect(majorities.alarms()).toEqual([]);
});

it('does not warn of a carrier without logs', () => {
  const majorities = majoritiesOf();
  majorities.addSmallLogs(0, ['a', 'b', 'c']);
  expect(majorities.alarms()).toEqual([]);
});

it('warns once for each zone, and limits the number of names', () => {
  const majorities = majoritiesOf();
  for (const name of 'pqrstu') majorities.addGroup(name, ['c', 'a', 'b']);
  majorities.addSmallLogs(7, ['a', 'c', 'd']);
  majorities.addGroup('v', ['a', 'x', 'y']);
  expect(majorities.alarms().map(({ message }) => message)).toEqual([
    expect.stringMatching(/zone "1" .* of p, q, r, s, t and 1 more log,/),
    expect.stringMatching(/zone "2" .* of 7 small logs,/),
    expect.stringMatching(/without a zone .* of v, .* Set `zone`/),
  ]);
});
