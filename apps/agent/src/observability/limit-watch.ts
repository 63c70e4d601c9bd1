import type { Alarm, LimitUse } from '@commitlog/cluster/internal';
import type { Clock, Logger, Timer } from '@commitlog/runtime';

/** A node warns from this share of a limit on. */
const warningShare = 0.8;
const checkEveryMs = 5000;
const kind = 'near-limit';

export interface LimitWatchComponents {
  readonly uses: () => readonly LimitUse[];
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Warns before a limit is reached: in the status throughout, and in the log at the start. */
export class LimitWatch {
  readonly #with: LimitWatchComponents;
  #logged: ReadonlySet<string> = new Set();
  #timer: Timer | undefined;

  constructor(components: LimitWatchComponents) {
    this.#with = components;
  }

  start(): void {
    const { clock, logger } = this.#with;
    const near = this.#near();
    for (const use of near) {
      if (!this.#logged.has(use.what)) logger.warn({ kind }, `a limit is near. ${messageOf(use)}`);
    }
    this.#logged = new Set(near.map(({ what }) => what));
    this.#timer?.cancel();
    this.#timer = clock.after(checkEveryMs, () => this.start());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  alarms(): Alarm[] {
    return this.#near().map((use) => ({ kind, message: messageOf(use), isWarning: true }));
  }

  #near(): LimitUse[] {
    return this.#with.uses().filter(({ used, max }) => used >= warningShare * max);
  }
}

function messageOf({ what, used, max, advice }: LimitUse): string {
  return `There are ${used.toLocaleString('en-US')} of at most ${max.toLocaleString('en-US')} ${what}. ${advice()}`;
}
