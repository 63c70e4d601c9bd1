import { createHistogram } from 'node:perf_hooks';

/** The round in the middle by one of its figures. Of two in the middle, it is the higher one. */
export function medianBy<Round>(rounds: readonly Round[], figureOf: (round: Round) => number): Round {
  return rounds.toSorted((one, other) => figureOf(one) - figureOf(other))[Math.floor(rounds.length / 2)]!;
}

export function median(values: readonly number[]): number {
  return medianBy(values, (value) => value);
}

/** The lowest value that this percentage of the values does not exceed. 0 without values. */
export function percentile(values: readonly number[], percent: number): number {
  return Float64Array.from(values).sort()[Math.ceil((values.length * percent) / 100) - 1] ?? 0;
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

export function rounded(value: number, decimals: number): number {
  return Math.round(value * 10 ** decimals) / 10 ** decimals;
}

export interface LatencySummary {
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Any number of latencies in constant memory, in whole microseconds. */
export class Latencies {
  readonly #histogram = createHistogram();

  add(ms: number): void {
    this.#histogram.record(Math.max(1, Math.round(ms * 1000)));
  }

  summary(decimals = 2): LatencySummary {
    const msAt = (percent: number): number => rounded(this.#histogram.percentile(percent) / 1000, decimals);
    return { p50Ms: msAt(50), p99Ms: msAt(99) };
  }
}
