import { batchBytesMaxLargest, batches, nextOffsetOf } from '@commitlog/record';
import { none, plainOf, RecordWalk } from '@commitlog/record/format';
import { ReplicatedLogError, type ServedLog } from '@commitlog/replicated-log';
import { type Clock, type Logger, sleep, withTimeout } from '@commitlog/runtime';
import type { ScanTurns } from '../scan-turns.js';
import { DamagedTable, OffsetTable, type OffsetTableComponents } from './offset-table.js';

export type IndexedReplica = Pick<ServedLog, 'read' | 'firstOffset' | 'stableEndOffset'>;

export interface KeyIndexSettings {
  /** The name of the log. */
  readonly log: string;
  readonly seed: number;
}

export interface KeyIndexComponents extends Pick<OffsetTableComponents, 'allocate'> {
  readonly replica: IndexedReplica;
  readonly turns: ScanTurns;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'warn'> | undefined;
}

/** After this many bytes, the other indexes of the node get a turn. */
const turnBytes = 4 * 1024 ** 2;
/** After this many, other work runs. Slices may come from memory. */
const workBytes = 256 * 1024;
/** A replica that waits for the rest of a snapshot must not keep its turn. */
const turnMsMax = 10_000;
/** The pause after a turn that has failed, or found no memory. */
const retryMs = 1000;

/**
 * The offset of the newest record of each key in one replica, before `endOffset`. It stops at the
 * stable end, and aborted records are blanks, so it has only committed records. Compaction and
 * trims do not move records, so they leave it valid. See docs/internals/key-index.md.
 */
export class KeyIndex {
  readonly #log: string;
  readonly #with: KeyIndexComponents;
  /** Absent once the index is closed. */
  #table: OffsetTable | undefined;
  #endOffset = 0;
  #historyEnd = 0;
  #update: Promise<void> | undefined;
  #retryAtMs: number = Number.NEGATIVE_INFINITY;

  constructor({ log, seed }: KeyIndexSettings, components: KeyIndexComponents) {
    const { allocate, replica } = components;
    this.#log = log;
    this.#with = components;
    this.#table = new OffsetTable({ seed }, { allocate, firstOffset: () => replica.firstOffset });
  }

  /** The index has read the log up to this offset. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** Number of offsets that the index has yet to read. */
  get lackingOffsets(): number {
    return this.#with.replica.stableEndOffset - this.#endOffset;
  }

  /** Compaction may have removed a record before the index read it, for one before this offset. */
  get historyEnd(): number {
    return this.#historyEnd;
  }

  /** Also true after damage. */
  get isClosed(): boolean {
    return this.#table === undefined;
  }

  /**
   * Returns an offset from which on the key has no record before `endOffset`. Nearly always, the
   * record before it has the key.
   *
   * @returns 0 if the key has no record; `undefined` if the index is closed
   */
  endOfKey(key: Uint8Array): number | undefined {
    try {
      return this.#table && (this.#table.get(key) ?? -1) + 1;
    } catch (error) {
      this.#fail(error);
      return undefined;
    }
  }

  /** Reads the records that the index lacks, or joins the update in progress. Never rejects. */
  update(): Promise<void> {
    const { replica, clock } = this.#with;
    if (this.#update === undefined && this.#endOffset < replica.stableEndOffset) {
      if (clock.monotonicMs() < this.#retryAtMs) return Promise.resolve();
      this.#update = this.#readTo(replica.stableEndOffset).finally(() => (this.#update = undefined));
    }
    return this.#update ?? Promise.resolve();
  }

  close(): void {
    this.#table = undefined;
  }

  async #readTo(endOffset: number): Promise<void> {
    const { turns, clock } = this.#with;
    const turn = (): Promise<boolean> => withTimeout({ timeoutMs: turnMsMax }, clock, (signal) => this.#read(signal));
    try {
      while (this.#endOffset < endOffset) if (!(await turns.run(this.#log, turn))) break;
    } catch (error) {
      this.#fail(error);
    }
    if (this.#endOffset < endOffset) this.#retryAtMs = clock.monotonicMs() + retryMs;
  }

  /** @returns whether another turn would make progress */
  async #read(signal: AbortSignal): Promise<boolean> {
    const { replica, clock } = this.#with;
    if (this.isClosed) return false;
    const before = this.#endOffset;
    this.#endOffset = Math.max(before, replica.firstOffset);
    // A read from the stable end would wait for the transaction there.
    if (this.#endOffset >= replica.stableEndOffset) return false;
    let [readBytes, restedBytes] = [0, 0];
    const options = { from: { offset: this.#endOffset }, maxBytes: workBytes, tellsRemovals: true, signal };
    for await (const slice of replica.read(options)) {
      this.#historyEnd = Math.max(this.#historyEnd, slice.compaction?.historyEnd ?? 0);
      for (const batch of batches(slice.bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
        const plain = plainOf(batch);
        if (!this.#add(plain)) return false;
        readBytes += plain.length;
        if (readBytes - restedBytes < workBytes) continue;
        await sleep(0, clock);
        restedBytes = readBytes;
        if (readBytes >= turnBytes) return true;
      }
      this.#endOffset = Math.max(this.#endOffset, slice.nextOffset);
    }
    return this.#endOffset > before;
  }

  /** @returns whether the index has the whole batch now */
  #add(plain: Buffer): boolean {
    const table = this.#table;
    if (table === undefined) return false;
    for (const walk = new RecordWalk(plain); walk.next();) {
      if (walk.keyLength === none || walk.offset < this.#endOffset) continue;
      if (table.set(plain, walk.keyAt, walk.keyLength, walk.offset)) continue;
      this.#endOffset = walk.offset;
      return false;
    }
    this.#endOffset = Math.max(this.#endOffset, nextOffsetOf(plain));
    return true;
  }

  #fail(error: unknown): void {
    // A lookup scans the records that the index lacks, and reports the same problem if it lasts.
    if (error instanceof ReplicatedLogError) return;
    if (error instanceof DamagedTable) this.close();
    const message = this.isClosed ? 'the index of keys is damaged, and will be rebuilt' : 'cannot index keys';
    this.#with.logger?.warn({ log: this.#log, error }, message);
  }
}
