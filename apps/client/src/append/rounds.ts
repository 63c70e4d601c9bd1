import type { Clock, Timer } from '@commitlog/runtime';

/** A round ends after this time at the latest, so that a slow log does not hold up the others. */
const roundMsMax = 10;
/** A round with fewer senders than this delays no batch. */
const sendersMin = 4;

export interface RoundsComponents {
  readonly clock: Clock;
  /** Runs a function after the current turn. */
  readonly defer: (work: () => void) => void;
}

/** A sender. */
export interface RoundMember {
  /** Called when a batch that had to wait may be sent. */
  resume(): void;
}

/**
 * Lets the senders of a client send their small batches at the same time. The batches of a round
 * share messages, disk writes and syncs on all servers. The next round begins when they are
 * answered.
 */
export class Rounds {
  readonly #with: RoundsComponents;
  readonly #unanswered = new Set<RoundMember>();
  readonly #waiting = new Set<RoundMember>();
  #beganMs = 0;
  /** Whether the round accepts no more batches. */
  #isClosed = false;
  #timer: Timer | undefined;

  constructor(components: RoundsComponents) {
    this.#with = components;
  }

  /** Whether a small batch must wait for the next round. If so, `member.resume` is called then. */
  delays(member: RoundMember): boolean {
    if (!this.#isClosed) return false;
    const { clock } = this.#with;
    const leftMs = this.#beganMs + roundMsMax - clock.monotonicMs();
    if (leftMs <= 0) {
      this.#end();
      return false;
    }
    this.#waiting.add(member);
    this.#timer ??= clock.after(leftMs, () => this.#end());
    return true;
  }

  /** A sender has sent a small batch. */
  sent(member: RoundMember): void {
    this.#unanswered.add(member);
    if (this.#unanswered.size !== sendersMin) return;
    this.#beganMs = this.#with.clock.monotonicMs();
    // The other senders of this turn still join.
    this.#with.defer(() => {
      this.#isClosed = this.#unanswered.size >= sendersMin;
    });
  }

  /** A sender has got a response, or no longer waits for one. */
  answered(member: RoundMember): void {
    if (this.#unanswered.delete(member) && this.#unanswered.size === 0) this.#end();
  }

  #end(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#isClosed = false;
    this.#unanswered.clear();
    for (const member of this.#waiting) member.resume();
    this.#waiting.clear();
  }
}
