import { Buffer } from 'node:buffer';
import type { LogPosition, Slice } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { baseOffsetOf, batchTypes, countOf, indexOf, nextOffsetOf, stampBatch, typeOf } from '@commitlog/record';
import { unpooledCopy } from '@commitlog/runtime';

/** What stays once all followers have read it, for clients that poll. */
const idleBytesMax = 32 * 1024;
/** Each batch takes memory in addition to its bytes. */
const batchesMax = 256;
/** Stands for the copies of a compaction, which are large and have no new record. */
const omitted = Buffer.alloc(0);

/**
 * The cache of a log's last applied batches, which all its readers share. A read from the disk
 * would wait in the thread pool, behind the syncs of all logs. It is empty unless a reader follows
 * the log.
 */
export class NewestBatches {
  readonly #bytesMax: number;
  #followers = 0;
  #waiting = 0;
  #batches: Buffer[] = [];
  #bytes = 0;
  /** The index of the first batch. */
  #first: Index = 0;

  /** @param bytesMax the default suits carried logs, of which a node has thousands */
  constructor(bytesMax: number = idleBytesMax) {
    this.#bytesMax = bytesMax;
  }

  /** @returns a function to call when the reader ends */
  follow(): () => void {
    this.#followers += 1;
    return () => {
      this.#followers -= 1;
      if (this.#followers === 0) this.#restartAt(0);
      else this.#shrinkIfIdle();
    };
  }

  /**
   * A following reader waits at the end of the log.
   *
   * @returns a function to call when the wait ends
   */
  beginWait(): () => void {
    this.#waiting += 1;
    this.#shrinkIfIdle();
    return () => {
      this.#waiting -= 1;
    };
  }

  /**
   * Copies a batch that was just applied.
   *
   * @param after the position after the batch in its log, unless the batch is stamped with it
   */
  add(batch: Buffer, after?: LogPosition): void {
    if (this.#followers === 0) return;
    const isOmitted = typeOf(batch) === batchTypes.kept;
    if (!isOmitted && batch.length > this.#bytesMax) return;
    const index = after?.index ?? indexOf(batch);
    // Large batches, Raft's own entries and snapshots leave gaps.
    if (index !== this.#first + this.#batches.length) this.#restartAt(index);
    const copy = isOmitted ? omitted : stampedCopy(batch, after);
    this.#batches.push(copy);
    this.#bytes += copy.length;
    this.#shrinkTo(this.#bytesMax);
  }

  /** The stamped batch with an index, if it is cached. Do not change it. */
  at(index: Index): Buffer | undefined {
    return this.#batches[index - this.#first];
  }

  /**
   * Reads as `Log.read` does, into memory that the caller owns.
   *
   * @returns `undefined` if the first batch is not cached
   */
  read(
    from: { readonly index: Index } | { readonly offset: number },
    throughIndex: Index,
    maxBytes: number = this.#bytesMax,
  ): Slice | undefined {
    const read: Buffer[] = [];
    let bytes = 0;
    let index = 'index' in from ? from.index : this.#indexOf(from.offset);
    for (; index <= throughIndex; index += 1) {
      const batch = this.at(index);
      if (batch === undefined || (bytes > 0 && bytes + batch.length > maxBytes)) break;
      read.push(batch);
      bytes += batch.length;
    }
    if (bytes === 0) return undefined;
    return { bytes: Buffer.concat(read, bytes), next: { index } };
  }

  /** The index of the batch with a record; one before the cache if that batch is not in it. */
  #indexOf(offset: number): Index {
    const hasRecord = (batch: Buffer): boolean =>
      batch !== omitted && baseOffsetOf(batch) <= offset && offset < nextOffsetOf(batch);
    return this.#first + this.#batches.findLastIndex(hasRecord);
  }

  #shrinkIfIdle(): void {
    if (this.#waiting === this.#followers) this.#shrinkTo(idleBytesMax);
  }

  #shrinkTo(bytesMax: number): void {
    while (this.#bytes > bytesMax || this.#batches.length > batchesMax) {
      this.#bytes -= this.#batches.shift()!.length;
      this.#first += 1;
    }
  }

  #restartAt(index: Index): void {
    this.#batches = [];
    this.#bytes = 0;
    this.#first = index;
  }
}

function stampedCopy(batch: Buffer, after: LogPosition | undefined): Buffer {
  const copy = unpooledCopy(batch);
  if (after === undefined) return copy;
  const { index, term, nextOffset, appendTime } = after;
  stampBatch(copy, { index, term, baseOffset: nextOffset - countOf(batch), appendTime });
  return copy;
}
