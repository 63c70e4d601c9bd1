import { sleep } from '@commitlog/runtime';
import { expect, onTestFinished, test } from 'vitest';
import type { ReplicatedLogError } from '../../src/index.js';
import { batchOf } from '../logs.js';
import { ArchivedLogs } from './archived-logs.js';

const value = '.'.repeat(2000);
/** Space for about 50 batches. */
const small = 120_000;
const large = 2 ** 30;

/**
 * A log that uploads 10 batches a second. Its producer could append 100.
 *
 * @param freeBytes of the leader, and then of the followers
 */
async function withSlowBucket(freeBytes: readonly number[], { afterMs = 100, checkMs = 600_000 } = {}) {
  const logs = new ArchivedLogs('slow', { archive: { objectBytes: 11_000 }, retention: { checkMs } });
  onTestFinished(() => logs.stop());
  const put = logs.bucket.put.bind(logs.bucket);
  logs.bucket.put = (...request) => sleep(500, logs.clock).then(() => put(...request));
  logs.policy = { afterMs };
  await logs.write(0);
  const leaderAt = await logs.leader();
  for (const [at, bytes] of freeBytes.entries()) {
    const disk = logs.disks[(leaderAt + at) % 3]!;
    disk.capacityBytes = disk.usedBytes + bytes;
  }
  return logs;
}

/** Appends like the broker, which waits for room after `overloaded`. Ends at `no-space`. */
async function produce(logs: ArchivedLogs, batches: number) {
  const seen = { appended: 0, waits: 0, wasAnyDiskFull: false };
  while (seen.appended < batches) {
    const leader = await logs.leading();
    const error = await logs.settled(leader.append(batchOf([value]))).then(
      () => undefined,
      ({ code }: ReplicatedLogError) => code,
    );
    seen.wasAnyDiskFull ||= logs.logs.some((log) => log!.member.status.isStorageRefusing);
    if (error === 'no-space') return { ...seen, error };
    if (error === undefined) seen.appended += 1;
    if (error !== 'overloaded') continue;
    seen.waits += 1;
    await logs.until('room', () => leader.askForRoom(value.length));
  }
  return seen;
}

test.each([
  { which: 'the leader', freeBytes: [small, large, large] },
  { which: 'both followers', freeBytes: [large, small, small] },
  { which: 'one follower', freeBytes: [large, large, small] },
])('slows a producer down before it fills the disk of $which', async ({ freeBytes }) => {
  const logs = await withSlowBucket(freeBytes);
  const { member } = await logs.leading();
  const { term } = member.status;
  expect(await produce(logs, 70)).toMatchObject({ appended: 70, wasAnyDiskFull: false });
  // A leader steps down when a write finds no space.
  expect(member.status.term).toBe(term);
});

test('slows a producer down if its records will be due in seconds', async () => {
  const logs = await withSlowBucket([small, small, small], { afterMs: 2000 });
  expect(await produce(logs, 70)).toMatchObject({ appended: 70, wasAnyDiskFull: false });
});

test('commits each object at once while appends wait', async () => {
  const logs = await withSlowBucket([small, small, small], { afterMs: 3_600_000 });
  await produce(logs, 30);
  logs.policy = { afterMs: 100 };
  await produce(logs, 2);
  const leader = await logs.leading();
  await logs.until('an entry', () => leader.firstLocalOffset > 0);
  expect(logs.bucket.objects.size).toBe(1);
});

test('counts what other logs write to the disk, and reports the end of a pause', async () => {
  const logs = await withSlowBucket([large, large, large]);
  logs.bucket.faultOf = () => 'hang';
  await produce(logs, 20);
  const leader = await logs.leading();
  for (const disk of logs.disks) disk.capacityBytes -= large / 16;
  await logs.settled(leader.append(batchOf([value.repeat(6)])));
  await logs.pass(1000);
  expect(leader.askForRoom(1)).toBe(false);
  await logs.settled(new Promise<void>((resolve) => leader.watchAppends(resolve)));
  expect(leader.askForRoom(1)).toBe(true);
});

test.each([large, 5000])('delays nothing while a quorum has room, and a follower %i bytes', async (bytes) => {
  expect(await produce(await withSlowBucket([large, large, bytes]), 60)).toMatchObject({ appended: 60, waits: 0 });
});

test('small appends in flight do not starve a batch that is larger than a step', async () => {
  const logs = await withSlowBucket([small, small, small]);
  await produce(logs, 1);
  await logs.pass(1000);
  const leader = await logs.leading();
  const appends = ['small', value, 'beyond the step'].map((each) => leader.append(batchOf([each])));
  expect(await logs.settled(Promise.allSettled(appends))).toMatchObject([
    { status: 'fulfilled' },
    { status: 'fulfilled' },
    { reason: { code: 'overloaded' } },
  ]);
});

test('lets the disks fill if nothing is due', async () => {
  const logs = await withSlowBucket([small, small, small], { afterMs: 3_600_000 });
  expect(await produce(logs, 150)).toMatchObject({ waits: 0, error: 'no-space' });
});

test('lets the disks fill once an upload has hung for a minute', async () => {
  const logs = await withSlowBucket([small, small, small]);
  logs.opening = new Promise(() => {});
  await produce(logs, 20);
  await logs.pass(60_000);
  expect((await logs.leading()).archiveStatus!.problem).toBeUndefined();
  expect(await produce(logs, 150)).toMatchObject({ waits: 0, error: 'no-space' });
});

test('full disks refuse appends during an outage, and delay them once uploads succeed', async () => {
  const logs = await withSlowBucket([small, small, small], { checkMs: 500 });
  logs.bucket.faultOf = () => 'deny';
  await produce(logs, 5);
  await logs.pass(1500);
  expect(await produce(logs, 150)).toMatchObject({ waits: 0, error: 'no-space' });
  await logs.pass(3000);
  logs.bucket.faultOf = () => undefined;
  const leader = await logs.leading();
  await logs.until('an upload', () => leader.archiveStatus!.problem === undefined);
  expect(await produce(logs, 10)).toMatchObject({ appended: 10, wasAnyDiskFull: true });
});
