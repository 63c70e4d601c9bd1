import { type Clock, Wakeup } from '@commitlog/runtime';
import type { FeedRecord } from '../calls/feed-types.js';

const pageBytes = 256 * 1024;
/** Roughly what a record needs besides its key and value. */
const recordOverheadBytes = 64;

/** The records that the partitions of a feed have read, and that its reader has not taken yet. */
export class PageBuffer {
  /** Rung when the feed has something to do. */
  readonly filled: Wakeup;
  readonly emptied: Wakeup;
  #records: FeedRecord[] = [];
  #bytes = 0;

  constructor(components: { readonly clock: Clock }) {
    this.filled = new Wakeup(components);
    this.emptied = new Wakeup(components);
  }

  get isFull(): boolean {
    return this.#bytes >= pageBytes;
  }

  add(record: FeedRecord): void {
    this.#bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0) + recordOverheadBytes;
    if (this.#records.push(record) === 1) this.filled.ring();
  }

  take(): readonly FeedRecord[] {
    const taken = this.#records;
    [this.#records, this.#bytes] = [[], 0];
    this.emptied.ring();
    return taken;
  }
}
