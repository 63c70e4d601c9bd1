import type { CompactionView } from '@commitlog/record';
import type { CommitlogError } from '../errors.js';
import type { LogRecord, Position, RecordBatch } from './record.js';
import type { BlockingTransaction } from './transactions.js';

/**
 * Start of a read: the oldest record that is kept; the end of the log; an offset from 0 to 2^53 −
 * 1; the first record appended at or after a time, in ms since 1970 by the leaders' clocks; or the
 * last n records. To continue an earlier read, add its {@link Reading.lineage} to the offset.
 */
export type ReadFrom =
  | 'start'
  | 'end'
  | { readonly offset: number; readonly lineage?: string | undefined }
  | { readonly time: number }
  | { readonly last: number };

export interface ReadOptions {
  /** Default `'start'`. With a stored `cursor`, this has no effect. */
  readonly from?: ReadFrom;
  /**
   * Name of a cursor that the cluster stores, such as `nightly-export`: 1 to 128 letters, digits,
   * `-`, `_` and `.`. The read continues after the last record that an earlier read with this
   * cursor was done with: its loop had asked for the next one. So if a loop is left, its last
   * record comes again. The cursor is saved once a second, and when the read ends: see
   * {@link Reading.saveError}.
   *
   * A cursor is a consumer group with one member, and needs the permission `join`. One read has it
   * at a time: another one fails with `UNAVAILABLE` after `deadline`. In a fork, it begins at
   * the fork's own records, and skips those of the source.
   */
  readonly cursor?: string;
  /**
   * With `cursor`: called when the read skips `count` records of a log or partition, because
   * retention or a trim has removed them. The read awaits the result, and fails with
   * `HANDLER_FAILED` if the callback does. Default: a process warning.
   */
  readonly onSkipped?: ((log: string, count: number) => unknown) | undefined;
  /**
   * Wait for new records at the end of the log. Default false: the read ends there. The read also
   * stays open if the log is closed, unless it has {@link untilClosed}.
   */
  readonly follow?: boolean;
  /** With `follow`: end once the log is closed and its last record was read. Default false. */
  readonly untilClosed?: boolean;
  /** Maximum number of records: an integer from 0 up. */
  readonly limit?: number;
  /**
   * - `committed`: the records that the server knows to be committed. Other servers may have more;
   *   a read without `follow` ends at this server's end.
   * - `linearizable`: includes all records that were committed when the read began, on any server.
   *   Needs a leader to begin. Waits for the transactions that are open then.
   * - Default: starts as `committed`. Without `follow`, the leader confirms the end before the read
   *   ends, as for `linearizable`; `UNAVAILABLE` if no leader does within `deadline`.
   *
   * Without `follow`, a read that has waited `deadline` for an open transaction fails with
   * `DEADLINE_EXCEEDED`, which names the transaction.
   */
  readonly consistency?: 'committed' | 'linearizable';
  /**
   * An acknowledgement of any process. The read includes all records up to it, on any server. It
   * does not wait for a record that was not appended yet: use `follow` for that.
   */
  readonly atLeast?: Position;
  /**
   * Read the log also if it was deleted, as long as forks need its records. `logs.list` with
   * `forkSources` finds such logs. Of a fork, this reads only its own records.
   */
  readonly forkSource?: boolean;
  /** The read fails with `LOG_NOT_FOUND` unless the log has this id. Default: any. */
  readonly logId?: string | undefined;
  /**
   * Also return what is left of a replaced record whose source header `transform` needs.
   *
   * @internal
   */
  readonly withStubs?: boolean;
  /**
   * `batches` also returns each blank, as a batch with offsets and without records.
   *
   * @internal
   */
  readonly withBlanks?: boolean;
  /**
   * `batches` returns the `bytes` of each batch, and leaves `records` empty.
   *
   * @internal
   */
  readonly undecoded?: boolean;
  /**
   * Without `follow`: end before the first record of an open transaction instead of waiting for it.
   * `blockedBy` then names it, and `lag` counts the offsets up to the confirmed end.
   *
   * @internal
   */
  readonly endsAtStableEnd?: boolean;
  /** Cancels the read with `ABORTED`. */
  readonly signal?: AbortSignal;
}

/**
 * Reads records in order, without gaps or duplicates, also when servers fail. Iterate it once, by
 * record or by {@link batches}. Leaving the loop releases the server's stream. The read starts at
 * the first `next()`. In a compacted log, the offsets of removed records are left out.
 *
 * The iteration throws a {@link CommitlogError} with the `offset` at which to continue:
 * `OFFSET_OUT_OF_RANGE` if retention has removed the next record, `UNAVAILABLE` after `deadline`
 * without a server. It recovers from other failures by itself. A read with a cursor skips removed
 * records instead of failing: see {@link ReadOptions.onSkipped}. If a recovery has removed records
 * that the read has passed, it throws `OFFSET_OUT_OF_RANGE` with `logWentBack`.
 */
export interface Reading<T> extends AsyncIterable<LogRecord<T>> {
  /** Iterates over batches, which is faster. */
  batches(): AsyncIterable<RecordBatch<T>>;

  /**
   * Offset of the next record; `undefined` until the server has reported the start of the read, and
   * in a log with several partitions.
   */
  readonly nextOffset: number | undefined;

  /**
   * Number of unread records, by the server's last response; `undefined` before the first one. In a
   * compacted log it counts offsets, so there may be fewer.
   */
  readonly lag: number | undefined;

  /** Whether all records that the server has reported were read. */
  readonly caughtUp: boolean;

  /** Whether the server has reported that the log is closed: nothing is appended to it any more. */
  readonly logClosed: boolean;

  /**
   * Id of the log, for {@link ReadOptions.logId} of a later read. Known after the first response,
   * except for `default`.
   */
  readonly logId?: string | undefined;

  /**
   * Stands for the records before {@link nextOffset}. A later read with `from: { offset, lineage }`
   * fails if the log has lost any of them. Opaque.
   */
  readonly lineage?: string | undefined;

  /**
   * The open transaction that holds back records of the log, by the server's last response. Absent
   * if there is none, with a cursor, and in a log with several partitions.
   */
  readonly blockedBy?: BlockingTransaction | undefined;

  /** Only for a compacted log: its state by the response with the batch that was returned last. */
  readonly compaction?: CompactionView | undefined;

  /**
   * `UNAVAILABLE` if a read with a cursor has ended and could not save it: the next read may repeat
   * the last records. Check it after the loop or {@link close}, which do not throw this error. It
   * stays `undefined` if the cursor was reset or another reader has taken it over.
   */
  readonly saveError?: CommitlogError | undefined;

  /** @internal As `nextOffset`, but also before a read from a time has found a record. */
  readonly passedOffset?: number | undefined;

  /** @internal The start of the log by the last response. */
  readonly trimmedOffset?: number | undefined;
  /** @internal Whether transactions have written to the log recently. */
  readonly hasTransactions?: boolean | undefined;

  /** @internal Whether the first response has shown that the name stands for several logs. */
  readonly isPartitioned?: boolean;

  /** Ends the read. A pending `next()` resolves as done. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** Part of the records and acknowledgements of a partitioned log. */
export interface InPartition {
  /** Number of the partition, from 0. Each has its own offsets. */
  readonly partition: number;
}

/** As {@link ReadOptions}. `limit` counts the records of all partitions together. */
export interface PartitionedReadOptions
  extends Pick<ReadOptions, 'cursor' | 'onSkipped' | 'follow' | 'untilClosed' | 'limit' | 'consistency' | 'signal'> {
  /** Where to begin in each partition. Default `'start'`. */
  readonly from?: Exclude<ReadFrom, { readonly offset: number }>;
  /**
   * The first offset to read, by partition. Partitions without one begin at `from`, or at their
   * start if a growth has added them after the last one in this list.
   */
  readonly offsets?: readonly (number | undefined)[];
  /** With `offsets`: those of the read that has reached them. Fails if a partition went back. */
  readonly lineages?: readonly (string | undefined | null)[] | undefined;
}

/**
 * Reads all partitions, each as a {@link Reading} does. It includes those that are added meanwhile.
 * Different keys have no order. If a partition fails, the error has its number as `partition`.
 */
export interface PartitionedReading<T>
  extends AsyncIterable<LogRecord<T> & InPartition>,
    Pick<Reading<T>, 'saveError' | 'close' | typeof Symbol.asyncDispose> {
  /** The {@link Reading.lineage} of each partition. Store them together with the offsets. */
  readonly lineages?: readonly (string | undefined)[];

  /** Iterates over batches, which is faster. The read must have no `limit`. */
  batches(): AsyncIterable<RecordBatch<T> & InPartition>;
}
