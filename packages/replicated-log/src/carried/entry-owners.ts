import { crc32 } from 'node:zlib';
import type { Index } from '@commitlog/raft';

const blockEntries = 4096;
/** A million entries, in 2 MiB. */
const blocksMax = 256;
const unknown = 0;
/** Raft's own entries, for example. */
const ofNoLog = 1;

/** The first and the last entry of a range. */
interface Entries {
  readonly firstEntry: Index;
  readonly lastEntry: Index;
}

/** Stands for the id of a carried log. Two logs may have the same tag. */
export function ownerTagOf(id: string): number {
  return 2 + (crc32(id) % (2 ** 16 - 2));
}

/**
 * A cache of which log each committed entry of a group belongs to. With it, a reader finds the few
 * entries of a log among thousands without reading the others. It learns of the entries that are
 * applied, and of older ones when a reader has searched them for any log.
 */
export class EntryOwners {
  /** By the number of the block, oldest first. */
  readonly #blocks: Map<number, Uint16Array> = new Map();
  #learning: Promise<void> = Promise.resolve();

  /** @param tag from {@link ownerTagOf}. Default: the entry belongs to no log */
  note(entry: Index, tag: number = ofNoLog): void {
    const number = Math.floor(entry / blockEntries);
    let block = this.#blocks.get(number);
    if (block === undefined) {
      if (this.#blocks.size === blocksMax) this.#blocks.delete(this.#blocks.keys().next().value!);
      block = new Uint16Array(blockEntries);
      this.#blocks.set(number, block);
    }
    block[entry % blockEntries] = tag;
  }

  /** The entries in a range that may belong to a log, in ascending order. */
  candidates(range: Entries, tag: number): Index[] {
    return [...this.#entriesWith(range, tag), ...this.unknownIn(range)].sort((one, other) => one - other);
  }

  unknownIn(range: Entries): Index[] {
    return this.#entriesWith(range, unknown);
  }

  /**
   * Runs one search for unknown owners at a time. The readers of many partitions begin together,
   * and would otherwise each search the same entries.
   */
  inTurn(learn: () => Promise<void>): Promise<void> {
    const learned = this.#learning.then(learn);
    // The caller gets the error.
    this.#learning = learned.catch(() => {});
    return learned;
  }

  clear(): void {
    this.#blocks.clear();
  }

  #entriesWith({ firstEntry, lastEntry }: Entries, tag: number): Index[] {
    const found: Index[] = [];
    for (let number = Math.floor(firstEntry / blockEntries); number * blockEntries <= lastEntry; number += 1) {
      const base = number * blockEntries;
      const tags = (this.#blocks.get(number) ?? new Uint16Array(blockEntries)).subarray(0, lastEntry + 1 - base);
      for (let at = tags.indexOf(tag, Math.max(0, firstEntry - base)); at >= 0; at = tags.indexOf(tag, at + 1)) {
        found.push(base + at);
      }
    }
    return found;
  }
}
