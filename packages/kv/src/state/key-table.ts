import { Buffer } from 'node:buffer';
import { type ByteText, type Entry, overheadBytes, sizeOf } from './entry.js';
import { newTree, type Tree } from './tree.js';

/** Estimated size of the lengths, revisions and lease of an entry in a snapshot, in bytes. */
const fieldsBytes = 16;

/** The place of a key. A new value changes only this, and neither the map nor the tree. */
interface Cell {
  entry: Entry;
  /** The entry as of the copy with this number, if it was replaced since. */
  kept: Entry | undefined;
  copy: number;
}

/** All entries at one moment, in order. Can be read once, and only until the next copy is made. */
export interface KeysCopy extends Iterable<Entry> {
  readonly size: number;
}

/** The keys: in a map, in order, and by lease. */
export class KeyTable {
  readonly #cells: Map<string, Cell> = new Map();
  readonly #ordered: Tree<string, Cell> = newTree();
  readonly #ofLeases: Map<number, Set<string>> = new Map();
  #bytes = 0;
  /** Size of all keys in UTF-8, minus their lengths. */
  #extraKeyBytes = 0;
  /** Number of copies that were made. */
  #copies = 0;

  get size(): number {
    return this.#cells.size;
  }

  /** Size of all entries, by `sizeOf`. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Estimated size of all entries in a snapshot, in bytes. */
  get snapshotBytes(): number {
    return this.#bytes + this.#extraKeyBytes + this.size * (fieldsBytes - overheadBytes);
  }

  get(key: string): Entry | undefined {
    return this.#cells.get(key)?.entry;
  }

  /** Adds an entry whose key does not exist. */
  add(entry: Entry): void {
    const { key, lease } = entry;
    const cell = { entry, kept: undefined, copy: this.#copies };
    this.#cells.set(key, cell);
    this.#ordered.set(key, cell);
    this.#bytes += sizeOf(entry);
    this.#extraKeyBytes += Buffer.byteLength(key) - key.length;
    if (lease !== undefined) this.#bind(key, lease);
  }

  /** Creates a key, or replaces its value and its lease. */
  put(key: string, value: ByteText, { revision, lease }: { revision: number; lease: number | undefined }): Entry {
    const cell = this.#cells.get(key);
    if (cell === undefined) {
      const added = { key, value, createRevision: revision, modRevision: revision, lease };
      this.add(added);
      return added;
    }
    const before = cell.entry;
    // With the existing key, the new text of the same key can be freed.
    const entry = { key: before.key, value, createRevision: before.createRevision, modRevision: revision, lease };
    this.#keep(cell);
    cell.entry = entry;
    this.#bytes += value.length - before.value.length;
    if (before.lease !== lease) {
      this.#unbind(before);
      if (lease !== undefined) this.#bind(before.key, lease);
    }
    return entry;
  }

  /** @returns whether the key existed */
  delete(key: string): boolean {
    const cell = this.#cells.get(key);
    if (cell === undefined) return false;
    this.#cells.delete(key);
    this.#ordered.delete(key);
    this.#bytes -= sizeOf(cell.entry);
    this.#extraKeyBytes -= Buffer.byteLength(key) - key.length;
    this.#unbind(cell.entry);
    return true;
  }

  /** The keys of a lease, in order. */
  ofLease(lease: number): string[] {
    return [...(this.#ofLeases.get(lease) ?? [])].sort();
  }

  /** The entries whose keys begin with `prefix` and are greater than `after`, in order. */
  *from(prefix: string, after?: string): Generator<Entry, void, undefined> {
    // No other text is between a text and the same text with NUL added.
    const first = after === undefined || after < prefix ? prefix : `${after}\0`;
    for (const [key, { entry }] of this.#ordered.entries(first)) {
      if (!key.startsWith(prefix)) return;
      yield entry;
    }
  }

  /**
   * Returns the entries at this moment, in constant time. Until they are read, replaced entries are
   * kept for them.
   */
  copy(): KeysCopy {
    this.#copies += 1;
    const [cells, copy] = [this.#ordered.clone(), this.#copies];
    return { size: cells.size, [Symbol.iterator]: () => this.#read(cells, copy) };
  }

  *#read(cells: Tree<string, Cell>, copy: number): Generator<Entry, void, undefined> {
    for (const cell of cells.values()) {
      if (copy !== this.#copies) throw new Error('a newer copy of the keys was made before this one was read');
      const entry = cell.copy === copy ? cell.kept! : cell.entry;
      [cell.copy, cell.kept] = [copy, undefined];
      yield entry;
    }
  }

  /** Keeps an entry for the latest copy, unless that was made later or has read it. */
  #keep(cell: Cell): void {
    if (cell.copy === this.#copies) return;
    cell.copy = this.#copies;
    cell.kept = cell.entry;
  }

  #bind(key: string, lease: number): void {
    const keys = this.#ofLeases.get(lease);
    if (keys === undefined) this.#ofLeases.set(lease, new Set([key]));
    else keys.add(key);
  }

  #unbind({ key, lease }: Entry): void {
    if (lease === undefined) return;
    const keys = this.#ofLeases.get(lease);
    keys?.delete(key);
    if (keys?.size === 0) this.#ofLeases.delete(lease);
  }
}
