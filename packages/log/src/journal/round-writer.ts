import { Buffer } from 'node:buffer';
import { type Clock, type OpenFile, TaskLimit, type Timer } from '@commitlog/runtime';
import type { LogDirectory } from '../directory.js';
import { blockBytes, encodeMark, firstSequence, journalName, markBlocks, RoundEncoder } from './format.js';

/** Maximum size of a round: 1 MiB. */
const roundBlocksMax = 256;
/** A half that is not full is retired after this time, so that removed records leave the disk. */
const retireAfterMs = 15_000;
/** The mark must name a round within a second, and it waits for up to two fsyncs. */
const markAfterMs = 500;
/** Number of segments that are synced at a time. More would delay the journal's own fsyncs. */
const flushesMax = 3;
/** Zeros are written in pieces of this size, because a round may share the fsync of one. */
const zeros = Buffer.alloc(128 * blockBytes);

/** A segment that has writes in the journal. */
export interface JournaledFile {
  /** The name of its entries. */
  readonly name: Buffer;
  readonly segmentId: number;
  /** Syncs these writes in the segment itself. If that fails, the journal's fence is closed. */
  flush(): Promise<void>;
}

export interface RoundWriterComponents {
  /** Its fence is closed once it is unknown what is durable. */
  readonly directory: LogDirectory;
  /** As `allocate` has left it. */
  readonly file: OpenFile;
  readonly clock: Clock;
  /** Removes the content of the file durably. */
  readonly empty: () => Promise<void>;
  /** Called when a write has failed. The writer then ends. */
  readonly onWriteFailed: (error: unknown) => void;
}

interface Half {
  readonly firstBlock: number;
  /** Number of blocks that were written since it became the current half. */
  blocks: number;
  /** Up to here, its blocks may have records, also from an earlier use. */
  recordBlocks: number;
  /** The segments that must be synced before it is used again. */
  readonly files: Set<JournaledFile>;
}

/** The callers that wait for the next fsync. */
interface Waiting {
  readonly promise: Promise<void>;
  readonly settle: (outcome: Promise<void>) => void;
}

/**
 * Group commit across logs: the writes of one turn of the event loop, or of the time of the last
 * fsync, form a **round**, which takes one write and one fsync.
 *
 * Rounds fill one half of the file, and then the other. Meanwhile the first half is **retired**:
 * its segments are synced, a round says that it is no longer needed, and only then is it
 * overwritten. An append never waits for that. If there is no room, it syncs its own segment.
 *
 * Twice a second, the **mark** at the start of the file gets the last durable round. Without it, a
 * file that has lost its end would look like one that was never longer.
 */
export class RoundWriter {
  readonly #with: RoundWriterComponents;
  readonly #halfBlocks: number;
  readonly #roundBlocksMax: number;
  readonly #round: RoundEncoder;
  readonly #flushes = new TaskLimit(flushesMax);
  #current: Half;
  #other: Half;
  #sequence = firstSequence;
  /** The floor of the next round, of the last written one, and of a durable one. */
  readonly #floor = { next: firstSequence, written: firstSequence, durable: firstSequence };
  #segmentIdMax = 0;
  /**
   * Number of written marks. The slots take turns, so that a torn write leaves the mark before it.
   * The first block comes first, because a shortened file may have only that.
   */
  #marks = 0;
  #isMarkDue = false;
  #markTimer: Timer | undefined;
  #waiting: Waiting | undefined;
  #syncing: Promise<void> | undefined;
  #retiring: Promise<void> | undefined;
  #timer: Timer | undefined;
  #ending: Promise<void> | undefined;

  constructor(halfBlocks: number, components: RoundWriterComponents) {
    this.#with = components;
    this.#halfBlocks = halfBlocks;
    this.#roundBlocksMax = Math.min(roundBlocksMax, halfBlocks - 1);
    this.#round = new RoundEncoder(this.#roundBlocksMax);
    this.#current = { firstBlock: markBlocks, blocks: 0, recordBlocks: 0, files: new Set() };
    this.#other = { firstBlock: markBlocks + halfBlocks, blocks: 0, recordBlocks: 0, files: new Set() };
  }

  /** Writes the whole file, so that the fsync of a round need not allocate blocks. */
  static async allocate(directory: LogDirectory, file: OpenFile, blocks: number): Promise<void> {
    for (const { piece, position } of zerosFor(0, blocks)) {
      directory.write(file, journalName, [piece], position);
      // Nothing depends on these bytes yet, so an error need not close the fence.
      await file.sync();
    }
    const mark = encodeMark({ sequence: firstSequence - 1, floor: firstSequence });
    directory.write(file, journalName, new Array<Buffer>(markBlocks).fill(mark), 0);
    await file.sync();
  }

  /** The number of the round that gets the next entry. */
  get sequence(): number {
    return this.#sequence;
  }

  /** No entry names a segment with a higher id. */
  get segmentIdMax(): number {
    return this.#segmentIdMax;
  }

  /**
   * Copies batches that were just written to a segment into the next round.
   *
   * @returns resolves when they are durable; `undefined` if there is no room for them
   */
  add(file: JournaledFile, batches: readonly Buffer[], bytes: number, position: number): Promise<void> | undefined {
    if (!this.#makeRoom(file.name, bytes)) return undefined;
    this.#round.add(file.name, batches, position);
    this.#current.files.add(file);
    this.#segmentIdMax = Math.max(this.#segmentIdMax, file.segmentId);
    return this.#nextSync();
  }

  /**
   * Resolves when no replay will repeat the writes of a log. Its segments must be synced.
   *
   * @param lastSequence the round with its last write
   * @throws LogError `fenced`
   */
  async release(name: Buffer, lastSequence: number): Promise<void> {
    while (lastSequence >= this.#floor.durable) {
      this.#with.directory.fence.check();
      if (this.#ending !== undefined) return await this.#ending;
      if (this.#makeRoom(name, 0)) {
        this.#round.add(name, [], 0);
        return await this.#nextSync();
      }
      await (this.#waiting?.promise ?? this.#retiring);
    }
  }

  /**
   * Syncs all segments, empties the journal and closes its file. That also makes the writes durable
   * that wait for a round.
   *
   * @throws LogError `fenced`: then the content stays for the next start
   */
  end(): Promise<void> {
    this.#ending ??= this.#end();
    this.#waiting?.settle(this.#ending);
    this.#waiting = undefined;
    return this.#ending;
  }

  async #end(): Promise<void> {
    const { directory, file, empty } = this.#with;
    this.#timer?.cancel();
    this.#markTimer?.cancel();
    try {
      await this.#syncing;
      directory.fence.check();
      await Promise.all([this.#flush(this.#current), this.#flush(this.#other)]);
      await empty();
    } catch (error) {
      throw directory.fence.error ?? directory.fail(error, journalName);
    } finally {
      await file.close();
    }
  }

  #makeRoom(name: Buffer, bytes: number): boolean {
    const blocks = this.#round.blocksWith(name, bytes);
    if (this.#ending !== undefined || blocks > this.#roundBlocksMax) return false;
    // The last block is kept for the round that raises the floor.
    if (this.#current.blocks + blocks < this.#halfBlocks) return true;
    if (this.#retiring !== undefined) return false;
    this.#changeHalves('full');
    return true;
  }

  #nextSync(): Promise<void> {
    if (this.#ending !== undefined) return this.#ending;
    if (this.#waiting === undefined) {
      const { promise, resolve: settle } = Promise.withResolvers<void>();
      this.#waiting = { promise, settle };
      if (this.#syncing === undefined) this.#with.clock.after(0, this.#commit);
    }
    return this.#waiting.promise;
  }

  readonly #commit = (): void => {
    const { directory, file } = this.#with;
    if (this.#ending !== undefined) return;
    if (this.#isMarkDue && !this.#writeMark()) return;
    const hasNews = !this.#round.isEmpty || this.#floor.next > this.#floor.written;
    if (hasNews && !this.#writeRound()) return;
    const synced = directory.sync(file, journalName);
    this.#waiting!.settle(synced);
    this.#waiting = undefined;
    this.#syncing = synced.then(this.#committed, this.#committed);
  };

  readonly #committed = (): void => {
    this.#syncing = undefined;
    // The callers of this round may append again in this turn.
    if (this.#waiting !== undefined) this.#with.clock.after(0, this.#commit);
  };

  #writeRound(): boolean {
    const half = this.#current;
    const hasRecords = !this.#round.isEmpty;
    const blocks = this.#round.take({ sequence: this.#sequence, floor: this.#floor.next });
    const position = (half.firstBlock + half.blocks) * blockBytes;
    this.#sequence += 1;
    this.#floor.written = this.#floor.next;
    half.blocks += blocks.length / blockBytes;
    if (hasRecords) {
      half.recordBlocks = Math.max(half.recordBlocks, half.blocks);
      this.#markTimer ??= this.#with.clock.after(markAfterMs, this.#markSoon);
    }
    this.#retireLater();
    return this.#write(blocks, position);
  }

  readonly #markSoon = (): void => {
    this.#markTimer = undefined;
    this.#isMarkDue = true;
    // The fence has the error.
    this.#nextSync().catch(() => {});
  };

  /** Call this between two fsyncs, when all written rounds are durable. */
  #writeMark(): boolean {
    this.#isMarkDue = false;
    const mark = encodeMark({ sequence: this.#sequence - 1, floor: this.#floor.written });
    const slot = this.#marks++ % markBlocks;
    return this.#write(mark, slot * blockBytes);
  }

  /** A file system that copies on write needs space even for blocks that the file has. */
  #write(bytes: Buffer, position: number): boolean {
    const { directory, file, onWriteFailed } = this.#with;
    try {
      directory.write(file, journalName, [bytes], position);
      return true;
    } catch (error) {
      onWriteFailed(error);
      return false;
    }
  }

  #retireLater(): void {
    if (this.#timer !== undefined || this.#retiring !== undefined || this.#ending !== undefined) return;
    if (this.#current.recordBlocks + this.#other.recordBlocks === 0) return;
    this.#timer = this.#with.clock.after(retireAfterMs, () => this.#changeHalves('old'));
  }

  /**
   * An old half is erased whole. A full one is soon overwritten or old, so only the blocks behind
   * its last round are erased, which may have records of an earlier use.
   */
  #changeHalves(reason: 'full' | 'old'): void {
    const erasedFrom = reason === 'full' ? this.#current.blocks : 0;
    this.#timer?.cancel();
    this.#timer = undefined;
    [this.#current, this.#other] = [this.#other, this.#current];
    this.#current.blocks = 0;
    this.#retiring = this.#retire(this.#other, this.#sequence, erasedFrom).then(() => {
      this.#retiring = undefined;
      this.#retireLater();
    });
    // The fence has the error, and the half is never used again.
    this.#retiring.catch(() => {});
  }

  /** @param floor the first round that is not in this half */
  async #retire(half: Half, floor: number, erasedFrom: number): Promise<void> {
    await this.#flush(half);
    // Otherwise a replay would miss the overwritten rounds, and report damage.
    this.#floor.next = floor;
    await this.#nextSync();
    this.#floor.durable = floor;
    for (const { piece, position } of zerosFor(half.firstBlock + erasedFrom, half.firstBlock + half.recordBlocks)) {
      if (this.#ending !== undefined || !this.#write(piece, position)) return;
      await this.#nextSync();
    }
    half.recordBlocks = Math.min(half.recordBlocks, erasedFrom);
  }

  async #flush({ files }: Half): Promise<void> {
    await Promise.all([...files].map((file) => this.#flushes.run(() => file.flush())));
    files.clear();
  }
}

function* zerosFor(firstBlock: number, endBlock: number): Generator<{ piece: Buffer; position: number }> {
  const end = endBlock * blockBytes;
  for (let position = firstBlock * blockBytes; position < end; position += zeros.length) {
    yield { piece: zeros.subarray(0, end - position), position };
  }
}
