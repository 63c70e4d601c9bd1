import { describe, expect, it } from 'vitest';
import { chooseFounders, type NodeState, type Nodes, nextChange, type Zones } from '../../src/placement/placement.js';
import type { CatalogEntry, CatalogReplica } from '../../src/records/catalog-types.js';

/** Nodes named by one letter each. */
function nodes(up: string, others: Readonly<Record<string, NodeState>> = {}): Nodes {
  return new Map([...up.split('').map((node) => [node, 'up'] as const), ...Object.entries(others)]);
}

/** An active log with replicas on these nodes, all wanted unless stated otherwise. */
function log(on: string, more: Readonly<Record<string, Partial<CatalogReplica>>> = {}, replicas = 3): CatalogEntry {
  return {
    log: {
      ...{ id: 'l', name: 'orders', group: 'g', state: 'active', createdMs: 0, founders: ['a@1'] },
      settings: { replicas: replicas as 1 | 3 | 5, retention: {} },
    },
    replicas: on.split('').map((node) => ({ log: 'l', id: node, node, state: 'wanted', disk: 'd', ...more[node] })),
  };
}

/** The nodes that get a replica, and those that give one up. */
function change(entry: CatalogEntry, known: Nodes, zones?: Zones): string | undefined {
  const next = nextChange(entry, known, zones);
  return next && `+${next.added.join('')} -${next.leaving.map(({ node }) => node).join('')}`;
}

describe('chooseFounders', () => {
  it('takes the requested number of nodes that are up', () => {
    expect(chooseFounders(3, nodes('abcde'))).toEqual(['a', 'b', 'c']);
    expect(chooseFounders(1, nodes('abc'))).toEqual(['a']);
  });

  it('takes an odd number if there are too few nodes', () => {
    expect(chooseFounders(3, nodes('ab'))).toEqual(['a']);
    expect(chooseFounders(5, nodes('abcd'))).toEqual(['a', 'b', 'c']);
    expect(chooseFounders(3, nodes(''))).toEqual([]);
  });

  it('counts nodes that are gone up to three voters, but no removed ones', () => {
    expect(chooseFounders(3, nodes('ab', { d: 'removed', c: 'gone' }))).toEqual(['a', 'b', 'c']);
    expect(chooseFounders(5, nodes('ab', { c: 'gone' }))).toEqual(['a', 'b', 'c']);
    expect(chooseFounders(5, nodes('abc', { d: 'gone', e: 'gone' }))).toEqual(['a', 'b', 'c']);
    expect(chooseFounders(1, nodes('ab', { c: 'gone' }))).toEqual(['a']);
    expect(chooseFounders(3, nodes('ab', { c: 'removed' }))).toEqual(['a']);
  });

  it('prefers fewer nodes that are up to none, but keeps the number of copies', () => {
    expect(chooseFounders(3, nodes('ab', { c: 'down' }))).toEqual(['a', 'b', 'c']);
    expect(chooseFounders(3, nodes('abd', { c: 'draining' }))).toEqual(['a', 'b', 'd']);
    expect(chooseFounders(3, nodes('ab', { c: 'draining' }))).toEqual(['a', 'b', 'c']);
  });
});

describe('a node with a full disk', () => {
  it('is a founder only if there are too few other nodes', () => {
    expect(chooseFounders(3, nodes('ab', { c: 'full', d: 'up' }))).toEqual(['a', 'b', 'd']);
    expect(chooseFounders(3, nodes('ab', { c: 'full' }))).toEqual(['a', 'b', 'c']);
  });

  it('gets no replacement, and does not delay the removal of another node', () => {
    expect(change(log('abc'), nodes('ab', { c: 'gone', d: 'full', e: 'up' }))).toBe('+e -c');
    expect(change(log('abc'), nodes('ab', { c: 'removed', d: 'full' }))).toBe('+ -c');
  });

  it('gives up only a replica that it has not created, if another node is free', () => {
    const entry = log('ab');
    const uncreated = {
      ...entry,
      replicas: [...entry.replicas, { log: 'l', id: 'c', node: 'c', state: 'wanted' } as const],
    };
    expect(change(log('abc'), nodes('abd', { c: 'full' }))).toBeUndefined();
    expect(change(uncreated, nodes('ab', { c: 'full' }))).toBeUndefined();
    expect(change(uncreated, nodes('abd', { c: 'full' }))).toBe('+d -c');
  });
});

describe('zones', () => {
  const zones = new Map(Object.entries({ a: '1', b: '1', c: '1', d: '2', e: '3' }));

  it('founds a log in as many zones as possible', () => {
    expect(chooseFounders(3, nodes('abcde'), zones)).toEqual(['a', 'd', 'e']);
    expect(chooseFounders(3, nodes('abcd'), zones)).toEqual(['a', 'd', 'b']);
  });

  it('replaces and adds replicas in other zones', () => {
    expect(change(log('ade'), nodes('abcd', { e: 'gone' }), zones)).toBe('+b -e');
    expect(change(log('abd'), nodes('ace', { b: 'gone', d: 'up' }), zones)).toBe('+e -b');
    expect(change(log('a'), nodes('abcde'), zones)).toBe('+de -');
  });

  const pairs = new Map(Object.entries({ a: '1', b: '1', c: '2', d: '2', e: '3', f: '3' }));

  it.each(['draining', 'gone', 'removed'] as const)('waits for a busy node in the zone of one that is %s', (state) => {
    expect(change(log('ace'), nodes('abcd', { e: state, f: 'busy' }), pairs)).toBeUndefined();
    expect(change(log('ace'), nodes('acdf', { e: state, b: 'busy' }), pairs)).toBe('+f -e');
  });

  it('waits to add replicas while all nodes of an unused zone are busy', () => {
    expect(change(log('a'), nodes('abcd', { e: 'busy', f: 'busy' }), pairs)).toBeUndefined();
    expect(change(log('a'), nodes('abcdf', { e: 'busy' }), pairs)).toBe('+cf -');
  });

  it('keeps a replica in each zone when it gives up surplus ones', () => {
    expect(change(log('eabcd'), nodes('abcdef'), pairs)).toBe('+ -ac');
  });

  it('moves a replica from a zone with several to one with fewer', () => {
    expect(change(log('abd'), nodes('abcde'), zones)).toBe('+e -a');
    expect(change(log('abd'), nodes('abcd'), zones)).toBeUndefined();
    expect(change(log('ade'), nodes('abcde'), zones)).toBeUndefined();
  });

  it('moves a replica although another one has left on a node that does not return', () => {
    const entry = log('abcx', { x: { state: 'left' } });
    expect(change(entry, nodes('abcd', { x: 'gone' }), zones)).toBe('+d -a');
  });
});

describe('nextChange', () => {
  it('changes nothing if all replicas are where they should be', () => {
    expect(change(log('abc'), nodes('abcde'))).toBeUndefined();
    expect(change(log('abc'), nodes('abd', { c: 'down' }))).toBeUndefined();
  });

  it('replaces the replica of a node that is gone, if another node can take it', () => {
    expect(change(log('abc'), nodes('abd', { c: 'gone' }))).toBe('+d -c');
    expect(change(log('abc'), nodes('ab', { c: 'gone' }))).toBeUndefined();
  });

  it('gives up a replica that joins on a node that is gone, because the others wait for it', () => {
    const joining = { isJoining: true } as const;
    expect(change(log('abcde', { d: joining, e: joining }, 5), nodes('abcd', { e: 'gone' }))).toBe('+ -e');
    expect(change(log('ab', { a: { state: 'leaving' }, b: joining }, 1), nodes('a', { b: 'gone' }))).toBeUndefined();
  });

  it('takes every replica from a removed node, except the only one', () => {
    expect(change(log('abc'), nodes('abd', { c: 'removed' }))).toBe('+d -c');
    expect(change(log('abc'), nodes('ab', { c: 'removed' }))).toBe('+ -c');
    expect(change(log('c', {}, 1), nodes('', { c: 'removed' }))).toBeUndefined();
  });

  it('moves replicas from a drained node after more urgent changes, if another node is free', () => {
    expect(change(log('abc'), nodes('abd', { c: 'draining' }))).toBe('+d -c');
    expect(change(log('abc'), nodes('ab', { c: 'draining' }))).toBeUndefined();
    expect(change(log('c', {}, 1), nodes('a', { c: 'draining' }))).toBe('+a -c');
    expect(change(log('abc'), nodes('ade', { b: 'draining', c: 'gone' }))).toBe('+d -c');
  });

  it('waits for a node that is busy, instead of keeping fewer copies', () => {
    for (const state of ['removed', 'gone', 'draining'] as const) {
      expect(change(log('abc'), nodes('ab', { c: state, d: 'busy' }))).toBeUndefined();
    }
  });

  it('replaces a lost replica, on the same node if there is no other', () => {
    expect(change(log('abc', { c: { state: 'lost' } }), nodes('abc'))).toBe('+c -');
    expect(change(log('abc', { c: { state: 'lost' } }), nodes('abcd'))).toBe('+c -');
    expect(change(log('a', { a: { state: 'lost' } }, 1), nodes('ab'))).toBeUndefined();
  });

  it('replaces a lost replica that was about to take the place of the only other one', () => {
    const moving = log('ab', { a: { state: 'leaving' }, b: { state: 'lost', isJoining: true } }, 1);
    expect(change(moving, nodes('ac'))).toBe('+c -');
  });

  it('grows to an odd number of replicas when there are enough nodes', () => {
    expect(change(log('a'), nodes('ab'))).toBeUndefined();
    expect(change(log('a'), nodes('abc'))).toBe('+bc -');
    expect(change(log('abc', {}, 5), nodes('abcde'))).toBe('+de -');
  });

  it('gives up surplus replicas, first those without data and on nodes that are down', () => {
    expect(change(log('abc', {}, 1), nodes('bc', { a: 'down' }))).toBe('+ -ab');
    expect(change(log('ab', { b: { disk: undefined as never } }, 1), nodes('ab'))).toBe('+ -b');
    const known = nodes('a', { b: 'busy', c: 'busy', d: 'gone', e: 'gone' });
    expect(change(log('abcde', {}, 3), known)).toBe('+ -de');
  });

  it('does not use a node whose replica has not left yet', () => {
    expect(change(log('abcd', { d: { state: 'leaving' } }), nodes('abd', { c: 'gone' }))).toBeUndefined();
  });

  it('stops when a log without a quorum has many replicas that cannot leave', () => {
    const leaving = Object.fromEntries('defghijklmnop'.split('').map((node) => [node, { state: 'leaving' as const }]));
    expect(change(log('abcdefghijklmnop', leaving), nodes('abz', { c: 'gone' }))).toBeUndefined();
  });
});
