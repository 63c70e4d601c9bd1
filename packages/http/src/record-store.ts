import type { Buffer } from 'node:buffer';
import type { Caller } from './stream-store.js';

/**
 * Logs with their keys and partitions, which Durable Streams does not know. Only the store knows
 * the partitions of a name, so it checks the permissions itself, and fails with `forbidden`.
 */
export interface RecordStore {
  /** The first page comes at once, and has no records. The caller's signal ends the iteration. */
  follow(name: string, start: RecordsStart, caller: Caller): AsyncIterable<RecordPage>;
  /**
   * @returns `undefined` if the key has no record, or was deleted
   * @throws StreamError `too-large` if the search has ended without an answer
   */
  findValue(name: string, key: Uint8Array, caller: Caller): Promise<FoundValue | undefined>;
}

export interface RecordsStart {
  /** Where a new reader begins, and one that must start over. */
  readonly from: 'start' | 'end';
  /** The `position` of the reader's last page, as the client has sent it. */
  readonly after: string | undefined;
}

export interface RecordPage {
  /** Why the reader must discard all earlier pages. Such a page has no records. */
  readonly reset?: string | undefined;
  /** Why a partition waits for its archive. Sent when such a wait begins, without records. */
  readonly waiting?: string | undefined;
  readonly records: readonly KeyedRecord[];
  /** The place after these records, in base64url. */
  readonly position: string;
  /** Whether the reader has caught up with this page. */
  readonly isReady: boolean;
}

export interface KeyedRecord {
  readonly partition: number;
  readonly offset: number;
  /** Append time, in ms since 1970. */
  readonly timeMs: number;
  readonly key: Buffer | undefined;
  /** `undefined` for a tombstone. */
  readonly value: Buffer | undefined;
  /** A tombstone that deletes its key only in this partition. Default: false. */
  readonly isLocal?: boolean;
}

export interface FoundValue {
  /** The log or partition with the record. */
  readonly log: string;
  readonly offset: number;
  readonly contentType: string;
  readonly value: Buffer;
}
