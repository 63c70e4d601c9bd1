import type { PendingBatch } from './pending.js';
import type { ProducerIdentity, SenderComponents } from './sender-components.js';
import type { Unsent } from './unsent.js';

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
  readonly #with: Pick<SenderComponents, 'wire' | 'observer'>;
  readonly #batches: PendingBatch[] = [];
  /** The batches that are on the current stream, without a response. */
  #onStream: PendingBatch[] = [];
  #nextSequence = 0;

  /** @param unsent where the batches come from */
  constructor(unsent: Unsent, components: Pick<SenderComponents, 'wire' | 'observer'>) {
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
  }

  /**
   * Whether the first unsent batch may be sent now. While others are in flight, it must be large
   * or urgent. A conditional batch travels alone, because a refusal would leave a gap for the
   * batches after it.
   */
  maySend(batch: PendingBatch, producer: ProducerIdentity, isUrgent: boolean): boolean {
    if (this.isEmpty) return true;
    if (batch.isConditional || this.#batches[0]!.isConditional) return false;
    const factor = Math.min(this.#with.wire.partitionCount ?? 1, partitionFactorMax);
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

  /** Sends the same bytes of all batches on a new stream. */
  sendAgain(): void {
    for (const batch of this.#batches) this.#write(batch);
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
    if (this.#batches[0] === batch) this.#batches.shift();
    else this.#batches.splice(this.#batches.indexOf(batch), 1);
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
    this.#with.wire.send(batch.bytes, batch.expectedOffset);
    this.#with.observer?.sent?.(batch);
  }
}
