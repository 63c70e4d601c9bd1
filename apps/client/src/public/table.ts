import type { CommitlogError } from '../errors.js';
import type { Codec } from './codec.js';

export interface TableOptions<T> {
  /** Default: that of the client. */
  readonly codec?: Codec<T>;
  /**
   * Maximum size of the current keys and encoded values in bytes, plus 200 for each key. Above it,
   * the table ends with `TOO_LARGE`. To catch up, it may hold 64 MiB more. Default: 256 MiB.
   */
  readonly maxBytes?: number;
  /** Cancels the loading with `ABORTED`. It has no effect on a table that has loaded. */
  readonly signal?: AbortSignal | undefined;
}

/** A key has got another value. */
export interface TableChange<T> {
  readonly key: string;
  /** `undefined` if the key was deleted. */
  readonly value: T | undefined;
  /** `undefined` if the key is new. */
  readonly previous: T | undefined;
}

/**
 * The current value of each key of a log, in memory. It follows the log until it is closed, and
 * keeps its values while it cannot: see {@link problem}. Records without a key are ignored.
 *
 * Keys are UTF-8. In a key that is not, the bytes from 0x80 up are the characters from U+DC80 up.
 * Values are decoded at each access, which throws `DAMAGED` if the codec cannot. A table that has
 * ended throws the reason at each access: `CLOSED` or `TOO_LARGE`.
 */
export interface Table<T> extends Iterable<[string, T]> {
  /** Name of the log. */
  readonly name: string;
  /** Number of keys. */
  readonly size: number;
  /**
   * Why the table does not follow its log at present, such as `UNAVAILABLE` after `deadline`
   * without a server, or `LOG_NOT_FOUND`. It keeps trying.
   */
  readonly problem: CommitlogError | undefined;

  /** Also takes the `key` of a record. For a record without a key, the result is `undefined`. */
  get(key: Uint8Array | string | undefined): T | undefined;
  has(key: Uint8Array | string | undefined): boolean;
  keys(): IterableIterator<string>;
  values(): IterableIterator<T>;
  entries(): IterableIterator<[string, T]>;

  /**
   * Appends a record to the log, or to the partition of the key. Resolves when the table has read
   * it, so the next `get` returns this value or a newer one.
   *
   * @throws CommitlogError (rejected) as an append does. `DEADLINE_EXCEEDED` without an `outcome`:
   * the log has the record, but the table has not read it within another `deadline`
   */
  set(key: Uint8Array | string, value: T): Promise<void>;

  /** Appends a tombstone. Everything else is as for {@link set}. */
  delete(key: Uint8Array | string): Promise<void>;

  /**
   * The changes from this call on, in order. The loop ends when the table is closed. It throws
   * `OVERLOADED` if the changes that wait for it take more than twice `maxBytes`, plus 16 MiB.
   *
   * @param options `signal` ends the loop with `ABORTED`
   */
  changes(options?: { readonly signal?: AbortSignal | undefined }): AsyncIterableIterator<TableChange<T>>;

  /** Stops following, frees the memory, and waits for open appends. Never throws. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
