import type { CarrierUsage, JobFailure } from '@commitlog/replicated-log';
import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import {
  type BackgroundWork,
  backgroundAlarms,
  registerBackgroundMetrics,
} from '../../src/observability/background-work.js';

function failing(work: BackgroundWork, ...failures: Partial<JobFailure>[]): BackgroundWork {
  const usual: JobFailure = {
    kind: 'retention',
    log: 'orders',
    error: undefined,
    message: 'EIO',
    attempts: 2,
    keepsFailing: true,
  };
  return {
    ...work,
    housekeeper: { costs: new Map(), failures: failures.map((failure) => ({ ...usual, ...failure })) },
  };
}

function workOf(...usages: Partial<CarrierUsage>[]): BackgroundWork {
  const usual = { parts: 5, unusedBytes: 30e6, missingBytes: 0, failure: undefined };
  return {
    housekeeper: { costs: new Map([['gathering', { ms: 1500, bytes: 70 }]]), failures: [] },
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
  expect([...backgroundAlarms(workOf({}))]).toEqual([]);
  const work = failing(workOf({ missingBytes: 2e6 }, { missingBytes: 3e6 }), {
    kind: 'erasing',
    attempts: 1,
    keepsFailing: false,
  });
  expect(Array.from(backgroundAlarms(work), ({ message }) => message)).toEqual([
    expect.stringMatching(/free 57\.2 MiB .* Add 4\.8 MiB of disk space/),
    expect.stringContaining('EIO'),
  ]);
});

test('warns when a carrier has forgotten producers early', () => {
  const work = workOf({});
  const groups = () =>
    Array.from(work.groups(), ([log, group]) => [log, { ...group, hasShedProducers: true }] as const);
  expect([...backgroundAlarms({ ...work, groups })]).toMatchObject([{ kind: 'producers-forgotten', isWarning: true }]);
});

test('names the jobs that keep failing, with their logs and last errors', () => {
  const alarmsOf = (...failures: Partial<JobFailure>[]) => [...backgroundAlarms(failing(workOf({}), ...failures))];
  expect(alarmsOf({ attempts: 1, keepsFailing: false }, { kind: 'upload' })).toEqual([]);
  expect(alarmsOf({}, {}, {}, { kind: 'compaction', log: 'prices', attempts: 5 })).toEqual([
    {
      kind: 'job-failing',
      isWarning: true,
      message: expect.stringMatching(
        /"compaction" of "prices" has failed 5 times: EIO\. .*"orders".* failing jobs: 1\.$/,
      ),
    },
  ]);
});
