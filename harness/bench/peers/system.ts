import type { Client, System, Throughput } from '../comparison/system.js';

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

/**
 * The figures of one load, which runs all cases in a row, because `read` reads the records of the
 * others. Its argument is the lead-in of each case in ms, and the cases share its time. Its rate is
 * the geometric mean of theirs, so that each case counts equally in the warm-up.
 */
export type Turn = Speeds & Throughput;

/** A system that the benchmark compares. */
export interface Peer extends System<Client<Turn>> {
  /** With the version. */
  readonly title: string;
  /** Settings that differ from the defaults, for people. */
  readonly settings: string;
  /** When an acknowledged record is on disk, for people. */
  readonly sync: string;
}
