import type { PendingBatch } from './pending.js';
import type { SenderComponents } from './sender-components.js';

/**
 * Asks the cluster for its size limit before a batch is refused as too large, because the limit may
 * have been raised. One request serves all appends that began before it.
 */
export class LimitRefresh {
  readonly #with: Pick<SenderComponents, 'wire' | 'clock'>;
  readonly #onOver: () => void;
  /** Start of the last request, by the monotonic clock. */
  #askedMs = Number.NEGATIVE_INFINITY;
  #isAsking = false;

  /** @param onOver called when a request has ended, also without a response */
  constructor(components: Pick<SenderComponents, 'wire' | 'clock'>, onOver: () => void) {
    this.#with = components;
    this.#onOver = onOver;
  }

  /** Whether the batch must wait for a response. Starts the request if one is needed. */
  delays(batch: PendingBatch): boolean {
    const { wire, clock } = this.#with;
    if (batch.byteLength <= wire.batchBytesMax || wire.refreshLimit === undefined) return false;
    if (!this.#isAsking && batch.entries[0]!.sinceMs > this.#askedMs) {
      this.#isAsking = true;
      this.#askedMs = clock.monotonicMs();
      wire.refreshLimit(() => {
        this.#isAsking = false;
        this.#onOver();
      });
    }
    return this.#isAsking;
  }
}
