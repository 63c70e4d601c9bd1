import { ApiError } from '@commitlog/api';
import type { Clock } from '@commitlog/runtime';
import type { ProducerRequest } from '../calls/append-types.js';

/** Number of producers whose latest attempt a node remembers, of each kind. */
const countMax = 10_000;
/** Limits the size of a key. Longer names are refused later. */
const nameLengthMax = 256;
/** The client of a temporary producer opens it again if an even later request fences it. */
const temporaryMs = 3_600_000;

interface Attempt {
  readonly number: bigint;
  readonly expiresAtMs: number;
}

/**
 * The latest attempts of clients to open their producers. A node that was paused or cut off passes
 * a request on long after the client has repeated it, or has replaced the producer. Opening the
 * producer once more would fence that client.
 */
export class OpenAttempts {
  readonly #clock: Pick<Clock, 'wallMs'>;
  /** The latest attempt for each client and producer. The least recently used comes first. */
  readonly #ofLasting: Map<string, Attempt> = new Map();
  readonly #ofTemporary: Map<string, Attempt> = new Map();

  constructor(clock: Pick<Clock, 'wallMs'>) {
    this.#clock = clock;
  }

  /** @throws ApiError `PRODUCER_FENCED` if a later attempt was admitted before */
  admit(subject: string, request: ProducerRequest & { readonly log: string }): void {
    const { attempt, log, name, group, groupEpoch, isTemporary = false } = request;
    // Each request without a name opens another producer.
    if (attempt === undefined || name === '') return;
    const { clientId, number } = attempt;
    const names = [name, group].map((text) => text?.slice(0, nameLengthMax));
    // Each epoch of a group has its own entry, because the log refuses older epochs itself.
    const key = JSON.stringify([subject, `${clientId} ${groupEpoch}`, log, names]);
    const latest = isTemporary ? this.#ofTemporary : this.#ofLasting;
    if (number < (latest.get(key)?.number ?? 0n)) {
      const message = 'this client has opened the producer again with a later request: use that producer';
      throw new ApiError('PRODUCER_FENCED', message);
    }
    const nowMs = this.#clock.wallMs();
    latest.delete(key);
    latest.set(key, { number, expiresAtMs: isTemporary ? nowMs + temporaryMs : Number.POSITIVE_INFINITY });
    for (const [oldest, { expiresAtMs }] of latest) {
      if (latest.size <= countMax && expiresAtMs > nowMs) break;
      latest.delete(oldest);
    }
  }
}
