/** A key with its value. Do not change the value's bytes. */
export interface KeyValue {
  readonly key: string;
  readonly value: Uint8Array;
  /** The revision that created the key. */
  readonly createRevision: number;
  /** The revision that last changed it. */
  readonly modRevision: number;
  /** The lease whose end removes the key. */
  readonly lease?: number;
}

/**
 * A condition on one key. `modRevision`: the key was last changed by this revision; 0: it does not
 * exist. `value`: it exists and has this value.
 */
export type Condition =
  { readonly key: string; readonly modRevision: number } | { readonly key: string; readonly value: Uint8Array };

export type Operation =
  | { readonly kind: 'get'; readonly key: string }
  | { readonly kind: 'put'; readonly key: string; readonly value: Uint8Array; readonly lease?: number }
  | { readonly kind: 'delete'; readonly key: string }
  | { readonly kind: 'delete-prefix'; readonly prefix: string };

/**
 * Operations that take effect together. If all conditions hold, `do` runs, otherwise `else`. No
 * conditions: `do`. One transaction changes each key at most once.
 */
export interface Transaction {
  readonly if?: readonly Condition[];
  readonly do?: readonly Operation[];
  readonly else?: readonly Operation[];
}

/** The result of one operation: the key that was read, or the number of keys that changed. */
export type OperationResult = { readonly found: KeyValue | undefined } | { readonly changed: number };

export interface TransactionResult {
  /** Whether all conditions held. */
  readonly succeeded: boolean;
  /** The store's revision after the transaction: a new one if it changed something. */
  readonly revision: number;
  /** One result for each operation that ran, in order. */
  readonly results: readonly OperationResult[];
}

/**
 * Identifies a write, so that a retry takes effect once and gets the first answer again.
 */
export interface RequestId {
  /** From `openSession`. */
  readonly session: number;
  /** Counts the session's writes from 1. */
  readonly sequence: number;
  /**
   * The client has the answers to all writes below this number, so the store may forget them.
   * Default: `sequence`, for a client that has one write in flight.
   */
  readonly firstOpen?: number;
}

export interface ReadOptions {
  /**
   * `linearizable` (default): contains every write that was answered before the call. The leader is
   * asked. `serializable`: the state of this member, which may be older.
   */
  readonly consistency?: 'linearizable' | 'serializable';
  readonly signal?: AbortSignal;
}

export interface RangeOptions extends ReadOptions {
  /** Only keys that begin with this text. Default: all keys. */
  readonly prefix?: string;
  /** Continue after this key: the last one of the previous page. */
  readonly after?: string;
  /** Maximum number of keys. Default: 1,000. */
  readonly limit?: number;
}

export interface Page {
  /** In order of their keys' UTF-16 code units, as JavaScript compares strings. */
  readonly entries: readonly KeyValue[];
  /**
   * The store's revision at the time of the read: watch from the next one. With several pages, use
   * that of the first page.
   */
  readonly revision: number;
  /** Whether there are more keys. */
  readonly hasMore: boolean;
}

/** The changes of one revision to the watched keys. */
export interface Change {
  readonly revision: number;
  /** In order of their keys. A deleted key has no `current`. */
  readonly events: readonly { readonly key: string; readonly current: KeyValue | undefined }[];
}

export interface WatchOptions {
  readonly prefix?: string;
  /** The first revision to report. Default: the next one. */
  readonly from?: number;
  readonly signal?: AbortSignal;
}

/**
 * `not-leader`: nothing was written; ask `leader`. `unavailable`: nothing was written, or no leader
 * confirmed a read: try again. `unknown`: the write may take effect: repeat it with its
 * `RequestId`. `compacted`: the watch starts before the history: read the state again. `full`: the
 * state has reached its limit. `session-expired`, `lease-expired`: it ended, or never existed.
 * `invalid`: the call itself is wrong. `closed`, `failed`: this member has ended.
 */
export type KvErrorCode =
  | 'not-leader'
  | 'unavailable'
  | 'unknown'
  | 'compacted'
  | 'full'
  | 'session-expired'
  | 'lease-expired'
  | 'invalid'
  | 'closed'
  | 'failed';

/**
 * What every member of a store offers. Writes, leases and sessions work only on the leader. Calls
 * fail with a `KvError`, whose code says whether something was written.
 */
export interface Store {
  get(key: string, options?: ReadOptions): Promise<KeyValue | undefined>;
  range(options?: RangeOptions): Promise<Page>;
  /**
   * For caches: while this returns the same value, serializable reads return the same entries,
   * except under `unwatchedPrefixes`. `undefined` if the store cannot be read.
   */
  version?(): symbol | undefined;
  /**
   * Yields every change from a revision on, in order, without gaps and repeats, on any member. Ends
   * by throwing the signal's reason, `compacted`, `closed` or `failed`.
   */
  watch(options?: WatchOptions): AsyncGenerator<Change, void, undefined>;
  transact(transaction: Transaction, request?: RequestId): Promise<TransactionResult>;
  /** @returns the revision of the change */
  put(
    key: string,
    value: Uint8Array,
    options?: { readonly lease?: number; readonly request?: RequestId },
  ): Promise<number>;
  /** @returns whether the key existed */
  delete(key: string, request?: RequestId): Promise<boolean>;
  /** Changes a key if `modRevision` is still its revision; 0: if it does not exist. */
  compareAndSet(key: string, modRevision: number, value: Uint8Array, request?: RequestId): Promise<boolean>;
  /** @returns the session's id. It expires when it has written nothing for `sessionTtlMs` */
  openSession(): Promise<number>;
  /** @returns the lease's id */
  grantLease(ttlMs: number): Promise<number>;
  /**
   * Extends a lease by its whole time. The holder counts from the moment when it called, so that it
   * stops before the store ends the lease.
   */
  renewLease(lease: number): Promise<void>;
  /** Ends a lease now, and removes its keys. */
  revokeLease(lease: number): Promise<void>;
}
