import type { DiskSpace } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { DiskGauge } from '../../src/observability/disk-gauge.js';

it('does not wait for a disk that hangs, and asks it again only after its answer', async () => {
  const clock = new SimulatedClock();
  const calls: ((space: DiskSpace) => void)[] = [];
  const gauge = new DiskGauge('/data', { clock, files: { space: () => new Promise((answer) => calls.push(answer)) } });
  const first = gauge.measure();
  clock.advanceTo(clock.monotonicMs() + 200);
  expect([await first, await gauge.measure(), calls.length]).toEqual([undefined, undefined, 1]);
  calls[0]!({ usedBytes: 1, freeBytes: 9 });
  await Promise.resolve();
  const next = gauge.measure();
  calls[1]!({ usedBytes: 2, freeBytes: 8 });
  expect(await next).toEqual({ usedBytes: 2, freeBytes: 8 });
});
