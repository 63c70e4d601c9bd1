import { expect, it, vi } from 'vitest';
import { Claims, firstClaims } from '../../src/archive/claims.js';
import { Holds } from '../../src/archive/holds.js';
import { ownCopy } from '../../src/records/catalog-records.js';
import { TestSystem } from '../logs/test-system.js';

/** The node `a` has added a hold for `b`, which is in quarantine. */
async function withHold() {
  const system = await TestSystem.open('holds');
  const known = { toRescue: ['b'], removed: '' };
  const components = {
    store: system.store,
    nodesToRescue: () => known.toRescue,
    isRemoved: (node: string) => node === known.removed,
    signal: new AbortController().signal,
  };
  const nodes = { a: new Holds('a', components), b: new Holds('b', components) };
  const isReleasedAfter = async (...updates: readonly ('a' | 'b')[]): Promise<boolean> => {
    for (const node of updates) await system.result(nodes[node].update());
    return await system.result(nodes.a.areReleased({ isCurrent: true }));
  };
  await isReleasedAfter('a');
  return { system, holds: nodes.a, known, isReleasedAfter };
}

it('keeps a hold until its own node has twice found no replica to rescue', async () => {
  const { known, isReleasedAfter } = await withHold();
  expect(await isReleasedAfter('b', 'b')).toBe(false);
  known.toRescue = [];
  expect(await isReleasedAfter('a', 'a', 'b')).toBe(false);
  expect(await isReleasedAfter('b')).toBe(true);
});

it('keeps the hold of a stopped node until that node is removed', async () => {
  const { known, isReleasedAfter } = await withHold();
  known.toRescue = [];
  expect(await isReleasedAfter('a')).toBe(false);
  known.removed = 'b';
  expect(await isReleasedAfter('a')).toBe(true);
});

it('gives no new hold to a removed node that still runs', async () => {
  const { known, isReleasedAfter } = await withHold();
  known.removed = 'b';
  expect(await isReleasedAfter('a', 'b')).toBe(true);
});

it('refuses a deletion during a hold without waking the system group', async () => {
  const { system, holds } = await withHold();
  const { store, clock, random } = system;
  const { signal } = new AbortController();
  const claims = new Claims(
    { clusterId: 'cluster', node: 'a' },
    { store, holds, nodes: () => [], clock, random, signal },
  );
  const value = Buffer.from(JSON.stringify({ tokens: [], isStored: true, round: 100, cleanSince: 0 }));
  await system.result(store.transact({ do: [{ kind: 'put', key: firstClaims().key, value }] }));
  const [get, range] = [vi.spyOn(system.member, 'get'), vi.spyOn(system.member, 'range')];
  expect(await system.result(claims.mayDelete(0))).toBe(false);
  expect(get.mock.calls).toMatchObject([[firstClaims().key, ownCopy]]);
  expect(range.mock.calls).toMatchObject([[ownCopy]]);
});
