import { setImmediate } from 'node:timers/promises';
import { sleep } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { notLeader } from '../../src/errors.js';
import type { Job } from '../../src/housekeeping/job.js';
import { Housekeeper } from '../../src/index.js';
import { batchOf, Logs } from '../logs.js';

/** Jobs that are checked every second, and note when their steps begin. */
function opened() {
  const clock = new SimulatedClock();
  const housekeeper = new Housekeeper({ clock });
  const jobs = housekeeper.open(1000, { nameOf: () => 'orders' });
  const add = (job: Omit<Job, 'next'>, run: () => Promise<void> = async () => {}) => {
    const beganMs: number[] = [];
    const step = {
      run: () => {
        beganMs.push(clock.monotonicMs());
        return run();
      },
    };
    return { beganMs, handle: jobs.add({ ...job, next: () => step }) };
  };
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 100) {
      await setImmediate();
      clock.advance(100);
    }
    await setImmediate();
  };
  return { clock, housekeeper, jobs, add, pass };
}

test('a failing job is visible until it succeeds, and holds up no other', async () => {
  const { housekeeper, add, pass } = opened();
  const error = new Error('EIO');
  let isBroken = true;
  const first = add({ kind: 'retention' }, async () => {
    if (isBroken) throw error;
  });
  const second = add({ kind: 'upload', after: first.handle });
  await pass(2000);
  expect(housekeeper.failures).toMatchObject([
    { kind: 'retention', log: 'orders', error, attempts: 2, keepsFailing: true },
  ]);
  expect(second.beganMs).toEqual([1000, 2000]);
  isBroken = false;
  await pass(1000);
  expect(housekeeper.failures).toEqual([]);
});

test('a change of leader is no failure', async () => {
  const { housekeeper, add, pass } = opened();
  const { beganMs } = add({ kind: 'retention' }, () => Promise.reject(notLeader(null)));
  await pass(2000);
  expect([beganMs, housekeeper.failures]).toEqual([[1000, 2000], []]);
});

test('doubles the pauses after failures up to their limit, except when it is woken', async () => {
  const { add, pass } = opened();
  const { beganMs, handle } = add({ kind: 'upload', skippedChecksMax: 4 }, () => Promise.reject(new Error('EIO')));
  await pass(14_500);
  handle.wake();
  await pass(100);
  expect(beganMs).toEqual([1000, 4000, 9000, 14_000, 14_500]);
});

test('a job waits for the one before it, but only for one check', async () => {
  const { clock, add, pass } = opened();
  const durationsMs = [300, 60_000];
  const first = add({ kind: 'retention' }, () => sleep(durationsMs.shift()!, clock));
  const second = add({ kind: 'upload', after: first.handle });
  await pass(4000);
  expect([first.beganMs, second.beganMs]).toEqual([
    [1000, 2000],
    [1300, 3000, 4000],
  ]);
});

test('runs a job again that was woken during its step, and leaves no timer after a stop', async () => {
  const { clock, jobs, add, pass } = opened();
  const { beganMs, handle } = add({ kind: 'snapshot' }, () => sleep(200, clock));
  handle.wake();
  await pass(100);
  handle.wake();
  await pass(500);
  handle.wake(100);
  jobs.stop();
  expect([beganMs, clock.runNext()]).toEqual([[0, 200], false]);
});

test('a more urgent step replaces one that waits for its turn', async () => {
  const { clock, housekeeper, jobs, pass } = opened();
  void housekeeper.inTurn({ kind: 'moving' }, new AbortController().signal, () => sleep(100, clock));
  const ran: number[][] = [];
  const urgencies = [0, 1];
  const handle = jobs.add({
    kind: 'cleaning',
    next: () => {
      const urgency = urgencies.shift()!;
      return { urgency, run: async () => void ran.push([urgency, clock.monotonicMs()]) };
    },
  });
  handle.wake();
  await pass(200);
  handle.wake();
  await pass(700);
  expect(ran).toEqual([[1, 200]]);
});

test("names the small log whose retention fails, and still applies the others'", async () => {
  const carriedRetention = (id: string) => {
    if (id === 'broken') throw new Error('no policy');
    return { ageMsMax: 100 };
  };
  const logs = await new Logs('failing', {
    carriesLogs: true,
    retention: { checkMs: 200 },
    carriedRetention,
  }).startAll();
  const at = await logs.leader();
  const [broken, sound] = ['broken', 'sound'].map((id) => logs.logs[at]!.carried(id));
  await logs.settled(Promise.all([broken!.append(batchOf(['a'])), sound!.append(batchOf(['b']))]));
  await logs.until('the sound log is trimmed', () => sound!.firstOffset === 1);
  await logs.pass(500);
  expect(logs.housekeepers[at]!.failures).toMatchObject([
    { kind: 'retention', log: 'broken', error: { message: 'no policy' } },
  ]);
  await logs.stop();
  expect(logs.housekeepers[at]!.failures).toEqual([]);
});
