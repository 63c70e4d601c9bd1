import type { Bucket, BucketComponents } from '@commitlog/bucket';

/** Tests lower these. */
export interface BucketLimits {
  /** Size of the entries in an object, unless it has only one. */
  readonly objectBytes: number;
  /** Size of the objects that are being uploaded, or that are read ahead. */
  readonly transferBytes: number;
  /** Number of objects that a page names. */
  readonly pageObjects: number;
  /** Time after which a run publishes its progress. */
  readonly progressMs: number;
}

export const defaultLimits: BucketLimits = {
  objectBytes: 8 * 1024 * 1024,
  transferBytes: 33 * 1024 * 1024,
  pageObjects: 1000,
  progressMs: 5 * 60_000,
};

/** Number of objects that are uploaded, or deleted, at a time. */
export const requestsMax = 16;

/** The bucket of a backup, as one command uses it. */
export interface BackupBucket extends BucketComponents {
  /** With retries. */
  readonly bucket: Bucket;
  readonly signal: AbortSignal | undefined;
  /** Without them, a run claims the number of each list before it stores that. */
  readonly hasConditionalWrites: boolean;
  readonly limits: BucketLimits;
}
