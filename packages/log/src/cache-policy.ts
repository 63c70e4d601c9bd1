import type { Clock } from '@commitlog/runtime';

/** Through the page cache, or directly to the disk. */
export type WriteWay = 'cached' | 'direct';

/** A period with more groups has short ones, which gain more from the padding of cached writes. */
const periodGroupsMax = 512;
/** A log has readers if they read at least this part of a period's maximum size. */
const readShareMin = 1 / 4;
/** Number of periods that stay cached after one with readers, which may only have paused. */
const cachedPeriods = 8;

/**
 * Decides whether groups are written through the page cache, or directly to the disk.
 *
 * Readers find cached batches in memory. But the kernel needs a new page for every 4 KiB, which can
 * take a third of the processor time of a busy log, and evicts other files. So a log bypasses the
 * cache while it grows fast and has no readers.
 *
 * The choice changes only between periods, because each change costs a read. A period ends after
 * `bytesPerSecond` bytes, or after a second.
 */
export class CachePolicy {
  readonly #bytesPerSecond: number;
  readonly #clock: Clock;
  #periodStartMs = Number.NEGATIVE_INFINITY;
  #writtenBytes = 0;
  #groups = 0;
  #readBytes = 0;
  #periodsSinceReaders = Number.POSITIVE_INFINITY;
  #isDirect = false;

  /** @param bytesPerSecond minimum rate for direct writes; 0 turns them off */
  constructor(bytesPerSecond: number, clock: Clock) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#clock = clock;
  }

  countRead(bytes: number): void {
    this.#readBytes += bytes;
  }

  /** Counts a group, and returns how to write it. */
  choose(bytes: number): WriteWay {
    if (this.#bytesPerSecond === 0) return 'cached';
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#periodStartMs > 1000) this.#endPeriod(nowMs);
    this.#writtenBytes += bytes;
    this.#groups += 1;
    if (this.#writtenBytes >= this.#bytesPerSecond) this.#endPeriod(nowMs);
    return this.#isDirect ? 'direct' : 'cached';
  }

  #endPeriod(nowMs: number): void {
    const hasReaders = this.#readBytes >= readShareMin * this.#bytesPerSecond;
    this.#periodsSinceReaders = hasReaders ? 0 : this.#periodsSinceReaders + 1;
    const isBusy = this.#writtenBytes >= this.#bytesPerSecond && this.#groups <= periodGroupsMax;
    this.#isDirect = isBusy && this.#periodsSinceReaders >= cachedPeriods;
    this.#periodStartMs = nowMs;
    this.#writtenBytes = 0;
    this.#groups = 0;
    this.#readBytes = 0;
  }
}
