import { KafkaError, type KafkaErrorCode } from '@commitlog/kafka';
import { kafkaErrorOf } from './errors.js';

interface Earlier {
  /** `undefined` if the batch was refused unread. */
  readonly sequence: number | undefined;
  /** Resolves with its error, if it has one. */
  readonly failure: Promise<KafkaError | undefined>;
}

/** After these, a producer sends the same batch again. */
const repeated: readonly KafkaErrorCode[] = [
  'NOT_LEADER_OR_FOLLOWER',
  'NOT_ENOUGH_REPLICAS',
  'KAFKA_STORAGE_ERROR',
  'REQUEST_TIMED_OUT',
];
/** After these, a producer raises its epoch, and gives all unacknowledged batches new numbers. */
const renumbered: readonly KafkaErrorCode[] = ['OUT_OF_ORDER_SEQUENCE_NUMBER', 'UNKNOWN_PRODUCER_ID'];
const partitionsMax = 4096;

/**
 * Hides from one connection a gap that the failure of its previous batch has caused. The producer
 * would renumber also the batches with an unknown outcome, and the log would store them twice.
 *
 * A failure is kept after its answer, because the next batch may be on its way already.
 */
export class SequenceErrors {
  /** The last batch for each partition, unless it was acknowledged. */
  readonly #last = new Map<string, Earlier>();

  /** Notes that a batch was refused before it was read. */
  refused(partition: string, error: KafkaError): void {
    if (!repeated.includes(error.code)) return;
    this.#remember(partition, { sequence: undefined, failure: Promise.resolve(error) });
  }

  /**
   * Call this in the order in which the batches have arrived.
   *
   * @returns `appended`, with the error that the producer should get
   */
  follow<T>(partition: string, sequence: number, appended: Promise<T>): Promise<T> {
    const last = this.#last.get(partition);
    // A batch that comes again is the producer's oldest one, so its gap is real.
    const before = last?.sequence === undefined || isAfter(sequence, last.sequence) ? last : undefined;
    const answered = appended.catch(async (cause: unknown) => {
      const error = kafkaErrorOf(cause);
      const earlier = renumbered.includes(error.code) ? await before?.failure : undefined;
      if (earlier === undefined || !repeated.includes(earlier.code)) throw error;
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER', 'an earlier batch has failed: send both again');
    });
    const failure: Earlier['failure'] = answered.then(
      () => void (this.#last.get(partition)?.failure === failure && this.#last.delete(partition)),
      (error: unknown) => (error instanceof KafkaError ? error : undefined),
    );
    this.#remember(partition, { sequence, failure });
    return answered;
  }

  #remember(partition: string, earlier: Earlier): void {
    this.#last.delete(partition);
    this.#last.set(partition, earlier);
    if (this.#last.size > partitionsMax) this.#last.delete(this.#last.keys().next().value!);
  }
}

/** Sequences count modulo 2^31. */
function isAfter(sequence: number, other: number): boolean {
  return (sequence - other) << 1 > 0;
}
