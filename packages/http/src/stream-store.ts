import type { Visitor } from './access.js';

/**
 * What the gateway needs from the logs below it. A stream is a log: its offsets are the numbers of
 * its records, from 0 without gaps, and a request never splits a record.
 *
 * Once `create`, `append` or `delete` has returned, each later call sees its effect, on every node.
 * Calls fail with a `StreamError`, or with the reason of the caller's signal. Work that a client
 * gave up may still take effect.
 */
export interface StreamStore {
  /**
   * Creates a stream. If it exists with the same settings, nothing changes. A stream with `values`
   * becomes visible together with them.
   *
   * @throws StreamError `exists`, `invalid`; for a fork also `source-not-found`, `source-deleted`,
   *   `content-type`
   */
  create(name: string, stream: NewStream, caller: Caller): Promise<CreatedStream>;
  /** The current state of a stream. It does not count as use of the stream. */
  describe(name: string, caller: Caller): Promise<StreamState>;
  /** Appends the values as one batch, closes the stream, or both in one step. */
  append(name: string, append: Append, caller: Caller): Promise<AppendResult>;
  /**
   * Deletes a stream. If forks still read it, its clients can no longer use it, but the name stays
   * taken until the last fork is deleted.
   */
  delete(name: string, caller: Caller): Promise<void>;
  /**
   * Reads without waiting. Any node returns old records by itself; a page says `isAtEnd` only if it
   * contains everything that was acknowledged before the call, which the leader confirms.
   */
  read(name: string, read: Read, caller: Caller): Promise<Page>;
  /**
   * Waits for records from `from` on, an offset that a page with `isAtEnd` has returned. Each page
   * has at least one record, or says that the stream is closed, which ends the iteration. The next
   * page is read when the gateway asks for it. The leader is not asked: `isAtEnd` means the end
   * that this node knows. The stream is in use while a call is open.
   *
   * @throws StreamError `not-found` when the stream is deleted or expires
   */
  follow(name: string, follow: Follow, caller: Caller): AsyncIterable<Page>;
  /**
   * The partitions, if the name is that of a partitioned log. Such a name is no stream. The gateway
   * has checked no permission yet.
   *
   * @param options `isCurrent`: whether a log that was created a moment ago must be found
   */
  partitionsOf?(
    name: string,
    options: { readonly isCurrent: boolean },
    caller: Caller,
  ): Promise<Partitions | undefined>;
}

/** The names of streams that divide records by key. */
export interface Partitions {
  readonly first: string;
  readonly last: string;
  of(key: Uint8Array): string;
  /** The streams that have had the key before, oldest first. Default: none. */
  formerOf?(key: Uint8Array): readonly string[];
}

/** On whose behalf the gateway calls. It has checked the permission. */
export interface Caller {
  /** The subject of the token, or `anonymous`. */
  readonly subject: string;
  /** Aborted when no client waits for the result any more. */
  readonly signal: AbortSignal;
  /** As `authorize` has returned it, for a store that checks permissions, too. */
  readonly visitor?: Visitor;
}

/** Settings that a stream keeps. */
export interface StreamSettings {
  /**
   * As the client wrote it, with parameters. Without parameters and letter case, it decides whether
   * two types are equal. `application/json`: each record is one JSON value.
   */
  readonly contentType: string;
  /** The stream is deleted when it was not read or appended to for this time. */
  readonly ttlSeconds?: number;
  /** The stream is deleted then, in ms since 1970. */
  readonly expiresAtMs?: number;
}

/** What a request to create a stream asks for. */
export interface NewStream extends Partial<StreamSettings> {
  /** Its first records. */
  readonly values?: readonly Uint8Array[];
  /** The key of each of them. */
  readonly key?: Uint8Array;
  /** Nothing can be appended after `values`. */
  readonly isClosed?: boolean;
  /** Begin with the records of another stream. What `StreamSettings` lacks comes from there. */
  readonly fork?: Fork;
}

/** Where a new stream leaves another one. */
export interface Fork {
  /** Name of the other stream. */
  readonly source: string;
  /** The first record that the fork does not share. Default: the end of the source. */
  readonly offset?: number;
  /**
   * Include this much more: records of a JSON stream, otherwise bytes of the record at `offset`,
   * which are copied as the fork's first own record.
   */
  readonly subOffset?: number;
}

export interface StreamState extends StreamSettings {
  /** Differs from the id of every other stream, also of one that had the same name. */
  readonly id: string;
  /** The offset of the next record. */
  readonly end: number;
  /** No record follows. */
  readonly isClosed: boolean;
}

export interface CreatedStream extends StreamState {
  /** False if the stream existed. */
  readonly isNew: boolean;
}

/** A request to append records, to close the stream, or both. */
export interface Append {
  /** One record each. Without values the stream is only closed. */
  readonly values: readonly Uint8Array[];
  /** The key of each record. */
  readonly key?: Uint8Array;
  /** `partitionsOf` has chosen the stream. If the key has left it, refuse with `movedTo`. */
  readonly isRouted?: boolean;
  /** The producer's previous request is in the key's former stream, so this one leaves no gap. */
  readonly isContinued?: boolean;
  /** Required with values; it must equal the stream's. */
  readonly contentType?: string;
  /** Close the stream after the values. */
  readonly close?: boolean;
  /** Makes a repeated request take effect once. */
  readonly producer?: ProducerRequest;
  /** `Stream-Seq`: must be greater than the last one of the stream, compared byte by byte. */
  readonly streamSequence?: string;
}

/**
 * A producer as its client counts it: from 0, one sequence number for each request. It belongs to
 * the caller's subject: that of another subject with the same id is another one.
 */
export interface ProducerRequest {
  readonly id: string;
  readonly epoch: number;
  readonly sequence: number;
}

/**
 * The outcome of an append. They are checked in this order, and the first that applies is returned:
 *
 * - `duplicate` on a closed stream: the request took effect before the end. `sequence` is the
 *   producer's last one.
 * - `closed`: the stream was closed by another request. Without values and producer the outcome is
 *   `appended`, because the stream is closed as requested.
 * - `content-type`: the stream has another type.
 * - `fenced`: the producer has a newer epoch.
 * - `epoch-start`: the first request of a new epoch must have sequence 0.
 * - `duplicate`: the epoch has this sequence or a later one.
 * - `gap`: requests before this one are missing. Unknown producers start at 0, in any epoch.
 * - `stream-sequence`: `Stream-Seq` is not greater than `last`.
 */
export type AppendResult =
  | { readonly outcome: 'appended'; readonly end: number; readonly isClosed: boolean }
  | { readonly outcome: 'duplicate'; readonly end: number; readonly isClosed: boolean; readonly sequence: number }
  | { readonly outcome: 'closed'; readonly end: number }
  | { readonly outcome: 'content-type'; readonly contentType: string }
  | { readonly outcome: 'fenced'; readonly epoch: number }
  | { readonly outcome: 'epoch-start' }
  | { readonly outcome: 'gap'; readonly expected: number }
  | { readonly outcome: 'stream-sequence'; readonly last: string };

export interface Read {
  /** The first record, or `end`: no record, only the current state. */
  readonly from: number | 'end';
  /** Return no more than this, but at least one record, or some offsets without records. */
  readonly bytesMax: number;
  /**
   * Present for a reader that keeps the `lineage` of its pages, with the values of its last one.
   * The read fails with `trimmed` if the stream with this id has lost records before `from` since.
   */
  readonly after?: { readonly id?: string | undefined; readonly lineage?: string | undefined } | undefined;
}

export interface Follow extends Pick<Read, 'after'> {
  readonly from: number;
  readonly bytesMax: number;
}

/** Records that follow each other. */
export interface Page extends StreamSettings {
  /** The stream's id, as in `StreamState`. */
  readonly id: string;
  /** The values. The gateway does not change them, and the store does not reuse their memory. */
  readonly values: readonly Uint8Array[];
  /** The offset after the last value, or after the offsets without records that follow it. */
  readonly next: number;
  /** Only if some offsets of the page have no record: its first offset, and that of each value. */
  readonly sparse?: { readonly from: number; readonly offsets: readonly number[] } | undefined;
  /** Stands for the records before `next`. A store that never loses records needs none. */
  readonly lineage?: string | undefined;
  /** No record follows at present. */
  readonly isAtEnd: boolean;
  /** No record will ever follow. Only together with `isAtEnd`. */
  readonly isClosed: boolean;
  /**
   * The store may deny the stream to some subjects, even if its name is public. So shared caches
   * must not keep the page, and each subject follows the stream by itself. Default: false.
   */
  readonly isPrivate?: boolean;
}

/** The offset at which a page begins. */
export function firstOffsetOf({ values, next, sparse }: Pick<Page, 'values' | 'next' | 'sparse'>): number {
  return sparse?.from ?? next - values.length;
}
