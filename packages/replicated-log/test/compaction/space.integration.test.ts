import { encodeBatch } from '@commitlog/record';
import { afterEach, expect, test, vi } from 'vitest';
import { checkedCompaction } from '../../src/compaction/compactor.js';
import { storedExtent } from '../../src/copies/stored-log.js';
import type { ReplicatedLogSettings } from '../../src/index.js';
import { Reserve } from '../../src/storage/reserve.js';
import { KeyedLogs, keyed, textOf } from './keyed-logs.js';

let logs: KeyedLogs;
afterEach(() => logs.finish());

/** Each member has the space and the reserve of a node. */
async function start(settings: Partial<ReplicatedLogSettings> = {}, bytesPerSecond = 1e9): Promise<void> {
  const compaction = { entryBytes: 4000, bytesPerSecond, ...settings.compaction };
  logs = new KeyedLogs('space', { ...settings, compaction });
  logs.asksForSpace = 'withClaims';
  for (const at of [0, 1, 2]) {
    logs.reserve = new Reserve('/', logs.disks[at]!.files, { bytes: 2 ** 19 });
    await logs.start(at);
  }
}

/** Records of 1 kB that cannot be compressed. */
function round(keys: number): string[] {
  return Array.from({ length: keys }, (_, at) => `k${at}=${Buffer.from(logs.random.bytes(750)).toString('base64')}`);
}

function leave(freeBytes: number, disks = logs.disks): void {
  for (const disk of disks) disk.capacityBytes = disk.usedBytes + freeBytes;
}

const withoutOffsets = (served: string): string[] => served.split(' ').map((each) => each.replace(/^\d+:/, ''));

/** A log with a history of 100 kB. */
async function startWithHistory(bytesPerSecond?: number): Promise<string[]> {
  await start({}, bytesPerSecond);
  const live = round(100);
  await logs.write(...live);
  await logs.compact();
  await logs.pass(100);
  return live;
}

test('compacts a log that is larger than the free space, and fills no disk', async () => {
  const live = await startWithHistory();
  leave(40_000);
  let leastBytes = Number.POSITIVE_INFINITY;
  for (const disk of logs.disks) {
    disk.onOperation = () => {
      leastBytes = Math.min(leastBytes, disk.capacityBytes - disk.usedBytes);
    };
  }
  await logs.write('k0=new');
  expect(await logs.compact()).toMatchObject({ isDone: true, last: { recordsBefore: 101, recordsAfter: 100 } });
  expect(leastBytes).toBeGreaterThan(8192);
  await logs.settle();
  for (const log of logs.logs) {
    expect(withoutOffsets(await logs.settled(textOf(log!)))).toEqual([...live.slice(1), 'k0=new']);
  }
});

test.each([40_000, 2000, 0])('one follower with %i bytes free gets through a run', async (freeBytes) => {
  await startWithHistory();
  const live = round(100);
  await logs.write(...live);
  await logs.settle();
  const at = (logs.logs.indexOf(await logs.leading()) + 1) % 3;
  leave(freeBytes, [logs.disks[at]!]);
  await logs.compact();
  await logs.write('later=1');
  await logs.settle();
  expect(withoutOffsets(await logs.settled(textOf(logs.logs[at]!)))).toEqual([...live, 'later=1']);
});

test.each([1e9, 10_000])('a follower without space for a step stays out of the run (%i B/s)', async (rate) => {
  await startWithHistory(rate);
  const live = round(100);
  await logs.write(...live);
  await logs.settle();
  const at = (logs.logs.indexOf(await logs.leading()) + 1) % 3;
  const disk = logs.disks[at]!;
  const { usedBytes } = disk;
  let mostBytes = 0;
  disk.onOperation = () => {
    mostBytes = Math.max(mostBytes, disk.usedBytes);
  };
  leave(12_000, [disk]);
  await logs.compact();
  await logs.write('later=1');
  await logs.settle();
  expect(withoutOffsets(await logs.settled(textOf(logs.logs[at]!)))).toEqual([...live, 'later=1']);
  expect(mostBytes - usedBytes).toBeLessThan(6000);
});

test('the history of several steps is found again without a snapshot', async () => {
  await startWithHistory();
  leave(60_000);
  await logs.compact();
  await logs.pass(200);
  await logs.stop();
  const { files } = logs.disks[0]!;
  const stored = () => storedExtent({ dir: '/member', isCompacted: true }, { files, clock: logs.clock });
  const { history } = await stored();
  await files.remove('/member/SNAPSHOT');
  expect(await stored()).toMatchObject({ isStateLost: true, history });
});

test('a run ends when its space is taken, and the next one frees its copy', async () => {
  const live = await startWithHistory(20_000);
  const { usedBytes } = logs.disks[0]!;
  const leader = await logs.leading();
  await logs.settled(leader.compact());
  await logs.until('a part is copied', () => logs.disks[0]!.usedBytes > usedBytes + 20_000);
  leave(50_000);
  await logs.until('a run ends', () => {
    expect(leader.member.status.isRefusingData).toBe(false);
    return logs.runs.length === 2;
  });
  await logs.pass(200);
  expect(logs.runs).toEqual(['done', 'done']);
  expect(logs.disks[0]!.usedBytes).toBeLessThan(usedBytes + 20_000);
  expect(withoutOffsets(await logs.served())).toEqual(live);
});

test("a run waits for another node's claim on a follower until it expires, and shows its own", async () => {
  await startWithHistory(100_000);
  const follower = ((await logs.leader()) + 1) % 3;
  leave(1_000_000);
  await logs.budgets[follower]!.answer('x', 600_000);
  const leader = await logs.leading();
  await logs.settled(leader.compact());
  await logs.pass(5000);
  expect(leader.compactionStatus?.running?.phase).toBe('waiting');
  await logs.until('the copy begins', () => leader.compactionStatus?.running?.phase === 'copying');
  expect((await logs.budgets[follower]!.answer('x', 0))?.claimedBytes).toBeGreaterThan(100_000);
  await logs.until('the run ends', () => logs.runs.length === 2);
  expect(await logs.budgets[follower]!.answer('x', 0)).toMatchObject({ claimedBytes: 0 });
});

test.each([
  ['all disks are', [0, 1, 2]],
  ["only the followers' disks are", [1, 2]],
])('appends that are faster than runs never find a disk full, if %s small', async (_, small) => {
  await start({}, 20_000);
  const at = await logs.leader();
  await logs.write('once=1');
  leave(
    100_000,
    small.map((step) => logs.disks[(at + step) % 3]!),
  );
  await logs.pass(5000);
  for (let done = 0; done < 80;) {
    const batch = encodeBatch(keyed(round(4).join(' ')));
    const refusal = await logs.settled(logs.logs[at]!.append(batch)).then(
      () => undefined,
      ({ code }) => code,
    );
    if (refusal === undefined) done += 1;
    expect([undefined, 'overloaded']).toContain(refusal);
  }
  expect(await logs.served()).toMatch(/^0:once=1 /);
});

test('a run on full disks uses the reserve, and appends go on', async () => {
  await start();
  await logs.write(...round(20), ...Array.from({ length: 30 }, () => round(3)).flat());
  const { policy } = logs;
  logs.policy = undefined;
  leave(0);
  await logs.pass(3000);
  await expect(logs.write('a=1')).rejects.toMatchObject({
    code: 'no-space',
    message: expect.stringContaining('compact'),
  });
  logs.policy = policy;
  await logs.pass(5000);
  await logs.write('a=1');
  expect(withoutOffsets(await logs.served())).toHaveLength(21);
});

test('a leader that has failed to compact forgets that when another member leads', async () => {
  await startWithHistory();
  const at = await logs.leader();
  vi.spyOn(logs.budgets[at]!, 'claimForRun').mockRejectedValue(new Error('EIO'));
  expect(await logs.compact()).toMatchObject({ problem: 'EIO' });
  expect(logs.housekeepers[at]!.failures).toMatchObject([{ kind: 'compaction' }]);
  logs.cutOff(at);
  await logs.leader(at);
  logs.heal();
  await logs.until('the failure is forgotten', () => logs.housekeepers[at]!.failures.length === 0);
});

test('a compaction that cannot confirm its policy has failed, and is tried again', async () => {
  await startWithHistory();
  const failures = () => logs.housekeepers.flatMap((each) => each.failures);
  const runs = [...logs.runs];
  logs.isCurrent = () => Promise.reject(new Error('no leader'));
  expect(await logs.compact()).toMatchObject({ problem: 'cannot confirm the settings of the log: no leader' });
  expect([failures(), logs.runs]).toMatchObject([[{ kind: 'compaction' }], runs]);
  logs.isCurrent = async () => true;
  expect(await logs.compact()).toMatchObject({ isDone: true });
  expect(failures()).toEqual([]);
});

test('a shortage copies no log whose records are all live', async () => {
  await start();
  await logs.write(...round(100));
  leave(50_000);
  await logs.pass(3000);
  expect(logs.runs).toEqual([]);
});

test('growth starts a run before the next check, which spares the newest bytes', async () => {
  await start({ compaction: { newBytesMin: 8000, headMs: 60_000, headBytes: 20_000 } });
  for (let count = 0; count < 45; count += 1) await logs.write(...round(1));
  expect(logs.runs).toEqual(['done']);
  const { length } = withoutOffsets(await logs.served());
  expect(length).toBeGreaterThan(20);
  expect(length).toBeLessThan(40);
  expect((await logs.compact()).last).toMatchObject({ recordsAfter: 1 });
});

test('an automatic run spares only records that are young', async () => {
  await start({ retention: { checkMs: 100 }, compaction: { newBytesMin: 8000, headMs: 2000 } });
  await logs.write(...round(10), ...round(10));
  await logs.pass(1500);
  expect(logs.runs).toEqual([]);
  await logs.write('a=1', 'a=2');
  await logs.pass(1000);
  expect(await logs.served()).toMatch(/^10:k0=.* 20:a=1 21:a=2$/);
});

test('by default, only a request or a shortage compacts the newest records', async () => {
  const { headMs, headBytes } = checkedCompaction();
  await start({ retention: { checkMs: 1000 }, compaction: { newBytesMin: 8000, headMs, headBytes } });
  for (let count = 0; count < 8; count += 1) await logs.write(...round(10));
  await logs.pass(290_000);
  expect(logs.runs).toEqual([]);
  leave(60_000);
  await logs.until('a run ends', () => logs.runs.length === 1);
  expect(withoutOffsets(await logs.served())).toHaveLength(10);
});
