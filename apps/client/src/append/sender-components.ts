import type { ApiError, Partitioning } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import type { Clock, Random } from '@commitlog/runtime';
import type { CommitlogError } from '../errors.js';
import type { PendingAppend, PendingBatch } from './pending.js';
import type { Timeouts } from './timeouts.js';

/** The identity of an open producer, and the number of batches that may be unanswered. */
export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly inFlightMax: number;
  /** Offset of the last record that the producer has appended in any epoch, if the log knows it. */
  readonly lastOffset?: number | undefined;
  /** Only in a partition of a log that has grown. */
  readonly partitioning?: Partitioning | undefined;
  /** The id of the log, if the server has named it. */
  readonly logId?: string | undefined;
}

/** All that another sender needs to continue an open producer without batches in flight. */
export interface ProducerProgress {
  readonly identity: ProducerIdentity;
  readonly nextSequence: number;
  /** When the log last saw the producer, by the wall clock. */
  readonly seenMs: number;
}

/** Position of a batch in the log. */
export interface BatchPosition {
  readonly baseOffset: number;
  readonly term: number;
  readonly timeMs: number;
}

/**
 * The connection that a sender uses. All methods return at once. Results arrive later through
 * methods of `Sender`, never during the call.
 */
export interface Wire {
  /** Whether a request must wait for those of other logs. Then `resume` is called. Default: no. */
  delays?(request: 'open' | 'send', resume: () => void): boolean;
  /** The largest batch that the cluster accepts, in bytes. Known once the producer is open. */
  readonly batchBytesMax: number;
  /** If the log is a partition: the number of all partitions. */
  readonly partitionCount?: number | undefined;
  /** Why requests may be waiting, although none has failed. */
  readonly trouble?: ApiError | undefined;
  /** Updates `batchBytesMax`, if it can change. Then calls `onOver`, also without a response. */
  refreshLimit?(onOver: () => void): void;
  /**
   * Opens the producer, always under the same name. Then calls `Sender.opened` or
   * `Sender.openFailed`.
   */
  open(): void;
  /**
   * Sends a batch to the leader, after the batches sent before. Then calls `Sender.answered` for
   * each batch in order, or `Sender.broke`.
   *
   * @param bytes may be overwritten once the log has acknowledged this copy
   */
  send(bytes: Buffer, expectedOffset: number | undefined): void;
  /**
   * Cancels all requests: their results are not reported. The next call goes to the current leader.
   */
  reset(): void;
}

/** Chooses a sender by the keys of records. */
export interface SenderRouter {
  readonly partitioning: Partitioning;
  /** The log may have more partitions than the router knows. */
  grown(found: Partitioning): void;
  /** An idle sender must not be used any more. Its partition gets another at the next use. */
  forget(sender: object): void;
  /** A sender in `stream` mode has failed. */
  readonly onFailed?: ((error: CommitlogError) => void) | undefined;
}

export interface SenderSettings {
  readonly deadlineMs: number;
  /** Additional time after `deadlineMs` that a sent batch waits for its acknowledgement, in ms. */
  readonly settleMs: number;
  readonly pendingBytesMax: number;
  /**
   * `independent`: each append succeeds or fails by itself. The sender owns the producer and opens
   * it again when needed. `stream`: the log holds all records up to some point. The first failure
   * ends the sender.
   */
  readonly mode: 'independent' | 'stream';
  /**
   * The producer has a name that other processes may open. The sender never opens it again after a
   * failure, because that would fence them.
   */
  readonly isNamed: boolean;
}

export interface SenderComponents {
  readonly wire: Wire;
  readonly clock: Clock;
  readonly random: Random;
  /** Shared by the senders of a client. Default: fixed ones. */
  readonly timeouts?: Timeouts;
  /**
   * Runs a function after the current turn, including its promises. Appends of one turn are sent
   * together.
   */
  readonly defer: (work: () => void) => void;
  readonly observer?: SenderObserver;
  /** The log is a partition, and a server has told its partitioning. */
  readonly onPartitioning?: (found: Partitioning) => void;
}

/** Callbacks for tracing and diagnostics. */
export interface SenderObserver {
  /** Called within the caller's `append`. Returns the records, to which it may add headers. */
  appending?(entry: PendingAppend, records: readonly RecordInput[]): readonly RecordInput[];
  /** A batch is sent, for the first time or again. */
  sent?(batch: PendingBatch): void;
  /** The outcome of a batch is known. Without an error, the batch is in the log. */
  settled?(batch: PendingBatch, error: CommitlogError | undefined): void;
  /** A temporary error occurred. The next attempt starts after `delayMs` at the latest. */
  retrying?(error: ApiError, delayMs: number): void;
}
