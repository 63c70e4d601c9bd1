import type { Usage } from '../peers/testbed.js';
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
  const median = (name: keyof Round): number =>
    rounds.map((round) => round[name]).toSorted((one, other) => one - other)[Math.floor(rounds.length / 2)]!;
  return {
    recordsPerSecond: median('recordsPerSecond'),
    p50Ms: median('p50Ms'),
    p99Ms: median('p99Ms'),
    serverCores: median('serverCores'),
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
