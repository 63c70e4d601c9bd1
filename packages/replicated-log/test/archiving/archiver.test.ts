import { sleep } from '@commitlog/runtime';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Uploader } from '../../src/archiving/uploader.js';
import { batchOf, valuesIn } from '../logs.js';
import { ArchivedLogs, batchBytes, valueAt } from './archived-logs.js';

test('old records leave all disks, and every member serves them after a power cut', async () => {
  const logs = new ArchivedLogs('archive');
  const values = await valuesIn(await logs.write(21));
  await logs.archiveAll();
  const filesWithRecords = (at: number): string[] => {
    const disk = logs.disks[at]!;
    return disk.paths().filter((path) => Buffer.from(disk.bytesOf(path)).includes('.'.repeat(300)));
  };
  for (const at of [0, 1, 2]) {
    expect(filesWithRecords(at)).toEqual([]);
    // A power cut may undo the removal of a segment, which the start then repeats.
    await logs.cutPower(at);
    const log = await logs.start(at);
    expect(filesWithRecords(at)).toEqual([]);
    expect(await logs.settled(valuesIn(log))).toEqual(values);
    expect(log.archiveStatus).toEqual({ bytes: 21 * batchBytes, endOffset: 42, backlogBytes: 0 });
  }
});

test('uploads a full object when it is due, and the rest when that is overdue', async () => {
  const logs = new ArchivedLogs('due');
  logs.policy = { afterMs: 1000 };
  const leader = await logs.write(3);
  const seen: unknown[] = [];
  for (const ms of [800, 800, 800]) {
    await logs.pass(ms);
    seen.push([leader.firstLocalOffset, leader.archiveStatus!.backlogBytes >= batchBytes]);
  }
  expect(seen).toEqual([
    [0, false],
    [4, true],
    [6, false],
  ]);
});

test('neither a trim nor an upload moves the time of the last append', async () => {
  const logs = new ArchivedLogs('last append');
  const leader = await logs.write(3);
  const appendedMs = leader.describe().lastAppendTimeMs!;
  await logs.pass(1000);
  await logs.settled(leader.trim(2));
  expect(leader.describe().lastAppendTimeMs).toBeGreaterThan(appendedMs);
  expect(await logs.settled(leader.lastAppendTimeMs())).toBe(appendedMs);
  await logs.archiveAll();
  expect(await logs.settled(leader.lastAppendTimeMs())).toBe(appendedMs);
});

test('a growing log does not wait for the regular check, except after a failure', async () => {
  const logs = new ArchivedLogs('busy', { retention: { checkMs: 30_000 } });
  logs.policy = { afterMs: 1500 };
  const leader = await logs.write(4);
  const growLater = async (): Promise<void> => {
    await logs.pass(2000);
    await logs.write(2);
    await logs.pass(200);
  };
  await growLater();
  expect(leader.firstLocalOffset).toBe(8);

  logs.bucket.faultOf = () => 'deny';
  await growLater();
  expect(leader.archiveStatus!.problem).toContain('deny');
  const { put } = logs.bucket.requests;
  await growLater();
  expect(logs.bucket.requests.put).toBe(put);
});

test('does not wait for a full object while the disks are full', async () => {
  const logs = new ArchivedLogs('full');
  logs.policy = { afterMs: 2000 };
  const leader = await logs.write(1);
  for (const disk of logs.disks) disk.capacityBytes = disk.usedBytes;
  await logs.pass(3000);
  expect(leader.firstLocalOffset).toBe(2);
});

test('with full disks, does not make an object of each batch that becomes old during an upload', async () => {
  const logs = new ArchivedLogs('trickle', { archive: {}, retention: { checkMs: 1000 } });
  const put = logs.bucket.put.bind(logs.bucket);
  logs.bucket.put = (...request) => sleep(150, logs.clock).then(() => put(...request));
  logs.policy = { afterMs: 5000 };
  const leader = await logs.write(0);
  for (let at = 0; at < 20; at += 1) await logs.write(1).then(() => logs.pass(100));
  for (const disk of logs.disks) disk.capacityBytes = disk.usedBytes;
  await logs.pass(7000);
  expect(leader.firstLocalOffset).toBeGreaterThan(0);
  expect(logs.bucket.requests.put).toBeLessThanOrEqual(4);
});

test('commits the objects before a failure, reports it, and continues later', async () => {
  const logs = new ArchivedLogs('failure');
  const leader = await logs.write(4);
  logs.bucket.faultOf = ({ method }) => (method === 'put' && logs.bucket.objects.size > 0 ? 'deny' : undefined);
  logs.policy = { afterMs: 1 };
  await logs.pass(500);
  expect(leader.archiveStatus).toMatchObject({ endOffset: 4, problem: expect.stringContaining('deny') });
  logs.bucket.faultOf = () => undefined;
  await logs.archiveAll();
  expect(leader.archiveStatus).toEqual({ bytes: 4 * batchBytes, endOffset: 8, backlogBytes: 0 });
});

test('the backlog grows, and retention works, while an upload hangs', async () => {
  const logs = new ArchivedLogs('hang');
  logs.bucket.faultOf = () => 'hang';
  logs.policy = { afterMs: 1 };
  const leader = await logs.write(2);
  await logs.until('an upload', () => logs.bucket.requests.put > 0);
  await logs.write(8);
  await logs.pass(200);
  expect(leader.archiveStatus!.backlogBytes).toBeGreaterThanOrEqual(10 * batchBytes);
  leader.changeRetention({ ageMsMax: 1 });
  await logs.pass(300);
  expect([leader.firstOffset, leader.archiveStatus!.backlogBytes]).toEqual([20, 0]);
});

test.each(['no setting', 'an outdated policy', 'compaction', 'a shared group'])(
  'uploads nothing with %s',
  async (why) => {
    const logs = new ArchivedLogs(why);
    logs.policy = undefined;
    const leader = await logs.write(2);
    expect(leader.archiveStatus).toBeUndefined();
    if (why === 'compaction') leader.enableCompaction();
    if (why === 'a shared group') await logs.settled(leader.carried('tea').append(batchOf(['green'])));
    logs.isCurrent = why !== 'an outdated policy';
    if (why !== 'no setting') logs.policy = { afterMs: 1 };
    await logs.pass(500);
    expect(logs.bucket.requests.put).toBe(0);
  },
);

test('a trim inside an index is exact, needs no bucket, and later frees whole objects', async () => {
  const logs = new ArchivedLogs('trim');
  const leader = await logs.write(18);
  await logs.archiveAll();
  logs.bucket.faultOf = () => 'deny';
  expect(await logs.settled(leader.trim(17))).toBe(17);
  logs.bucket.faultOf = () => undefined;
  await logs.pass(1500);
  expect([leader.archiveStatus!.bytes, logs.bucket.objects.size]).toEqual([10 * batchBytes, 9 + 3 + 1]);
  logs.mayDelete = true;
  await logs.pass(300);
  expect(logs.bucket.objects.size).toBe(5 + 2 + 1);
  expect((await logs.settled(valuesIn(leader)))[0]).toBe(`17 ${valueAt(17)}`);
});

test.each([
  { batchesMax: 7, local: 0, firstOffset: 20 },
  { batchesMax: 1, local: 0, firstOffset: 32 },
  { batchesMax: 0, local: 0, firstOffset: 32 },
  { batchesMax: 15, local: 8, firstOffset: 24 },
])('retention by size removes only objects that are wholly beyond the limit: %o', async (example) => {
  const logs = new ArchivedLogs('size');
  await logs.write(18);
  await logs.archiveAll();
  const leader = await logs.write(example.local);
  leader.changeRetention({ bytesMax: example.batchesMax * batchBytes });
  await logs.pass(1000);
  expect(leader.firstOffset).toBe(example.firstOffset);
});

test('retention by age keeps an object until its last record is too old', async () => {
  const logs = new ArchivedLogs('age');
  await logs.write(9);
  await logs.pass(3000);
  const leader = await logs.write(9);
  await logs.archiveAll();
  leader.changeRetention({ ageMsMax: 3000 });
  await logs.pass(1000);
  expect(leader.firstOffset).toBe(16);
});

test('begins no upload if the leadership ends while it measures the backlog', async () => {
  const logs = new ArchivedLogs('deposed');
  const leader = await logs.write(4);
  let endMeasuring!: () => void;
  const measured = new Promise<void>((resolve) => {
    endMeasuring = resolve;
  });
  const run = vi.spyOn(Uploader.prototype, 'run');
  const measure = vi.spyOn(Uploader.prototype, 'measure').mockReturnValueOnce(measured);
  onTestFinished(() => void vi.restoreAllMocks());
  await logs.until('the leader measures', () => measure.mock.calls.length > 0);
  logs.cutOff(logs.logs.indexOf(leader));
  await logs.until('it steps down', () => !leader.member.isLeader);
  run.mockClear();
  endMeasuring();
  await logs.pass(200);
  expect(run.mock.contexts).not.toContain(measure.mock.contexts[0]);
});
