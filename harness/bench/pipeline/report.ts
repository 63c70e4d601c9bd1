import { median } from '../../../scripts/kit/statistics.js';
import type { Usage } from '../comparison/meter.js';
import type { Case } from './flags.js';

/** What a driver measures. Latency is from the time when an append was due to the handler. */
export interface Delivery {
  readonly recordsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Records that the group delivered again. They count only once. */
  readonly repeated: number;
}

export type Round = Delivery & Usage;

/** The median of each figure, but the highest memory. `null` without a round. */
export function summaryOf(rounds: readonly Round[]): Omit<Round, 'repeated' | 'waitingCores'> | null {
  if (rounds.length === 0) return null;
  const figure = (name: keyof Round): number => median(rounds.map((round) => round[name]));
  return {
    recordsPerSecond: figure('recordsPerSecond'),
    p50Ms: figure('p50Ms'),
    p99Ms: figure('p99Ms'),
    serverCores: figure('serverCores'),
    peakRssMb: Math.max(...rounds.map(({ peakRssMb }) => peakRssMb)),
  };
}

export function caseText({ partitions, rate }: Case): string {
  return `${partitions} ${partitions === 1 ? 'partition' : 'partitions'} at ${rate === 0 ? 'full speed' : `${rate}/s`}`;
}

export function roundText(round: Round): string {
  return [
    `${round.recordsPerSecond}/s, p50 ${round.p50Ms} ms, p99 ${round.p99Ms} ms`,
    `${round.serverCores} cores (waiting systems ${round.waitingCores}), ${round.peakRssMb} MB`,
    ...(round.repeated > 0 ? [`${round.repeated} records repeated`] : []),
  ].join(', ');
}
