import { type Entry, keyValueOf } from './state/entry.js';
import type { KeyValue } from './types.js';

/** All keys of a store at one revision. Later writes do not change it. */
export class StoreCopy {
  readonly #entries: readonly Entry[];

  /** @param entries in the order of their keys */
  constructor(entries: readonly Entry[]) {
    this.#entries = entries;
  }

  /** The keys that begin with a text, in order. */
  *from(prefix: string): Generator<KeyValue, void, undefined> {
    for (const entry of this.#entries) if (entry.key.startsWith(prefix)) yield keyValueOf(entry);
  }
}
