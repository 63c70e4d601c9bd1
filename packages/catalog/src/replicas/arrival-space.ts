import type { Files } from '@commitlog/runtime';

/** Space that a new replica needs besides its records. */
const replicaBytes = 2 * 1024 * 1024;
/** A copy leaves as much space for appends as it takes, up to this size. */
const spareBytesMax = 64 * 1024 * 1024;

/** Keeps the logs that leave their carriers on a node from counting on the same free space. */
export class ArrivalSpace {
  readonly #dir: string;
  readonly #files: Pick<Files, 'freeBytes'>;
  /** Size of the logs that are being copied. */
  #claimedBytes = 0;

  /** @param dir the directory that contains one directory for each replica */
  constructor(dir: string, files: Pick<Files, 'freeBytes'>) {
    this.#dir = dir;
    this.#files = files;
  }

  /**
   * Runs the copy of a log if it fits. Appends wait for a frozen log, so that needs only its size.
   *
   * @throws Error if the disk has too little space; the error of `copy`
   */
  async use(log: { readonly bytes: number; readonly isFrozen: boolean }, copy: () => Promise<void>): Promise<void> {
    const { bytes, isFrozen } = log;
    this.#claimedBytes += bytes;
    try {
      const neededBytes = replicaBytes + (isFrozen ? bytes : this.#claimedBytes + Math.min(bytes, spareBytesMax));
      const freeBytes = (await this.#files.freeBytes?.(this.#dir)) ?? Number.POSITIVE_INFINITY;
      if (freeBytes < neededBytes) throw new Error(`the log needs ${neededBytes} free bytes to move`);
      await copy();
    } finally {
      this.#claimedBytes -= bytes;
    }
  }
}
