import { expect, it } from 'vitest';
import { recurrenceOf, tickAfter } from '../src/cron.js';

function ticksAfter(time: string, cron: string, timeZone: string, count: number): string[] {
  let tickMs = Date.parse(time);
  return Array.from({ length: count }, () => {
    tickMs = tickAfter(tickMs, recurrenceOf(cron, timeZone))!;
    return new Date(tickMs).toISOString().slice(5, 16);
  });
}

it('runs a daily time once on both days on which the clocks change', () => {
  expect(ticksAfter('2027-03-27T12:00Z', '30 2 * * *', 'Europe/Oslo', 2)).toEqual(['03-28T01:00', '03-29T00:30']);
  expect(ticksAfter('2027-10-30T12:00Z', '30 2 * * *', 'Europe/Oslo', 2)).toEqual(['10-31T00:30', '11-01T01:30']);
});

it('keeps an interval through the hour that is repeated', () => {
  const ticks = ticksAfter('2027-10-30T23:45Z', '0 * * * *', 'Europe/Oslo', 3);
  expect(ticks).toEqual(['10-31T00:00', '10-31T01:00', '10-31T02:00']);
});

it('answers for an earlier time after a later one', () => {
  expect(ticksAfter('2027-06-01T12:00Z', '@daily', 'UTC', 1)).toEqual(['06-02T00:00']);
  expect(ticksAfter('2027-05-01T12:00Z', '@daily', 'UTC', 1)).toEqual(['05-02T00:00']);
});

it.each([
  ['* * *', 'UTC', 'five, six, or seven'],
  ['2030-01-01T00:00:00', 'UTC', 'for a single time, use "at"'],
  [`${'1,'.repeat(200)}1 * * * *`, 'UTC', 'over 256 characters'],
  ['0 3 * * *', '', 'expected a time zone'],
])('refuses an invalid expression or zone (%#)', (cron, timeZone, cause) => {
  expect(() => recurrenceOf(cron, timeZone)).toThrow(cause);
});
