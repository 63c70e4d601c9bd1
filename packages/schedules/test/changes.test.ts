import { encodeBatch, type RecordInput, records, scheduleHeaders } from '@commitlog/record';
import { expect, it } from 'vitest';
import { type Change, requireChange } from '../src/index.js';
import { cancellation, cron, due, nowMs, recordOf } from './test-schedule.js';

function check(input: RecordInput): Change {
  const [record] = records(encodeBatch([input]));
  return requireChange(record!, nowMs);
}

const at = (time: string): RecordInput => recordOf('a', { [scheduleHeaders.at]: time });

it.each([
  ['2030-01-31T10:00+01:00', Date.UTC(2030, 0, 31, 9)],
  ['1900000000000', 1_900_000_000_000],
  ['-1', -1],
  ['9999-12-31T23:59:59.999Z', 253_402_300_799_999],
])('accepts the time %s', (time, dueMs) => {
  expect(check(at(time))).toEqual({ kind: 'set', id: 'a', dueMs });
});

it("counts a first tick from the record's time, or else from the present", () => {
  const daily = cron('a', '@daily');
  expect(check({ ...daily, time: Date.UTC(2031, 0, 1) })).toMatchObject({ dueMs: Date.UTC(2031, 0, 2) });
  expect(check({ ...daily, time: -1 })).toMatchObject({ dueMs: Date.UTC(2030, 0, 2) });
});

it('takes a tombstone with the longest id as a cancellation', () => {
  const id = 'é'.repeat(128);
  expect(check(cancellation(id))).toEqual({ kind: 'cancel', id });
});

it.each<[string, RecordInput, string]>([
  ['a missing id', { ...due('a'), key: undefined }, 'expected an id of 1 to 256 bytes'],
  ['an empty id', due(''), 'expected an id of 1 to 256 bytes'],
  ['an id of 257 bytes', due(`${'é'.repeat(128)}a`), 'expected an id of 1 to 256 bytes'],
  ['an id that is not UTF-8', { ...due('a'), key: Buffer.of(0xff) }, 'of UTF-8'],
  ['an id with a line break', cancellation('a\nb'), 'without control characters'],
  ["the scheduler's header", recordOf('a', { 'commitlog-scheduler': 'note' }), 'only the cluster writes'],
  ['a record without a time', recordOf('a', {}), 'expected one of the headers'],
  [
    'a time and a cron',
    recordOf('a', { [scheduleHeaders.at]: '0', [scheduleHeaders.cron]: '@daily' }),
    'expected one of the headers',
  ],
  [
    'a zone without a cron',
    recordOf('a', { [scheduleHeaders.at]: '0', [scheduleHeaders.timeZone]: 'UTC' }),
    'only together with a cron',
  ],
  ['a time without a zone', at('2030-01-31T09:00'), 'has no time zone'],
  ['a day that does not exist', at('2030-02-30T09:00Z'), 'does not exist'],
  ['a time in seconds', at('1900000000'), 'looks like seconds'],
  ['a time after the year 9999', at('253402300800000'), 'up to the year 9999'],
  ['a cron that never matches', cron('a', '0 0 30 2 *'), 'matches no future time'],
])('refuses %s', (_, input, cause) => {
  expect(() => check(input)).toThrow(RangeError);
  expect(() => check(input)).toThrow(cause);
});
