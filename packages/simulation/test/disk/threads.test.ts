import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { DiskThreads, SimulatedClock, SimulatedDisk } from '../../src/index.js';

test('a call waits for a thread behind the syncs of other files', async () => {
  const clock = new SimulatedClock();
  const threads = new DiskThreads(new SimulatedDisk().files, clock);
  const file = await threads.files.open('/a', 'create');
  threads.slowDown({ threads: 2, syncMs: 50 });
  const beganMs = clock.monotonicMs();
  const calls = [file.sync(), file.sync(), file.sync(), file.sync(), threads.files.list('/')];
  const tookMs = Promise.all(calls.map((call) => call.then(() => clock.monotonicMs() - beganMs)));
  for (let step = 0; step < 10; step += 1) {
    clock.advance(10);
    await nextTurn();
  }
  expect(await tookMs).toEqual([50, 50, 100, 100, 100]);
});

test('calls take no time once the disk is fast again', async () => {
  const threads = new DiskThreads(new SimulatedDisk().files, new SimulatedClock());
  threads.slowDown({ threads: 1, syncMs: 50 });
  threads.slowDown(undefined);
  await expect(threads.files.syncDirectory('/')).resolves.toBeUndefined();
});
