import { KafkaError, type KafkaErrorCode, type SequenceNumber } from '@commitlog/kafka';
import type { Clock } from '@commitlog/runtime';

/** A batch that may go to the log. */
export interface Admitted {
  /** Its producer has sent the batch directly before it on this connection. */
  readonly needsPrevious: boolean;
  /** Call this with its error. */
  readonly failed: (error: KafkaError) => void;
}

/** The last batch of an idempotent producer. */
interface Numbered {
  readonly number: SequenceNumber;
  failure?: KafkaError;
}

/** A failure of a batch without a sequence. */
interface Unnumbered {
  readonly failure: KafkaError;
  /** When the client was told. */
  toldMs?: number;
  /** When it was last told, also about a later batch. */
  lastMs?: number;
}

/** After these, a producer sends the same batch again. */
const repeated: readonly KafkaErrorCode[] = [
  'NOT_LEADER_OR_FOLLOWER',
  'NOT_ENOUGH_REPLICAS',
  'KAFKA_STORAGE_ERROR',
  'REQUEST_TIMED_OUT',
  'UNKNOWN_TOPIC_OR_PARTITION',
];
/** Clients wait 100 ms or longer before they send a batch again. */
const quietMs = 50;
/** Ends the refusals for a client that never pauses. */
const refusingMsMax = 1000;
const partitionsMax = 4096;

/**
 * Refuses the batches that a client has sent before it learned that an earlier one of their
 * partition had failed. They would overtake the retry. Or an idempotent producer would get a gap,
 * number its unanswered batches again, and so repeat them.
 *
 * The sequence shows which batches those are. Without one, they are those that arrive until the
 * client pauses. One instance serves one connection.
 */
export class FailedBatches {
  readonly #clock: Clock;
  readonly #numbered = new Map<string, Numbered>();
  readonly #unnumbered = new Map<string, Unnumbered>();

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  /**
   * Call this in the order in which the batches have arrived.
   *
   * @throws KafkaError if the batch follows a failed one
   */
  admit(partition: string, number: SequenceNumber | undefined): Admitted {
    return number === undefined ? this.#admitUnnumbered(partition) : this.#admitNumbered(partition, number);
  }

  /** Call this when the answer with a partition's error leaves. */
  told(partition: string): void {
    const failed = this.#unnumbered.get(partition);
    if (failed === undefined) return;
    failed.lastMs = this.#clock.monotonicMs();
    failed.toldMs ??= failed.lastMs;
  }

  #admitNumbered(partition: string, number: SequenceNumber): Admitted {
    const last = this.#numbered.get(partition);
    const own: Numbered = { number };
    remember(this.#numbered, partition, own);
    // Any other batch comes again, or follows those that the producer has sent to another node.
    const needsPrevious = last !== undefined && follows(number, last.number);
    if (needsPrevious && last.failure !== undefined) {
      own.failure = last.failure;
      throw behind(last.failure);
    }
    const failed = (error: KafkaError): void => {
      if (repeated.includes(error.code)) own.failure = error;
    };
    return { needsPrevious, failed };
  }

  #admitUnnumbered(partition: string): Admitted {
    const earlier = this.#unnumbered.get(partition);
    if (earlier !== undefined) {
      const nowMs = this.#clock.monotonicMs();
      const { toldMs = nowMs, lastMs = nowMs } = earlier;
      if (nowMs - lastMs < quietMs && nowMs - toldMs < refusingMsMax) throw behind(earlier.failure);
      this.#unnumbered.delete(partition);
    }
    const failed = (failure: KafkaError): void => {
      if (!repeated.includes(failure.code) || this.#unnumbered.has(partition)) return;
      remember(this.#unnumbered, partition, { failure });
    };
    return { needsPrevious: false, failed };
  }
}

function remember<T>(partitions: Map<string, T>, partition: string, value: T): void {
  partitions.delete(partition);
  partitions.set(partition, value);
  if (partitions.size > partitionsMax) partitions.delete(partitions.keys().next().value!);
}

/** Sequences count modulo 2^31. */
function follows(number: SequenceNumber, last: SequenceNumber): boolean {
  const isSameProducer = number.producerId === last.producerId && number.epoch === last.epoch;
  return isSameProducer && number.sequence === (last.sequence + last.count) % 2 ** 31;
}

function behind({ code }: KafkaError): KafkaError {
  // Unlike the failed batch, this one is certainly not in the log.
  const certain = code === 'REQUEST_TIMED_OUT' ? 'NOT_LEADER_OR_FOLLOWER' : code;
  return new KafkaError(certain, 'an earlier batch has failed: send both again');
}
