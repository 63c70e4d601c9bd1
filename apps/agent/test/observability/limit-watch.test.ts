import { Alarms } from '@commitlog/cluster';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { limitWatch } from '../../src/observability/limit-watch.js';

it('warns from 80 % of a limit on, and logs each time that begins', () => {
  const clock = new SimulatedClock();
  const logger = { debug() {}, info() {}, warn: vi.fn<() => void>(), error() {} };
  const use = { what: 'logs', used: 0, max: 50_000, advice: () => 'Delete some.' };
  const alarms = new Alarms({ clock, logger });
  alarms.watch(limitWatch(() => [use]));
  alarms.start();
  const countsAt = (used: number): number[] => {
    use.used = used;
    clock.advance(5000);
    return [alarms.current.length, logger.warn.mock.calls.length];
  };
  expect([39_999, 40_000, 50_000, 0, 45_000].map(countsAt)).toEqual([
    [0, 0],
    [1, 1],
    [1, 1],
    [0, 1],
    [1, 2],
  ]);
  const message = 'There are 45,000 of at most 50,000 logs. Delete some.';
  expect(alarms.current).toEqual([{ kind: 'near-limit', subject: 'logs', message, isWarning: true }]);
});
