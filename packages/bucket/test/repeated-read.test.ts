import { setImmediate } from 'node:timers/promises';
import { sleep } from '@commitlog/runtime';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { type Bucket, BucketError, type RequestOptions, withRetries } from '../src/index.js';

/** For each request, the pauses before its chunks. @returns the request that has won, and when */
async function race(...requests: (readonly number[] | 'fails')[]) {
  const clock = new SimulatedClock();
  const signals: AbortSignal[] = [];
  const get = async (_: string, { signal, onBytes }: RequestOptions) => {
    const number = signals.push(signal!);
    const pauses = requests[number - 1]!;
    if (pauses === 'fails') throw new BucketError('settings', 's3://acme', 'denied');
    for (const ms of pauses) {
      await sleep(ms, clock, signal);
      signal!.throwIfAborted();
      onBytes?.();
    }
    return number;
  };
  const bucket = withRetries({ get } as unknown as Bucket, {}, { clock, random: new SeededRandom('race') });
  const beganMs = clock.monotonicMs();
  let result: object | undefined;
  void bucket.get('key').then((winner) => {
    result = { winner, ms: clock.monotonicMs() - beganMs, sent: signals.length };
  });
  do await setImmediate();
  while (clock.runNext());
  expect(signals.every(({ aborted }) => aborted)).toBe(true);
  return result;
}

it('repeats a read that gets no first byte, or stalls later', async () => {
  expect(await race([60_000], [10])).toEqual({ winner: 2, ms: 2010, sent: 2 });
  expect(await race([500, 60_000], [10])).toEqual({ winner: 2, ms: 2510, sent: 2 });
});

it('does not repeat a slow read that makes progress', async () => {
  expect(await race([1900, 1900, 1900])).toEqual({ winner: 1, ms: 5700, sent: 1 });
});

it('keeps a late first request, and drops the second', async () => {
  expect(await race([3000, 1500], [2000])).toEqual({ winner: 1, ms: 4500, sent: 2 });
  expect(await race([3000], 'fails')).toEqual({ winner: 1, ms: 3000, sent: 2 });
});
