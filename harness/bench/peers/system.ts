import type { System } from '../comparison/system.js';

export const systemNames = ['commitlog', 'etcd', 'natsSync', 'nats', 'kafka'] as const;
export type SystemName = (typeof systemNames)[number];

/** One at a time; 64 and 1,000 single appends in flight; most, in batches; reading. */
export const caseNames = ['one', 'inFlight64', 'inFlight1000', 'most', 'read'] as const;
export type CaseName = (typeof caseNames)[number];

export interface Speed {
  readonly recordsPerSecond: number;
  /** Latency of an append, or of a batch in the case `most`. `null` for reads. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
}

export type Speeds = Readonly<Record<CaseName, Speed>>;

/** How long each case runs, before and while it is measured. */
export interface Durations {
  readonly leadInMs: number;
  readonly measuredMs: number;
}

/** The time after which a {@link Measure} has failed. */
export function limitMsOf({ leadInMs, measuredMs }: Durations): number {
  return 90_000 + caseNames.length * (leadInMs + measuredMs);
}

/** Runs each case once. */
export type Measure = (durations: Durations) => Promise<Speeds>;

export interface WarmUpLimits {
  readonly minMs: number;
  readonly maxMs: number;
}

/** A system that the benchmark compares. */
export interface Peer extends System<Measure> {
  /** With the version. */
  readonly title: string;
  /** Settings that differ from the defaults, for people. */
  readonly settings: string;
  /** When an acknowledged record is on disk, for people. */
  readonly sync: string;
  /** For a system that needs longer than the others. */
  readonly warmUp?: WarmUpLimits;
}
