import { SimulatedClock } from '@commitlog/simulation';
import { expect, test, vi } from 'vitest';
import { Claims } from '../../src/space/claims.js';
import type { DiskSpace } from '../../src/space/disk-space.js';
import { MemberDisks } from '../../src/space/member-disks.js';
import { RunSpace, type RunSpaceComponents } from '../../src/space/run-space.js';

const claim = vi.fn<(bytes: number, leftOut: readonly string[]) => Promise<void>>(async () => {});
const clock = new SimulatedClock();
const mib = 2 ** 20;
const ample: DiskSpace = {
  ...{ freeBytes: 10_000 * mib, reserveBytes: mib, claimedBytes: 0 },
  ...{ headroomBytes: 32 * mib, uncompactedBytes: 0, logs: 1 },
};

/** `a` leads a log with a history of 1000 MiB. */
function disksOf(
  disks: Readonly<Record<string, Partial<DiskSpace>>>,
  hasLeftovers = false,
  ofB = {},
  copiedBytes = 0,
): RunSpace {
  const healthy = { isCaughtUp: true, steadyMs: 1000 };
  const members = [Object.assign(ofB, { member: 'b@1', ...healthy, ...ofB }), { member: 'c@1', ...healthy }];
  const configuration = { voters: ['a@1', 'b@1', 'c@1'], outgoing: [], learners: [] };
  const diskOf = (node = 'a'): DiskSpace => ({ ...ample, ...disks[node] });
  const group = { status: { self: 'a@1', members, configuration: { configuration } } };
  const components: unknown = {
    clock,
    log: { segments: [] },
    state: { hasLeftovers, copiedBytes, history: { firstOffset: 0, parts: [[1, 1, 0, 1, 1000 * mib]] } },
    group,
    space: { disks: new MemberDisks(group as never, { diskOf }), claimForRun: claim, releaseRun: () => {} },
  };
  return new RunSpace({ segmentBytes: 16 * mib, spareBytes: undefined }, components as RunSpaceComponents);
}

test.each([
  [20, false, 'full'],
  [15, true, 'granted'],
  [14, true, 'full'],
])('a step of 16 MiB with %i MiB free, after an interruption: %s, is %s', async (free, hasLeftovers, kind) => {
  expect(await disksOf({ a: { freeBytes: free * mib } }, hasLeftovers).claim([16 * mib])).toMatchObject({ kind });
});

test.each([
  [16, 100, 'busy'],
  [16, 0, 'granted'],
  [0, 100, 'granted'],
])('a step of %i MiB, with a claim on a follower that has %i MiB free, is %s', async (size, free, kind) => {
  const disks = disksOf({ c: { freeBytes: free * mib, claimedBytes: 70 * mib } });
  expect(await disks.claim([size * mib])).toMatchObject({ kind });
});

test.each([
  [0, 'busy'],
  [1000, 'granted'],
])('a step that fits next to another claim, with %i MiB uncompacted, is %s', async (uncompacted, kind) => {
  const disks = disksOf({ a: { freeBytes: 100 * mib, claimedBytes: 40 * mib, uncompactedBytes: uncompacted * mib } });
  expect(await disks.claim([16 * mib])).toMatchObject({ kind });
});

test('a silent follower does not stand in for one without space', async () => {
  const silent = { steadyMs: 0 };
  expect(await disksOf({}, false, silent).claim([16 * mib])).toMatchObject({ kind: 'granted' });
  const disks = disksOf({ c: { freeBytes: 10 * mib } }, false, silent);
  expect(await disks.claim([16 * mib])).toMatchObject({ kind: 'full' });
});

test.each([
  [{}, ['c']],
  [{ isCaughtUp: false }, []],
  [{ isFull: true }, []],
  [{ isLost: true }, []],
])('if the other follower is %o, a step that nearly fills one leaves out %o', async (ofB, leftOut) => {
  const disks = disksOf({ c: { freeBytes: 20 * mib } }, false, ofB);
  await disks.claim([0]);
  expect(await disks.canTake(16 * mib)).toBe(true);
  expect(claim.mock.lastCall?.[1]).toEqual(leftOut);
});

test('a follower that was left out is taken back when the other one fails', async () => {
  const b = { isLost: false };
  const disks = disksOf({ c: { freeBytes: 20 * mib } }, false, b);
  await disks.claim([0]);
  await disks.canTake(16 * mib);
  clock.advance(1000);
  expect(claim.mock.lastCall?.[1]).toEqual(['c']);
  b.isLost = true;
  clock.advance(100);
  expect(claim.mock.lastCall?.[1]).toEqual([]);
  expect(await disks.canTake(mib)).toBe(false);
});

test('a follower stays out if the copy so far would fill its disk', async () => {
  const b = { isLost: false };
  const disks = disksOf({ c: { freeBytes: 20 * mib } }, false, b, 19 * mib);
  await disks.claim([0]);
  await disks.canTake(16 * mib);
  b.isLost = true;
  clock.advance(1000);
  expect(claim.mock.lastCall?.[1]).toEqual(['c']);
  disks.release();
});

test('a node is left out of one log only, and only until the claim changes', () => {
  const space = new Claims(clock);
  space.lease('a', { bytes: 0, leftOutOf: 'orders' });
  expect([space.isLeftOutBy('a', 'orders'), space.isLeftOutBy('a', 'prices')]).toEqual([true, false]);
  space.lease('a', { bytes: 0, leftOutOf: undefined });
  expect(space.isLeftOutBy('a', 'orders')).toBe(false);
});

test('one full follower starts a run only for a quarter of the history', () => {
  const full = { freeBytes: 0 };
  expect(disksOf({ c: full }).isShortOf(249 * mib)).toBe(false);
  expect(disksOf({ c: full }).isShortOf(250 * mib)).toBe(true);
  expect(disksOf({ a: full }).isShortOf(mib)).toBe(true);
  expect(disksOf({ b: full, c: full }).isShortOf(mib)).toBe(true);
});
