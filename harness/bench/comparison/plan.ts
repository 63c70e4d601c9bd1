import type { WarmUpPlan } from './warm-up.js';

/** What a benchmark asks of the schedule. */
export interface Plan<Name extends string> {
  /** The systems of a group run together, and take turns. No other system runs meanwhile. */
  readonly groups: readonly (readonly Name[])[];
  readonly cases: readonly Case[];
  /** How often all cases run, each time on new logs. */
  readonly rounds: number;
  readonly warmUp: WarmUpPlan;
}

/** Cases whose setups have the same title run on the same log, after one warm-up. */
export interface Setup {
  readonly title: string;
  /** The argument of the client's `open`. */
  readonly open: string;
  /** The load of the warm-up. */
  readonly fullSpeed: string;
}

export interface Case {
  readonly title: string;
  readonly setup: Setup;
  /** The argument of the client's `load`. */
  readonly load: string;
  /** The number of turns that each system has. */
  readonly slices: number;
  readonly sliceMs: number;
  /** The same load before each slice, which is not measured. Default: none. */
  readonly leadInMs?: number;
  /** The case measures the first slice of new clients on a new cluster, without a warm-up. */
  readonly isCold?: boolean;
}
