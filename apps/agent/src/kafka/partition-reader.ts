import { ApiError } from '@commitlog/api';
import type { Broker, Caller, Slice } from '@commitlog/broker';
import { type KafkaError, toKafkaBatches } from '@commitlog/kafka';
import { readErrorOf } from './errors.js';

/** The memory that the readers of one connection share. */
export interface ReadAhead {
  /** Whether readers should stop loading records. */
  readonly isFull: boolean;
  /** Whether even new records at the end of a log must be dropped, and read again later. */
  readonly isOverfull: boolean;
  /** Counts bytes as held. A negative number frees them. */
  add(bytes: number): void;
  /** Called when a reader has something new: records, bounds or an error. */
  onNews(): void;
  onDefect(error: unknown): void;
}

export interface PartitionReaderSettings {
  readonly log: string;
  /** The first offset that the client wants. */
  readonly offset: number;
  /** The reader waits when it holds this much. */
  readonly heldBytesMax: number;
  /** How much it reads at a time. */
  readonly sliceBytes: number;
  readonly usesLogAppendTime: boolean;
}

export interface PartitionReaderComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly caller: Caller;
  readonly readAhead: ReadAhead;
}

/** Converted batches. */
interface Part {
  readonly records: readonly Buffer[];
  readonly byteLength: number;
  readonly nextOffset: number;
}

/** After this time without a leader, a replica refuses to wait: others may have new records. */
const stallTimeoutMs = 3000;
const readOptions = {
  follow: true,
  decompresses: true,
  acceptsGaps: true,
  inherited: false,
  resumes: true,
  stallTimeoutMs,
};
const closed = new ApiError('CANCELLED', 'the client reads elsewhere');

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
  heldBytes = 0;
  /** `loading` until the first records or the end are known; `stopped` until the next `start`. */
  state: 'stopped' | 'loading' | 'following' = 'stopped';
  readonly #settings: PartitionReaderSettings;
  readonly #with: PartitionReaderComponents;
  readonly #held: Part[] = [];
  /** The offset after the records that were read. */
  #nextOffset: number;
  /** The log that has given them. After a pause, its name may belong to another one. */
  #logId: string | undefined;
  #failure: KafkaError | undefined;
  #read: AbortController | undefined;
  /** Wakes the read that waits for the client. */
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

  start(): void {
    if (this.state !== 'stopped' || this.isFull) return;
    this.state = 'loading';
    this.#read = new AbortController();
    this.#run(this.#read.signal).catch((error: unknown) => this.#with.readAhead.onDefect(error));
  }

  /**
   * Removes the next batches.
   *
   * @param mayExceed whether the first ones are returned even if they are larger than `bytesMax`
   */
  take(bytesMax: number, mayExceed: boolean): Buffer[] {
    const records: Buffer[] = [];
    let bytes = 0;
    for (let [part] = this.#held; part !== undefined; [part] = this.#held) {
      if (bytes + part.byteLength > bytesMax && !(mayExceed && bytes === 0)) break;
      this.#held.shift();
      records.push(...part.records);
      bytes += part.byteLength;
      this.offset = part.nextOffset;
    }
    this.#hold(-bytes);
    this.#resume?.();
    return records;
  }

  close(): void {
    this.offset = undefined;
    this.#read?.abort(closed);
    this.#held.length = 0;
    this.#failure = undefined;
    this.#hold(-this.heldBytes);
    this.#resume?.();
  }

  async #run(signal: AbortSignal): Promise<void> {
    try {
      await this.#follow(signal, false).catch((error: unknown) => {
        if (!(error instanceof ApiError) || error.code !== 'OFFSET_OUT_OF_RANGE') throw error;
        // The client would give up its position. This node may know an earlier log of that name.
        return this.#follow(signal, true);
      });
    } catch (error) {
      if (!signal.aborted) this.#failure = readErrorOf(error);
    }
    this.state = 'stopped';
    this.#with.readAhead.onNews();
  }

  /** Returns when memory is short, because an open read holds some, too. */
  async #follow(signal: AbortSignal, linearizable: boolean): Promise<void> {
    const { broker, caller, readAhead } = this.#with;
    const { log, sliceBytes: maxBytes } = this.#settings;
    const from = { offset: this.#nextOffset };
    const options = { ...readOptions, from, maxBytes, linearizable };
    const call = { log, logId: this.#logId };
    const slices = broker.session({ ...caller, signal }).read(call, options);
    for await (const slice of slices) {
      if (signal.aborted) return;
      this.#logId ??= slice.logId;
      this.startOffset = slice.startOffset ?? this.startOffset;
      this.endOffset = slice.endOffset;
      if (readAhead.isOverfull) return;
      this.#convert(slice);
      const isAtEnd = slice.nextOffset >= slice.endOffset;
      if (isAtEnd || slice.bytes.length > 0) this.state = 'following';
      if (!isAtEnd && readAhead.isFull) return;
      readAhead.onNews();
      while (this.isFull) {
        await new Promise<void>((resolve) => {
          this.#resume = resolve;
        });
      }
    }
  }

  #convert({ bytes }: Slice): void {
    const { usesLogAppendTime } = this.#settings;
    const part = toKafkaBatches(bytes, { firstOffset: this.#nextOffset, usesLogAppendTime });
    if (part.byteLength === 0) return;
    this.#held.push(part);
    this.#nextOffset = part.nextOffset;
    this.#hold(part.byteLength);
  }

  #hold(bytes: number): void {
    this.heldBytes += bytes;
    this.#with.readAhead.add(bytes);
  }
}
