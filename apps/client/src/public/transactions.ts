import type { Codec } from './codec.js';
import type { NewRecord, Tombstone } from './record.js';
import type { Cancellation, ScheduledRecord } from './schedules.js';

/**
 * What a transaction appends to one log or partitioned log. Its default codec is that of the
 * client.
 */
export type TransactionPart<T> =
  (LogPart<T> & { readonly codec?: undefined }) | (LogPart<unknown> & { readonly codec: Pick<Codec<never>, 'encode'> });

interface LogPart<T> {
  /** Its name. It needs the permission `produce`. */
  readonly log: string;
  /**
   * In a partitioned log, each goes to the partition of its key. `expectedOffset` needs one. Those
   * with `schedule` or `cancel` change the log's schedule, and get a position in that.
   */
  readonly records: readonly (NewRecord<T> | Tombstone | ScheduledRecord<T> | Cancellation)[];
  /**
   * The offset that the first record must get. Otherwise the transaction fails with
   * `OFFSET_MISMATCH`. Not for a log with several partitions: name one of them instead.
   */
  readonly expectedOffset?: number | undefined;
}

/** What the handler of `transact` returns: the parts for one record, without conditions. */
export type TransactOutput<T> = readonly (TransactionPart<T> & { readonly expectedOffset?: undefined })[] | undefined;

export interface TransactionOptions {
  /** No further attempt begins once it is aborted. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A transaction is unfinished while it is `open`, and while it is `committing` or `aborting`, which
 * means that a log has yet to store its outcome. `empty`: the producer has not begun one.
 */
export type TransactionState = 'empty' | 'open' | 'committing' | 'aborting' | 'committed' | 'aborted';

/** A transactional id and its latest transaction. */
export interface TransactionSummary {
  readonly id: string;
  /** The subject of the id's producer. */
  readonly subject: string;
  readonly state: TransactionState;
  /** Time since the transaction began. Absent unless it is unfinished. */
  readonly ageMs?: number;
  /** When its timeout ends, in ms since 1970. Absent unless it is unfinished. */
  readonly deadlineMs?: number;
  /** The logs of an unfinished transaction for which the caller has any permission. */
  readonly logs: readonly string[];
}

export interface TransactionListOptions {
  /** Only the unfinished transactions with this log, or with a partition of it. */
  readonly log?: string;
  /** Also the ids that have no unfinished transaction. Default: false. */
  readonly all?: boolean;
}

/**
 * The transactions of a cluster, for operators. The policy names a transactional id as `group:ID`.
 * Each request settles within `deadline` and fails only with a `CommitlogError`.
 */
export interface Transactions {
  /**
   * Lists the unfinished transactions, ordered by id. It has only the ids for which the caller has
   * `describe`, `join` or `admin`.
   *
   * ```ts
   * for await (const { id } of client.transactions.list({ log: 'orders' })) console.log(id);
   * ```
   */
  list(options?: TransactionListOptions): AsyncIterable<TransactionSummary>;
  /**
   * Aborts the open transaction of an id, as its timeout would. Needs `admin`. The call is not
   * retried after an unknown outcome, because that could abort the next transaction of the id.
   *
   * @returns `aborting` if a log has not stored the outcome within 5 s. The abort is final even then
   * @throws CommitlogError `INVALID_ARGUMENT` if the id is unknown, or its transaction is decided
   */
  abort(id: string): Promise<{ readonly state: 'aborting' | 'aborted' }>;
}

/**
 * The open transaction with the earliest record in a log. Readers get neither that record nor a
 * later one until the transaction ends.
 */
export interface BlockingTransaction {
  /** Its transactional id. */
  readonly id: string;
  /** Offset of its first record: the stable end of the log. */
  readonly firstOffset: number;
  /** When it times out, in ms since 1970. */
  readonly deadlineMs: number;
}
