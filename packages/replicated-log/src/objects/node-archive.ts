import { TaskLimit } from '@commitlog/runtime';
import type { ArchiveObjects } from '../archive/archive-types.js';
import {
  ArchiveBucket,
  type ArchiveBucketComponents,
  type ArchiveCounts,
  type ArchiveProblems,
} from './archive-bucket.js';
import { Downloads } from './downloads.js';
import { LogObjects, type LogObjectsComponents } from './log-objects.js';
import { ObjectKeys } from './object-format.js';

export interface NodeArchiveSettings {
  /** Memory for the cache, and for downloads that run ahead of their readers. Default: 64 MiB. */
  readonly readBytesMax?: number | undefined;
  /** Deadline of a request, without the time for its bytes. Default: 10 s. */
  readonly requestMs?: number | undefined;
}

const readBytesDefault = 64 * 1024 * 1024;
/** Each upload holds its object twice, because it reads it back. */
const uploadsMax = 2;

/** The limits, the cache and the counters that the archives of a node's logs share. */
export class NodeArchive {
  readonly #shared: LogObjectsComponents;

  constructor(settings: NodeArchiveSettings, components: ArchiveBucketComponents) {
    const { clock, random } = components;
    const bucket = new ArchiveBucket(settings, components);
    const downloads = new Downloads(settings.readBytesMax ?? readBytesDefault, bucket);
    this.#shared = { bucket, downloads, uploads: new TaskLimit(uploadsMax), clock, random };
  }

  get counts(): Readonly<ArchiveCounts> {
    return this.#shared.bucket.counts;
  }

  get problems(): ArchiveProblems {
    return this.#shared.bucket.problems;
  }

  objectsOf(clusterId: string, logId: string): ArchiveObjects {
    return new LogObjects(new ObjectKeys(clusterId, logId), this.#shared);
  }

  /** Ends the downloads, which outlive their readers. */
  stop(): void {
    this.#shared.bucket.stop();
  }
}
