import type { CompactionView, RecordInput } from '@commitlog/record';
import type { StoredBatch } from '../read/stream.js';

/** What a table needs from the cluster. All methods fail with a `CommitlogError`. */
export interface TableLogs {
  /** Opens the logs that have the table's name now, and closes those of the previous call. */
  open(): Promise<OpenLogs>;
  /** Calls `end` when the client is closed. */
  onDisconnected(end: () => void): void;
  /** Waits for open appends. Never throws. */
  close(): Promise<void>;
}

export interface OpenLogs {
  /** One log, or the partitions of a partitioned log in order. */
  readonly logs: readonly TableLog[];
  /** The partition that appends with this key go to. */
  partitionOf(key: Uint8Array): number;
}

export interface TableLog {
  /** Without `follow`, the read includes all records that were committed when it began. */
  read(how: TableRead): TableBatches;
  /** @returns also the id of the log that has got the record, unless that is `default` */
  append(record: RecordInput): Promise<{ readonly offset: number; readonly logId: string | undefined }>;
}

export interface TableRead {
  /** `undefined`: the start of the log. */
  readonly offset: number | undefined;
  /** From the read that has reached `offset`. `OFFSET_OUT_OF_RANGE` if the log went back since. */
  readonly lineage: string | undefined;
  /** The read fails with `LOG_NOT_FOUND` if another log has the name. */
  readonly logId: string | undefined;
  readonly follow: boolean;
  /** Ends the read without an error. */
  readonly signal: AbortSignal;
}

/** The batches of one read, also those without bytes, and the state after the last response. */
export interface TableBatches extends AsyncIterable<StoredBatch> {
  readonly logId: string | undefined;
  readonly endOffset: number | undefined;
  readonly trimmedOffset: number;
  readonly lineage: string | undefined;
  readonly compaction: CompactionView | undefined;
}
