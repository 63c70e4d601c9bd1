import type { PartitionLayout } from '@commitlog/api/client';
import type { CompactionView, RecordInput } from '@commitlog/record';
import type { Following } from '../logs/partition-watch.js';
import type { StoredBatch } from '../read/stream.js';

/** What a table needs from the cluster. All methods fail with a `CommitlogError`. */
export interface TableLogs {
  /** Opens the logs that have the table's name now, and closes others. */
  open(): Promise<OpenLogs>;
  /** Calls `end` when the client is closed. */
  onDisconnected(end: () => void): void;
  /** Waits for open appends. Never throws. */
  close(): Promise<void>;
}

export interface OpenLogs {
  /** One log, or the partitions of a partitioned log in order. */
  readonly logs: readonly TableLog[];
  /** Only for a partitioned log. */
  readonly layout?: PartitionLayout;
  /** Appends to the partition of the record's key. That may be a new one, after those in `logs`. */
  append(record: RecordInput): Promise<Written & { readonly partition: number }>;
  /** Reports the logs again when their layout may have changed, until the signal is aborted. */
  follow?(how: Omit<Following, 'onChange'> & { readonly onChange: (logs: OpenLogs) => void }): Promise<void>;
}

export interface Written {
  readonly offset: number;
  /** The id of the log that has got the record, unless that is `default`. */
  readonly logId: string | undefined;
}

export interface TableLog {
  /** Without `follow`, the read includes all records that were committed when it began. */
  read(how: TableRead): TableBatches;
  /** Also takes a key that belongs to another partition. */
  append(record: RecordInput): Promise<Written>;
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
