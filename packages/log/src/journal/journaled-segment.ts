import type { Buffer } from 'node:buffer';
import type { OpenFile } from '@commitlog/runtime';
import type { LogDirectory } from '../directory.js';
import type { SyncedMark } from '../format/synced.js';
import { entryName } from './format.js';
import type { JournaledLog } from './journaled-log.js';
import type { JournaledFile } from './round-writer.js';

/** A larger group syncs its segment: writing it twice would cost more than its own fsync. */
const groupBytesMax = 64 * 1024;

export interface JournaledSegmentComponents {
  readonly log: JournaledLog;
  readonly directory: LogDirectory;
  readonly file: OpenFile;
  /** The end of the segment's durable batches. */
  readonly durableEnd: () => SyncedMark;
  /** Called when `flush` has synced the segment, unless it is closed. */
  readonly onFlushed: () => void;
}

/** Makes the groups of an active segment durable: through the journal, or by its own fsync. */
export class JournaledSegment implements JournaledFile {
  readonly name: Buffer;
  readonly segmentId: number;
  readonly #fileName: string;
  readonly #with: JournaledSegmentComponents;
  /** Number of groups in the journal, and of those that an fsync of the segment has covered. */
  #journaled = 0;
  #synced = 0;
  #syncedEnd: SyncedMark | undefined;
  #lastSync: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor({ id, file }: { readonly id: number; readonly file: string }, components: JournaledSegmentComponents) {
    this.name = entryName(components.log.key, file);
    this.segmentId = id;
    this.#fileName = file;
    this.#with = components;
  }

  /** How far the file itself is synced, while later batches are durable only in the journal. */
  get syncedEnd(): SyncedMark | undefined {
    return this.#needsJournal ? this.#syncedEnd : undefined;
  }

  /**
   * Resolves when a group is durable that was just written to the file.
   *
   * @throws LogError `fenced`, of the log or of the journal
   */
  commit(batches: readonly Buffer[], bytes: number, position: number): Promise<void> {
    const { log, durableEnd } = this.#with;
    if (bytes > groupBytesMax) return this.sync();
    const durable = log.add(this, batches, bytes, position);
    if (durable !== undefined) {
      if (!this.#needsJournal) this.#syncedEnd = durableEnd();
      this.#journaled += 1;
      return durable;
    }
    const synced = this.sync();
    log.journal.missed(synced);
    return synced;
  }

  sync(): Promise<void> {
    return this.#inTurn(async () => {
      this.#with.directory.fence.check();
      await this.#syncNow();
    });
  }

  /**
   * Syncs the file if it needs the journal. The log may be fenced because of another file, which
   * need not stop the journal.
   */
  flush(): Promise<void> {
    return this.#inTurn(async () => {
      if (!this.#needsJournal) return;
      this.#with.log.journal.fence.check();
      await this.#syncNow();
      if (!this.#isClosed) this.#with.onFlushed();
    });
  }

  /** Call this before the file is closed, because the journal cannot sync it afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.flush();
  }

  get #needsJournal(): boolean {
    return this.#journaled > this.#synced;
  }

  /** Of two fsyncs of one descriptor at the same time, only one would report an error. */
  #inTurn(sync: () => Promise<void>): Promise<void> {
    this.#lastSync = this.#lastSync.then(sync, sync);
    return this.#lastSync;
  }

  async #syncNow(): Promise<void> {
    const { log, directory, file, durableEnd } = this.#with;
    const [journaled, end] = [this.#journaled, durableEnd()];
    try {
      await file.sync();
    } catch (cause) {
      const error = directory.fail(cause, this.#fileName);
      // The kernel may have dropped these bytes, and only a replay can write them again.
      if (this.#needsJournal) log.journal.fence.close(error);
      throw error;
    }
    this.#synced = journaled;
    this.#syncedEnd = end;
  }
}
