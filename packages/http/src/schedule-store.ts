import type { Buffer } from 'node:buffer';
import type { Caller } from './stream-store.js';

/**
 * The records that are appended to a log at a later time. The store checks the permissions and the
 * times, and fails with `forbidden` or `invalid`. Each call takes effect at most once.
 */
export interface ScheduleStore {
  /** The type of the values. Fails unless the caller may schedule records in the log. */
  contentTypeOf(name: string, caller: Caller): Promise<string>;
  /** Adds an entry, or replaces the one with its id. */
  set(name: string, entry: NewEntry, caller: Caller): Promise<Pick<PendingEntry, 'id' | 'dueMs'>>;
  /** Also succeeds if no entry has the id. */
  cancel(name: string, id: string, caller: Caller): Promise<void>;
  /** Earliest first. */
  list(name: string, wanted: WantedEntries, caller: Caller): Promise<EntryPage>;
}

/** The texts are as the client has sent them. */
export interface NewEntry {
  readonly id: string | undefined;
  readonly after: string | undefined;
  readonly at: string | undefined;
  readonly cron: string | undefined;
  readonly timeZone: string | undefined;
  readonly key: Buffer | undefined;
  readonly value: Buffer;
}

export interface WantedEntries {
  /** Only the entry with this id. */
  readonly id: string | undefined;
  /** Empty for the first page. */
  readonly pageToken: string;
  /** A page may have fewer entries. */
  readonly pageSize: number;
}

export interface EntryPage {
  readonly entries: readonly PendingEntry[];
  /** Empty on the last page. */
  readonly nextPageToken: string;
  /** Number of entries in the whole schedule. */
  readonly pending: number;
  /** Why entries that are due cannot be delivered at present. */
  readonly problem?: string | undefined;
}

export interface PendingEntry {
  readonly id: string;
  /** In ms since 1970. For a cron, its next tick. */
  readonly dueMs: number;
  readonly cron?: string | undefined;
  readonly timeZone?: string | undefined;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly headers: readonly { readonly key: string; readonly value?: Uint8Array | undefined }[];
}
