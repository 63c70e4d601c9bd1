import type { Partitioning } from '@commitlog/api';

/* What a scheduler needs of the cluster. All calls end when the scheduler is stopped. */

/** Whole batches that follow each other. The first may begin before the requested offset. */
export type Slices = AsyncIterable<{ readonly bytes: Buffer }>;

export interface OpenedProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Its last record, in any epoch. Absent if there is none, or if the log has forgotten it. */
  readonly lastOffset?: number;
}

export interface WritableLog {
  /**
   * Fences the previous user of the name. Fails if the scheduler of a later Raft term has opened
   * it.
   */
  openProducer(name: string): Promise<OpenedProducer>;
  /** After an error, the batch may be in the log, or get there until its producer is fenced. */
  append(batch: Buffer): Promise<{ readonly baseOffset: number }>;
}

/** The log with the entries of a schedule, on this node. */
export interface ScheduleLog extends WritableLog {
  readonly firstOffset: number;
  /** Whether a backup has yet to copy the first records. */
  readonly isNeededByBackup: boolean;
  /** The offset after all acknowledged records. Reads reach it when their transactions end. */
  confirmEnd(): Promise<number>;
  /** Reads up to the stable end, or follows it. Fails if the next record was trimmed. */
  read(fromOffset: number, options?: { readonly follow?: boolean; readonly maxBytes?: number }): Slices;
  trim(beforeOffset: number): Promise<unknown>;
}

/** The log that gets the deliveries, or one of its partitions. */
export interface TargetLog extends WritableLog {
  readonly id: string;
  /** With all acknowledged records. Fails if the name belongs to a log with another id. */
  bounds(): Promise<{ readonly startOffset: number; readonly endOffset: number; readonly isClosed?: boolean }>;
  /** Reads all acknowledged records from an offset on, also behind open transactions. */
  read(fromOffset: number): Slices;
}

/** The target, as this node knows it. A partition refuses keys that have moved since. */
export interface Target {
  /** Absent for a plain log. */
  readonly partitioning: Partitioning | undefined;
  log(partition: number): Promise<TargetLog>;
}
