import type { Clock } from '@commitlog/runtime';

export interface RequestLimitsSettings {
  /** Number of requests that one sender may begin in a second. */
  readonly perSecondMax: number;
  /** Number of requests that one sender may have open at once. */
  readonly openMax: number;
}

/** An admitted request, with a function to call when it has ended; or when to try again. */
export type Admission = { readonly done: () => void } | { readonly retryAfterS: number };

const secondMs = 1000;
/** How long a sender with too many open requests should wait: some of them last up to a minute. */
const openRetryS = 10;

/** Limits the requests of each sender. */
export class RequestLimits {
  readonly #settings: RequestLimitsSettings;
  readonly #clock: Clock;
  readonly #open: Map<string, number> = new Map();
  /** Number of requests of each sender in the present second. */
  #begun: Map<string, number> = new Map();
  #secondBeganMs = Number.NEGATIVE_INFINITY;

  constructor(settings: RequestLimitsSettings, { clock }: { readonly clock: Clock }) {
    this.#settings = settings;
    this.#clock = clock;
  }

  /** @param sender id of a token, or an address */
  admit(sender: string): Admission {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#secondBeganMs >= secondMs) {
      this.#secondBeganMs = nowMs;
      this.#begun = new Map();
    }
    const begun = this.#begun.get(sender) ?? 0;
    if (begun >= this.#settings.perSecondMax) return { retryAfterS: 1 };
    this.#begun.set(sender, begun + 1);
    const open = this.#open.get(sender) ?? 0;
    if (open >= this.#settings.openMax) return { retryAfterS: openRetryS };
    this.#open.set(sender, open + 1);
    return { done: () => this.#done(sender) };
  }

  #done(sender: string): void {
    const open = this.#open.get(sender)!;
    if (open === 1) this.#open.delete(sender);
    else this.#open.set(sender, open - 1);
  }
}
