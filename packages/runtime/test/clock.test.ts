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
