import type { BlockingTransaction } from '@commitlog/api';
import type { CompactionView } from '@commitlog/record';
import type { ArchiveStatus, CompactionStatus, LogDescription, ReadFrom, Uncommitted } from '@commitlog/replicated-log';

export interface ReadOptions {
  /** With the `lineage` of the last slice, a read from an offset fails if the log went back. */
  readonly from:
    | Exclude<ReadFrom, { readonly offset: number }>
    | { readonly offset: number; readonly lineage?: string | undefined };
  /** Wait at the end for more records. Default: end there. */
  readonly follow?: boolean;
  /**
   * Include everything that was acknowledged before the call. Asks the leader, and waits for the
   * transactions that hold such records back. Default: false.
   */
  readonly linearizable?: boolean;
  /**
   * Also return the records of open transactions, and the aborted ones that the log still stores.
   * With `'kafka'`, that holds only for the transactions of Kafka's producers.
   * Default: stop at the stable end, before the first record of an open transaction. A read from
   * a later record, or from that one, waits for it after its first slice, also without `follow`.
   */
  readonly uncommitted?: Uncommitted | undefined;
  /** Maximum size of a slice in bytes. A single batch may be larger. Default: 1 MiB. */
  readonly maxBytes?: number;
  /** The caller needs at most this many batches, so the disk need not give more at a time. */
  readonly maxBatches?: number | undefined;
  /** Whether compressed batches are returned decompressed. Default: false. */
  readonly decompresses?: boolean;
  /** Whether the caller can read a compacted log, whose offsets have gaps. Default: by `scope`. */
  readonly acceptsGaps?: boolean | undefined;
  /** Whether a compacted log includes the stubs of replaced records. Default: false. */
  readonly withStubs?: boolean | undefined;
  /**
   * `whole`, the default: one record for each offset, so a fork begins with those of its source.
   * `stored`: the records that the log stores itself, with the gaps of compaction.
   */
  readonly scope?: 'whole' | 'stored';
  /** Whether a deleted log that forks still need can be read. Default: false. */
  readonly hasForksOnly?: boolean;
  /** With `follow`: leave a replica that cannot get new records for this time. Default: stay. */
  readonly stallTimeoutMs?: number | undefined;
  /**
   * Who continues if a replica fails after its first slice. `node`: this node, on another replica.
   * Otherwise the read fails with `UNAVAILABLE`. A `client` repeats it on a node that stores the
   * log, so it also gets that error when other nodes get a log's first record. Default: `none`.
   */
  readonly failover?: 'none' | 'node' | 'client';
}

/** Batches that follow each other. Without batches, it tells where the read is, or of a trim. */
export interface Slice {
  /**
   * Whole batches, owned by the caller. The first may begin before the requested offset. Any may be
   * a blank, so continue at `nextOffset`, and not after the last record.
   */
  readonly bytes: Buffer;
  /** Offset after the last record. */
  readonly nextOffset: number;
  /**
   * The stable end, as far as the replica knows it, or the later end of `uncommitted`. In a
   * linearizable read, it is at least the end that the leader has confirmed.
   */
  readonly endOffset: number;
  /** The end of the log, only while it is after the stable end. */
  readonly logEndOffset?: number | undefined;
  /** The open transaction before which this read stops. */
  readonly blockedBy?: BlockingTransaction | undefined;
  /** The first offset that the log stores itself. Absent if another node or log has answered. */
  readonly startOffset?: number;
  /** Trims or retention have removed the records before this offset. Absent if there were none. */
  readonly trimmedOffset?: number | undefined;
  /** Transactions have written to the log recently. */
  readonly hasTransactions?: boolean | undefined;
  /** Pass it in `from` to the call that continues. */
  readonly lineage?: string | undefined;
  /** Whether the log was closed, and ends here. */
  readonly isClosed?: boolean | undefined;
  /** Pass it to the call that continues, so that it reads the same log. Absent for `default`. */
  readonly logId?: string | undefined;
  /** Only for a compacted log. There may be gaps before and between its batches. */
  readonly compaction?: CompactionView | undefined;
  /** The log whose dead letters these are, if a policy applies. Its denials hold for them, too. */
  readonly deadLetterSource?: string | undefined;
}

/** The slices of a read. Leave the loop to end the read. */
export type Slices = AsyncGenerator<Slice, void, undefined>;

/** The records that a log stores itself, and whether more can follow. */
export interface LogBounds {
  /** Offset of the first record. */
  readonly startOffset: number;
  /** Offset after the last record. */
  readonly endOffset: number;
  /** Offset of the first record that an open transaction holds back. Absent if there is none. */
  readonly stableEndOffset?: number | undefined;
  readonly isClosed: boolean;
}

/** A time in ms since 1970, or the highest time that a record of the log has. */
export type WantedTime = number | 'highest';

export interface TimeSearchOptions {
  /** Whether it also finds the records that an open transaction holds back. Default: false. */
  readonly uncommitted?: Uncommitted | undefined;
}

/** A record's offset, and the time that its producer gave it, in ms since 1970. */
export interface TimedOffset {
  readonly offset: number;
  readonly time: number;
}

/** Where a log is, as far as the answering node knows. */
export interface LogLocation {
  /** The ids of the nodes that store it. */
  readonly nodes: readonly string[];
  /** The node that leads it; `undefined` while there is none. */
  readonly leader: string | undefined;
  /** Term of the leader. 0: the leader is a guess. */
  readonly term: number;
  /** The Raft group that stores it. Only `locate` and `locateAll` name it. */
  readonly group?: string;
}

/** A search for the newest record of a key. */
export interface KeyLookup {
  readonly key: Uint8Array;
  /** How much of a partition it may read, after decompression. At most 4 GiB. Default: 256 MiB. */
  readonly bytesMax?: number | undefined;
  /** It may leave out the records from before this append time, in ms since 1970. Default: 0. */
  readonly notBeforeMs?: number | undefined;
}

export interface FoundKey {
  /** The log or partition with the record. */
  readonly log: string;
  /** An uncompressed batch with only this record, which may be a tombstone. */
  readonly batch: Buffer;
}

/** A search of one partition for keys whose hash selects another partition. */
export interface StrayKeySearch {
  /** At most 10,000 different keys. */
  readonly keys: readonly Uint8Array[];
  /** 0, or `nextOffset` of the previous answer. */
  readonly fromOffset: number;
}

/** The result for a part of the partition. That of a later part replaces it, key by key. */
export interface FoundStrayKeys {
  /** Positions in `keys` of the stray keys whose last record has a value. */
  readonly found: number[];
  /** The same for those whose last record is a tombstone. */
  readonly deleted: number[];
  /** Whether this part has a value of any stray key, also of one that is not in `keys`. */
  readonly hasStrays: boolean;
  /** Where the search continues. Absent once it has seen all acknowledged records. */
  readonly nextOffset?: number | undefined;
}

/** The result of a search of a part of a partition for any misplaced key. */
export interface CheckedKeys extends Pick<FoundStrayKeys, 'nextOffset'> {
  /** Whether the part has a value or a tombstone of such a key. Local tombstones do not count. */
  readonly hasMisplaced: boolean;
}

export interface CompactOptions {
  /** From the first answer. Default: compact all records that the log has now. */
  readonly since?: number | undefined;
  /** Asks for no run. Then `since` and `isDone` of the answer have no meaning. Default: false. */
  readonly onlyStatus?: boolean | undefined;
}

/** The compaction of a log, as its leader knows it. */
export interface Compacting extends CompactionStatus {
  readonly logId: string;
  /** Pass it with `logId` to the next call. */
  readonly since: number;
  /** Whether a run has compacted all records that the log had at the first call. */
  readonly isDone: boolean;
  /** The rest of the compaction waits for this transaction. */
  readonly blockedBy?: BlockingTransaction | undefined;
}

/** One replica of a log in numbers. */
export interface LogInfo
  extends Pick<LogBounds, 'startOffset' | 'endOffset'>,
    Pick<LogDescription, 'firstIndex' | 'commitIndex' | 'lastIndex' | 'bytes' | 'segments' | 'producers'> {
  /** Absent for `default`. */
  readonly logId: string | undefined;
  /** Whether it may have fewer records than offsets. Default: false. */
  readonly isCompacted?: boolean | undefined;
  /** Only while an open transaction holds records back. */
  readonly blockedBy?: BlockingTransaction | undefined;
  /** Only for a log with an archive. The other sizes are those on the disk. */
  readonly archive?: ArchiveStatus | undefined;
  readonly firstAppendTimeMs?: number | undefined;
  readonly lastAppendTimeMs?: number | undefined;
}
