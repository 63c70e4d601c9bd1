import type { Codec } from './codec.js';
import type { NewRecord, Tombstone } from './record.js';

/** What a transaction appends to one log or partitioned log. Its default codec is that of the client. */
export type TransactionPart<T> =
  | (LogPart<T> & { readonly codec?: undefined })
  | (LogPart<unknown> & { readonly codec: Pick<Codec<never>, 'encode'> });

interface LogPart<T> {
  /** Its name. It needs the permission `produce`. */
  readonly log: string;
  /** At least one. In a partitioned log, each goes to the partition of its key. */
  readonly records: readonly (NewRecord<T> | Tombstone)[];
  /**
   * The offset that the first record must get. Otherwise the transaction fails with
   * `OFFSET_MISMATCH`. Not for a log with several partitions: name one of them instead.
   */
  readonly expectedOffset?: number | undefined;
}

export interface TransactionOptions {
  /** No further attempt begins once it is aborted. */
  readonly signal?: AbortSignal | undefined;
}
