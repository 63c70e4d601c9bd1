import { type Bucket, BucketError, isBucketError, putAndCompare, urlOf, withRetries } from '@commitlog/bucket';
import type { Clock, Random } from '@commitlog/runtime';

export interface MarkedBucketComponents {
  /** `undefined` if the node's settings name no bucket. */
  readonly bucket: Bucket | undefined;
  readonly clock: Clock;
  readonly random: Random;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** Marks a bucket as the one with a cluster's archive. Only the object's existence matters. */
export async function foundArchive(bucket: Bucket, clusterId: string, signal?: AbortSignal): Promise<void> {
  const text = 'The nodes of this Commitlog cluster recognise their archive by this object. Do not delete it.\n';
  await putAndCompare(bucket, markerKey(clusterId), Buffer.from(text), { signal });
}

/** Whether a bucket has a cluster's marker. @throws BucketError */
export function isArchiveOf(bucket: Bucket, clusterId: string, signal: AbortSignal): Promise<boolean> {
  return hasObject(bucket, markerKey(clusterId), signal);
}

/**
 * Keeps a node from using the wrong bucket. Its uploads would be out of the other nodes' reach,
 * and it would take all other objects for lost.
 */
export class MarkedBucket {
  readonly #clusterId: string;
  readonly #with: MarkedBucketComponents;
  #opening: Promise<Bucket> | undefined;
  #isOpen = false;

  constructor(clusterId: string, components: MarkedBucketComponents) {
    this.#clusterId = clusterId;
    this.#with = components;
  }

  /** Whether this process has seen the marker. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /**
   * The bucket, with or without the marker. Its deadlines suit small objects.
   *
   * @throws BucketError `settings`
   */
  unchecked(): Bucket {
    const { bucket } = this.#with;
    if (bucket !== undefined) return withRetries(bucket, { attempts: 2, requestMs: 4000 }, this.#with);
    throw new BucketError(
      'settings',
      'archive.url',
      'the setting is missing: set it to s3://BUCKET/PREFIX on all nodes',
    );
  }

  /** The bucket, once it has shown the marker. @throws BucketError */
  open(): Promise<Bucket> {
    this.#opening ??= this.#open().catch((error: unknown) => {
      this.#opening = undefined;
      throw error;
    });
    return this.#opening;
  }

  async #open(): Promise<Bucket> {
    const bucket = this.unchecked();
    const key = markerKey(this.#clusterId);
    if (!(await hasObject(bucket, key, this.#with.signal))) {
      const problem = "the object is missing, so this is not the cluster's archive: check archive.url and s3.endpoint";
      throw new BucketError('settings', urlOf(bucket, key), problem);
    }
    this.#isOpen = true;
    return bucket;
  }
}

export async function hasObject(bucket: Bucket, key: string, signal: AbortSignal): Promise<boolean> {
  try {
    await bucket.getRange(key, { at: 0, bytes: 1 }, { signal });
    return true;
  } catch (error) {
    if (isBucketError(error, 'missing')) return false;
    throw error;
  }
}

function markerKey(clusterId: string): string {
  return `${clusterId}/ARCHIVE`;
}
