import { setImmediate } from 'node:timers/promises';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test, vi } from 'vitest';
import { DiskBudget, type SpaceUser } from '../../src/space/disk-budget.js';

const done = async () => {};
const copy = { bytes: 60, isUrgent: false };

/** A disk with 100 free bytes, whose only log leads and replicates to `b`. */
function opened() {
  const clock = new SimulatedClock();
  const disk = { freeBytes: 100, reserveBytes: 0 };
  const askedMs: number[] = [];
  const ask = async () => {
    askedMs.push(clock.monotonicMs());
    return { freeBytes: 50 };
  };
  const budget = new DiskBudget({ clock, ask });
  const user: SpaceUser = {
    measure: async () => ({ ...disk }),
    usage: () => undefined,
    peers: () => ['b'],
    onMeasured: () => {},
  };
  const close = budget.open(user);
  budget.watch(user);
  return { clock, disk, budget, user, close, askedMs };
}

test('does not give two copies the same space, unless only the second is urgent', async () => {
  const { budget, user } = opened();
  await budget.withSpace(user, copy, async () => {
    await expect(budget.withSpace(user, copy, done)).rejects.toMatchObject({
      code: 'no-space',
      expected: 60,
      actual: 40,
    });
    await budget.withSpace(user, { ...copy, isUrgent: true }, async () => {
      await expect(budget.withSpace(user, { ...copy, isUrgent: true }, done)).rejects.toMatchObject({
        code: 'no-space',
      });
    });
  });
  await expect(budget.withSpace(user, copy, () => Promise.reject(new Error('EIO')))).rejects.toThrow('EIO');
  await expect(budget.withSpace(user, copy, done)).resolves.toBeUndefined();
});

test('counts the written part of a copy only once', async () => {
  const { budget, user, disk } = opened();
  await budget.withSpace(user, copy, async (onWritten) => {
    disk.freeBytes -= 50;
    onWritten(50);
    expect(await budget.answer('b', 0)).toMatchObject({ freeBytes: 50, claimedBytes: 10 });
  });
});

test('copies and compactions see the claims of each other, also across nodes', async () => {
  const { budget, user, clock } = opened();
  await budget.withSpace(user, copy, async () => expect(budget.diskOf().claimedBytes).toBe(60));
  await budget.claimForRun(user, 50, { group: 'prices', peers: ['b'], leftOut: [] });
  await expect(budget.withSpace(user, copy, done)).rejects.toMatchObject({ actual: 50 });
  budget.releaseRun('prices');
  await budget.answer('b', 70);
  await expect(budget.withSpace(user, copy, done)).rejects.toMatchObject({ actual: 30 });
  clock.advance(10_000);
  await expect(budget.withSpace(user, copy, done)).resolves.toBeUndefined();
});

test("lends the space for the store's snapshot only to copies that free space", async () => {
  const { budget, user } = opened();
  expect(await budget.keepFree(50, { dir: '/', files: { freeBytes: async () => 100 } })).toBe(50);
  await expect(budget.withSpace(user, copy, done)).rejects.toMatchObject({ actual: 50 });
  await expect(budget.withSpace(user, { ...copy, mayBorrow: true }, done)).resolves.toBeUndefined();
});

test("assumes that another member's disk changes as its own, until the next report", async () => {
  const { budget, user, disk } = opened();
  await budget.measure(user);
  await setImmediate();
  disk.freeBytes = 80;
  await budget.measure(user);
  expect(budget.diskOf('b').freeBytes).toBe(30);
});

test('asks other nodes rarely while no log grows, and leaves no timer', async () => {
  const { budget, user, clock, close, askedMs } = opened();
  for (let seconds = 0; seconds < 300; seconds += 1) {
    clock.advance(1000);
    await setImmediate();
  }
  budget.changed(user, 1);
  await setImmediate();
  close();
  expect([askedMs, clock.runNext()]).toEqual([[1000, 300_000], false]);
});

test.each([
  ['asks other nodes at once with', { headroomBytes: 0, uncompactedBytes: 0 }, 2],
  ['does not ask other nodes early without', undefined, 1],
])('after fast growth, %s a compacted log', async (_, usage, asks) => {
  const { budget, user, askedMs } = opened();
  user.usage = () => usage;
  await budget.measure(user);
  await setImmediate();
  budget.changed(user, 10);
  await setImmediate();
  expect(askedMs).toHaveLength(asks);
});

test("measures again after a 32nd of another node's free space only with a compacted log", async () => {
  const { budget, user } = opened();
  const measuresAfter = async (grownBytes: number) => {
    await budget.measure(user);
    // The first append after a pause measures in any case.
    budget.changed(user, 1);
    await setImmediate();
    const measure = vi.spyOn(user, 'measure').mockClear();
    budget.changed(user, grownBytes);
    await setImmediate();
    return measure.mock.calls.length;
  };
  expect(await measuresAfter(2)).toBe(0);
  user.usage = () => ({ headroomBytes: 0, uncompactedBytes: 0 });
  budget.changed(user, 0);
  expect(await measuresAfter(2)).toBe(1);
});

test('keeps the reserve of the watched logs when another log measures the disk', async () => {
  const { budget, user, disk } = opened();
  disk.reserveBytes = 30;
  await budget.measure(user);
  await budget.measure({ ...user, measure: async () => ({ freeBytes: 90, reserveBytes: 0 }) });
  expect(budget.diskOf()).toMatchObject({ freeBytes: 90, reserveBytes: 30 });
});
