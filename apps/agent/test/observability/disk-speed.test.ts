import { Alarms } from '@commitlog/cluster';
import type { Logger, SyncTiming } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { Registry } from 'prom-client';
import { expect, test, vi } from 'vitest';
import { DiskSpeedWatch, registerSyncMetrics } from '../../src/observability/disk-speed.js';

const fast: SyncTiming = { syncMs: 2, waitMs: 0, diskMs: 2 };
const slow: SyncTiming = { syncMs: 50, waitMs: 10, diskMs: 60 };

function newWatch() {
  const clock = new SimulatedClock();
  const spy = () => vi.fn<Logger['info']>();
  const logger = { debug: spy(), info: spy(), warn: spy(), error: spy() };
  const watch = new DiskSpeedWatch({ clock });
  const period = (timings: readonly SyncTiming[]): void => {
    for (const timing of timings) watch.observe(timing);
    clock.advance(30_000);
  };
  return { clock, logger, watch, period };
}

const times = (count: number, timing: SyncTiming): SyncTiming[] => new Array<SyncTiming>(count).fill(timing);

test('warns while most syncs are slow, and logs the beginning and the end once', () => {
  const { clock, logger, watch, period } = newWatch();
  const alarms = new Alarms({ clock, logger });
  alarms.watch(watch);
  alarms.start();
  period(times(100, slow));
  period(times(100, slow));
  const message = expect.stringContaining('an fsync takes 50 ms and waits 10 ms for a thread');
  expect(watch.alarms()).toEqual([{ kind: 'slow-disk', message, isWarning: true }]);
  period(times(100, fast));
  expect(watch.alarms()).toEqual([]);
  expect([logger.warn.mock.calls.length, logger.info.mock.calls.length]).toEqual([1, 1]);
});

test.each([
  ['a short stall', [...times(60, fast), ...times(40, { syncMs: 5000, waitMs: 0, diskMs: 5000 })]],
  ['a few syncs', times(10, slow)],
  ['a busy process', times(100, { ...slow, diskMs: 1 })],
])('does not warn because of %s', (_cause, timings) => {
  const { watch, period } = newWatch();
  period(timings);
  expect(watch.alarms()).toEqual([]);
});

test('does not warn about syncs of long ago', () => {
  const { clock, watch, period } = newWatch();
  period(times(100, slow));
  clock.advance(60_000);
  expect(watch.alarms()).toEqual([]);
});

test('counts the time of a sync and its wait in seconds', async () => {
  const registry = new Registry();
  registerSyncMetrics(registry)(slow);
  const text = await registry.metrics();
  expect(text).toContain('commitlog_fsync_duration_seconds_sum 0.05\n');
  expect(text).toContain('commitlog_fsync_wait_seconds_sum 0.01\n');
});
