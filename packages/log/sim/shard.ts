import type { Fault } from '@commitlog/simulation';
import type { FlipReport } from './bit-flips.js';
import type { CrashFailure } from './crashes.js';

/** The work assigned to one process. */
export interface ShardRequest {
  readonly seed: number;
  readonly variantsMax: number;
  readonly flips: boolean;
  /** Whether the seed was given, as in the command that repeats a failure. */
  readonly isReplay: boolean;
  readonly shard: number;
  readonly of: number;
}

/** The results of one process. */
export interface ShardReport {
  readonly kind: 'report';
  readonly pairs: readonly (readonly [operation: string, faults: readonly (readonly [Fault, number])[]])[];
  readonly states: number;
  readonly crashFailures: readonly CrashFailure[];
  readonly flips: number;
  readonly flipsDetected: number;
  readonly flipFailures: FlipReport['failures'];
}

export interface ShardProgress {
  readonly kind: 'progress';
  readonly what: 'crashes' | 'flips';
  readonly done: number;
  readonly all: number;
}
