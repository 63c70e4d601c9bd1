import type { Clock } from '@commitlog/runtime';

/** Number of small sets in one turn of the event loop. They share a frame to each other node. */
const setsPerTurn = 32;
/** A larger set counts as several, because a connection drops what exceeds its queue. */
const smallSetBytes = 32 * 1024;
/** So four sets of any size fit into a turn. */
const weightMax = setsPerTurn / 4;
/** After such a pause between two sets, another turn has probably begun. */
const pauseMs = 0.5;

/**
 * Lets the logs of a node take turns. If a thousand logs proposed their appends at the same time,
 * each write would wait for all others, and Raft would take that for a stalled disk. With turns the
 * appends wait in their logs instead, where later ones join them and share their write.
 *
 * @deprecated The broker paces the appends of a node. This still works for logs without a broker.
 */
export class AppendTurns {
  /** Has no effect, and stays 0. */
  setsInFlight = 0;
  readonly #clock: Clock;
  readonly #waiting: { readonly weight: number; readonly resolve: () => void }[] = [];
  #left: number = setsPerTurn;
  #takenAtMs = Number.NEGATIVE_INFINITY;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  /**
   * @param bytes size of the caller's waiting appends. Default: they count as large
   * @returns resolves when the caller may propose; `undefined` if it may at once
   */
  take(bytes: number = Number.POSITIVE_INFINITY): Promise<void> | undefined {
    const weight = Math.min(weightMax, 1 + Math.floor(bytes / smallSetBytes));
    const nowMs = this.#clock.monotonicMs();
    if (this.#waiting.length === 0 && nowMs - this.#takenAtMs >= pauseMs) this.#left = setsPerTurn;
    this.#takenAtMs = nowMs;
    if (this.#left > 0) {
      this.#left -= weight;
      return undefined;
    }
    if (this.#waiting.length === 0) this.#nextTurn();
    return new Promise((resolve) => this.#waiting.push({ weight, resolve }));
  }

  #nextTurn(): void {
    this.#clock.after(0, () => {
      this.#left = setsPerTurn;
      while (this.#left > 0 && this.#waiting.length > 0) {
        const { weight, resolve } = this.#waiting.shift()!;
        this.#left -= weight;
        resolve();
      }
      if (this.#waiting.length > 0) this.#nextTurn();
    });
  }
}
