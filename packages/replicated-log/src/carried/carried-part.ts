import type { LogPart, LogPosition } from '@commitlog/log';
import type { Index } from '@commitlog/raft';

/** A batch of a carried log: the position after it in that log, and where the group has it. */
export interface CarriedBatch extends LogPosition {
  /** Index of the group's entry that contains the batch. */
  readonly entry: Index;
  /** Size of the batch. */
  readonly bytes: number;
}

export function carriedBatch(
  { index, term, nextOffset, appendTime }: LogPosition,
  entry: Index,
  bytes: number,
): CarriedBatch {
  return { index, term, nextOffset, appendTime, entry, bytes };
}

/**
 * Consecutive batches of a carried log whose entries are close to each other in the group's log. So
 * the state of a log grows with the number of its parts, and the entries of a part are found by
 * reading that range.
 */
export interface CarriedPart extends LogPart {
  /** The position before the first batch. */
  base: LogPosition;
  /** The position after the last batch. */
  end: LogPosition;
  /** Size of the batches. */
  bytes: number;
  /** Whether the entries are copies. Each copy contains its position in the log. */
  readonly isCopied: boolean;
  /** The range of entries with the batches. It contains entries of other logs, too. */
  readonly firstEntry: Index;
  lastEntry: Index;
  /** Number of the log's batches in that range before `base`, which are in copies now. */
  skipped: number;
  /** What the group had written when the part began, in bytes. */
  readonly writtenBefore: number;
  /** Its batches, if they are known without a read. The list may have others next to them. */
  batches: CarriedBatch[] | undefined;
}

/**
 * The places of the batches in the newest parts, and in the last ones read. They save a reader the
 * search of a part's whole range.
 */
export class RememberedBatches {
  readonly #max: number;
  /** By the first entry of their part, oldest first. */
  readonly #lists: Map<Index, CarriedBatch[]> = new Map();
  #count = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** All batches of a part, and maybe others next to them, if they are remembered. */
  of({ firstEntry, base, end }: CarriedPart): CarriedBatch[] | undefined {
    const list = this.#lists.get(firstEntry);
    // The two halves of a divided part have the same first entry.
    return list !== undefined && list[0]!.index <= base.index + 1 && list.at(-1)!.index >= end.index ? list : undefined;
  }

  /** A part was read. */
  keep({ firstEntry }: CarriedPart, batches: CarriedBatch[]): void {
    this.forget(firstEntry);
    this.#lists.set(firstEntry, batches);
    this.#added(batches.length);
  }

  /** A part is about to get its next batch. */
  extend(part: CarriedPart, batch: CarriedBatch): void {
    const { batches, firstEntry } = part;
    if (batches?.at(-1)?.index !== batch.index - 1) return;
    batches.push(batch);
    if (this.#lists.get(firstEntry) === batches) this.#added(1);
    else this.keep(part, batches);
  }

  forget(firstEntry: Index): void {
    this.#count -= this.#lists.get(firstEntry)?.length ?? 0;
    this.#lists.delete(firstEntry);
  }

  clear(): void {
    this.#lists.clear();
    this.#count = 0;
  }

  #added(count: number): void {
    this.#count += count;
    if (this.#count <= this.#max) return;
    // A tenth at once, because each iteration of a map first skips the slots of deleted keys.
    for (const oldest of this.#lists.keys()) {
      if (this.#count <= 0.9 * this.#max) return;
      this.forget(oldest);
    }
  }
}
