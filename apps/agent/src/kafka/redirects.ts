import type { Clock } from '@commitlog/runtime';

interface Redirect {
  /** The sequences of the batches that were refused. */
  readonly refused: Set<number>;
  /** Until then, batches are passed on. */
  forwardsUntilMs: number;
}

/** How long batches are passed on for a client that has not found the leader. */
const forwardMs = 30_000;
/** A client has at most five batches in flight for a partition. */
const refusedMax = 8;
const logsMax = 4096;

/**
 * Decides for one connection what happens to a batch for a log that another node leads. A client
 * looks for the leader only after a refusal, and otherwise takes the slower way for minutes. So a
 * batch is refused once. If it comes back, the client knows no better node, and it is passed on.
 *
 * Only for idempotent producers: other batches could overtake a refused one.
 */
export class Redirects {
  readonly #clock: Clock;
  readonly #logs = new Map<string, Redirect>();

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  choose(log: string, sequence: number): 'redirect' | 'forward' {
    const redirect = this.#logs.get(log);
    if (redirect === undefined) return 'redirect';
    const nowMs = this.#clock.monotonicMs();
    if (redirect.refused.has(sequence) || redirect.refused.size >= refusedMax) {
      redirect.refused.clear();
      redirect.forwardsUntilMs = nowMs + forwardMs;
    }
    return nowMs < redirect.forwardsUntilMs ? 'forward' : 'redirect';
  }

  /** Notes that a batch was refused because another node leads its log. */
  refused(log: string, sequence: number): void {
    if (this.#logs.size === logsMax && !this.#logs.has(log)) this.#logs.clear();
    const redirect = this.#logs.get(log) ?? { refused: new Set(), forwardsUntilMs: 0 };
    this.#logs.set(log, redirect);
    redirect.refused.add(sequence);
  }
}
