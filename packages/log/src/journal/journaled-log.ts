import type { Buffer } from 'node:buffer';
import type { LogError } from '../errors.js';
import type { Fence } from '../fence.js';
import { entryName } from './format.js';
import type { JournaledFile, RoundWriter } from './round-writer.js';

/** A larger group syncs its segment: writing it twice would cost more than its own fsync. */
const groupBytesMax = 64 * 1024;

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

export interface JournaledSegmentComponents {
  readonly log: JournaledLog;
  /** Syncs the segment's file. @throws LogError `fenced` */
  readonly sync: () => Promise<void>;
  /** Called when the journal has had the segment synced, unless it is closed. */
  readonly onFlushed: () => void;
}

/** Makes the groups of an active segment durable: through the journal, or by its own fsync. */
export class JournaledSegment implements JournaledFile {
  readonly name: Buffer;
  readonly #with: JournaledSegmentComponents;
  /** Number of groups in the journal, and of those that an fsync of the segment has covered. */
  #journaled = 0;
  #synced = 0;
  #lastSync: Promise<void> = Promise.resolve();
  #isClosed = false;

  /** @param file the name of the segment's file */
  constructor(file: string, components: JournaledSegmentComponents) {
    this.name = entryName(components.log.key, file);
    this.#with = components;
  }

  /** Whether some of its bytes are durable only in the journal. */
  get isBehind(): boolean {
    return this.#journaled > this.#synced;
  }

  /**
   * Resolves when a group is durable that was just written to the file.
   *
   * @throws LogError `fenced`, of the log or of the journal
   */
  commit(batches: readonly Buffer[], bytes: number, position: number): Promise<void> {
    const { log } = this.#with;
    if (bytes > groupBytesMax) return this.sync();
    const durable = log.add(this, batches, bytes, position);
    if (durable !== undefined) {
      this.#journaled += 1;
      return durable;
    }
    const synced = this.sync();
    log.journal.missed(synced);
    return synced;
  }

  sync(): Promise<void> {
    return this.#inTurn(() => this.#syncNow());
  }

  async flush(): Promise<void> {
    await this.#inTurn(async () => {
      if (!this.isBehind) return;
      await this.#syncNow();
      if (!this.#isClosed) this.#with.onFlushed();
    });
  }

  /** Call this before the file is closed, because the journal cannot sync it afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.flush();
  }

  /** Of two fsyncs of one descriptor at the same time, only one would report an error. */
  #inTurn(sync: () => Promise<void>): Promise<void> {
    this.#lastSync = this.#lastSync.then(sync, sync);
    return this.#lastSync;
  }

  async #syncNow(): Promise<void> {
    const journaled = this.#journaled;
    try {
      await this.#with.sync();
    } catch (error) {
      // The kernel may have dropped these bytes, and only a replay can write them again.
      if (this.isBehind) this.#with.log.journal.fence.close(error as LogError);
      throw error;
    }
    this.#synced = journaled;
  }
}
