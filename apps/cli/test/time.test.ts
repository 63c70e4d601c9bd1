import { afterEach, expect, it, vi } from 'vitest';
import { timeOf } from '../src/time.js';

const zone = process.env.TZ;
afterEach(() => {
  vi.unstubAllGlobals();
  if (zone === undefined) delete process.env.TZ;
  else process.env.TZ = zone;
});

it.each(['UTC', 'Pacific/Auckland', 'America/New_York'])('reads a time without a zone as local time in %s', (name) => {
  process.env.TZ = name;
  const midnight = new Date(2026, 11, 19).getTime();
  for (const text of ['2026-12-19', '2026-12-19 00:00', '2026-12-19T00:00:00.000']) {
    expect([text, timeOf(text)]).toEqual([text, midnight]);
  }
  expect(timeOf('2026-12')).toBe(new Date(2026, 11, 1).getTime());
});

it.each([
  '2026-12-19T14:00:00Z',
  '2026-12-19 14:00 UTC',
  '2026-12-19T15:30+01:30',
  '2026-12-19 09:00:00-0500',
  '2026-12-19T15:00:00,000+01',
])('reads the zone of %s', (text) => expect(timeOf(text)).toBe(Date.UTC(2026, 11, 19, 14)));

it.each(['2026-02-30', '2026-13-01', '2026-00-10', '2026-12-19 24:01', '2026-12-19T12:60Z', '19.12.2026', 'now', ''])(
  'refuses "%s"',
  (text) => expect(timeOf(text)).toBeUndefined(),
);

it('does not blame the text if Node.js lacks Temporal', () => {
  vi.stubGlobal('Temporal', undefined);
  expect(() => timeOf('2026-12-19')).toThrow(TypeError);
});
