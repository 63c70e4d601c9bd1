import { expect, it } from 'vitest';
import { addresses, bytes, duration, integer } from '../src/kinds.js';
import { place } from '../src/records/place.js';

it.each([
  ['10s', 10_000],
  ['1.5 s', 1500],
  ['250', 250],
  ['2min', 120_000],
  ['1m', 60_000],
  ['3 Hours', 10_800_000],
  ['1h30m', 5_400_000],
  ['1w', 604_800_000],
])('%s is %d ms', (text, ms) => expect(duration(text)).toBe(ms));

it.each(['90min', '-1h30m', '1 h 30 min ago'])('%s is a place before now', (text) =>
  expect(place(text)).toEqual({ agoMs: 5_400_000 }),
);

it.each([
  ['256', 256],
  ['64KiB', 65_536],
  ['1 MB', 1_000_000],
  ['5kb', 5000],
])('%s is %d bytes', (text, length) => expect(bytes(text)).toBe(length));

it('refuses other text and says what it expects', () => {
  for (const text of ['', '-1', '0', '1 toString', 'NaN', '1e3', '9999999999999999GB', '1M']) {
    expect(() => bytes(text)).toThrow('Expected a number and a unit, such as "64KiB"');
    expect(() => duration(text)).toThrow('Expected a number and a unit, such as "10s"');
  }
  for (const text of ['', '1.5', '0x10', '-1', '9007199254740992']) {
    expect(() => integer()(text)).toThrow('Expected a whole number of at least 0');
  }
  expect(() => integer(1)('0')).toThrow('at least 1');
  for (const text of ['', 'a', 'a:b', 'a:65536', '::1:5', 'http://a:1']) {
    expect(() => addresses(text)).toThrow('Expected host:port');
  }
});
