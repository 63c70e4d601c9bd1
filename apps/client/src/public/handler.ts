import type { NewRecord, Tombstone } from './record.js';

/** What a handler learns besides the record. */
export interface HandlerContext {
  /** Name of the log. */
  readonly log: string;
  /** Id of the log. A new log with an old name has another one. */
  readonly logId: string;
  /**
   * Aborted when another process may have taken over the log, when the group was reset, and after
   * `handlerTimeout` or `closeTimeout`. The handler may then return or throw: its record does
   * not count as processed.
   */
  readonly signal: AbortSignal;
  /** 1 for the first attempt. Those of former owners count, unless a crash has hidden them. */
  readonly attempt: number;
}

/** A record to write. */
export interface OutputRecord<U> extends NewRecord<U> {}

/** The results for one record: none, one, or several that are written together. */
export type Output<U> = OutputRecord<U> | readonly OutputRecord<U>[] | undefined;

/** As {@link Output}, but results may be tombstones, which have no `value`. */
export type TransformOutput<U> = OutputRecord<U> | Tombstone | readonly (OutputRecord<U> | Tombstone)[] | undefined;
