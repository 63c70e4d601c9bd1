import { expect, it } from 'vitest';
import { byteUnits, clearerUnit, parseQuantity, quantityText, sizeText, timeUnits } from '../src/quantity.js';

const hour = 3_600_000;

it.each([
  ['500', 500],
  ['500ms', 500],
  ['1.1 h', 3_960_000],
  ['1h30m', 1.5 * hour],
  ['1 d 12 h', 36 * hour],
  ['90 minutes', 1.5 * hour],
  ['7 days', 7 * 24 * hour],
  ['2w', 14 * 24 * hour],
  [' 10 S ', 10_000],
])('reads the duration %j', (text, ms) => {
  expect(parseQuantity(text, timeUnits)).toBe(ms);
});

it.each([
  ['1048576', 2 ** 20],
  ['1.5 GiB', 1.5 * 2 ** 30],
  ['10Gi', 10 * 2 ** 30],
  ['512mb', 512e6],
])('reads the size %j', (text, bytes) => {
  expect(parseQuantity(text, byteUnits)).toBe(bytes);
});

it.each(['', '-1', '1 M', '10M', '1h 30', 'h', '1,5 h', '10 constructor', 'always'])('does not read %j', (text) => {
  expect(parseQuantity(text, timeUnits)).toBeUndefined();
  expect(parseQuantity(text, byteUnits)).toBeUndefined();
});

it.each(['6min', '180d', '1h30m', '1 h 30 m', '5m30s', '1d1h1m', '6ms', '0', 'soon'])(
  'needs no clearer unit for the age %j',
  (text) => {
    expect(clearerUnit(text, timeUnits)).toBeUndefined();
  },
);

it.each(['6m', ' 6 m ', '1.5m', '1d6m', '6m15d', '5m7d3h', '1w2m'])('finds the m in %j unclear', (text) => {
  expect(clearerUnit(text, timeUnits)).toContain('min for minutes');
});

it('asks for a unit after a bare number', () => {
  expect(clearerUnit('604800', timeUnits)).toBe('a unit after the number, such as 30d or 12h');
  expect(clearerUnit(' 1.5 ', byteUnits)).toBe('a unit after the number, such as 10GiB or 500MB');
  expect(clearerUnit('500mb', byteUnits)).toBeUndefined();
});

it('writes quantities in the unit that fits', () => {
  expect([500, 60_000, 604_800, 7 * 24 * hour].map((ms) => quantityText(ms, timeUnits))).toEqual([
    '500 ms',
    '1 min',
    '10.1 min',
    '7 d',
  ]);
  expect([0, 2 ** 20, 100_000].map((bytes) => quantityText(bytes, byteUnits))).toEqual(['0 B', '1 MiB', '100 kB']);
});

it.each([
  [0, '0 B'],
  [1023, '1023 B'],
  [1024, '1.0 KiB'],
  [21_340, '20.8 KiB'],
  [1_048_524, '1023.9 KiB'],
  [1_048_525, '1.0 MiB'],
  [5e9, '4.7 GiB'],
  [2 ** 51, '2048.0 TiB'],
])('shows a measured size of %d bytes as %s', (bytes, text) => {
  expect(sizeText(bytes)).toBe(text);
});
