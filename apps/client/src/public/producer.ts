import type { Duration } from './duration.js';
import type { InPartition } from './reading.js';
import type { Appended, AppendedBatch, NewRecord, RecordOptions, Tombstone } from './record.js';

export interface ProducerSettings {
  /**
   * Name of the producer: 1 to 256 bytes of UTF-8. Opening the same name again, in any process with
   * the same subject, fences the earlier producer: its appends fail with `PRODUCER_FENCED`.
   * Default: a random name that no other process uses.
   */
  readonly name?: string;
  /**
   * Additional time after the `deadline` to wait for the acknowledgement of sent records, such as
   * `'1min'`. Default: none. A longer time leaves fewer records with the outcome `unknown` after a
   * failure.
   */
  readonly settle?: Duration;
}

/**
 * Appends a stream of records in order, each exactly once. The log never has a gap in the stream:
 * after the first failure, all later appends fail with `PRODUCER_FAILED`.
 *
 * If the log is deleted and created again between two appends, a producer without a name continues
 * in the new log. An open producer with a name fails with `PRODUCER_FORGOTTEN`.
 */
export interface Producer<T> {
  readonly name: string | undefined;

  /**
   * Resolves when there is room for more records. Await it before each append to keep the buffer
   * below `pendingBytesMax`. Rejects when the producer has failed.
   */
  readonly ready: Promise<void>;

  /** Size of the records that are not acknowledged yet, in bytes. */
  readonly pendingBytes: number;

  /**
   * Opens the producer now, rather than with the first append. Fences producers that were opened
   * earlier under the same name: the log refuses those of their batches that have not arrived yet.
   *
   * @throws CommitlogError `DEADLINE_EXCEEDED`, and other errors of an append
   */
  open(): Promise<void>;

  /**
   * Appends a record after all earlier ones. Resolves once a quorum has it on disk. You need not
   * await it: {@link flush}, {@link close} and `ready` report the first failure.
   */
  append(value: T, options?: RecordOptions): Promise<Appended>;

  /**
   * Appends a record like {@link append}, but without a promise, which takes less CPU and memory.
   * The record is stored once a later {@link flush} or {@link close} has resolved.
   *
   * If it fails, `write`, `ready`, `flush` and `close` throw the producer's first failure. If the
   * program calls none of them, the SDK prints the failure, and the process ends with status 1.
   *
   * @returns whether there is room for more. If not, this record is accepted, but await
   * {@link ready} before the next
   * @throws CommitlogError the first failure; `CLOSED`; `INVALID_ARGUMENT`, which ends the producer
   */
  write(value: T, options?: RecordOptions): boolean;

  /**
   * Appends all of these records or none, with consecutive offsets, like `LogHandle.appendBatch`.
   * It takes less processor time than {@link append}, which makes a promise for each record.
   *
   * @param records at least one. An empty list is refused, but does not end the producer
   */
  appendBatch(records: readonly (NewRecord<T> | Tombstone)[]): Promise<AppendedBatch>;

  /**
   * Waits until all records so far are acknowledged.
   *
   * @returns the position of the last record; `undefined` if there is none
   * @throws CommitlogError the first failure
   */
  flush(): Promise<Appended | undefined>;

  /**
   * A stream of values with backpressure. Closing it flushes the producer, aborting it ends the
   * producer. Always the same stream.
   */
  readonly writable: WritableStream<T>;

  /**
   * Flushes, and accepts no more records.
   *
   * @throws CommitlogError the first failure. Without an error, all records are in the log.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;

  /** @internal Ends the producer at once. */
  abort(reason: unknown): void;
}

/** A record with a key. */
export type KeyedRecord<T> = (NewRecord<T> & { readonly key: Uint8Array | string }) | Tombstone;

/**
 * A {@link Producer} for all partitions of a log. The records of each key are in order, without a
 * gap. The first failure ends the producer, and may stop the partitions at different records.
 * `pendingBytesMax` applies to all partitions together.
 */
export interface PartitionedProducer<T>
  extends Omit<Producer<T>, 'append' | 'write' | 'appendBatch' | 'flush' | 'writable'> {
  append(value: T, options?: RecordOptions): Promise<Appended & InPartition>;
  write(value: T, options?: RecordOptions): boolean;
  /** As `PartitionedLog.appendBatch`. */
  appendBatch(records: readonly (NewRecord<T> | Tombstone)[]): Promise<readonly (Appended & InPartition)[]>;
  flush(): Promise<(Appended & InPartition) | undefined>;
}
