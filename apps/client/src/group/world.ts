import type { groupsV1, PartitionHash } from '@commitlog/api/client';
import type { RecordInput, RecordView } from '@commitlog/record';
import type { Clock, Random } from '@commitlog/runtime';
import type { RecordRules } from '../append/record-refusal.js';
import type { StoredBatch } from '../read/stream.js';
import type { Transactor } from '../transaction/transactor.js';

/**
 * What consumers need from the machine and the cluster. The simulation has its own implementation.
 * All methods reject with a `CommitlogError`.
 */
export interface GroupWorld {
  readonly clock: Clock;
  readonly random: Random;
  /** Shown by `group describe`, for example `worker-3:4711`. */
  readonly host: string;

  sync(request: groupsV1.SyncRequest, timeoutMs: number): Promise<groupsV1.SyncResponse>;

  /** There are no members at present: ends what `sync` keeps open. */
  rest?(): void;

  /** Sets the listener that is called when the coordinator asks for the next `sync`. */
  onNotice?(listener: () => void): void;

  appendDeadLetters(request: groupsV1.AppendDeadLettersRequest): Promise<groupsV1.AppendDeadLettersResponse>;

  /** Only for a log with `hasLettersAhead` or `isRepeating`, and after a seek back. */
  findDeadLetters?(request: groupsV1.FindDeadLettersRequest): Promise<groupsV1.FindDeadLettersResponse>;

  /** Without it, consumers take no replays. */
  readDeadLetters?(request: groupsV1.ReadDeadLettersRequest): Promise<groupsV1.ReadDeadLettersResponse>;

  /**
   * Reads a log from an offset, and waits for more at its end. Fails with `LOG_NOT_FOUND` if the
   * log with this name has another id.
   */
  read(
    log: string,
    how: { readonly logId: string; readonly offset: number; readonly signal: AbortSignal },
  ): BatchSource;

  /** Appends a dead letter to a log of the program's choice. Refuses a compacted log. */
  append(log: string, record: RecordInput): Promise<void>;

  /**
   * Opens the producer that a group has in `log` for one input log. Its former instances are
   * refused from then on. Fails with `LOG_NOT_FOUND` if the log has another id than `logId`.
   */
  openProducer(log: string, owner: ProducerOwner, logId?: string): Promise<GroupProducer>;

  /** Reads one record. Fails with `LOG_NOT_FOUND` if the log has another id than `logId`. */
  get(log: string, offset: number, logId?: string): Promise<Pick<RecordView, 'headers'>>;

  /** Only `transact` needs it. */
  readonly transactor?: Pick<Transactor, 'encode' | 'run'>;

  /** Finds the logs that a name stands for. `id` is that of the log or the partitioned log. */
  findOutput(name: string, id?: string): Promise<OutputLogs>;
}

/** The output of `transform`: one log, or the partitions of a partitioned log in order. */
export interface OutputLogs {
  readonly logs: readonly { readonly log: string; readonly logId?: string | undefined }[];
  /** Only for a partitioned log. */
  readonly hash?: PartitionHash;
  /** Only for a partitioned log. */
  readonly rules?: RecordRules;
  /** Only if it has grown. */
  readonly earlierCounts?: readonly number[] | undefined;
  /** Once the log is compacted, this finds the other partitions than its own that have a key. */
  readonly findStray?: ((key: Uint8Array, home: number) => Promise<readonly number[]>) | undefined;
}

/** The input log for which a group has a producer, and its owner. */
export interface ProducerOwner {
  readonly group: string;
  /** Id of the input log. */
  readonly inputId: string;
  /** Epoch in which the group has assigned the input log. */
  readonly epoch: number;
}

/** The batches of one read. */
export interface BatchSource extends AsyncIterable<StoredBatch> {
  /** The end of the log by the last response. */
  readonly endOffset: number | undefined;
}

/** A producer that belongs to a group. It appends one batch at a time. */
export interface GroupProducer {
  /** Differs between logs. */
  readonly id: number;
  /** Offset of the last record that any instance of this producer has appended. */
  readonly lastOffset: number | undefined;
  /**
   * Appends the records as one batch. After a failure the producer cannot be used any more.
   *
   * @returns the offset of the last record
   */
  append(records: readonly RecordInput[]): Promise<number>;
  close(): void;
}
