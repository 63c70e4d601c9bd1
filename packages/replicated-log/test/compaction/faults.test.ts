import { sleep } from '@commitlog/runtime';
import { afterEach, expect, test } from 'vitest';
import { KeyedLogs, textOf } from './keyed-logs.js';

let logs: KeyedLogs;
afterEach(() => logs.finish());

function segmentWith(at: number, text: string): { readonly path: string; readonly position: number } | undefined {
  const disk = logs.disks[at]!;
  return disk
    .paths()
    .filter((path) => path.endsWith('.log'))
    .map((path) => ({ path, position: Buffer.from(disk.bytesOf(path)).lastIndexOf(text) }))
    .findLast(({ position }) => position >= 0);
}

function damage(at: number, text: string): void {
  const { path, position } = segmentWith(at, text)!;
  logs.disks[at]!.flipBit(path, 8 * position);
}

test('a read that begins during a trim of the history never skips its first record', async () => {
  logs = await new KeyedLogs('race').startAll();
  await logs.write('a=1', 'b=1', 'c=1');
  await logs.compact();
  const leader = await logs.leading();
  const reads: Promise<string>[] = [];
  void leader.trim(1);
  while (leader.firstOffset === 0) {
    logs.clock.advance(1);
    for (let turn = 0; turn < 50; turn += 1) {
      reads.push(textOf(leader, { from: { offset: 0 } }).catch(({ code }) => code));
      await Promise.resolve();
    }
  }
  const answers = new Set(await logs.settled(Promise.all(reads)));
  expect(answers).toEqual(new Set(['0:a=1 1:b=1 2:c=1', 'out-of-range']));
});

test('the answer to a finished request says nothing of a later run', async () => {
  logs = await new KeyedLogs('later').startAll();
  await logs.write('a=1', 'a=2');
  const { since, last } = await logs.compact();
  await logs.write('a=3');
  const leader = await logs.leading();
  logs.isCurrent = () => new Promise(() => {});
  expect(await logs.settled(leader.compact())).toMatchObject({ isDone: false, running: { phase: 'waiting' } });
  expect(await logs.settled(leader.compact(since))).toEqual({ since, last, isDone: true });
});

test('a read from a time continues if a run removes the segment that it searches', async () => {
  logs = new KeyedLogs('time');
  let stall: Promise<void> | undefined;
  for (const { files } of logs.disks) {
    const open = files.open.bind(files);
    files.open = async (...args) => {
      const file = await open(...args);
      const read = file.read.bind(file);
      file.read = async (...range) => {
        const waiting = stall;
        stall = undefined;
        await waiting;
        return await read(...range);
      };
      return file;
    };
  }
  await logs.startAll();
  await logs.write('a=1', 'a=2');
  await logs.compact();
  await logs.pass(200);
  const leader = await logs.leading();
  stall = sleep(1000, logs.clock);
  const reading = textOf(leader, { from: { time: 0 } });
  await logs.write('b=1');
  await logs.compact();
  expect(await logs.settled(reading)).toBe('1:a=2 2:b=1');
});

test('kept entries between new records do not count for a size limit twice', async () => {
  const compaction = { bytesPerSecond: 4000 };
  logs = await new KeyedLogs('size', { retention: { checkMs: 100 }, compaction }).startAll();
  await logs.write(
    ...Array.from({ length: 20 }, (_, at) => `k${at}=${Buffer.from(logs.random.bytes(50)).toString('hex')}`),
  );
  const leader = await logs.leading();
  await logs.settled(leader.compact());
  await logs.until('the copy begins', () => leader.compactionStatus?.running?.phase === 'copying');
  await logs.write('a=1');
  await logs.until('the run ends', () => leader.compactionStatus?.last !== undefined);
  await logs.write('b=1');
  leader.changeRetention({ bytesMax: leader.compactionStatus!.last!.bytesAfter / 2 });
  await logs.until('old records go', () => leader.firstOffset > 0);
  expect(leader.firstOffset).toBeLessThan(15);
});

test.each([
  ['the history', true],
  ['the new records', false],
])('a trim that meets damage in %s says so, and succeeds after the repair', async (_, isInHistory) => {
  logs = await new KeyedLogs('trim').startAll();
  await logs.write('a=1', 'b=damaged', 'c=1');
  if (isInHistory) await logs.compact();
  await logs.pass(200);
  const at = await logs.leader();
  damage(at, 'damaged');
  await expect(logs.settled(logs.logs[at]!.trim(1))).rejects.toMatchObject({
    name: 'ReplicatedLogError',
    code: 'damaged',
  });
  await logs.pass(1000);
  expect(await logs.settled((await logs.leading()).trim(1))).toBe(1);
});

test('damage after the boundary does not keep replaced values on the disk of a follower', async () => {
  logs = await new KeyedLogs('erasure', { retention: { checkMs: 100 } }).startAll();
  await logs.write('a=secret', 'a=public');
  const at = ((await logs.leader()) + 1) % 3;
  logs.network.onPacket = () => {
    const found = segmentWith(at, 'public');
    if (found === undefined || logs.logs[at]!.describe().lastIndex <= lastIndex) return;
    // The kept entry has arrived.
    damage(at, 'public');
    logs.network.onPacket = undefined;
  };
  const { lastIndex } = (await logs.leading()).describe();
  await logs.compact();
  expect(logs.network.onPacket).toBeUndefined();
  await logs.pass(2000);
  expect(segmentWith(at, 'secret')).toBeUndefined();
});

test('a run begins only if a quorum has space for its copy', async () => {
  logs = await new KeyedLogs('space', { compaction: { spareBytes: 2 ** 30 } }).startAll();
  await logs.write('a=1', 'a=2');
  const at = await logs.leader();
  const followers = [1, 2].map((step) => logs.disks[(at + step) % 3]!);
  for (const disk of followers) disk.capacityBytes = 2 ** 29;
  expect(await logs.compact()).toMatchObject({ isDone: false, problem: expect.stringContaining('free some space') });
  followers[0]!.capacityBytes = 2 ** 31;
  expect(await logs.compact()).toMatchObject({ isDone: true });
});
