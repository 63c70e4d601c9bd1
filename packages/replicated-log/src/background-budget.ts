import type { Clock, Timer } from '@commitlog/runtime';

/** Work that a node does by itself, and that copies records. */
export type BackgroundKind = 'moving' | 'gathering' | 'cleaning' | 'erasing';

export interface BackgroundRequest {
  readonly kind: BackgroundKind;
  /** From 0, for work with a tenth of the time, to 1, for work that never rests. Default: 0. */
  readonly urgency?: number;
  /** Ends the wait for a turn. */
  readonly signal?: AbortSignal | undefined;
}

/** What one kind of work has cost so far. */
export interface BackgroundCost {
  readonly ms: number;
  readonly bytes: number;
}

interface Waiting {
  readonly urgency: number;
  readonly sinceMs: number;
  readonly begin: () => void;
}

/** Without urgency, the rest before a step is this many times as long as the previous step. */
const restFactor = 9;
/** A longer step probably waits for another node, so it no longer delays the others. */
const turnMsMax = 5000;
/** After this wait, a step goes before more urgent ones. Otherwise they could starve it. */
const patienceMs = 30_000;

/**
 * Shares a node's time between its clients and its background work. Steps run one at a time, with a
 * rest before each. The rest follows the duration of the steps, so a busy node does less.
 */
export class BackgroundBudget {
  readonly #clock: Clock;
  readonly #waiting: Set<Waiting> = new Set();
  readonly #costs: Record<BackgroundKind, { ms: number; bytes: number }> = {
    moving: { ms: 0, bytes: 0 },
    gathering: { ms: 0, bytes: 0 },
    cleaning: { ms: 0, bytes: 0 },
    erasing: { ms: 0, bytes: 0 },
  };
  #isBusy = false;
  #lastTurn = { endMs: Number.NEGATIVE_INFINITY, durationMs: 0 };
  #rest: Timer | undefined;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  get costs(): Readonly<Record<BackgroundKind, BackgroundCost>> {
    return this.#costs;
  }

  /**
   * Waits for a turn, and runs a step in it.
   *
   * @param step returns the number of bytes that it has copied
   * @throws the error of the step; the signal's reason if it aborts before the step begins
   */
  async run({ kind, urgency = 0, signal }: BackgroundRequest, step: () => Promise<number>): Promise<void> {
    await this.#turn(Math.min(1, Math.max(0, urgency)), signal);
    const beganMs = this.#clock.monotonicMs();
    let hasTurn = true;
    const endTurn = (): void => {
      if (!hasTurn) return;
      hasTurn = false;
      const endMs = this.#clock.monotonicMs();
      this.#lastTurn = { endMs, durationMs: Math.min(turnMsMax, endMs - beganMs) };
      this.#isBusy = false;
      this.#schedule();
    };
    const overdue = this.#clock.after(turnMsMax, endTurn);
    try {
      const bytes = await step();
      this.#costs[kind].bytes += bytes;
    } finally {
      this.#costs[kind].ms += this.#clock.monotonicMs() - beganMs;
      overdue.cancel();
      endTurn();
    }
  }

  #turn(urgency: number, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#waiting.delete(waiting);
        reject(signal?.reason);
        this.#schedule();
      };
      const begin = (): void => {
        signal?.removeEventListener('abort', abort);
        resolve();
      };
      const waiting: Waiting = { urgency, sinceMs: this.#clock.monotonicMs(), begin };
      signal?.addEventListener('abort', abort, { once: true });
      this.#waiting.add(waiting);
      this.#schedule();
    });
  }

  #schedule(): void {
    this.#rest?.cancel();
    const [oldest] = this.#waiting;
    if (this.#isBusy || oldest === undefined) return;
    const mostUrgent = [...this.#waiting].reduce((most, each) => (each.urgency > most.urgency ? each : most));
    const nowMs = this.#clock.monotonicMs();
    const { endMs, durationMs } = this.#lastTurn;
    const restMs = endMs + restFactor * (1 - mostUrgent.urgency) * durationMs - nowMs;
    if (restMs >= 1) {
      this.#rest = this.#clock.after(restMs, () => this.#schedule());
      return;
    }
    const next = nowMs - oldest.sinceMs >= patienceMs ? oldest : mostUrgent;
    this.#waiting.delete(next);
    this.#isBusy = true;
    next.begin();
  }
}
