import type { Appended, Commitlog, Producer, ProducerSettings, RecordOptions } from '@commitlog/client';

/** Half of the input that may follow the oldest unacknowledged record. */
const stepBytes = 8 * 1024 * 1024;
/** Roughly the memory of a waiting record, besides its bytes. */
const recordOverheadBytes = 256;

/**
 * The producers of one input, one for each log that gets a part of it. The input waits for the
 * slowest log. That limits the memory, and the lines that a failure leaves partly appended.
 */
export class InputProducers {
  readonly #settings: ProducerSettings;
  readonly #producers: Map<string, Producer<Uint8Array>> = new Map();
  /** The last append to each log. */
  readonly #latest: Map<string, Promise<Appended>> = new Map();
  #earlierStep: Promise<unknown> = Promise.resolve();
  #bytesInStep = 0;

  constructor(settings: ProducerSettings) {
    this.#settings = settings;
  }

  /** Stops earlier producers with the same name, also in logs that get no record. */
  async open(logs: readonly Commitlog[]): Promise<void> {
    await Promise.all(logs.map((log) => this.#of(log).open()));
  }

  /** Resolves when there is room for a record. Rejects if the log's producer has failed. */
  ready(log: Commitlog): Promise<void> {
    const producer = this.#of(log);
    if (this.#bytesInStep < stepBytes || this.#producers.size === 1) return producer.ready;
    const earlier = this.#earlierStep;
    this.#earlierStep = Promise.allSettled(this.#latest.values());
    this.#bytesInStep = 0;
    return earlier.then(() => producer.ready);
  }

  append(log: Commitlog, value: Uint8Array, options: RecordOptions): Promise<Appended> {
    const appended = this.#of(log).append(value, options);
    this.#latest.set(log.name, appended);
    this.#bytesInStep += value.length + (options.key?.length ?? 0) + recordOverheadBytes;
    return appended;
  }

  /** Waits for the outcome of every record. @throws CommitlogError if a producer has failed */
  async close(): Promise<void> {
    const closing = [...this.#producers.values()].map((producer) => producer.close());
    await Promise.allSettled(closing);
    await Promise.all(closing);
  }

  abort(reason: unknown): void {
    for (const { writable } of this.#producers.values()) writable.abort(reason).catch(() => {});
  }

  #of(log: Commitlog): Producer<Uint8Array> {
    if (!this.#producers.has(log.name)) this.#producers.set(log.name, log.producer(this.#settings));
    return this.#producers.get(log.name)!;
  }
}
