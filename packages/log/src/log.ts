import type { RecordView } from '@commitlog/record';
import type { Damage } from './damage.js';
import type { LogError } from './errors.js';
import type { CheckpointKey } from './format/checkpoint.js';
import type { HardState } from './format/hard-state.js';
import type { SealedSegment } from './format/manifest.js';
import type { FetchBatches } from './mending.js';
import type { LogPosition } from './position.js';
import type { ReadRequest, Slice } from './reader.js';

/**
 * A durable sequence of record batches. Batches have an index, counted from 1 without gaps. Records
 * have an offset, counted from 0 without gaps. Programs use it directly, and Raft uses it as its
 * log.
 *
 * Errors are of class {@link LogError}, except those of the caller's own code: a `checkpoint` hook,
 * a `fetch` function, the reason of an aborted signal. Everything that a promise has confirmed
 * survives a power cut.
 *
 * Calls need not wait for each other: appends, truncations, trims and resets take effect in the
 * order of the calls, and bounds are checked against the result of the earlier calls.
 */
export interface Log {
  /** The logical start. Everything up to this point was trimmed. */
  readonly start: LogPosition;

  /**
   * The point before the first batch on disk, at or before `start`. Replication may read from
   * there.
   */
  readonly firstOnDisk: LogPosition;

  /** The point after the last durable batch, up to which the log can be read. */
  readonly durable: LogPosition;

  /** The point after the last appended batch, durable or not. The next batch must follow it. */
  readonly tail: LogPosition;

  /** In log order. The last one is active. */
  readonly segments: readonly SealedSegment[];

  /**
   * Memory used by the sparse indexes, in bytes. An index is loaded when its segment is first read.
   */
  readonly indexBytes: number;

  /** Known damage, found when opening, reading or repairing. */
  readonly damage: readonly Damage[];

  /** Why the log accepts no writes until it is opened again; `undefined` while it does. */
  readonly fencedBy: LogError | undefined;

  /** Raft's hard state. Its term is at least that of the last durable batch. */
  readonly hardState: HardState;

  /**
   * Stamps a producer's batch and appends it. Appends that wait at the same time share a write and
   * a sync.
   *
   * @param batch a batch from `encodeBatch` or `encodeControlBatch`. It is stamped in place and
   * belongs to the log until the promise settles: changing or reusing its memory earlier may damage
   * it on disk
   * @returns the position of the batch, once it is durable
   * @throws LogError `invalid-batch`, `not-contiguous` for a term that goes back, `overloaded`,
   * `closed`, `no-space`, `read-only`, `permission`, `too-many-files`, `io`: the batch is not in
   * the log, and can be appended again. `fenced`: it may be in the log
   */
  append(batch: Buffer, options?: AppendOptions): Promise<Appended>;

  /**
   * Appends batches that a leader has stamped, unchanged. Checksums are verified; bodies are not
   * examined, because the leader did that.
   *
   * @param batches one whole batch each, following the tail in index and offset, with terms and
   * times that never go back. They belong to the log until the promise settles
   * @returns the point after the last batch, once all are durable. At least one batch is required
   * @throws LogError as `append` does; `not-contiguous` for a batch that does not follow. After a
   * failed write, batches of the same call that an earlier write made durable stay: see `tail`
   */
  appendStamped(batches: readonly Buffer[]): Promise<LogPosition>;

  /**
   * Reads durable batches forwards, as stored bytes.
   *
   * @returns at least one batch, or no bytes at the end of the log
   * @throws LogError `out-of-range`, `damaged` if the first requested batch cannot be read,
   * `settings` for an invalid request
   */
  read(request: ReadRequest): Promise<Slice>;

  /**
   * Reads single durable batches from anywhere in the log, at a fraction of the cost of a `read`
   * for each. Each may keep up to `indexSpacingBytes` of its neighbours in memory.
   *
   * @param indexes after `firstOnDisk.index`, up to `durable.index`. Ascending order is fastest
   * @returns one verified batch for each index, owned by the caller
   * @throws LogError `out-of-range`, or `damaged` if one of them cannot be read
   */
  readEach(indexes: readonly number[]): Promise<Buffer[]>;

  /**
   * Reads slice by slice, with one slice read ahead. The start position is determined when the
   * first slice is requested. With `follow` it waits at the end for more, until the signal is
   * aborted.
   *
   * @throws LogError as `read` does; `out-of-range` if batches that were read are truncated;
   * `fenced` or `closed` while waiting
   */
  slices(request: FollowRequest): AsyncGenerator<Slice, void, undefined>;

  /**
   * Like `slices`, record by record, from exactly the requested offset. Control batches have no
   * records.
   */
  records(request: FollowRequest): AsyncGenerator<RecordView, void, undefined>;

  /**
   * Resolves when the batch at `index` is durable.
   *
   * @throws LogError `fenced` or `closed`; `out-of-range` if the log is truncated meanwhile;
   * `settings` for an invalid signal; or the signal's reason
   */
  reached(index: number, signal?: AbortSignal): Promise<void>;

  /**
   * Returns the term of a batch.
   *
   * @param index from `firstOnDisk.index` to `durable.index`
   * @throws LogError `out-of-range`, or `damaged` if the batch cannot be read and its segment holds
   * several terms
   */
  termAt(index: number): Promise<number>;

  /**
   * Returns the point after a batch, for the same range as `termAt`.
   *
   * @throws LogError `out-of-range`, or `damaged` if the batch cannot be read
   */
  positionAt(index: number): Promise<LogPosition>;

  /**
   * Returns the size in bytes of the batches after one index, up to and including another one. Both
   * are in the range of `termAt`.
   *
   * @throws LogError as `positionAt` does
   */
  sizeOf(after: number, through: number): Promise<number>;

  /**
   * Starts a new segment, unless the active one is empty. Trimming frees whole segments only.
   *
   * @throws LogError `no-space`, `read-only`, `permission`, `too-many-files`, `io`: nothing is
   * changed. `fenced`, `closed`
   */
  seal(): Promise<void>;

  /**
   * Removes every batch after `index`. Batches appended before this call are written first; those
   * appended after it follow the new tail.
   *
   * @param index from `start.index` up; at or above `tail.index` nothing happens
   * @throws LogError `out-of-range`, or `damaged` if the batch at `index` cannot be read. Then
   * nothing is changed. The batch at `start.index` need not be readable
   */
  truncateAfter(index: number): Promise<void>;

  /**
   * Moves the logical start. Batches before `index` can no longer be found by offset, by time or
   * from the start. Segments are removed once they lie completely before it.
   *
   * @param index up to `durable.index + 1`; at or below the present start nothing happens
   * @param known the point before `index`, if known, such as from a replica's snapshot. Then that
   * batch need not be readable
   * @throws LogError `out-of-range`, or `damaged` if the batch before `index` cannot be read. Then
   * nothing is changed. `settings` if `known` is not the point before `index`
   */
  trimBefore(index: number, known?: LogPosition, options?: TrimOptions): Promise<void>;

  /**
   * Removes everything and continues after `position`, as a snapshot from another replica requires.
   *
   * @param state the state derived from the log up to there, saved as its checkpoint. An index and
   * a term must always stand for the same state, as they do in Raft (§5.3, Log Matching): after a
   * refused reset, the state may remain as the checkpoint of that point
   */
  reset(position: LogPosition, state?: Uint8Array): Promise<void>;

  /**
   * Repairs a damaged segment: fetches the missing batches and replaces the segment. An active
   * segment is sealed first. The new segment has no trimmed batches, so this frees their space.
   *
   * @param segmentId see {@link Damage}
   * @throws LogError `mend` if the fetched batches do not fill the holes, or the segment is no
   * longer part of the log; `settings`, `closed`, `no-space`, `read-only`, `permission`,
   * `too-many-files`, `io`, or `damaged` if more damage appears meanwhile: no batch was changed,
   * and the call can be repeated. `fenced`: the repaired segment may be in place. Also any error of
   * `fetch`
   */
  mend(segmentId: number, fetch: FetchBatches): Promise<void>;

  /**
   * Makes the hard state durable in two copies. Raft decides whether it may follow the present one.
   *
   * @throws LogError `settings` for a field out of range. After any other error the present state
   * is in force until the next start, which may find either
   */
  saveHardState(state: HardState): Promise<void>;

  /** The readable checkpoints, oldest first. Each belongs to the start of a segment. */
  readonly checkpoints: readonly CheckpointKey[];

  /**
   * Reads a derived state that the `checkpoint` setting provided.
   *
   * @returns `undefined` if there is none for that point, or if it is damaged. Then derive the
   * state from an older one
   */
  readCheckpoint(key: CheckpointKey): Promise<Buffer | undefined>;

  /**
   * Closes all files except the lock, for a log that is not used for a while. Also frees memory
   * whose content is in the files. Everything else stays as it is: the next call that needs a file
   * opens it. If there is no file descriptor then, it is refused as `too-many-files` and changes
   * nothing.
   *
   * @throws LogError `fenced`, `closed`; `no-space`, `read-only`, `permission`, `too-many-files`,
   * `io` if it cannot be saved how far the log is synced. Then the files stay open
   */
  rest(): Promise<void>;

  /** Replaces a segment with a copy without its trimmed batches. @throws LogError as `mend` does */
  shorten(segmentId: number): Promise<void>;

  /**
   * Syncs the durable batches in the log's own files, so that they outlive damage to the journal.
   *
   * @throws LogError `fenced`, `closed`
   */
  syncSegments(): Promise<void>;

  /**
   * Makes waiting appends durable, closes the files and releases the directory. A second call does
   * nothing.
   */
  close(): Promise<void>;

  [Symbol.asyncDispose](): Promise<void>;
}

export interface AppendOptions {
  /** The term to stamp: at least 1 and at least the tail's term, which is the default. */
  readonly term?: number;
}

export interface TrimOptions {
  /**
   * Whether to wait until the files of trimmed segments are removed and their space is free. That
   * delays no append. Default: true.
   */
  readonly isRemovalAwaited?: boolean;
}

/** The position of an appended batch: the point after it, and its start. */
export interface Appended extends LogPosition {
  /** Offset of its first record. */
  readonly baseOffset: number;
}

export interface FollowRequest extends ReadRequest {
  /** Wait at the end for more until the signal is aborted. Default: end there. */
  readonly follow?: boolean;
  /** Ends the iteration by throwing the signal's reason. */
  readonly signal?: AbortSignal;
}
