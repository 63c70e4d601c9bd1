import { createHash } from 'node:crypto';
import { afterEach, expect, test } from 'vitest';
import { KeyedLogs, textOf } from './keyed-logs.js';

let logs: KeyedLogs;
let follower: number;
afterEach(() => logs.finish());

/** Only the leader learns of the change, as if the catalogs of the others were behind. */
async function convert(...texts: string[]): Promise<void> {
  logs = await new KeyedLogs('existing', { isCompacted: false, batchBytesMax: 2000 }).startAll();
  await logs.write('-=x', 'a=1 -=y a=2 -=z', 'b=1', ...texts);
  follower = ((await logs.leader()) + 1) % 3;
  (await logs.leading()).enableCompaction();
}

test('records without a key stay through every run, also on a member that was down', async () => {
  await convert();
  await logs.cutPower(follower);
  logs.policy = { minAgeMs: 0, tombstoneMs: 0 };
  for (const text of ['b', 'a=3', 'a=4']) {
    await logs.write(text);
    await logs.compact();
  }
  await logs.settled(logs.start(follower));
  await logs.settle();
  for (const log of logs.logs) {
    expect(await logs.settled(textOf(log!))).toBe('0:-=x 2:-=y 4:-=z 8:a=4');
    expect(log!.compactionStatus?.last).toMatchObject({ recordsAfter: 4 });
  }
});

test('a running read learns of a run from a member without the setting', async () => {
  await convert();
  await logs.settle();
  const slices = logs.logs[follower]!.read({ from: 'start', follow: true })[Symbol.asyncIterator]();
  expect((await logs.settled(slices.next())).value).not.toHaveProperty('compaction');
  await logs.compact();
  await logs.write('c=1');
  expect((await logs.settled(slices.next())).value).toMatchObject({ firstOffset: 6, compaction: { historyEnd: 6 } });
});

test('a member without the setting does not start after it has lost its snapshot', async () => {
  await convert();
  await logs.compact();
  await logs.pass(200);
  await logs.logs[follower]!.close();
  await logs.disks[follower]!.files.remove('/member/SNAPSHOT');
  await expect(logs.settled(logs.start(follower))).rejects.toThrow(/locates the compacted records/);
});

test('an earlier batch that fits into no kept entry is cut, and such a record is named', async () => {
  const noise = (seed: string) => createHash('shake256', { outputLength: 705 }).update(seed).digest('base64');
  const [c, d] = [noise('c'), noise('d')];
  await convert(`c=${c} d=${d}`, `e=${c}${d}`);
  expect((await logs.compact()).problem).toContain('at offset 8: replace that record');
  await logs.write('e=1');
  expect(await logs.compact()).toMatchObject({ isDone: true });
  expect(await logs.served({ from: { offset: 6 } })).toBe(`6:c=${c} 7:d=${d} 9:e=1`);
});
