import type { CatalogEntry, CatalogReplica, NodeState, Nodes } from '@commitlog/catalog';
import { expect, test } from 'vitest';
import { misplaced } from '../../sim/placement-rules.js';

const names = ['a', 'b', 'c', 'd', 'e'];
const zones = new Map(names.map((node, at) => [node, `${at % 3}`]));

function nodesWith(states: Readonly<Record<string, NodeState>> = {}): Nodes {
  return new Map(names.map((node) => [node, states[node] ?? 'up']));
}

/** A log that wants three replicas, and has them on these nodes. */
function entryOn(nodes: string, change: Partial<CatalogReplica> = {}): CatalogEntry {
  return {
    log: {
      ...{ id: 'log', name: 'orders', group: 'group', state: 'active', createdMs: 0, founders: [] },
      settings: { replicas: 3, retention: {} },
    },
    replicas: nodes.split('').map((node, at) => ({
      ...{ log: 'log', id: `${at}`, node, state: 'wanted' },
      ...(at === 0 && change),
    })),
  };
}

test('accepts replicas on running nodes in different zones', () => {
  expect(misplaced(entryOn('abc'), nodesWith(), zones)).toBeUndefined();
});

test.each([
  ['too few replicas', entryOn('a'), nodesWith()],
  ['too many replicas', entryOn('abcde'), nodesWith()],
  ['two replicas on one node', entryOn('aab'), nodesWith()],
  ['a replica that joins', entryOn('abc', { isJoining: true }), nodesWith()],
  ['a replica that leaves', entryOn('abc', { state: 'leaving' }), nodesWith()],
  ['a replica on a drained node', entryOn('abc'), nodesWith({ a: 'draining' })],
  ['a replica on a node that is gone', entryOn('abc'), nodesWith({ b: 'gone' })],
  ['all replicas in two zones', entryOn('adb'), nodesWith()],
])('reports %s', (_what, entry, nodes) => {
  expect(misplaced(entry, nodes, zones)).toBeDefined();
});

test('accepts a replica on a drained node if no other node is free', () => {
  const nodes = nodesWith({ a: 'draining', d: 'gone', e: 'gone' });
  expect(misplaced(entryOn('abc'), nodes, new Map())).toBeUndefined();
});
