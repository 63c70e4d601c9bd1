import type { ApiError, Partitioning } from '@commitlog/api/client';
import type { Clock } from '@commitlog/runtime';
import type { PendingBatch, SenderObserver } from './pending-batch.js';
import type { Unsent } from './unsent.js';

/** The identity of an open producer, and the number of batches that may be unanswered. */
export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly inFlightMax: number;
  /** Offset of the last record that the producer has appended in any epoch, if the log knows it. */
  readonly lastOffset?: number | undefined;
  /** Only in a partition of a log that has grown. */
  readonly partitioning?: Partitioning | undefined;
  /** The id of the log, if the server has named it. */
  readonly logId?: string | undefined;
}

/**
 * The connection that a sender uses. All methods return at once. Results arrive later through
 * methods of `Sender`, never during the call.
 */
export interface Transport {
  /**
   * Whether a sender with nothing in flight may make a request. If not, `Sender.pull` is called
   * later. Default: yes.
   */
  admits?(request: 'open' | 'send'): boolean;
  /** Whether a batch must wait for the answers to the sender's earlier ones. Default: no. */
  readonly isFull?: boolean;
  /** The largest batch that the cluster accepts, in bytes. Known once the producer is open. */
  readonly batchBytesMax: number;
  /** If the log is a partition: the number of all partitions. */
  readonly partitionCount?: number | undefined;
  /** Why requests may be waiting, although none has failed. */
  readonly trouble?: ApiError | undefined;
  /** Updates `batchBytesMax`, if it can change. Then calls `onOver`, also without a response. */
  refreshLimit?(onOver: () => void): void;
  /**
   * Opens the producer, always under the same name. Then calls `Sender.opened` or
   * `Sender.openFailed`.
   */
  open(): void;
  /**
   * Sends a batch to the leader, after the batches sent before. Then calls `Sender.answered` for
   * each batch in order, or `Sender.broke`.
   *
   * @param bytes may be overwritten once the log has acknowledged this copy
   */
  send(bytes: Buffer, expectedOffset: number | undefined): void;
  /**
   * Cancels all requests: their results are not reported. The next call goes to the current leader.
   */
  reset(): void;
}

interface InFlightComponents {
  readonly clock: Clock;
  readonly transport: Transport;
  readonly observer?: SenderObserver;
}

/** Maximum number of batches in flight, even if the log allows more. It bounds memory. */
const inFlightMax = 8;
/**
 * While other batches are in flight, a batch is sent once it has this size. Smaller batches collect
 * more records.
 */
const concurrentBytesMin = 64 * 1024;
/**
 * A partition multiplies that size by the number of partitions, up to this factor. The others keep
 * the servers busy meanwhile, and larger batches cost less per record.
 */
const partitionFactorMax = 4;

/**
 * The batches that have a sequence and no outcome yet. A batch stays in flight when its stream ends
 * or the log refuses it, until the sender removes it.
 */
export class InFlight {
  readonly #unsent: Unsent;
  readonly #with: InFlightComponents;
  readonly #batches: PendingBatch[] = [];
  /** The batches that are on the current stream, without a response. */
  #onStream: PendingBatch[] = [];
  #nextSequence = 0;
  /** Whether every copy of the last acknowledged batch was answered, so none can arrive late. */
  #isPredecessorSettled = false;

  /** @param unsent where the batches come from */
  constructor(unsent: Unsent, components: InFlightComponents) {
    this.#unsent = unsent;
    this.#with = components;
  }

  /** In the order of their sequences. */
  get batches(): readonly PendingBatch[] {
    return this.#batches;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** Number of responses that the current stream has yet to send. */
  get unanswered(): number {
    return this.#onStream.length;
  }

  get nextSequence(): number {
    return this.#nextSequence;
  }

  /** Call this for each new epoch of the producer, and to continue the epoch of another sender. */
  restartSequences(nextSequence = 0): void {
    this.#nextSequence = nextSequence;
    this.#isPredecessorSettled = false;
  }

  /**
   * Whether the first unsent batch may be sent now. While others are in flight, it must be large
   * or urgent. A conditional batch travels alone, because a refusal would leave a gap for the
   * batches after it.
   */
  maySend(batch: PendingBatch, producer: ProducerIdentity, isUrgent: boolean): boolean {
    if (this.isEmpty) return true;
    if (this.unanswered < this.#batches.length || this.#with.transport.isFull) return false;
    if (batch.isConditional || this.#batches[0]!.isConditional) return false;
    const factor = Math.min(this.#with.transport.partitionCount ?? 1, partitionFactorMax);
    const isFull = batch.byteLength >= factor * concurrentBytesMin || this.#unsent.batches.length > 1;
    return (isFull || isUrgent) && this.#batches.length < Math.min(inFlightMax, producer.inFlightMax);
  }

  /** Gives a batch the next sequence, and sends it. */
  send(batch: PendingBatch, { producerId, producerEpoch }: ProducerIdentity): void {
    this.#unsent.finish(batch, { producerId, producerEpoch, baseSequence: this.#nextSequence });
    this.#nextSequence = (this.#nextSequence + batch.count) % 2 ** 32;
    this.#batches.push(batch);
    this.#write(batch);
  }

  /**
   * Sends the same bytes of the batches that the current stream lacks, as far as there is room.
   * The stream must not have refused a batch.
   */
  sendAgain(): void {
    while (this.unanswered < this.#batches.length && (this.unanswered === 0 || !this.#with.transport.isFull)) {
      this.#write(this.#batches[this.unanswered]!);
    }
  }

  /** Notes a response, and returns its batch: the oldest on the stream. It stays in flight. */
  answered(): PendingBatch | undefined {
    return this.#onStream.shift();
  }

  /** Notes that the stream has ended, and returns its unanswered batches. They stay in flight. */
  streamEnded(): readonly PendingBatch[] {
    return this.#onStream.splice(0);
  }

  /** Removes a batch that is in the log. */
  remove(batch: PendingBatch): void {
    this.#isPredecessorSettled = !batch.mayBeStored;
    if (this.#batches[0] === batch) this.#batches.shift();
    else this.#batches.splice(this.#batches.indexOf(batch), 1);
  }

  /**
   * Notes that the log lacks the last acknowledged batch, as after `log recover`. So it has none of
   * the batches in flight, and refuses their late copies, unless a late copy closes that gap first.
   */
  predecessorLost(): void {
    if (this.#isPredecessorSettled) for (const batch of this.#batches) batch.mayBeStored = false;
  }

  /** Removes and returns all batches. Their sequences stay used. */
  takeAll(): readonly PendingBatch[] {
    this.#onStream = [];
    return this.#batches.splice(0);
  }

  /**
   * Removes and returns all batches, and frees their sequences. There must be at least one, and the
   * log must have refused every copy of them.
   */
  takeRefused(): readonly PendingBatch[] {
    this.#nextSequence = this.#batches[0]!.baseSequence;
    return this.takeAll();
  }

  #write(batch: PendingBatch): void {
    this.#onStream.push(batch);
    batch.sendCount += 1;
    batch.sentMs ??= this.#with.clock.monotonicMs();
    this.#with.transport.send(batch.bytes, batch.expectedOffset);
    this.#with.observer?.sent?.(batch);
  }
}
