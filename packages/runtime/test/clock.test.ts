import { expect, test, vi } from 'vitest';
import { type Clock, sleep } from '../src/index.js';

test('sleep resolves when the timer of the given clock fires', async () => {
  const after = vi.fn<Clock['after']>(() => ({ cancel() {} }));
  const slept = sleep(250, { after });
  expect(await Promise.race([slept, Promise.resolve('waiting')])).toBe('waiting');
  const [delayMs, fire] = after.mock.calls[0]!;
  expect(delayMs).toBe(250);
  fire();
  expect(await Promise.race([slept, Promise.resolve('waiting')])).toBeUndefined();
});

test('sleep ends at an abort, also at an earlier one, and cancels its timer', async () => {
  const cancel = vi.fn<() => void>();
  const clock = { after: () => ({ cancel }) };
  const stop = new AbortController();
  const slept = sleep(250, clock, stop.signal);
  stop.abort();
  await Promise.all([slept, sleep(250, clock, stop.signal)]);
  expect(cancel).toHaveBeenCalledTimes(2);
});
