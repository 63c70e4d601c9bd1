import type { LogDescription } from '@commitlog/client';
import type { ExpectedError } from '../errors.js';
import type { UpdatedLog } from './log-update.js';

/** What a run has done for a log. With both `updated` and `error`, newer records may be missing. */
export interface Outcome {
  readonly log: LogDescription;
  updated?: UpdatedLog | undefined;
  error?: ExpectedError;
  /** Whether `updated` is the log at the instant of the cut. */
  isAtCut?: boolean;
  /** Whether the log has lost records of the cut before they were copied. */
  isOvertaken?: boolean;
}
