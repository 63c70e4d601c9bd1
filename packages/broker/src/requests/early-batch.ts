import { ApiError } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import type { Clock } from '@commitlog/runtime';
import type { Appended } from '../calls/append-types.js';
import type { Logs } from '../routing/routes.js';

export interface EarlyBatchComponents {
  readonly logs: () => Logs | undefined;
  readonly features: Features;
  readonly clock: Clock;
}

/** How long a batch waits for earlier ones. They may be in the queue of a busy node. */
const waitMs = 8000;
/** The same if the earlier ones have probably gone to a deleted log. Each partition waits once. */
const afterDeletionMs = 500;

/**
 * A batch of a Kafka producer, which may arrive before earlier ones: a client turns to a new leader
 * while another node still passes its batches on. So a batch after a gap waits for them.
 *
 * If the log has seen no batch of the producer after that wait, it accepts this one, as Kafka does.
 * The topic may have been created again or restored, or may have forgotten the producer.
 */
export class EarlyBatch {
  readonly #log: string;
  readonly #isAfterOwn: boolean;
  readonly #with: EarlyBatchComponents;
  #waitsUntilMs: number | undefined;

  /** @param isAfterOwn the batch before it came in this session, so a gap is real */
  constructor(log: string, isAfterOwn: boolean, components: EarlyBatchComponents) {
    this.#log = log;
    this.#isAfterOwn = isAfterOwn;
    this.#with = components;
  }

  /** @returns rejects with `OVERLOADED` while the batch waits, so that its queue holds it */
  attempt(append: (beginsAnywhere: boolean) => Promise<Appended>): Promise<Appended> {
    const { features, clock } = this.#with;
    const hasWaited = this.#waitsUntilMs !== undefined && clock.monotonicMs() >= this.#waitsUntilMs;
    return append(hasWaited && features.has('anyFirstSequence')).catch(async (error: unknown) => {
      if (hasWaited || !(error instanceof ApiError)) throw error;
      const isUnknown = error.code === 'UNKNOWN_PRODUCER';
      if (!isUnknown && (error.code !== 'SEQUENCE_GAP' || this.#isAfterOwn)) throw error;
      this.#waitsUntilMs ??= clock.monotonicMs() + (isUnknown && (await this.#wasDeleted()) ? afterDeletionMs : waitMs);
      throw new ApiError('OVERLOADED', 'the batch waits for earlier ones of its producer', { cause: error });
    });
  }

  /** Whether a deleted log has the same name. */
  async #wasDeleted(): Promise<boolean> {
    const listed = this.#with.logs()?.catalog.list({ prefix: this.#log, isDeleted: true, limit: 1 });
    // Without the catalog, the longer wait is the safe one.
    const page = await listed?.catch(() => undefined);
    return page?.logs[0]?.name === this.#log;
  }
}
