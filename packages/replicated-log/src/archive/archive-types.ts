/** The parts of a log's archive. docs/internals/archive.md has its invariants. */
import type { Buffer } from 'node:buffer';

/** A reference to an immutable object in the bucket. */
export interface ArchivedObject {
  /** Random, so that a key never gets a second content. */
  readonly id: string;
  /** 0 for an object with batches. Others are indexes, which list objects of the next lower one. */
  readonly level: number;
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** Size of all batches in or below it. */
  readonly bytes: number;
  /** Size of the object itself. */
  readonly objectBytes: number;
  readonly checksum: string;
  /** The term of its last batch. */
  readonly term: number;
  /** The append time of its last batch. */
  readonly appendTime: number;
  /** No record in or below it has a later time. */
  readonly highestTime: number;
}

/** The records of a log that are before Raft's start, and not trimmed. */
export interface Archive {
  /** The first record that is served. It may be inside the first object. */
  readonly firstOffset: number;
  /** In the order of their offsets, without a gap, up to Raft's start. */
  readonly objects: readonly ArchivedObject[];
}

/** The part of a trim entry that keeps its records readable. */
export interface Archiving {
  /** Raft's start when the upload began. With another start, the entry is ignored. */
  readonly fromIndex: number;
  /** Each in turn replaces the objects that it covers, or follows the last one. */
  readonly objects: readonly ArchivedObject[];
}

export interface SliceOptions {
  /** Skips the batches that end at or before this offset. */
  readonly beforeOffset: number;
  /** Skips the batches that were appended before this time. */
  readonly beforeTime: number;
  /** Maximum size of a slice, unless it has only one batch. Default: about 256 KiB. */
  readonly maxBytes?: number | undefined;
}

/** Asks for the objects that may have a record whose own time is `time` or later. */
export interface TimeSearch {
  readonly time: number;
  /** `highest` begins with the highest `highestTime`, and orders equal ones by offset. */
  readonly order: 'offset' | 'highest';
  readonly signal?: AbortSignal | undefined;
}

/** Reads one log's objects. Calls fail with ReplicatedLogError `unconfirmed` or `damaged`. */
export interface ArchiveReads {
  /** Those before the archive's first offset may be deleted. */
  childrenOf(index: ArchivedObject, signal?: AbortSignal): Promise<readonly ArchivedObject[]>;
  /** Checked whole batches, owned by the caller, from the first wanted one to the archive's end. */
  slices(archive: Archive, options: SliceOptions, signal?: AbortSignal): AsyncIterable<Buffer>;
  /** Returns objects with batches, and downloads only indexes. */
  reaching(archive: Archive, search: TimeSearch): AsyncIterable<ArchivedObject>;
  /** That of the first batch. `undefined` if the bucket fails, or needs more than a second. */
  firstAppendTimeMs(archive: Archive): Promise<number | undefined>;
}

/** The result of reading the object with a range of records. */
export interface CheckedObject {
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** Size of the object. 0 if it is missing or damaged. */
  readonly bytes: number;
  readonly damage?: { readonly url: string; readonly message: string };
}

/** Also stores, checks and deletes them. */
export interface ArchiveObjects extends ArchiveReads {
  /**
   * Calls `fill` in the node's turn, uploads the batches that it has added, and reads them back.
   * `add` returns false for a batch that does not fit. An error of `fill` is passed on.
   */
  store(fill: (add: (batch: Buffer) => boolean) => Promise<void>, signal: AbortSignal): Promise<ArchivedObject>;
  /** Uploads an index of consecutive objects of one level, and reads it back. */
  storeIndex(objects: readonly ArchivedObject[], signal: AbortSignal): Promise<ArchivedObject>;
  /**
   * Deletes the objects that end at or before an offset.
   *
   * @param mayDelete asked after each listed page
   * @returns whether none is left
   */
  deleteThrough(offset: number, mayDelete: () => Promise<boolean>, signal: AbortSignal): Promise<boolean>;
  /** The addresses of objects that are missing or have a wrong size, and of damaged indexes. */
  missing(archive: Archive, signal: AbortSignal): AsyncIterable<string>;
  /**
   * Reads the whole object with an offset, and the indexes above it.
   *
   * @returns `undefined` at the archive's end
   */
  check?(archive: Archive, offset: number, signal: AbortSignal): Promise<CheckedObject | undefined>;
  /** Forgets damage before the log's first offset, and checks whether later damage is repaired. */
  reviewDamageFrom(offset: number): void;
}

/** Says since when the objects before an offset are garbage. */
export interface GarbageNote {
  /** A first offset of the log. */
  readonly offset: number;
  /** The cluster's round of claims on the bucket, read after that offset. */
  readonly round: number;
}

/** What a member needs to archive. A node without a bucket has them too, and their calls fail. */
export interface ArchiveComponents {
  readonly objects: ArchiveObjects;
  /** `undefined` if the log never had the setting. Without `afterMs`, nothing more is uploaded. */
  readonly policy: () => { readonly afterMs?: number } | undefined;
  /** Whether the log still has this policy, and the Raft group of this member. */
  readonly isCurrent: (afterMs: number) => Promise<boolean>;
  /** The last note that any leader of this member's Raft group has written. */
  readonly readNote: () => Promise<GarbageNote | undefined>;
  /** Replaces it by one with this offset and the current round. */
  readonly writeNote: (offset: number) => Promise<GarbageNote>;
  /** Whether the log still has this group, and no other cluster can need that round's garbage. */
  readonly mayDelete: (notedRound: number) => Promise<boolean>;
}

/** Only tests change these. */
export interface ArchiveLimits {
  /** Size of the batches of a full object. Default: 16 MiB. */
  readonly objectBytes?: number;
  /** Number of objects in an index. Default: 64. */
  readonly indexObjects?: number;
  /** Number of objects in one entry. Default: 8. */
  readonly entryObjects?: number;
}

export interface ArchiveStatus {
  /** Size of the batches in the objects that still have records of the log. */
  readonly bytes: number;
  /** The offset after the last archived record. */
  readonly endOffset: number;
  /** Size of the local batches that were old enough at the last check. 0 except on the leader. */
  readonly backlogBytes: number;
  /** Why this member's last attempt to upload, delete or read an index has failed. */
  readonly problem?: string;
}
