import type { Bucket, BucketComponents } from '@commitlog/bucket';
import type { LogSettings } from '@commitlog/catalog';
import { firstClaims, foundArchive } from '@commitlog/catalog';
import { NodeArchive, type RestoredRecords } from '@commitlog/replicated-log';
import type { StoreContent } from './restored-store.js';

/** Where a restored cluster has its archive. */
export interface ArchiveTarget {
  readonly bucket: Bucket;
  readonly signal: AbortSignal;
}

/** The archive of a new cluster. Its keys begin with the new id, so it shares no objects. */
export class RestoredArchive {
  readonly #target: ArchiveTarget;
  readonly #clusterId: string;
  readonly #archive: NodeArchive;
  readonly #nowMs: number;
  #isUsed = false;

  constructor(target: ArchiveTarget, clusterId: string, { clock, random }: BucketComponents) {
    this.#target = target;
    this.#clusterId = clusterId;
    this.#archive = new NodeArchive({}, { bucket: async () => target.bucket, clock, random });
    this.#nowMs = clock.wallMs();
  }

  /**
   * Where the older records of a log go. If archiving is off, that is all of them: a backup does
   * not know which ones were archived, and they may not fit on the disk.
   */
  add(logId: string, { archive }: LogSettings): RestoredRecords['archive'] {
    if (archive === undefined) return undefined;
    this.#isUsed = true;
    const objects = this.#archive.objectsOf(this.#clusterId, logId);
    return { objects, beforeTime: this.#nowMs - (archive.afterMs ?? 0), signal: this.#target.signal };
  }

  /** Marks the bucket, and returns the keys for the new store. @throws BucketError */
  async finish(): Promise<StoreContent> {
    if (!this.#isUsed) return [];
    await foundArchive(this.#target.bucket, this.#clusterId, this.#target.signal);
    const { key, value } = firstClaims();
    return [[key, value]];
  }
}

/** For a cluster without a bucket. */
export function withoutArchive<Log extends { readonly settings: LogSettings }>(log: Log): Log {
  const { archive: _, ...settings } = log.settings;
  return { ...log, settings };
}
