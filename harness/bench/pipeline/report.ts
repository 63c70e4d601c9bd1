import { median } from '../../../scripts/kit/statistics.js';
import type { Usage } from '../comparison/meter.js';
import type { Case } from './flags.js';
import type { WarmUp } from './warm-up.js';

/** What a driver measures. Latency is from the time when an append was due to the handler. */
export interface Delivery {
  readonly recordsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Records that the group delivered again. They count only once. */
  readonly repeated: number;
  /** Records per second in each whole minute. Only the SDK's driver reports this, and the next. */
  readonly minutes?: readonly number[];
  /** The longest wait for an acknowledgement, including the warm-up or the lead-in. */
  readonly longestAppendMs?: number;
}

export interface Round extends Delivery, Usage {
  /** Processor time of the three nodes together, and of the process that appends and reads. */
  readonly cpuUsPerRecord: { readonly nodes: number; readonly client: number };
  /** Partitions that began to leave their carriers in the measured time. */
  readonly movedPartitions: number;
  readonly warmUp: WarmUp;
}

type Summary = Omit<Round, 'repeated' | 'waitingCores'>;

/** The median of each figure, but the worst memory, wait, moves and warm-up. */
export function summaryOf(rounds: readonly Round[]): Summary | null {
  if (rounds.length === 0) return null;
  const figure = (name: 'recordsPerSecond' | 'p50Ms' | 'p99Ms' | 'serverCores'): number =>
    median(rounds.map((round) => round[name]));
  const { minutes } = rounds[0]!;
  return {
    recordsPerSecond: figure('recordsPerSecond'),
    p50Ms: figure('p50Ms'),
    p99Ms: figure('p99Ms'),
    serverCores: figure('serverCores'),
    peakRssMb: Math.max(...rounds.map(({ peakRssMb }) => peakRssMb)),
    cpuUsPerRecord: {
      nodes: median(rounds.map(({ cpuUsPerRecord }) => cpuUsPerRecord.nodes)),
      client: median(rounds.map(({ cpuUsPerRecord }) => cpuUsPerRecord.client)),
    },
    movedPartitions: Math.max(...rounds.map(({ movedPartitions }) => movedPartitions)),
    warmUp: (rounds.find(({ warmUp }) => !warmUp.isLevel) ?? rounds[0]!).warmUp,
    ...(minutes && {
      minutes: minutes.map((_, at) => median(rounds.map((round) => round.minutes![at]!))),
      longestAppendMs: Math.max(...rounds.map((round) => round.longestAppendMs!)),
    }),
  };
}

/** A summary without nested objects, for a table. */
export function rowOf(summary: Summary | null): object {
  if (summary === null) return {};
  const { cpuUsPerRecord, warmUp, minutes: _, ...figures } = summary;
  return { ...figures, nodesUs: cpuUsPerRecord.nodes, clientUs: cpuUsPerRecord.client, isLevel: warmUp.isLevel };
}

export function warmUpText({ seconds, isLevel, recordsPerSecond }: WarmUp): string {
  return `${isLevel ? 'level' : 'NOT level'} at ${recordsPerSecond}/s after a warm-up of ${seconds} s`;
}

export function caseText({ partitions, rate }: Case): string {
  return `${partitions} ${partitions === 1 ? 'partition' : 'partitions'} at ${rate === 0 ? 'full speed' : `${rate}/s`}`;
}

export function roundText(round: Round): string {
  const { minutes = [], longestAppendMs } = round;
  return [
    `${round.recordsPerSecond}/s, p50 ${round.p50Ms} ms, p99 ${round.p99Ms} ms`,
    `${round.serverCores} cores (waiting systems ${round.waitingCores}), ${round.peakRssMb} MB`,
    `${round.cpuUsPerRecord.nodes} µs per record on the nodes and ${round.cpuUsPerRecord.client} in the client`,
    ...(longestAppendMs === undefined ? [] : [`no failed append, the longest took ${longestAppendMs} ms`]),
    ...(minutes.length > 1 ? [`by minute: ${minutes.join(' ')}`] : []),
    ...(round.movedPartitions > 0 ? [`${round.movedPartitions} partitions moved`] : []),
    ...(round.repeated > 0 ? [`${round.repeated} records repeated`] : []),
  ].join(', ');
}
