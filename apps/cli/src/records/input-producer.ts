import type {
  Appended,
  InPartition,
  PartitionedLog,
  Producer,
  ProducerSettings,
  RecordOptions,
} from '@commitlog/client';
import type { Target } from '../log-client.js';

/** Half of the input that may follow the oldest unacknowledged record. */
const stepBytes = 8 * 1024 * 1024;
/** Roughly the memory of a waiting record, besides its bytes. */
const recordOverheadBytes = 256;

/**
 * The producer of one input. The input waits for the slowest partition. That limits the memory of
 * the report, and the lines that a failure leaves partly appended.
 */
export class InputProducer {
  /** Absent for a plain log. */
  readonly partitioned: ReturnType<PartitionedLog<Uint8Array>['bareProducer']> | undefined;
  readonly #producer: Pick<Producer<Uint8Array>, 'ready' | 'append' | 'flush' | 'close' | 'abort'>;
  #earlierStep: Promise<unknown> = Promise.resolve();
  #bytesInStep = 0;

  constructor(settings: ProducerSettings, { log, partitioned }: Target) {
    this.partitioned = partitioned?.bareProducer(settings);
    this.#producer = this.partitioned?.producer ?? log.producer(settings);
  }

  /** Resolves when there is room for a record. Rejects if the producer has failed. */
  ready(): Promise<void> {
    const producer = this.#producer;
    if (this.#bytesInStep < stepBytes || this.partitioned === undefined) return producer.ready;
    const earlier = this.#earlierStep;
    // `ready` reports the failure.
    this.#earlierStep = producer.flush().catch(() => {});
    this.#bytesInStep = 0;
    return earlier.then(() => producer.ready);
  }

  append(value: Uint8Array, options: RecordOptions): Promise<Appended & Partial<InPartition>> {
    this.#bytesInStep += value.length + (options.key?.length ?? 0) + recordOverheadBytes;
    return this.#producer.append(value, options);
  }

  /** Waits for the outcome of every record. @throws CommitlogError if the producer has failed */
  close(): Promise<void> {
    return this.#producer.close();
  }

  abort(reason: unknown): void {
    this.#producer.abort(reason);
  }
}
