import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { repeat, sleep } from '../src/index.js';
import type { RepeatSettings } from '../src/repeat.js';
import { timerClock as clock } from './timer-clock.js';

beforeEach(() => void vi.useFakeTimers({ now: 0, toFake: ['setTimeout', 'clearTimeout', 'Date'] }));
afterEach(() => void vi.useRealTimers());

/** Repeats work with pauses of 100 ms, and notes when each run begins. */
function repeated(settings: Partial<RepeatSettings>, work: () => Promise<void> | void = () => {}) {
  const startsMs: number[] = [];
  const repetition = repeat({ everyMs: 100, ...settings }, clock, () => {
    startsMs.push(Date.now());
    return work();
  });
  return { repetition, startsMs };
}

const slow = (): Promise<void> => sleep(150, clock);

test.for([
  ['begins with a pause', {}, undefined, [100, 200, 300, 400]],
  ['runs at once if asked to', { runsAtOnce: true }, undefined, [0, 100, 200, 300, 400]],
  ['pauses after a run has ended', {}, slow, [100, 350]],
  ['keeps its interval if runs may overlap', { mayOverlap: true }, slow, [100, 200, 300, 400]],
] as const)('%s', async ([, settings, work, expected]) => {
  const { startsMs } = repeated(settings, work);
  await vi.advanceTimersByTimeAsync(450);
  expect(startsMs).toEqual(expected);
});

test.for([false, true])('reports a failed run, and continues (overlap: %s)', async (mayOverlap) => {
  const failure = new Error('failed');
  const errors: unknown[] = [];
  repeated({ mayOverlap, onError: (error) => errors.push(error) }, () => Promise.reject(failure));
  await vi.advanceTimersByTimeAsync(200);
  expect(errors).toEqual([failure, failure]);
});

test('leaves no timer when it is cancelled during a pause', () => {
  repeated({}).repetition.cancel();
  expect(vi.getTimerCount()).toBe(0);
});

test('can be cancelled by its work', async () => {
  const { repetition, startsMs } = repeated({}, (): void => repetition.cancel());
  await vi.advanceTimersByTimeAsync(500);
  expect(startsMs).toEqual([100]);
});

test('lets the run in progress end when it is cancelled, and begins no other', async () => {
  const { repetition } = repeated({ runsAtOnce: true }, slow);
  repetition.cancel();
  const idleMs = repetition.untilIdle().then(() => Date.now());
  await vi.advanceTimersByTimeAsync(200);
  expect(await idleMs).toBe(150);
  expect(vi.getTimerCount()).toBe(0);
});
