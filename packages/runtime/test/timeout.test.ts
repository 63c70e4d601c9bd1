import { getEventListeners } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { sleep, withTimeout } from '../src/index.js';
import { timerClock as clock } from './timer-clock.js';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

/** Work that ends when its signal is aborted, and tells when and why. */
async function untilEnded(signal: AbortSignal): Promise<unknown> {
  await sleep(1000, clock, signal);
  return [Date.now(), signal.reason];
}

test('aborts the work with the given reason, and returns its result', async () => {
  const late = new Error('late');
  const ended = withTimeout({ timeoutMs: 100, reason: () => late }, clock, untilEnded);
  await vi.runAllTimersAsync();
  expect(await ended).toEqual([100, late]);
});

test("passes on the caller's abort, and begins no work after it", async () => {
  const caller = new AbortController();
  const settings = { timeoutMs: 100, signal: caller.signal };
  const gone = new Error('gone');
  const ended = withTimeout(settings, clock, untilEnded);
  caller.abort(gone);
  await vi.runAllTimersAsync();
  expect(await ended).toEqual([0, gone]);
  await expect(withTimeout(settings, clock, () => Promise.resolve())).rejects.toBe(gone);
});

test('leaves no timer or listener after work that succeeds or fails', async () => {
  const { signal } = new AbortController();
  const failure = new Error('failed');
  const used = await withTimeout({ timeoutMs: 100, signal }, clock, (late) => Promise.resolve(late));
  await expect(withTimeout({ timeoutMs: 100, signal }, clock, () => Promise.reject(failure))).rejects.toBe(failure);
  expect(used.aborted).toBe(false);
  expect(vi.getTimerCount()).toBe(0);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});
