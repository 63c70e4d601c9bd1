import { ApiError } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import type { Clock } from '@commitlog/runtime';
import type { Appended } from '../calls/append-types.js';

export interface FirstBatchComponents {
  readonly features: Features;
  readonly clock: Clock;
}

/** Much longer than a node takes to notice that a held batch can go on. */
const waitMs = 1000;

/**
 * A batch of a Kafka producer, which may be the first that the log sees of it. As in Kafka, it may
 * then have any sequence: the topic may have been created again, or have forgotten the producer.
 *
 * But the producer's earlier batches may also be on their way through another node, and the log
 * would refuse them afterwards. So the batch waits for them first.
 */
export class FirstBatch {
  readonly #with: FirstBatchComponents;
  #waitsUntilMs: number | undefined;

  constructor(components: FirstBatchComponents) {
    this.#with = components;
  }

  /** @returns rejects with `OVERLOADED` while the batch waits, so that its queue holds it */
  attempt(append: (beginsAnywhere: boolean) => Promise<Appended>): Promise<Appended> {
    const { features, clock } = this.#with;
    const hasWaited = this.#waitsUntilMs !== undefined && clock.monotonicMs() >= this.#waitsUntilMs;
    return append(hasWaited).catch((error: unknown) => {
      if (hasWaited || !lacksBeginning(error) || !features.has('anyFirstSequence')) throw error;
      this.#waitsUntilMs ??= clock.monotonicMs() + waitMs;
      throw new ApiError('OVERLOADED', 'the batch waits for earlier ones of its producer', { cause: error });
    });
  }
}

function lacksBeginning(error: unknown): boolean {
  if (!(error instanceof ApiError)) return false;
  return error.code === 'UNKNOWN_PRODUCER' || (error.code === 'SEQUENCE_GAP' && Number(error.metadata.expected) === 0);
}
