import { setImmediate } from 'node:timers/promises';
import { openLog } from '@commitlog/log';
import { SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, test, vi } from 'vitest';
import { Housekeeper } from '../../src/index.js';
import { TrimmedSpace, type TrimmedSpaceComponents } from '../../src/retention/trimmed-space.js';
import { DiskBudget, type SpaceUser } from '../../src/space/disk-budget.js';
import { batchOf } from '../logs.js';

/** A log with 20 batches in one segment, whose derived state has the given size. */
async function opened(encodedBytesMax: number) {
  const clock = new SimulatedClock();
  const log = await openLog({ dir: '/log' }, { files: new SimulatedDisk().files, clock });
  for (let at = 0; at < 20; at += 1) await log.append(batchOf(['.'.repeat(1000)]));
  const state = { start: log.start, encodedBytesMax };
  const disk = { freeBytes: 2 ** 30 };
  const producers = { count: 0 };
  const snapshot = vi.fn<() => Promise<void>>(() => log.trimBefore(state.start.index + 1));
  const housekeeper = new Housekeeper({ clock });
  const budget = new DiskBudget({ clock });
  const user = { measure: async () => ({ ...disk, reserveBytes: 0 }) } as SpaceUser;
  const jobs = housekeeper.open(2 ** 30);
  const space = new TrimmedSpace({}, {
    log,
    state,
    clock,
    jobs,
    space: { withSpace: budget.withSpace.bind(budget, user) },
    group: { snapshot },
    producerCount: () => producers.count,
  } as unknown as TrimmedSpaceComponents);
  const checkAfter = async (ms: number): Promise<void> => {
    clock.advance(ms);
    space.drop();
    jobs.checkAfter(0);
    clock.advance(0);
    await setImmediate();
  };
  const trim = async (index: number): Promise<void> => {
    state.start = await log.positionAt(index);
    await checkAfter(0);
  };
  return { log, housekeeper, disk, producers, snapshot, trim, checkAfter };
}

test('frees a small part of a segment within a day, if the disk has space for the copy', async () => {
  const { log, housekeeper, disk, trim, checkAfter } = await opened(100);
  await trim(2);
  await checkAfter(30_000);
  await checkAfter(3_600_000);
  disk.freeBytes = 1000;
  await checkAfter(22 * 3_600_000);
  expect(log.firstOnDisk.index).toBe(0);
  expect(housekeeper.failures).toMatchObject([{ kind: 'shortening', error: { code: 'no-space' } }]);
  disk.freeBytes = 2 ** 30;
  await checkAfter(30_000);
  expect(log.firstOnDisk.index).toBe(2);
});

test('does not report a copy that can wait for free space', async () => {
  const { log, housekeeper, disk, trim, checkAfter } = await opened(100);
  disk.freeBytes = 1000;
  await trim(18);
  for (let checks = 0; checks < 3; checks += 1) await checkAfter(30_000);
  expect([log.firstOnDisk.index, housekeeper.failures]).toEqual([0, []]);
  disk.freeBytes = 2 ** 30;
  await checkAfter(30_000);
  expect(log.firstOnDisk.index).toBe(18);
});

test('does not save a large state after each trim', async () => {
  const { log, trim, checkAfter } = await opened(10_000_000);
  await trim(1);
  await trim(2);
  await checkAfter(270_000);
  expect(log.start.index).toBe(1);
  await checkAfter(30_000);
  expect(log.start.index).toBe(2);
});

test('replaces its snapshot once when most producers have expired', async () => {
  const { producers, snapshot, trim, checkAfter } = await opened(100);
  producers.count = 20_000;
  await trim(1);
  const snapshots: number[] = [];
  for (const count of [15_000, 200, 0]) {
    producers.count = count;
    await checkAfter(30_000);
    snapshots.push(snapshot.mock.calls.length);
  }
  expect(snapshots).toEqual([1, 2, 2]);
});
