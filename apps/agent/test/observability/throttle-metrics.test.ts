import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { registerThrottleMetrics } from '../../src/observability/request-metrics.js';

test('names the first 100 throttled subjects, and adds up the others', async () => {
  const registry = new Registry();
  const observe = registerThrottleMetrics(registry);
  for (let number = 0; number < 104; number += 1) observe('append', `s${number}`, 500);
  observe('append', 's0', 500);
  const lines = (await registry.metrics()).match(/^commitlog_throttled.*/gm)!;
  expect(lines).toHaveLength(101);
  expect(lines).toContain('commitlog_throttled_seconds_total{subject="s0",kind="append"} 1');
  expect(lines).toContain('commitlog_throttled_seconds_total{subject="*",kind="append"} 2');
});
