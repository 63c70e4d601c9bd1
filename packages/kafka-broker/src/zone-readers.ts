import { type Clock, sleep, Wakeup } from '@commitlog/runtime';

/** A connection whose consumer names a zone. */
export interface ZoneReader {
  /** Ends the wait of its running Fetch. */
  interrupt(): void;
}

/** Time for gossip to tell the other nodes. Until then, they would send the consumers back here. */
const spreadMs = 1000;
/** How long a node that stops waits for the next Fetch of a busy consumer. */
const waitMsMax = 4000;
/** Time to send the last answer, because a connection that drains does not wait for a Fetch. */
const lingerMs = 500;

/**
 * The consumers that may have been sent to this node. kafkajs stays with such a replica for five
 * minutes even if it is down, so a node names another one before it stops.
 */
export class ZoneReaders {
  readonly #clock: Clock;
  readonly #wakeup: Wakeup;
  readonly #readers = new Set<ZoneReader>();
  #isLeaving = false;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
    this.#wakeup = new Wakeup({ clock });
  }

  /** Whether the consumers should read from other nodes. */
  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  add(reader: ZoneReader): void {
    this.#readers.add(reader);
  }

  /** Call this when a consumer has been sent away, or its connection has closed. */
  delete(reader: ZoneReader): void {
    if (this.#readers.delete(reader)) this.#wakeup.ring();
  }

  /** @param withdraw announces that this node is no broker any more. Not called without consumers */
  async sendAway(withdraw: () => void): Promise<void> {
    if (this.#readers.size === 0) return;
    withdraw();
    await sleep(spreadMs, this.#clock);
    this.#isLeaving = true;
    for (const reader of this.#readers) reader.interrupt();
    const endMs = this.#clock.monotonicMs() + waitMsMax;
    while (this.#readers.size > 0 && this.#clock.monotonicMs() < endMs) {
      await this.#wakeup.next(endMs - this.#clock.monotonicMs());
    }
    await sleep(lingerMs, this.#clock);
  }
}
