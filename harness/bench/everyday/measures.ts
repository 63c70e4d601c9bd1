/** The ways in which a load becomes a figure. */
import { keepInFlight } from '../../../scripts/kit/load.js';
import { median } from '../../../scripts/kit/statistics.js';
import type { Measure } from './row.js';

const firstBulkSize = 20;
const bulkGrowthMax = 10;

/** The median time of a call, one at a time. */
export function latency(call: () => Promise<unknown>): Measure {
  return trials(() => timeOf(call));
}

/** The median of the times that `trial` returns, so that its preparation does not count. */
export function trials(trial: () => Promise<number>): Measure {
  return {
    unit: 'ms',
    async slice(ms) {
      const times: number[] = [];
      await keepInFlight({ inFlight: 1, ms }, async () => times.push(await trial()));
      return median(times);
    },
  };
}

/** Calls per second, with this number in flight. */
export function rate(inFlight: number, call: (caller: number) => Promise<unknown>): Measure {
  return { unit: '/s', slice: async (ms) => (await keepInFlight({ inFlight, ms }, call)).perSecond };
}

/** Items per second, of trials that each handle `count` items and return their time. */
export function rateOfTrials(count: number, trial: () => Promise<number>): Measure {
  const times = trials(trial);
  return { unit: '/s', slice: async (ms) => (1000 * count) / (await times.slice(ms)) };
}

/**
 * Items per second, of one trial in each slice. The systems differ by a factor of a thousand, so
 * each gets as many items as it can handle in a slice, judging by the trial before.
 *
 * @param trial handles this number of items, and returns its time
 */
export function rateOfBulk(trial: (count: number) => Promise<number>): Measure {
  let count = firstBulkSize;
  return {
    unit: '/s',
    async slice(ms) {
      for (;;) {
        const perMs = count / (await trial(count));
        const isTooShort = perMs * ms > bulkGrowthMax * count;
        count = isTooShort ? bulkGrowthMax * count : Math.max(firstBulkSize, Math.round(perMs * ms));
        if (!isTooShort) return 1000 * perMs;
      }
    },
  };
}

/** In ms. */
export async function timeOf(call: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await call();
  return performance.now() - beganMs;
}
