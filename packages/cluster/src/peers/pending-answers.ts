import { type MemberId, nodeOf } from '@commitlog/raft';
import { type Clock, repeat, type Timer } from '@commitlog/runtime';

/** This node's member of a Raft group. */
export interface Follower {
  readonly leader: MemberId | null;
}

const checkEveryMs = 50;

/**
 * Answers that this node expects from other nodes. If a node loses power, no connection closes, and
 * a call to it fails only after 5 s or more. This ends the wait earlier. All waits share one timer.
 */
export class PendingAnswers {
  readonly #clock: Clock;
  readonly #checks: Set<() => void> = new Set();
  #timer: Timer | undefined;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  /**
   * Waits for an answer until `isLost` holds. The call itself continues, and may take effect.
   *
   * @throws errors of the answer; the result of `lostError`
   */
  wait<T>(answer: Promise<T>, isLost: () => boolean, lostError: () => Error): Promise<T> {
    return new Promise((resolve, reject) => {
      const check = (): void => {
        if (!isLost()) return;
        this.#checks.delete(check);
        reject(lostError());
      };
      const over = (): void => void this.#checks.delete(check);
      this.#checks.add(check);
      answer.then(resolve, reject);
      answer.then(over, over);
      this.#timer ??= repeat({ everyMs: checkEveryMs }, this.#clock, () => this.#checkAll());
    });
  }

  #checkAll(): void {
    for (const check of this.#checks) check();
    if (this.#checks.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

/** Whether a member knows a leader on another node than `node`. */
export function isReplaced(node: string, { leader }: Follower): boolean {
  return leader !== null && nodeOf(leader) !== node;
}
