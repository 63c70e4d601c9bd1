import { ApiError } from '@commitlog/api';
import type { Broker, Call, Caller, Slice } from '@commitlog/broker';
import { stableEndOf } from '@commitlog/broker';
import { gapMarkerAt, type KafkaError, toKafkaBatches } from '@commitlog/kafka';
import { type EndWatches, openReadBytes, readClosed, readOptions } from './end-watches.js';
import { readErrorOf } from './errors.js';
import type { KafkaUncommitted } from './isolation.js';

/** Shares the memory of a connection among its readers. */
export interface ReaderOwner {
  /** Whether readers must wait for `load`, even at the end of a log. */
  readonly isFull: boolean;
  /** Whether records that arrive must be dropped, and read again later. */
  readonly isOverfull: boolean;
  /** The most that the last Fetch has asked of one partition. */
  readonly askedBytes: number;
  /** Called after each change of a reader's state or size, with the growth of its sizes. */
  onChange(reader: PartitionReader, heldBytes: number, usedBytes: number): void;
  /** Called when a reader has something new: records, bounds, an error, or a need to load. */
  onNews(reader: PartitionReader): void;
  onDefect(error: unknown): void;
}

export interface PartitionReaderSettings {
  readonly log: string;
  /** The first offset that the client wants. */
  readonly offset: number;
  /** The reader waits when it holds this much. */
  readonly heldBytesMax: number;
  readonly usesLogAppendTime: boolean;
  /** Whether it also reads the records of open and aborted transactions. */
  readonly uncommitted: KafkaUncommitted;
}

export interface PartitionReaderComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly caller: Caller;
  readonly watches: EndWatches;
  readonly owner: ReaderOwner;
}

/**
 * | state | has a read | waits for |
 * |---|---|---|
 * | `stopped` | no | `load` |
 * | `paused` | yes | `load` |
 * | `loading` | yes | records that exist, or the bounds of the log |
 * | `following` | yes | new records of a busy log |
 * | `watching` | no | new records of a quiet log |
 */
type State = 'stopped' | 'paused' | 'loading' | 'following' | 'watching';

/** The memory of a batch besides its bytes. */
const bufferBytes = 128;
/** Small batches are joined up to this size, which is also the default of Java's producer. */
const joinedBytes = 16 * 1024;
/** Joined batches stay small enough to fill the client's limit for a partition well. */
const joinedPerAnswerMin = 16;

/**
 * Follows one partition for one connection, from one Fetch to the next. So a client that waits
 * costs no work, and its next records are ready when it asks.
 */
export class PartitionReader {
  /** The offset that the next Fetch must have to use this reader; `undefined` once it is closed. */
  offset: number | undefined;
  /** The bounds of the log, once they are known. */
  startOffset: number | undefined;
  endOffset: number | undefined;
  /** With `uncommitted`, this is unknown while a transaction is open. */
  stableEndOffset: number | undefined;
  /** The log whose dead letters the held records are. */
  deadLetterSource: string | undefined;
  heldBytes = 0;
  state: State = 'stopped';
  readonly #settings: PartitionReaderSettings;
  readonly #with: PartitionReaderComponents;
  /** Converted batches. */
  #held: Buffer[] = [];
  /** The offset after the records that were read. */
  #nextOffset: number;
  /** The log that has given them. After a pause, its name may belong to another one. */
  #logId: string | undefined;
  #failure: KafkaError | undefined;
  /** Where this reader stops: at the end of the log, or before an open transaction. */
  #readableEnd = 0;
  #isAtEnd = false;
  /** Whether the log has had records for this reader since `closeReadIfQuiet`. */
  #isBusy = false;
  /** Whether the open read has had records. More of them may wait in its buffers. */
  #isStreaming = false;
  #sliceBytes = 0;
  /** A batch may be larger than a slice should be. */
  #lastSliceBytes = 0;
  /** What the owner knows. */
  readonly #counted = { heldBytes: 0, usedBytes: 0 };
  /** Ends the read or the watch. */
  #cancel: (() => void) | undefined;
  #resume: (() => void) | undefined;

  constructor(settings: PartitionReaderSettings, components: PartitionReaderComponents) {
    this.#settings = settings;
    this.#with = components;
    this.offset = settings.offset;
    this.#nextOffset = settings.offset;
  }

  /** The error that has ended the reader, once the records before it are taken. */
  get failure(): KafkaError | undefined {
    return this.#held.length === 0 ? this.#failure : undefined;
  }

  /** Whether waiting brings no more records. */
  get isFull(): boolean {
    return this.heldBytes >= this.#settings.heldBytesMax || this.#failure !== undefined;
  }

  get needsLoad(): boolean {
    return (this.state === 'stopped' || this.state === 'paused') && !this.isFull && this.offset !== undefined;
  }

  get hasRead(): boolean {
    return this.state !== 'stopped' && this.state !== 'watching';
  }

  /** Whether its next records may have been read from the log some time ago. */
  get hasReadAhead(): boolean {
    return this.heldBytes > 0 || (this.#isStreaming && this.state !== 'following');
  }

  get call(): Call {
    return { log: this.#settings.log, logId: this.#logId };
  }

  /** How much the next slice will probably have. */
  get expectedBytes(): number {
    return Math.max(this.#sliceBytes, this.#lastSliceBytes);
  }

  /** Reads the next slice, if `needsLoad`. @param sliceBytes applies if a new read begins */
  load(sliceBytes: number): void {
    if (this.state === 'paused') {
      this.#enter(this.#isAtEnd ? 'following' : 'loading');
      this.#resume?.();
      return;
    }
    const read = new AbortController();
    this.#cancel = () => read.abort(readClosed);
    this.#sliceBytes = Math.min(sliceBytes, this.#settings.heldBytesMax);
    this.#enter('loading');
    this.#run(read.signal).catch((error: unknown) => this.#with.owner.onDefect(error));
  }

  /**
   * Removes the next batches.
   *
   * @param mayExceed whether the first one is returned even if it is larger than `bytesMax`
   */
  take(bytesMax: number, mayExceed: boolean): Buffer[] {
    let [count, bytes] = [0, 0];
    for (const { length } of this.#held) {
      if (bytes + length > bytesMax && !(mayExceed && count === 0)) break;
      count += 1;
      bytes += length;
    }
    const batches = this.#held.splice(0, count);
    if (count > 0) this.offset = offsetAfter(batches.at(-1)!);
    this.heldBytes -= bytes;
    this.#enter(this.state);
    return batches;
  }

  /** Frees the memory of a read that is not loading, and keeps the records. */
  closeRead(): void {
    this.#stop();
    if (!this.#isAtEnd) return;
    const { log, uncommitted } = this.#settings;
    const end = { log, logId: this.#logId, offset: this.#readableEnd, uncommitted };
    this.#cancel = this.#with.watches.watch(end, this.#with.caller, (error) => this.#onWatchEnded(error));
    this.#enter('watching');
  }

  /** Call this at an interval. */
  closeReadIfQuiet(): void {
    if (this.state === 'following' && !this.#isBusy) this.closeRead();
    this.#isBusy = false;
  }

  /** Frees all its memory. The next `load` reads the dropped records again. */
  drop(): void {
    this.#nextOffset = this.offset ?? this.#nextOffset;
    this.#held = [];
    this.heldBytes = 0;
    this.#failure = undefined;
    this.#stop();
  }

  close(): void {
    this.offset = undefined;
    this.drop();
  }

  async #run(signal: AbortSignal): Promise<void> {
    try {
      await this.#follow(signal, false).catch((error: unknown) => {
        if (signal.aborted || !(error instanceof ApiError) || error.code !== 'OFFSET_OUT_OF_RANGE') throw error;
        // The client would give up its position. This node may know an earlier log of that name.
        return this.#follow(signal, true);
      });
    } catch (error) {
      if (!signal.aborted) this.#failure = readErrorOf(error);
    }
    // Another read may have begun.
    if (signal.aborted) return;
    this.#stop();
    this.#with.owner.onNews(this);
  }

  async #follow(signal: AbortSignal, linearizable: boolean): Promise<void> {
    const { broker, caller, owner } = this.#with;
    const options = { ...readOptions, from: { offset: this.#nextOffset }, maxBytes: this.#sliceBytes, linearizable };
    const { uncommitted } = this.#settings;
    for await (const slice of broker.session({ ...caller, signal }).read(this.call, { ...options, uncommitted })) {
      if (signal.aborted) return;
      this.#accept(slice);
      owner.onNews(this);
      if (!signal.aborted && this.state === 'paused') {
        await new Promise<void>((resolve) => {
          this.#resume = resolve;
        });
      }
      if (signal.aborted) return;
    }
  }

  #accept(slice: Slice): void {
    const { bytes, logId, startOffset, nextOffset, endOffset, logEndOffset, deadLetterSource } = slice;
    const { owner } = this.#with;
    this.#logId ??= logId;
    this.deadLetterSource = deadLetterSource;
    this.startOffset = startOffset ?? this.startOffset;
    const readableEnd = stableEndOf(slice);
    this.#readableEnd = readableEnd;
    this.endOffset = logEndOffset ?? endOffset;
    this.stableEndOffset = this.#settings.uncommitted && logEndOffset !== undefined ? undefined : readableEnd;
    // A reader may begin after the stable end, inside an open transaction.
    this.#isAtEnd = nextOffset >= readableEnd;
    if (bytes.length > 0) {
      this.#isBusy = true;
      this.#isStreaming = true;
      this.#lastSliceBytes = bytes.length;
      if (owner.isOverfull) {
        this.#stop();
        return;
      }
      this.#convert(bytes);
    } else if (this.#isAtEnd && nextOffset > this.#nextOffset) this.#passGap(nextOffset);
    if (!this.#isAtEnd) this.#enter(bytes.length > 0 ? 'paused' : 'loading');
    else if (!this.#isBusy) this.closeRead();
    else this.#enter(this.isFull || owner.isFull ? 'paused' : 'following');
  }

  #convert(bytes: Buffer): void {
    const { usesLogAppendTime, heldBytesMax } = this.#settings;
    const answerBytes = Math.min(heldBytesMax, this.#with.owner.askedBytes);
    const joinedBytesMax = Math.min(joinedBytes, Math.floor(answerBytes / joinedPerAnswerMin));
    const part = toKafkaBatches(bytes, { firstOffset: this.#nextOffset, usesLogAppendTime, joinedBytesMax });
    for (const batch of part.records) this.#held.push(batch);
    this.#nextOffset = part.nextOffset;
    this.heldBytes += part.byteLength;
  }

  /** A compacted log can end without a record. Consumers would show a lag until the next one. */
  #passGap(endOffset: number): void {
    const marker = gapMarkerAt(endOffset - 1);
    this.#held.push(marker);
    this.#nextOffset = endOffset;
    this.heldBytes += marker.length;
  }

  #onWatchEnded(error: unknown): void {
    // Other errors may depend on the caller. The next read of this one finds them, too.
    const failure = error instanceof ApiError ? readErrorOf(error) : undefined;
    if (failure?.code === 'NOT_LEADER_OR_FOLLOWER') this.#failure = failure;
    this.#isBusy = true;
    this.#stop();
    this.#with.owner.onNews(this);
  }

  #stop(): void {
    this.#cancel?.();
    this.#resume?.();
    this.#cancel = undefined;
    this.#resume = undefined;
    this.#isStreaming = false;
    this.#enter('stopped');
  }

  #enter(state: State): void {
    this.state = state;
    const { heldBytes } = this;
    const usedBytes = heldBytes + this.#held.length * bufferBytes + this.#readBytes();
    const heldGrowth = heldBytes - this.#counted.heldBytes;
    const usedGrowth = usedBytes - this.#counted.usedBytes;
    this.#counted.heldBytes = heldBytes;
    this.#counted.usedBytes = usedBytes;
    this.#with.owner.onChange(this, heldGrowth, usedGrowth);
  }

  /** A read keeps its last slice, and loads the next one in advance. */
  #readBytes(): number {
    if (!this.hasRead) return 0;
    if (this.state === 'loading') return openReadBytes + 3 * this.expectedBytes;
    return openReadBytes + this.#lastSliceBytes + (this.#isAtEnd ? 0 : this.expectedBytes);
  }
}

/** The base offset of a batch of Kafka, plus the offset delta of its last record, plus 1. */
function offsetAfter(batch: Buffer): number {
  return batch.readUInt32BE(0) * 2 ** 32 + batch.readUInt32BE(4) + batch.readInt32BE(23) + 1;
}
