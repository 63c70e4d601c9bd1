import type { Buffer } from 'node:buffer';
import type { Fence } from '../fence.js';
import { entryName } from './format.js';
import type { JournaledFile, RoundWriter } from './round-writer.js';

/** What a log needs from its journal. */
export interface JournalLink {
  readonly fence: Fence;
  /** `undefined` while the journal is not in use. */
  rounds(): RoundWriter | undefined;
  /** Tells the journal of an fsync that it could have saved. */
  missed(sync: Promise<void>): void;
}

/** One open log in a journal. */
export class JournaledLog {
  readonly journal: JournalLink;
  readonly key: string;
  /** The writer and the round that have its last write. */
  #lastWriter: RoundWriter | undefined;
  #lastSequence = 0;

  constructor(key: string, journal: JournalLink) {
    this.key = key;
    this.journal = journal;
  }

  /** See `RoundWriter.add`. */
  add(file: JournaledFile, batches: readonly Buffer[], bytes: number, position: number): Promise<void> | undefined {
    const rounds = this.journal.rounds();
    const durable = rounds?.add(file, batches, bytes, position);
    if (durable === undefined) return undefined;
    this.#lastWriter = rounds;
    this.#lastSequence = rounds!.sequence;
    return durable;
  }

  /**
   * Call this when the log's files are closed. Afterwards they may be cut, moved or created again,
   * so a replay must leave them alone.
   *
   * @throws LogError `fenced` if the journal has failed
   */
  async release(): Promise<void> {
    await this.#lastWriter?.release(entryName(this.key, ''), this.#lastSequence);
  }
}
