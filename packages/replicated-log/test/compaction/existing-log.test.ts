import { afterEach, beforeEach, expect, test } from 'vitest';
import { KeyedLogs, textOf } from './keyed-logs.js';

let logs: KeyedLogs;
let follower: number;
afterEach(() => logs.finish());

/** Only the leader learns of the change, as if the catalogs of the others were behind. */
beforeEach(async () => {
  logs = await new KeyedLogs('existing', { isCompacted: false }).startAll();
  await logs.write('-=x', 'a=1 -=y a=2 -=z', 'b=1');
  follower = ((await logs.leader()) + 1) % 3;
  (await logs.leading()).enableCompaction();
});

test('records without a key stay through every run, also on a member that was down', async () => {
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
  await logs.settle();
  const slices = logs.logs[follower]!.read({ from: 'start', follow: true })[Symbol.asyncIterator]();
  expect((await logs.settled(slices.next())).value).not.toHaveProperty('compaction');
  await logs.compact();
  await logs.write('c=1');
  expect((await logs.settled(slices.next())).value).toMatchObject({ firstOffset: 6, compaction: { historyEnd: 6 } });
});

test('a member without the setting does not start after it has lost its snapshot', async () => {
  await logs.compact();
  await logs.pass(200);
  await logs.logs[follower]!.close();
  await logs.disks[follower]!.files.remove('/member/SNAPSHOT');
  await expect(logs.settled(logs.start(follower))).rejects.toThrow(/locates the compacted records/);
});
