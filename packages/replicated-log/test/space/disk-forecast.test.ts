import { setImmediate } from 'node:timers/promises';
import type { DiskSpace } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { DiskForecast, DiskTrend } from '../../src/space/disk-forecast.js';

const minute = 60_000;
const hour = 60 * minute;
const gigabyte = 1e9;
const sizeBytes = 100 * gigabyte;

interface Prediction {
  readonly atMs: number;
  readonly fullInMs: number;
}

/** Measures a disk of 100 GB. @returns the measurements that led to a prediction */
function predictions(gigabytesAt: (ms: number) => number, untilMs: number, everyMs = 1000): Prediction[] {
  const trend = new DiskTrend();
  const found: Prediction[] = [];
  for (let atMs = 0; atMs <= untilMs; atMs += everyMs) {
    const usedBytes = gigabytesAt(atMs) * gigabyte;
    trend.add({ usedBytes, freeBytes: sizeBytes - usedBytes }, atMs);
    const { fullInMs } = trend.outlook!;
    if (fullInMs !== undefined) found.push({ atMs, fullInMs });
  }
  return found;
}

/** Rises from 0 to 1 in each period. */
function tooth(ms: number, periodMs: number): number {
  return (ms % periodMs) / periodMs;
}

describe('DiskForecast', () => {
  it('does not wait for a disk that hangs, and asks it again only after its answer', async () => {
    const clock = new SimulatedClock();
    const calls: ((space: DiskSpace) => void)[] = [];
    const forecast = new DiskForecast(
      { dir: '/data', files: { space: () => new Promise((answer) => calls.push(answer)) } },
      clock,
    );
    const first = forecast.lookAhead();
    clock.advance(200);
    expect([await first, await forecast.lookAhead(), calls.length]).toEqual([undefined, undefined, 1]);
    calls[0]!({ usedBytes: 1, freeBytes: 9 });
    await setImmediate();
    const next = forecast.lookAhead();
    calls[1]!({ usedBytes: 2, freeBytes: 8 });
    expect(await next).toMatchObject({ usedBytes: 2, freeBytes: 8 });
  });

  it('tells a listener the present outlook and each new one, until it stops listening', async () => {
    let usedBytes = 0;
    const space = async (): Promise<DiskSpace> => ({ usedBytes: ++usedBytes, freeBytes: 9 });
    const forecast = new DiskForecast({ dir: '/data', files: { space } }, new SimulatedClock());
    const seen: number[] = [];
    await forecast.lookAhead();
    const unwatch = forecast.watchOutlook((outlook) => seen.push(outlook.usedBytes));
    await forecast.lookAhead();
    unwatch();
    await forecast.lookAhead();
    expect(seen).toEqual([1, 2]);
  });
});

describe('DiskTrend', () => {
  it('has the last measurement, and no outlook before the first', () => {
    const trend = new DiskTrend();
    expect(trend.outlook).toBeUndefined();
    trend.add({ usedBytes: 1, freeBytes: 9 }, 5);
    trend.add({ usedBytes: 3, freeBytes: 7 }, 5);
    expect(trend.outlook).toEqual({ usedBytes: 3, freeBytes: 7, fullInMs: undefined });
  });

  it.each([
    { fullAtMs: 10 * minute, knownAtMs: minute, everyMs: 1000 },
    { fullAtMs: hour, knownAtMs: 8 * minute, everyMs: 1000 },
    { fullAtMs: 10 * hour, knownAtMs: hour, everyMs: 30_000 },
    { fullAtMs: 40 * hour, knownAtMs: 4 * hour, everyMs: 30_000 },
  ])('predicts a disk that is full after $fullAtMs ms', ({ fullAtMs, knownAtMs, everyMs }) => {
    const found = predictions((ms) => 20 + (80 * ms) / fullAtMs, fullAtMs, everyMs);
    expect(found[0]!.atMs).toBe(knownAtMs);
    expect(found).toHaveLength((fullAtMs - knownAtMs) / everyMs + 1);
    expect(found.filter(({ atMs, fullInMs }) => Math.abs(atMs + fullInMs - fullAtMs) > 1000)).toEqual([]);
  });

  it('notices growth that begins after a quiet day', () => {
    const found = predictions((ms) => 20 + Math.max(ms - 24 * hour, 0) / minute, 25 * hour, 10_000);
    expect(found[0]!.atMs).toBe(24 * hour + 8 * minute);
  });

  it.each([10_000, 5 * minute, 47 * minute, 6 * hour, 24 * hour])(
    'predicts nothing for a level sawtooth with a period of %i ms, after two teeth',
    (periodMs) => {
      const untilMs = Math.max(5 * periodMs, hour);
      const found = predictions((ms) => 30 + 40 * tooth(ms, periodMs), untilMs, Math.min(periodMs / 10, 30_000));
      // The first tooth looks like real growth, and a prediction outlasts its cause a little.
      expect(found.filter(({ atMs }) => atMs >= 2 * periodMs)).toEqual([]);
    },
  );

  it('predicts nothing when a tooth is a little higher than the earlier ones', () => {
    const heights = [40, 39, 41, 40, 42, 38, 43];
    const use = (ms: number): number => 30 + heights[Math.floor(ms / hour)]! * tooth(ms, hour);
    expect(predictions(use, 7 * hour - 1, 5000).filter(({ atMs }) => atMs >= 2 * hour)).toEqual([]);
  });

  it('sees the growth under a sawtooth', () => {
    const found = predictions((ms) => 20 + (4 * ms) / hour + 2 * tooth(ms, 5 * minute), 10 * hour, 10_000);
    expect(found.at(-1)!.atMs).toBe(10 * hour);
    expect(found.at(-1)!.fullInMs / hour).toBeCloseTo(10, 0);
  });

  it('ignores a jump, and a burst that is short compared with the space left', () => {
    expect(predictions((ms) => (ms < hour ? 20 : 70), 6 * hour, 5000)).toEqual([]);
    expect(predictions((ms) => 20 + Math.min(ms / minute, 5), hour)).toEqual([]);
  });

  it('ends a prediction when retention begins to keep the disk level', () => {
    const found = predictions((ms) => 20 + Math.min((10 * ms) / minute, 30), hour);
    expect(found.at(-1)!.atMs).toBeLessThan(3.5 * minute);
  });

  it('ends a prediction at once when the space is freed', () => {
    const found = predictions((ms) => (ms < 6 * hour ? 20 + (10 * ms) / hour : 30), 8 * hour, 30_000);
    expect(found.at(-1)!.atMs).toBe(6 * hour - 30_000);
  });

  it('forgets a peak after a day', () => {
    const use = (ms: number): number => (ms === 0 ? 99 : 20 + Math.max(ms - 27 * hour, 0) / minute);
    expect(predictions(use, 28 * hour, 30_000)[0]!.atMs).toBe(27 * hour + 8 * minute);
  });
});
