import { expect, it } from 'vitest';
import { Holds } from '../../src/archive/holds.js';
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
    return await system.result(nodes.a.areReleased());
  };
  await isReleasedAfter('a');
  return { known, isReleasedAfter };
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
