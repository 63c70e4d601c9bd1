import type { LogPosition } from '@commitlog/log';
import type { CopySummary } from './compacted-copy.js';

/** Changes the copy of one log in a backup. Await each call before the next. */
export interface CopyWriter {
  /** Whether the backup of a cluster lacked this copy when it was opened. */
  readonly isNew: boolean;
  /** The point before the first entry. */
  readonly start: LogPosition;
  /** The point after the last added entry, even if that is not stored yet. */
  readonly tail: LogPosition;
  /** Identifies the copied log, in 32 hexadecimal digits. */
  readonly sourceId: string | undefined;
  saveSourceId(id: string): Promise<void>;
  /** @param entry a stamped batch that continues {@link tail}. A gap fails this call or `sync` */
  add(entry: Buffer): Promise<void>;
  /** Stores everything that was added. */
  sync(): Promise<void>;
  /** Moves the start of an empty copy. */
  reset(start: LogPosition): Promise<void>;
  /** Ends the current file or object, so that a trim at this point frees all earlier bytes. */
  seal(): Promise<void>;
  /** Removes the later entries, including those that are not stored yet. */
  truncateAfter(index: number): Promise<void>;
  /** Removes the entries before a sealed point. */
  trimThrough(position: LogPosition): Promise<void>;
  /** Reads the batches from an offset on back, unless their upload has. Sync them first. */
  verify?(offset: number): Promise<void>;
  /** Whether a batch from an offset on is a blank. An earlier one may count too. */
  hasBlanksFrom(offset: number): Promise<boolean>;
  /** Describes the compacted copy that begins after `start`. Sync it first. */
  summary(start: LogPosition, options: CheckOptions): Promise<CopySummary>;
  damage(options: CheckOptions & { readonly signal: AbortSignal }): Promise<readonly DamagedFile[]>;
  /** A new copy, or hidden progress, joins the backup only if it was synced and is usable. */
  close(options: { readonly isUsable: boolean }): Promise<void>;
}

export interface CheckOptions {
  /** Whether the entries of earlier runs must be read again. */
  readonly readsAll: boolean;
}

/** A segment or an object with unreadable entries. */
export interface DamagedFile {
  readonly path: string;
  /**
   * @param fetch returns the entries after a point, up to an index
   * @throws LogError `mend` if the entries are not the former ones
   */
  mend(fetch: (before: LogPosition, lastIndex: number) => AsyncIterable<Buffer>): Promise<void>;
}
