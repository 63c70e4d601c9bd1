import { expect, it } from 'vitest';
import { count, delay, duration, moment, range, some } from '../../src/presentation/quantity.js';

it('formats numbers for people', () => {
  expect(count(1_048_576)).toBe('1,048,576');
  expect([999, 999.5, -123_456, Number.POSITIVE_INFINITY].map(count)).toEqual(['999', '1,000', '-123,456', '∞']);
  expect(some(1, 'segment')).toBe('1 segment');
  expect(some(0, 'batch', 'batches')).toBe('0 batches');
  expect([range(1, 0), range(7, 7), range(7, 1200)]).toEqual(['-', '7', '7 to 1,200']);
  expect([duration(0.04), duration(9.96), duration(17.4), duration(2345)]).toEqual([
    '0.0 ms',
    '10 ms',
    '17 ms',
    '2.3 s',
  ]);
  expect([delay(0), delay(2345), delay(7_300_000), delay(17 * 86_400_000)]).toEqual(['-', '2.3 s', '2 h', '17 d']);
  expect([moment(0), moment(1_767_225_600_123)]).toEqual(['-', '2026-01-01T00:00:00.123Z']);
});
