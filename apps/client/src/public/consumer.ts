import type { RecordView } from '@commitlog/record';
import type { CommitlogError } from '../errors.js';
import type { Codec } from './codec.js';
import type { Duration } from './duration.js';
import type { HandlerContext, TransformOutput } from './handler.js';
import { type BatchPlace, LogRecord, type RecordBatch } from './record.js';
import type { TransactOutput } from './transactions.js';

/** Settings of {@link Commitlog.consumer}. */
export interface WorkerSettings<T> {
  /**
   * Name of the group: 1 to 128 letters, digits, `-`, `_` and `.`, beginning with a letter or a
   * digit. Consumers of one group share its logs. The first one creates the group.
   */
  readonly group: string;
  /**
   * Names of logs and partitioned logs, and prefixes followed by `*`, such as `shops/*`. At most
   * 100. They also match logs that are created later.
   */
  readonly logs: string | readonly string[];
  /** Converts values. Default: the codec of the client. */
  readonly codec?: Codec<T>;
  /**
   * Where the group begins in a log that has no cursor yet: at the oldest record, after the newest
   * one, at the first record appended at or after a time in ms since 1970, or at an offset. Default
   * `'start'`. Logs that are newer than the group are read from their start.
   */
  readonly from?: ConsumeFrom;
  /**
   * How many records of one log {@link Consumer.run} processes at the same time. Default 1: in
   * order. With a higher number, records with the same key stay in order, and those without a key
   * run in any order. That is short for `{ running }`, and `'key'` for `{ by: 'key' }`: see
   * {@link Concurrency}.
   */
  readonly concurrency?: number | 'key' | Concurrency;
  /** Maximum number of running handlers in all logs of this consumer. Default: no limit. */
  readonly maxHandlers?: number;
  /**
   * Each record is processed at least this long after its append, such as `'1d'`, by the clock of
   * this process. Default: no delay.
   */
  readonly delay?: Duration;
  /**
   * Maximum size of records that were read and wait for a handler, in bytes, for all logs together.
   * Each log may have one batch in any case. Default 16 MiB.
   */
  readonly prefetchBytes?: number;
  /**
   * Number of times that a record may fail before it becomes a dead letter. A record that ends the
   * process becomes one after as many deaths, but at least two. A few deaths before these serve to
   * find the record.
   *
   * Default: `Infinity` for a record that must stay in order, so that none is skipped. It waits
   * until it succeeds, `commitlog group skip` skips it, or half of its log's retention has passed.
   * Default 20 for a record that runs in any order, in a replay, and with `deadLetterLog: false`.
   */
  readonly maxAttempts?: number;
  /** Time after which `on.error` and `group describe` report a running handler. Default `'30s'`. */
  readonly slowHandler?: Duration;
  /**
   * Time after which a handler counts as failed, such as `'30s'`. Its `signal` is aborted, and the
   * next attempt does not wait for it. Not for `for await`. Default: no limit.
   */
  readonly handlerTimeout?: Duration;
  /**
   * How long {@link Consumer.close} waits for running handlers, such as `'20s'`. Then their
   * `signal` is aborted, and the next owner gets their records. Default: no limit.
   */
  readonly closeTimeout?: Duration;
  /**
   * The waits between attempts: a {@link RetryBackoff}, or a list such as `['5s', '5min', '1h']`,
   * whose last wait repeats.
   */
  readonly retry?: RetryBackoff | readonly Duration[];
  /**
   * Log for records that cannot be processed. Default: `<log>.dead`, which the cluster creates.
   * Another log needs the permission `produce`. `false`: the consumer stops with `HANDLER_FAILED`.
   */
  readonly deadLetterLog?: string | false;
  /**
   * Patterns match the dead-letter logs instead of all others. Default false. Full names match any
   * log.
   */
  readonly readsDeadLetters?: boolean;
  /**
   * Called when something happens. A callback that throws or rejects stops the consumer with
   * `HANDLER_FAILED`. The consumer does not wait for an async callback. A rejection after the
   * consumer has ended becomes a process warning.
   */
  readonly on?: ConsumerCallbacks;
}

/** A wait that doubles with each attempt. Jitter takes off up to half, but never below `first`. */
export interface RetryBackoff {
  /** Before the second attempt. Default `'100ms'`, or a shorter `max`. */
  readonly first?: Duration;
  /** Default `'1min'`, or a longer `first`. */
  readonly max?: Duration;
}

/** How the records of one log are processed at the same time. */
export interface Concurrency {
  /**
   * By default, records with the same key stay in order, and those without a key run in any order.
   * With `'key'`, the records without a key stay in order too, as if they had one key. With
   * `'record'`, all records run in any order.
   */
  readonly by?: 'key' | 'record';
  /** Maximum number of running handlers, up to 1,000. Default 64. */
  readonly running?: number;
  /**
   * Maximum number of keys or records that run or wait for a retry, from `running` to 1,000.
   * Default: about 15,000 keys, and 1,000 records that run in any order.
   */
  readonly unfinished?: number;
  /**
   * How often a handler may start for each key of a log, such as `'10/s'`, and at least `'1/min'`.
   * The starts are spaced evenly, and retries count. When a key moves to another worker, one start
   * may be early. Default: no limit.
   */
  readonly rate?: `${number}/${'s' | 'min'}`;
  /**
   * Whether consumers that would be idle share the keys of a log, up to 16 of them. Default true.
   * With false in any consumer, each log of the group has one consumer at a time.
   */
  readonly shared?: boolean;
}

/**
 * Options of {@link Consumer.runBatches}. Without a maximum, stored batches are merged up to 1,000
 * records or 256 KiB, and a larger one comes whole.
 */
export interface BatchOptions {
  /** Maximum number of records in a call, up to 1,000,000. With `maxBytes`, default 100,000. */
  readonly maxRecords?: number;
  /**
   * Maximum size of the keys, values and headers in a call, up to 1 GiB. A larger record comes
   * alone. With `maxRecords`, default 16 MiB.
   */
  readonly maxBytes?: number;
  /** How long a call that is not full waits for more records, such as `'2s'`. Default: no wait. */
  readonly maxWait?: Duration;
}

/** See {@link WorkerSettings.from}. */
export type ConsumeFrom = 'start' | 'end' | { readonly time: number } | { readonly offset: number };

/** Callbacks of a consumer. */
export interface ConsumerCallbacks {
  /** The consumer has a log or a share of its keys, and begins to read it. */
  readonly assigned?: (log: string, logId: string) => void;
  /** The consumer has given up a log, which it has processed up to `cursor`. No handler runs. */
  readonly revoked?: (log: string, cursor: number) => void;
  /**
   * Retention, a trim or the log's deletion has removed unprocessed records. In a replay, `log` is
   * the dead-letter log. In a shared log, `count` is an estimate. Default: a process warning.
   */
  readonly skipped?: (log: string, count: number) => void;
  /** All logs of this consumer, about once a second. */
  readonly progress?: (logs: readonly ConsumedLog[]) => void;
  /** A handler has failed, and is called again after `delayMs`. Default: a process warning. */
  readonly retry?: (failed: FailedRecord, delayMs: number) => void;
  /** A record was written to the dead-letter log. Default: a process warning. */
  readonly deadLetter?: (failed: FailedRecord) => void;
  /**
   * A call to the cluster has failed. The consumer repeats it until it succeeds, except for the
   * last save of cursors: see {@link Consumer.close}.
   *
   * Also gets a retryable `UNAVAILABLE` if the consumer loses a log after its lease has ended, or
   * if the end of the lease interrupts a repeated handler. Gets a retryable `DEADLINE_EXCEEDED` for
   * a handler that runs very long, or that the consumer no longer waits for.
   *
   * The failure of a `run()` that is not awaited comes here, too, and a retryable `LOG_NOT_FOUND`
   * if no permitted log matches `logs`. Errors of handlers go to `retry` and `deadLetter`.
   *
   * Default: an unhandled rejection for `run()`, and otherwise a process warning, except for calls
   * that succeed again within 5 s.
   */
  readonly error?: (error: CommitlogError) => void;
}

/** A log that a consumer has. */
export interface ConsumedLog {
  readonly log: string;
  /** The next offset to process. The cluster learns of it once a second. */
  readonly cursor: number;
  /** Number of records that are not processed yet; `undefined` before the first was read. */
  readonly lag: number | undefined;
  readonly isPaused: boolean;
}

/** Where {@link Consumer.transform} writes. */
export interface TransformTarget<U> {
  /** Name of a log or a partitioned log. It needs the permissions `produce` and `consume`. */
  readonly to: string;
  /**
   * Id of the output log. If another log has its name, `transform` fails with `LOG_NOT_FOUND`.
   * Default: the results go to any log with this name.
   */
  readonly toId?: string | undefined;
  readonly codec: Codec<U>;
}

/**
 * A member of a consumer group. The group processes each record at least once. The cluster stores
 * how far the group is in each log, and shares the logs among the members.
 *
 * Start it with {@link run}, {@link runBatches}, {@link transform}, {@link transact} or a `for
 * await` loop. These resolve when the consumer was closed, and reject with a `CommitlogError` when
 * it cannot continue, for example without the permission `join` for the group. They wait while the
 * cluster cannot be reached.
 *
 * If a process dies, others continue within about 5 s, from its last saved cursor: records since
 * then are processed again. No handler starts after the process has lost contact to the cluster for
 * 3 s, because others may have its logs. A handler that is running at that time may overlap with
 * theirs: its `signal` is aborted. A process that a handler blocks keeps its logs for 15 s.
 */
export interface Consumer<T> extends AsyncIterable<ConsumedRecord<T>> {
  /** Random id of this member, as `commitlog group describe` shows it. */
  readonly memberId: string;
  /** The logs that this consumer has now. */
  readonly logs: readonly ConsumedLog[];

  /**
   * Calls a handler for each record. When it has returned, or its promise has resolved, the record
   * is processed. If it throws, it is called again after a delay; see
   * {@link WorkerSettings.maxAttempts}.
   */
  run(handler: (record: LogRecord<T>, context: HandlerContext) => unknown): Promise<void>;

  /**
   * Gives the waiting records of a log to a handler together, which is faster. The calls for a log
   * come in order, one at a time. A batch has the `term` and `timeMs` of its last record.
   *
   * After a failure, the calls get smaller. Only a record that fails alone becomes a dead letter.
   */
  runBatches(
    handler: (batch: RecordBatch<T>, context: HandlerContext) => unknown,
    options?: BatchOptions,
  ): Promise<void>;

  /**
   * Writes what a handler returns for each record to another log, exactly once: none, one or
   * several records, in the order of the input. Some of them get a header `commitlog-source`, which
   * says how far the input was processed. Results are copied, so the codec and a synchronous
   * handler may reuse their buffers. An `async` handler needs a buffer for each log, because it may
   * run for another log before its promise delivers the result.
   *
   * **Promised:** the output log has the results of each input record once, and those of one input
   * record together, even if processes die at any point, are replaced or lose their connection. The
   * results of an input record that became a dead letter are missing. If the log refuses a result,
   * that counts as a failed attempt.
   *
   * **Not promised:** the handler may run several times for a record, and only the results of one
   * run are written. So its other effects may repeat. Results are written again after `commitlog
   * group reset` and {@link seek}. Up to a second of results may be written again if a process died
   * and, before another one takes over, the output log was deleted, its retention has removed the
   * last results, or it has had to forget one of too many producers. The same holds if a consumer
   * closed or gave up a log while its appends failed.
   *
   * **In a partitioned log,** each result goes to the partition of its key. Each run of the handler
   * for a record must return the same keys, because a later run completes the partitions that an
   * interrupted one has not reached. Values may differ. A detected change of keys stops the
   * consumer with `HANDLER_FAILED`. Results without a key go to one partition for each input log.
   */
  transform<U>(
    target: TransformTarget<U>,
    handler: (record: LogRecord<T>, context: HandlerContext) => TransformOutput<U> | Promise<TransformOutput<U>>,
  ): Promise<void>;

  /**
   * Appends what a handler returns for each record to any logs, and moves the group's cursor, in
   * one transaction. So each record has its results exactly once, all or none, even if processes
   * die. The results of consecutive records may share a transaction. A dead letter has no results.
   * Results that are invalid or too large, or name an unknown log, count as a failed attempt.
   *
   * ```ts
   * await consumer.transact(async ({ value }) => [
   *   { log: 'invoices', records: [{ value: await invoiceOf(value) }] },
   *   { log: 'audit', records: [{ value }] },
   * ]);
   * ```
   *
   * The handler may run several times for a record, so its other effects may repeat. Results are
   * written again after `commitlog group reset` and {@link seek}, and may be after a restore.
   *
   * @param handler its results have the consumer's codec, unless a part names another
   */
  transact(
    handler: (record: LogRecord<T>, context: HandlerContext) => TransactOutput<T> | Promise<TransactOutput<T>>,
  ): Promise<void>;

  /**
   * Iterates over the records of all logs. Call `record.ack()` for each record when it is
   * processed, in the order of its log. Records that were not acknowledged come again after a
   * restart. Leaving the loop closes the consumer.
   */
  [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord<T>, undefined>;

  /**
   * Starts no more handlers, for one log or for all. The consumer keeps its logs. The pause also
   * holds for a log that it gets later.
   *
   * @throws CommitlogError `INVALID_ARGUMENT` if `logs` does not match the name, as `resume` does
   */
  pause(log?: string): void;
  /**
   * Continues one log or all, however they were paused. After the consumer has ended, this only
   * causes a process warning.
   */
  resume(log?: string): void;

  /**
   * Continues at another offset of a log, once its running handlers have ended. Only this consumer
   * moves back: the saved cursor does not. To move a group back, use `commitlog group reset`. If
   * the consumer gives up the log before it gets there, or before it has repeated all records,
   * `on.error` or a process warning says so.
   *
   * A consumer that has called this takes only whole logs, as with `shared: false`.
   *
   * @throws CommitlogError `INVALID_ARGUMENT` if this consumer does not have the log
   */
  seek(log: string, offset: number): void;

  /**
   * Waits for running handlers, saves the cursors and leaves the group, so that others continue at
   * once. Do not await it in a handler, or in a loop before `record.ack()`. Never throws.
   *
   * If the cursors cannot be saved within three seconds, or eight if the cluster is only slow, the
   * last records may be processed again. Then `on.error` gets `UNAVAILABLE` with `retryable: false`
   * before this call resolves.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** A record that could not be processed. */
export interface FailedRecord {
  readonly log: string;
  readonly offset: number;
  /** What the handler has thrown. */
  readonly error: unknown;
  /** Number of attempts so far. */
  readonly attempts: number;
}

/** The log of a record, while a consumer has it. */
export interface RecordOwner {
  readonly log: string;
  readonly signal: AbortSignal;
  /** @throws CommitlogError if the cursor is before `earlierEnd` */
  acknowledged(record: LogRecord<unknown>, nextOffset: number, earlierEnd: number): void;
  /** This record and all before it are processed. */
  acknowledgedAll(record: LogRecord<unknown>, nextOffset: number): void;
}

/** A record of a `for await` loop over a consumer. */
export class ConsumedRecord<T> extends LogRecord<T> {
  /** Name of the log. */
  readonly log: string;
  readonly #owner: RecordOwner;
  readonly #nextOffset: number;
  readonly #earlierEnd: number;

  /** @param earlierEnd the cursor that acknowledges all earlier records of the loop */
  constructor(view: RecordView, place: BatchPlace, codec: Codec<T>, owner: RecordOwner, earlierEnd: number) {
    super(view, place, codec);
    this.log = owner.log;
    this.#owner = owner;
    this.#nextOffset = view.offset + 1;
    this.#earlierEnd = earlierEnd;
  }

  /** Aborted when another process may have taken over the log. */
  get signal(): AbortSignal {
    return this.#owner.signal;
  }

  /**
   * Marks this record as processed, and moves the cursor of its log after it. The cursor is saved
   * in the background. If the consumer has given up the log, the record comes again, and `on.error`
   * or a process warning says so, once for the log.
   *
   * @throws CommitlogError `INVALID_ARGUMENT` if an earlier record of the log is not acknowledged,
   *   because the cursor would pass that one too. The call then has no effect
   */
  ack(): void {
    this.#owner.acknowledged(this, this.#nextOffset, this.#earlierEnd);
  }

  /** As {@link ack}, but also acknowledges all earlier records of the same log. */
  ackCumulative(): void {
    this.#owner.acknowledgedAll(this, this.#nextOffset);
  }
}
