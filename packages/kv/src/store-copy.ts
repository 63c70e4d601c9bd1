import { type Clock, visitInTurns } from '@commitlog/runtime';
import { type Entry, keyValueOf } from './state/entry.js';
import type { KeyValue } from './types.js';

/** An append needs several turns of the event loop, so long ones would let appends pile up. */
const entriesPerTurn = 100;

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

  /** Visits those keys with pauses, for work such as decoding their values. */
  visit(prefix: string, clock: Clock, visit: (entry: KeyValue) => void): Promise<void> {
    return visitInTurns(this.from(prefix), clock, visit, entriesPerTurn);
  }
}
