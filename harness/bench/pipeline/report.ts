import { median, rounded } from '../../../scripts/kit/statistics.js';
import type { Slice as AnySlice } from '../comparison/running-system.js';

/**
 * What a driver measures. Latency is from the time when an append was due to the handler. In a case
 * with `clients`, it ends with the acknowledgement.
 */
export interface Delivery {
  readonly recordsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Records that the group delivered again. They count only once. */
  readonly repeated: number;
  /** Records per second in each whole minute. Only the SDK's driver reports this, and the next. */
  readonly minutes?: readonly number[];
  /** The longest wait for an acknowledgement, including the lead-in. */
  readonly longestAppendMs?: number;
}

export type Slice = AnySlice<Delivery>;

/** Adjacent slices of two systems. */
export type SlicePair = readonly [own: Slice, reference: Slice];

type Summary = Omit<Slice, 'repeated'>;

interface Ratio {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

type Ratios = Readonly<Record<'recordsPerSecond' | 'p50Ms' | 'nodesUs' | 'clientUs', Ratio>>;

/** A system's figures, divided by those of the reference in each pair. */
export function ratiosOf(pairs: readonly SlicePair[]): Ratios | null {
  if (pairs.length === 0) return null;
  const ratioOf = (figureOf: (slice: Slice) => number): Ratio => {
    const ratios = pairs.map(([own, reference]) => figureOf(own) / figureOf(reference)).sort((a, b) => a - b);
    // Of two ratios in the middle, the higher one would favour the system over the reference.
    const middle = (ratios.length - 1) / 2;
    return {
      median: rounded(Math.sqrt(ratios[Math.floor(middle)]! * ratios[Math.ceil(middle)]!), 2),
      min: rounded(ratios[0]!, 2),
      max: rounded(ratios.at(-1)!, 2),
    };
  };
  return {
    recordsPerSecond: ratioOf((slice) => slice.recordsPerSecond),
    p50Ms: ratioOf((slice) => slice.p50Ms),
    nodesUs: ratioOf((slice) => slice.cpuUsPerRecord.nodes),
    clientUs: ratioOf((slice) => slice.cpuUsPerRecord.client),
  };
}

export function ratiosText(ratios: Ratios): string {
  return Object.entries(ratios)
    .map(([figure, ratio]) => `${figure} ${ratio.median} (${ratio.min} to ${ratio.max})`)
    .join(', ');
}

/** The median of each figure, but the worst memory, wait, moves and warm-up. */
export function summaryOf(slices: readonly Slice[]): Summary | null {
  if (slices.length === 0) return null;
  const figure = (name: 'recordsPerSecond' | 'p50Ms' | 'p99Ms' | 'serverCores' | 'waitingCores'): number =>
    median(slices.map((slice) => slice[name]));
  const { minutes } = slices[0]!;
  return {
    recordsPerSecond: figure('recordsPerSecond'),
    p50Ms: figure('p50Ms'),
    p99Ms: figure('p99Ms'),
    serverCores: figure('serverCores'),
    waitingCores: figure('waitingCores'),
    peakRssMb: Math.max(...slices.map(({ peakRssMb }) => peakRssMb)),
    cpuUsPerRecord: {
      nodes: median(slices.map(({ cpuUsPerRecord }) => cpuUsPerRecord.nodes)),
      client: median(slices.map(({ cpuUsPerRecord }) => cpuUsPerRecord.client)),
    },
    movedPartitions: Math.max(...slices.map(({ movedPartitions }) => movedPartitions)),
    warmUp: (slices.find(({ warmUp }) => !warmUp.isLevel) ?? slices[0]!).warmUp,
    ...(minutes && {
      minutes: minutes.map((_, at) => median(slices.map((slice) => slice.minutes![at]!))),
      longestAppendMs: Math.max(...slices.map((slice) => slice.longestAppendMs!)),
    }),
  };
}

/** A summary without nested objects, for a table. */
export function rowOf(summary: Summary | null): object {
  if (summary === null) return {};
  const { cpuUsPerRecord, warmUp, minutes: _, ...figures } = summary;
  return { ...figures, nodesUs: cpuUsPerRecord.nodes, clientUs: cpuUsPerRecord.client, isLevel: warmUp.isLevel };
}

export function sliceText(slice: Slice): string {
  const { minutes = [], longestAppendMs } = slice;
  return [
    `${slice.recordsPerSecond}/s, p50 ${slice.p50Ms} ms, p99 ${slice.p99Ms} ms`,
    `${slice.serverCores} cores (the idle system ${slice.waitingCores}), ${slice.peakRssMb} MB`,
    `${slice.cpuUsPerRecord.nodes} µs per record on the nodes and ${slice.cpuUsPerRecord.client} in the client`,
    ...(longestAppendMs === undefined ? [] : [`no failed append, the longest took ${longestAppendMs} ms`]),
    ...(minutes.length > 1 ? [`by minute: ${minutes.join(' ')}`] : []),
    ...(slice.movedPartitions > 0 ? [`${slice.movedPartitions} partitions moved`] : []),
    ...(slice.repeated > 0 ? [`${slice.repeated} records repeated`] : []),
  ].join(', ');
}
