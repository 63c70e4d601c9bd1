import { expect, it } from 'vitest';
import { batchSettingsOf, checkedSettings } from '../../src/group/settings.js';
import { senderSettingsOf } from '../../src/handles/call-options.js';
import { bytes, connect, retryLater } from '../../src/index.js';
import type { WorkerSettings } from '../../src/public/consumer.js';
import { type Duration, msOf } from '../../src/public/duration.js';
import { verdictOf } from '../../src/public/verdicts.js';

const checked = (settings: Partial<WorkerSettings<Uint8Array>>) =>
  checkedSettings({ group: 'billing', logs: 'orders', ...settings }, bytes());

it.each<Duration>(['7d', '1w', '7 days', '6d24h'])('reads %j as the command line does', (text) => {
  expect(msOf('maxAge', text)).toBe(604_800_000);
});

it('accepts a unit in each duration of a consumer', () => {
  const timeouts = { slowHandler: '1min', handlerTimeout: '1.5s', closeTimeout: '0s' } as const;
  const settings = { ...timeouts, delay: '30d', retry: { first: '1s', max: '1h' } } as const;
  expect(checked(settings)).toMatchObject({
    ...{ slowHandlerMs: 60_000, handlerTimeoutMs: 1500, closeTimeoutMs: 0 },
    ...{ delayMs: 2_592_000_000, retryMs: { first: 1000, max: 3_600_000 } },
  });
  expect(batchSettingsOf({ maxWait: '2s' }, checked({})).maxWaitMs).toBe(2000);
  expect(verdictOf(retryLater({ after: '5min' }))).toEqual({ afterMs: 300_000 });
});

it.each<[NonNullable<WorkerSettings<unknown>['retry']>, number, number]>([
  [{ first: '1s' }, 1000, 60_000],
  [{ first: '1min' }, 60_000, 60_000],
  [{ max: '1s' }, 100, 1000],
  [{ max: '20ms' }, 20, 20],
])('completes retry: %j with defaults that keep first at most max', (retry, first, max) => {
  expect(checked({ retry }).retryMs).toEqual({ first, max });
});

it('reads the durations of a producer and a client', async () => {
  expect(senderSettingsOf({ settle: '2s' }).settleMs).toBe(2000);
  await expect(connect({ servers: '127.0.0.1:1', deadline: '0s' })).rejects.toThrow('deadline: expected a duration');
});

it.each([
  [{ delay: '30' }, "delay: expected a duration such as '30d' or '12h', got '30'"],
  [{ delay: 86_400_000 }, "delay: expected a duration such as '30d' or '12h', got 86400000"],
  [{ retry: { retries: 5 } }, 'retry has no option "retries"'],
  [{ retry: null }, 'retry: expected a value such as'],
  [{ retry: { first: 100 } }, 'retry.first: expected a duration'],
  [{ delayMs: 1000 }, "with a unit, as in delay: '30s'"],
  [{ retryMs: { first: 1, max: 2 } }, "as in retry: { first: '1s', max: '1min' }"],
  [{ handlerTimeout: '30d' }, 'handlerTimeout: expected a duration from 1 to 2147483647 ms'],
  [{ retry: { first: '2s', max: '1s' } }, 'retry.max: expected a duration from 2000'],
  [{ retry: { first: 100, max: '1s' } }, 'retry.first: expected a duration'],
])('refuses %j', (settings, message) => {
  expect(() => checked(settings as never)).toThrow(message);
});
