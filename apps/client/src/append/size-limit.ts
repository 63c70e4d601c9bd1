import type { Clock } from '@commitlog/runtime';
import type { Transport } from './in-flight.js';
import type { PendingBatch } from './pending-batch.js';

export interface SizeLimitComponents {
  readonly transport: Pick<Transport, 'batchBytesMax' | 'refreshLimit'>;
  readonly clock: Clock;
  /** A batch that has waited can be checked again. */
  readonly onRefreshed: () => void;
}

/**
 * Compares batches with the cluster's size limit. It asks for that limit again before it calls a
 * batch too large, because the limit may have been raised. One request serves all appends that
 * began before it.
 */
export class SizeLimit {
  readonly #with: SizeLimitComponents;
  /** Start of the last request, by the monotonic clock. */
  #askedMs = Number.NEGATIVE_INFINITY;
  #isAsking = false;

  constructor(components: SizeLimitComponents) {
    this.#with = components;
  }

  check(batch: PendingBatch): 'fits' | 'too-large' | 'asking' {
    const { transport, clock, onRefreshed } = this.#with;
    if (batch.byteLength <= transport.batchBytesMax) return 'fits';
    if (transport.refreshLimit !== undefined && !this.#isAsking && batch.entries[0]!.sinceMs > this.#askedMs) {
      this.#isAsking = true;
      this.#askedMs = clock.monotonicMs();
      transport.refreshLimit(() => {
        this.#isAsking = false;
        onRefreshed();
      });
    }
    return this.#isAsking ? 'asking' : 'too-large';
  }
}
