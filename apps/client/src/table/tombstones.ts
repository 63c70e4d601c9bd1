import type { Row } from './rows.js';

/** Where and when a key was deleted. */
export type Deletion = Omit<Row, 'value'>;

/** Roughly the memory of a deletion and of its place in the map. */
const overheadBytes = 120;

/**
 * The latest deletion of each key in a partitioned log. Another partitioner may have written an
 * older value to another partition, which the table can read before or after the tombstone.
 */
export class Tombstones {
  /** In the order in which they were read. */
  readonly #byKey = new Map<string, Deletion>();
  #bytes = 0;

  get(key: string): Deletion | undefined {
    return this.#byKey.get(key);
  }

  /** Whether a tombstone in another partition has replaced a row. */
  hides(key: string, row: Row): boolean {
    const deletion = this.#byKey.get(key);
    return deletion !== undefined && deletion.partition !== row.partition && deletion.timeMs > row.timeMs;
  }

  add(key: string, deletion: Deletion): void {
    if (deletion.timeMs < (this.#byKey.get(key)?.timeMs ?? 0)) return;
    this.delete(key);
    this.#byKey.set(key, deletion);
    this.#bytes += key.length + overheadBytes;
  }

  delete(key: string): void {
    if (this.#byKey.delete(key)) this.#bytes -= key.length + overheadBytes;
  }

  /** Forgets the oldest ones beyond a size. @param onForget called before each is forgotten */
  limit(bytesMax: number, onForget: (key: string) => void): void {
    if (this.#bytes <= bytesMax) return;
    for (const key of this.#byKey.keys()) {
      // A map is slow to find its first key after many deletions, so each pass makes ample room.
      if (this.#bytes <= 0.9 * bytesMax) return;
      onForget(key);
      this.delete(key);
    }
  }
}
