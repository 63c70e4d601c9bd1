export interface FeedOptions {
  /** Where a new reader begins, and one that must start over. */
  readonly from: 'start' | 'end';
  /** Continues after the page with this `position`, which any node may have returned. */
  readonly after?: string | undefined;
}

export interface FeedRecord {
  /** 0 in a log without partitions. */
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

export interface FeedPage {
  /** Why the reader must discard all earlier pages. Such a page has no records. */
  readonly reset?: string | undefined;
  /** Why a partition waits for its archive. Sent when such a wait begins, without records. */
  readonly waiting?: string | undefined;
  readonly records: readonly FeedRecord[];
  /** The place after these records in all partitions, in base64url. */
  readonly position: string;
  /** Whether the reader has caught up with this page, for the first time since call or reset. */
  readonly isReady: boolean;
}

/** Leave the loop, or abort the caller's signal, to end the feed. */
export type FeedPages = AsyncGenerator<FeedPage, void, undefined>;
