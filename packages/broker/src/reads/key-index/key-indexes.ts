import { type Clock, type Logger, type Random, repeat, type Timer } from '@commitlog/runtime';
import { ScanTurns } from '../scan-turns.js';
import { type IndexedReplica, KeyIndex } from './key-index.js';

export interface KeyIndexesComponents {
  /** Memory for all indexes of keys on this node. Default: 256 MiB. */
  readonly keyIndexBytesMax?: number | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger?: Pick<Logger, 'warn'>;
  /** Allocates the memory of an index. Tests use it to flip bits. */
  readonly newWords?: (length: number) => Int32Array;
}

interface Entry {
  readonly index: KeyIndex;
  /** That of the log when the index was created. */
  readonly purgedOffset: number;
  bytes: number;
  usedMs: number;
}

const bytesMaxDefault = 256 * 1024 ** 2;
/** The objects of an index, mostly those of its shards. */
const overheadBytes = 16 * 1024;
const updatesMax = 2;
/** An index that is in use is never evicted, because two logs would rebuild theirs in turn. */
const inUseMs = 60_000;
const idleMsMax = 3_600_000;
const warnEveryMs = 3_600_000;

/** The indexes of keys on one node, within a memory limit. A log gets one at its first lookup. */
export class KeyIndexes {
  readonly #with: KeyIndexesComponents;
  /**
   * The least recently used comes first. A log that was restored or recovered has a new replica,
   * so it never gets the index of its former records.
   */
  readonly #entries: Map<IndexedReplica, Entry> = new Map();
  readonly #turns = new ScanTurns(updatesMax);
  #bytes = 0;
  #expiry: Timer | undefined;
  #warnAtMs: number = Number.NEGATIVE_INFINITY;
  #isStopped = false;

  constructor(components: KeyIndexesComponents) {
    this.#with = components;
  }

  /**
   * Returns the index of a compacted log, and begins to update it.
   *
   * @param purgedOffset the present one of the log
   * @returns `undefined` if there is no memory for another index
   */
  use(log: string, replica: IndexedReplica, purgedOffset: number): KeyIndex | undefined {
    const known = this.#entries.get(replica);
    // An index cannot tell which of its keys have left the log with their expired tombstones.
    if (known !== undefined && (known.index.isClosed || purgedOffset > known.purgedOffset)) this.#remove(replica);
    const entry = this.#entries.get(replica) ?? this.#create(log, replica, purgedOffset);
    if (entry === undefined) return undefined;
    entry.usedMs = this.#with.clock.monotonicMs();
    this.#entries.delete(replica);
    this.#entries.set(replica, entry);
    this.#expiry ??= repeat({ everyMs: inUseMs }, this.#with.clock, () => this.#expire());
    void entry.index.update();
    return entry.index;
  }

  stop(): void {
    this.#isStopped = true;
    for (const replica of this.#entries.keys()) this.#remove(replica);
  }

  #create(log: string, replica: IndexedReplica, purgedOffset: number): Entry | undefined {
    const { clock, random, logger, newWords = (length) => new Int32Array(length) } = this.#with;
    if (this.#isStopped || !this.#makeRoom(overheadBytes, log)) return undefined;
    const allocate = (words: number, oldWords: number): Int32Array | undefined => {
      const bytes = Int32Array.BYTES_PER_ELEMENT * (words - oldWords);
      if (!this.#makeRoom(bytes, log, entry)) return undefined;
      const memory = newWords(words);
      entry.bytes += bytes;
      this.#bytes += bytes;
      return memory;
    };
    const index = new KeyIndex(
      { log, seed: random.uint32() },
      { replica, allocate, turns: this.#turns, clock, logger },
    );
    const entry: Entry = { index, purgedOffset, bytes: overheadBytes, usedMs: 0 };
    this.#bytes += overheadBytes;
    return entry;
  }

  /** Evicts indexes that are not in use, and returns whether the bytes fit then. */
  #makeRoom(bytes: number, log: string, growing?: Entry): boolean {
    const { keyIndexBytesMax: bytesMax = bytesMaxDefault, clock, logger } = this.#with;
    const nowMs = clock.monotonicMs();
    for (const [replica, entry] of this.#entries) {
      if (this.#bytes + bytes <= bytesMax || nowMs - entry.usedMs < inUseMs) break;
      if (entry !== growing) this.#remove(replica);
    }
    if (this.#bytes + bytes <= bytesMax) return true;
    if (nowMs >= this.#warnAtMs) {
      this.#warnAtMs = nowMs + warnEveryMs;
      logger?.warn(
        { log, bytesMax },
        'lookups are slow, because the indexes of keys are full: raise lookup.index-memory',
      );
    }
    return false;
  }

  #expire(): void {
    const nowMs = this.#with.clock.monotonicMs();
    for (const [replica, { usedMs }] of this.#entries) {
      if (nowMs - usedMs < idleMsMax) return;
      this.#remove(replica);
    }
  }

  #remove(replica: IndexedReplica): void {
    const { index, bytes } = this.#entries.get(replica)!;
    index.close();
    this.#bytes -= bytes;
    this.#entries.delete(replica);
    if (this.#entries.size > 0) return;
    this.#expiry?.cancel();
    this.#expiry = undefined;
  }
}
