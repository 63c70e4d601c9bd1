import type { PointOptions } from './new-point.js';
import type { OpenTransactions } from './open-transactions.js';

export interface RunOptions extends PointOptions {
  /** Copies only this log, and no groups. Later runs keep to that. */
  readonly only?: string | undefined;
  readonly signal: AbortSignal;
  readonly transactions: OpenTransactions;
  readonly onProgress: (log: string, recordsLeft: number) => void;
}
