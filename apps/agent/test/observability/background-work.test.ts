import type { CarrierUsage } from '@commitlog/replicated-log';
import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import {
  type BackgroundWork,
  cleaningAlarms,
  registerBackgroundMetrics,
} from '../../src/observability/background-work.js';

function workOf(...usages: Partial<CarrierUsage>[]): BackgroundWork {
  const none = { ms: 0, bytes: 0 };
  const usual = { parts: 5, unusedBytes: 30e6, missingBytes: 0, failure: undefined };
  return {
    budget: { costs: { moving: none, gathering: { ms: 1500, bytes: 70 }, cleaning: none, erasing: none } },
    groups: () =>
      usages.map((usage) => [undefined, { carrierUsage: { ...usual, ...usage }, hasShedProducers: false }] as const),
  };
}

test('publishes the cost of each kind of work, and the sums of all carriers', async () => {
  const registry = new Registry();
  registerBackgroundMetrics(registry, () => workOf({}, {}));
  await registry.metrics();
  expect((await registry.metrics()).split('\n')).toEqual(
    expect.arrayContaining([
      'commitlog_background_seconds_total{kind="gathering"} 1.5',
      'commitlog_background_bytes_total{kind="gathering"} 70',
      'commitlog_small_log_parts 10',
      'commitlog_small_log_unused_bytes 60000000',
    ]),
  );
});

test('asks for the space that all blocked carriers need, and reports a failure', () => {
  expect([...cleaningAlarms(workOf({}))]).toEqual([]);
  const work = workOf({ missingBytes: 2e6 }, { missingBytes: 3e6 }, { failure: new Error('EIO') });
  expect(Array.from(cleaningAlarms(work), ({ message }) => message)).toEqual([
    expect.stringMatching(/free 60 MB .* Add 5 MB of disk space/),
    expect.stringContaining('EIO'),
  ]);
});

test('warns when a carrier has forgotten producers early', () => {
  const work = workOf({});
  const groups = () =>
    Array.from(work.groups(), ([log, group]) => [log, { ...group, hasShedProducers: true }] as const);
  expect([...cleaningAlarms({ ...work, groups })]).toMatchObject([{ kind: 'producers-forgotten', isWarning: true }]);
});
