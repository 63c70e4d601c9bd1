import { Alarms } from '@commitlog/cluster';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { ExpiryWatch } from '../../src/security/expiry-watch.js';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

function watchOf(credential: string, days: number) {
  const clock = new SimulatedClock();
  const levels: string[] = [];
  const logger = { debug() {}, info() {}, warn: () => levels.push('warn'), error: () => levels.push('error') };
  const validity = { fromMs: 0, untilMs: 0 };
  const renew = () => Object.assign(validity, { fromMs: clock.wallMs(), untilMs: clock.wallMs() + days * dayMs });
  renew();
  const watch = new ExpiryWatch({ validities: () => ({ [credential]: validity }), clock });
  return { watch, clock, logger, levels, renew };
}

it.each([
  { credential: 'certificate', days: 90, notice: 14, command: 'cert renew', isWarning: false },
  { credential: 'http', days: 90, notice: 14, command: 'cert renew', isWarning: false },
  { credential: 'authority', days: 3650, notice: 60, command: 'cert ca', isWarning: true },
  { credential: 'revocations', days: 30, notice: 5, command: 'cert revoke', isWarning: true },
])('warns of $credential $notice days ahead', ({ credential, days, notice, command, isWarning }) => {
  const { watch, clock, renew } = watchOf(credential, days);
  for (const _ of ['first', 'renewed']) {
    clock.advance((days - notice) * dayMs);
    expect(watch.alarms()).toEqual([]);
    clock.advance(1);
    expect(watch.alarms()).toMatchObject([{ message: expect.stringContaining(command), isWarning: true }]);
    clock.advance(notice * dayMs);
    expect(watch.alarms()).toMatchObject([{ message: expect.stringContaining('expired on'), isWarning }]);
    renew();
  }
});

it('warns of a short-lived certificate until it is renewed, and when a renewal is late', () => {
  const { watch, clock, renew } = watchOf('certificate', 1);
  expect(watch.alarms()).toHaveLength(1);
  clock.advance(16 * hourMs);
  renew();
  clock.advance(17 * hourMs);
  expect(watch.alarms()).toEqual([]);
  clock.advance(2 * hourMs);
  expect(watch.alarms()).toHaveLength(1);
});

it('logs once a day, and at the expiry', () => {
  const { watch, clock, logger, levels } = watchOf('certificate', 1.1);
  const alarms = new Alarms({ clock, logger });
  alarms.watch(watch);
  alarms.start();
  clock.advance(1.2 * dayMs);
  expect(levels).toEqual(['warn', 'warn', 'error']);
});
