import { RaftError, type RaftGroup } from '@commitlog/raft';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { SnapshotSchedule } from '../src/snapshot-schedule.js';

function scheduled(everyBytes = 1000): {
  readonly clock: SimulatedClock;
  readonly status: { isStorageRefusing: boolean; readonly members: readonly never[] };
  readonly schedule: SnapshotSchedule;
  /** The results of the attempts so far. */
  readonly attempts: string[];
  readonly disk: { isFull: boolean };
} {
  const clock = new SimulatedClock();
  const status = { isStorageRefusing: false, members: [] };
  const disk = { isFull: false };
  const attempts: string[] = [];
  const snapshot = async (): Promise<void> => {
    attempts.push(disk.isFull ? 'failed' : 'saved');
    if (disk.isFull) throw new RaftError('ERR_RAFT_STORAGE', 'no space');
  };
  const group = { id: 'store', status, snapshot } as unknown as RaftGroup;
  const others = { snapshotBytes: () => 10, random: new SeededRandom('schedule'), onProblem: () => {} };
  return { clock, status, disk, attempts, schedule: new SnapshotSchedule(everyBytes, { group, clock, ...others }) };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it('repeats a snapshot that failed, after a pause', async () => {
  const { clock, schedule, attempts, disk } = scheduled();
  disk.isFull = true;
  schedule.applied(1500);
  await settled();
  disk.isFull = false;
  schedule.applied(1);
  await settled();
  expect(attempts).toEqual(['failed']);
  clock.advance(10_000);
  schedule.applied(1);
  await settled();
  schedule.applied(1);
  expect(attempts).toEqual(['failed', 'saved']);
});

it('writes a snapshot once a day if the log grows slowly', async () => {
  const { clock, schedule, attempts } = scheduled(64_000_000);
  for (const day of [0, 1]) {
    schedule.applied(2_000_000);
    expect(attempts).toHaveLength(day);
    clock.advance(86_400_000);
    schedule.applied(1);
    await settled();
    expect(attempts).toHaveLength(day + 1);
  }
});

it('writes a snapshot while the disk refuses entries, if one can free space', async () => {
  const { schedule, attempts, status } = scheduled();
  schedule.applied(1);
  schedule.tick();
  expect(attempts).toEqual([]);
  status.isStorageRefusing = true;
  schedule.tick();
  await settled();
  schedule.tick();
  expect(attempts).toEqual(['saved']);
});
