import type { Cluster } from '../cluster/directory.js';
import type { CommitlogError } from '../errors.js';
import type { Codec } from './codec.js';
import type { Consumer, WorkerSettings } from './consumer.js';
import type { Groups } from './groups.js';
import type { Logs, PartitionedLogSettings, PartitionHash } from './logs.js';
import type { PartitionedProducer, Producer, ProducerSettings } from './producer.js';
import type { Quotas } from './quotas.js';
import type { InPartition, PartitionedReading, PartitionedReadOptions, Reading, ReadOptions } from './reading.js';
import type {
  AppendBatchOptions,
  Appended,
  AppendedBatch,
  AppendOptions,
  LogRecord,
  NewRecord,
  Position,
  RecordOptions,
  Tombstone,
} from './record.js';
import type { ScheduleEntry, ScheduleOptions, SchedulesOptions } from './schedules.js';
import type { Table, TableOptions } from './table.js';
import type { TransactionOptions, TransactionPart, Transactions } from './transactions.js';

/** Options of {@link LogHandle.get}. */
export interface GetOptions {
  readonly signal?: AbortSignal | undefined;
  /** As in {@link ReadOptions}. */
  readonly forkSource?: boolean;
  /** As in {@link ReadOptions}. */
  readonly logId?: string | undefined;
}

/** Options of {@link Commitlog.lookup}. */
export interface LookupOptions<T> {
  /** Default: that of the client. */
  readonly codec?: Codec<T> | undefined;
  /** How much of a partition the server may read. At most 4 GiB. Default: 256 MiB. */
  readonly maxBytes?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A record, and the name of its log or partition. */
export type FoundRecord<T> = LogRecord<T> & { readonly log: string };

/** Options of {@link LogHandle.delete}. */
export type DeleteOptions = Omit<AppendOptions, 'key'>;

/**
 * A client of a cluster, whose logs have values of type `T` by default. Every call settles within
 * `deadline` and fails only with a {@link CommitlogError}.
 */
export interface Commitlog<T = Uint8Array> {
  /** The servers of the cluster, and the current leader of the log `default`. */
  readonly cluster: Cluster;

  /** @internal Asks for the id of the cluster. */
  clusterId(): Promise<string>;

  /** @internal Asks for a server's clock, in ms since 1970. */
  clusterTimeMs(): Promise<number>;

  /** Returns a log of the cluster, with values of the codec's type. */
  log<U>(name: string, options: { readonly codec: Codec<U> }): LogHandle<U>;

  /**
   * Returns a log of the cluster, with the client's codec. It is used with the first call, which
   * fails with `LOG_NOT_FOUND` if it does not exist. Closing the client closes all its logs.
   *
   * If the log has partitions, appends go to that of their key, reads return all of them, and
   * results have `partition`. With several, only records with the same key keep their order. Calls
   * that need one total order then fail with `INVALID_ARGUMENT`: `expectedOffset`, an offset
   * without its partition, and `appendBatch` with different keys. A read of `orders.dead` returns
   * the dead letters of all partitions of `orders`.
   *
   * The results for one name share their state, so closing one closes the others.
   *
   * A handle need not be closed. An idle one takes under 1 kB, which the client frees after an hour
   * unless the program still has the handle.
   *
   * @throws CommitlogError `INVALID_ARGUMENT` if no log can have this name; `CLOSED`
   */
  log(name: string): LogHandle<T>;

  /**
   * Appends to several logs: all records or none, exactly once. One log may show its records a
   * moment before another. Calls that are not awaited have no order.
   *
   * ```ts
   * const [[order]] = await client.transaction([
   *   { log: 'orders', records: [{ key, value }], expectedOffset: 7 },
   *   { log: 'audit', records: [{ value: 'ordered' }], codec: text() },
   * ]);
   * ```
   *
   * @param parts together they may be as large as a single record
   * @returns for each part, the place of each of its records
   * @throws CommitlogError (rejected) with one `outcome` for all records
   */
  transaction(parts: readonly TransactionPart<T>[], options?: TransactionOptions): Promise<Appended[][]>;

  /**
   * Returns the same client with another default codec. Both share their connections: closing one
   * closes the other.
   */
  withCodec<U>(codec: Codec<U>): Commitlog<U>;

  /**
   * Opens a partitioned log: several logs that share records by key, for more throughput than one
   * log has. With a number of partitions, the first call creates them, and needs the permission
   * `admin` for each. If the log has grown since, its earlier numbers still open it.
   *
   * ```ts
   * const orders = await client.partitioned('orders', 8); // orders/0 to orders/7
   * await orders.append(Buffer.from('tea'), { key: 'table 4' });
   * ```
   *
   * @param partitions 1 to 1,024. Default: the log must exist
   * @param settings of each partition. Default: as for `logs.create`
   * @throws CommitlogError `LOG_EXISTS` if the log has no partitions, another number of them, or
   * other settings; `LOG_NOT_FOUND` without a number, if the log or a partition is missing
   */
  partitioned(name: string, partitions?: number, settings?: PartitionedLogSettings): Promise<PartitionedLog<T>>;

  /**
   * Joins a consumer group: the cluster stores how far it is in each log, and shares its logs among
   * its consumers. Nothing happens before the consumer is started.
   *
   * ```ts
   * const group = client.consumer({ group: 'billing', logs: 'orders/*', codec: json<Order>() });
   * await group.run(async (record) => charge(record.value));
   * ```
   *
   * @throws CommitlogError `INVALID_ARGUMENT`, `CLOSED`
   */
  consumer<U = T>(settings: WorkerSettings<U>): Consumer<U>;

  /**
   * Loads the current value of each key of a log or a partitioned log into memory, and keeps it up
   * to date. The table has all records that were acknowledged before this call. Loading may take
   * longer than `deadline`.
   *
   * ```ts
   * await using customers = await client.table('customers', { codec: json<Customer>() });
   * await customers.set('ada', { city: 'London' });
   * ```
   *
   * @throws CommitlogError `TOO_LARGE` above `maxBytes`, and the errors of a read
   */
  table<U = T>(name: string, options?: TableOptions<U>): Promise<Table<U>>;

  /**
   * Finds the newest record of a key in a log or a partitioned log, among all that were
   * acknowledged before this call. A compacted log has an index of keys. In any other log, a server
   * reads the key's partition from its end, so use a {@link table} for many lookups there.
   *
   * @returns `undefined` if the key has no record, or was deleted
   * @throws CommitlogError `LIMIT_REACHED` if `maxBytes` is not enough for an answer
   */
  lookup<U = T>(
    name: string,
    key: Uint8Array | string,
    options?: LookupOptions<U>,
  ): Promise<FoundRecord<U> | undefined>;

  /** Creates, lists, changes and deletes the logs of the cluster. */
  readonly logs: Logs;

  /** Lists, describes, resets and deletes the consumer groups of the cluster. */
  readonly groups: Groups;

  /** Sets, lists and deletes the quotas of the cluster. */
  readonly quotas: Quotas;

  /** Lists and aborts the transactions of the cluster. */
  readonly transactions: Transactions;

  /**
   * Finishes an upgrade of a cluster with `upgrade.finalize: manual`, as `commitlog cluster
   * finalize` does. No node can go back to the earlier release afterwards. Needs `admin`, and can
   * be repeated.
   *
   * @returns the protocol number that the cluster uses from now on
   * @throws CommitlogError `UNSUPPORTED` while a node runs an older release, or does not answer
   */
  finalizeUpgrade(): Promise<{ readonly protocol: number }>;

  /**
   * Closes all consumers, waits for open appends, ends reads with `CLOSED`, and disconnects. Takes
   * at most `deadline`, and as long again for consumers, and for deletions in a partitioned log.
   * Never throws. A second call waits for the first.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** A log of a cluster, with values of type `T`: see {@link Commitlog.log}. */
export interface LogHandle<T = Uint8Array> {
  /** The log's name. */
  readonly name: string;
  /** The servers of the log and its leader, as they were last known. */
  readonly cluster: Cluster;

  /**
   * Finds a server, and checks that the name stands for a log, partitions or their dead letters.
   *
   * @returns the partitions, if the log has any
   * @throws CommitlogError `UNAVAILABLE`, `LOG_NOT_FOUND`, `PERMISSION_DENIED`, `UNAUTHENTICATED`
   * @internal
   */
  locate(): Promise<PartitionedLog<T> | undefined>;

  /**
   * Appends a record. Resolves with its position once a quorum has it on disk. The record is in the
   * log exactly once, even if it was sent again.
   *
   * Appends keep their order. Those that wait are sent together. Each succeeds or fails by itself.
   *
   * @throws CommitlogError (rejected) with an `outcome`: see {@link AppendOutcome}
   */
  append(value: T, options?: AppendOptions): Promise<Appended>;

  /**
   * Appends all of these records or none. They get consecutive offsets, so no record of another
   * append is between them. Everything else is as for {@link append}.
   *
   * ```ts
   * await log.appendBatch([{ value: 'debit', key: 'a' }, { value: 'credit', key: 'b' }]);
   * ```
   *
   * @param records at least one. Together they may be as large as a single record
   * @throws CommitlogError (rejected) with one `outcome` for all records
   */
  appendBatch(records: readonly (NewRecord<T> | Tombstone)[], options?: AppendBatchOptions): Promise<AppendedBatch>;

  /**
   * Appends a tombstone, which deletes a key from a compacted log and from its tables. Everything
   * else is as for {@link append}. To delete a log, use `client.logs.delete`.
   */
  delete(key: Uint8Array | string, options?: DeleteOptions): Promise<Appended>;

  /**
   * Has the cluster append a record later, exactly once and never early. Resolves when a quorum has
   * the entry on disk. Calls of `schedule` and `cancel` keep their order.
   *
   * ```ts
   * await log.schedule(job, { id: 'remind-42', after: '24h' });
   * await log.schedule(job, { id: 'nightly', cron: '0 3 * * *', timeZone: 'Europe/Oslo' });
   * ```
   *
   * @throws CommitlogError (rejected) with an `outcome`, as {@link append} does
   */
  schedule(value: T, options: ScheduleOptions): Promise<{ readonly id: string }>;

  /**
   * Removes the pending entry with this id, if there is one. If this resolves before the due time,
   * the entry is not delivered.
   */
  cancel(id: string, options?: Pick<ScheduleOptions, 'signal'>): Promise<void>;

  /** Lists the pending entries, earliest first. */
  schedules(options?: SchedulesOptions): AsyncIterable<ScheduleEntry<T>>;

  /**
   * Appends many records in order, with backpressure. The producer is opened at its first append.
   */
  producer(settings?: ProducerSettings): Producer<T>;

  /** Reads records, by default from the start: `for await (const record of log.read())`. */
  read(options?: ReadOptions): Reading<T>;

  /**
   * Reads one record by its offset, its position or its acknowledgement. A server that does not
   * have an acknowledged record yet waits for it.
   *
   * @throws CommitlogError `OFFSET_OUT_OF_RANGE`, with the bounds, if there is no such record;
   * `RECORD_COMPACTED` if compaction has removed it; `RECORD_ABORTED` if it was aborted
   */
  get(at: number | (Position & Partial<InPartition>), options?: GetOptions): Promise<LogRecord<T>>;

  /** Returns the same log with values of another type. Closing one closes the other. */
  withCodec<U>(codec: Codec<U>): LogHandle<U>;

  /** Waits for its open appends, and ends its reads with `CLOSED`. Never throws. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** Options of an append with a key. */
export interface KeyedAppendOptions extends AppendOptions {
  /** Selects the partition. Text is encoded as UTF-8. */
  readonly key: Uint8Array | string;
}

/**
 * Several logs that share records by key. All records with the same key are in one of them, in
 * order. Records without a key go to one partition per batch, in turn, and so have no order.
 */
export interface PartitionedLog<T> extends Pick<LogHandle<T>, 'schedule' | 'cancel' | 'schedules'> {
  /** For example `orders`, with the partitions `orders/0`, `orders/1` and so on. */
  readonly name: string;
  readonly hash: PartitionHash;
  /** The logs, in the order of their numbers. Appends and reads find those that are added later. */
  readonly partitions: readonly LogHandle<T>[];

  /** The log that gets the records with this key. After a growth, older ones may be elsewhere. */
  partitionOf(key: Uint8Array | string): LogHandle<T>;

  /** Returns the same log with values of another type. Appends through both keep their order. */
  withCodec<U>(codec: Codec<U>): PartitionedLog<U>;

  /**
   * Appends a record to the partition of its key. Resolves with that partition and the position.
   *
   * @throws CommitlogError (rejected) as {@link LogHandle.append} does
   */
  append(value: T, options?: AppendOptions): Promise<Appended & InPartition>;

  /**
   * Appends each record to the partition of its key. The records of a key keep their order. It is
   * not atomic: if only some records are appended, the error has the outcome `unknown`.
   *
   * @returns the position of each record
   */
  appendBatch(
    records: readonly (NewRecord<T> | Tombstone)[],
    options?: Pick<AppendOptions, 'signal'>,
  ): Promise<readonly (Appended & InPartition)[]>;

  /** For a stream of records, with backpressure. */
  producer(settings?: ProducerSettings): PartitionedProducer<T>;

  /**
   * Appends a tombstone to the partition of its key, as {@link LogHandle.delete} does. In a
   * compacted log, it then deletes the key from each other partition that has it. The search for
   * these needs all partitions, and may take longer than `deadline`. Later calls of `append` and
   * `delete` with this key wait for it.
   *
   * @returns the position of the first tombstone
   */
  delete(key: Uint8Array | string, options?: DeleteOptions): Promise<Appended & InPartition>;

  /**
   * Only the second part of {@link delete}, for a caller with its own producer.
   *
   * @internal
   */
  deleteStray(options: KeyedAppendOptions, append?: AppendStray): Promise<DeletedStrays>;

  /**
   * A producer that leaves {@link deleteStray} to its caller.
   *
   * @internal
   */
  bareProducer(settings: ProducerSettings): BareProducer<T>;

  /** Reads all partitions: `for await (const { partition, value } of orders.read())`. */
  read(options?: PartitionedReadOptions): PartitionedReading<T>;
}

/** @internal */
export interface BareProducer<T> {
  readonly producer: PartitionedProducer<T>;
  readonly appendStray: AppendStray;
  /** Whether the producer has found that the log has grown. */
  readonly hasGrown: () => boolean;
}

/** Deletes a key in its own partition, and then removes its copy from this one. */
export type AppendStray = (partition: number, tombstone: RecordOptions) => Promise<unknown>;

/** The result of a deletion in the partitions that the hash of its key does not select. */
export interface DeletedStrays {
  readonly tombstones: number;
  /** Why a partition was not searched, so that the key may stay there. */
  readonly warning?: CommitlogError | undefined;
}
