/** Callers that work at the same time. Each waits for one call before it makes the next. */
import type { Latencies } from './statistics.js';

/** Both numbers count from 0. */
type Call = (caller: number, turn: number) => Promise<unknown>;

/**
 * Keeps a number of calls in flight for a time.
 *
 * @param latencies receives the time of each call. Leave it out for calls that take microseconds
 */
export async function keepInFlight(
  { inFlight, ms }: { readonly inFlight: number; readonly ms: number },
  call: Call,
  latencies?: Latencies,
): Promise<{ readonly calls: number; readonly perSecond: number }> {
  const beganMs = performance.now();
  let calls = 0;
  const repeat = async (caller: number): Promise<void> => {
    for (let turn = 0, startMs = beganMs; startMs - beganMs < ms; turn += 1) {
      await call(caller, turn);
      const endMs = performance.now();
      latencies?.add(endMs - startMs);
      startMs = endMs;
      calls += 1;
    }
  };
  await Promise.all(Array.from({ length: inFlight }, (_, caller) => repeat(caller)));
  return { calls, perSecond: (calls * 1000) / (performance.now() - beganMs) };
}

/** Handles each number below `count` once, with several calls in flight. */
export async function forEachNumber(
  { count, inFlight }: { readonly count: number; readonly inFlight: number },
  handle: (number: number, caller: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (caller: number): Promise<void> => {
    while (next < count) await handle(next++, caller);
  };
  await Promise.all(Array.from({ length: inFlight }, (_, caller) => work(caller)));
}

/** A whole number per second. @param sinceMs by `performance.now()` */
export function rateSince(sinceMs: number, count: number): number {
  return Math.round((count * 1000) / (performance.now() - sinceMs));
}
