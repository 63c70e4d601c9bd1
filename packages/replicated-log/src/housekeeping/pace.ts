import type { Clock, Timer } from '@commitlog/runtime';
import type { JobCost, JobKind, StepRequest, Turn } from './job.js';

interface TurnRules {
  /** Without urgency, the rest before a step is this many times as long as the previous step. */
  readonly restFactor: number;
  /** A longer step no longer delays the others. */
  readonly turnMsMax: number;
}

/** Steps that run one at a time. */
interface Queue extends TurnRules {
  /** In the order of their arrival. */
  readonly waiting: Set<Waiting>;
  isBusy: boolean;
  /** Whether the last step went first only because it had waited for long. */
  wasOverdue: boolean;
  lastTurn: { readonly endMs: number; readonly durationMs: number };
  rest: Timer | undefined;
}

interface Waiting {
  readonly kind: JobKind;
  readonly urgency: number;
  readonly sinceMs: number;
  readonly begin: () => void;
}

/** After this wait, a step goes before more urgent ones. Otherwise they could starve it. */
const patienceMs = 30_000;
/** A longer step probably waits for another node. */
const ofCopies: TurnRules = { restFactor: 9, turnMsMax: 5000 };
/** Its rate is its rest. */
const ofScrub: TurnRules = { restFactor: 0, turnMsMax: 5000 };
/** A run keeps its turn to the end, because a node has memory for the keys of only one. */
const ofCompaction: TurnRules = { restFactor: 0, turnMsMax: Number.POSITIVE_INFINITY };
/** A clock accepts delays of up to 2^31−1 ms. */
export const delayMsMax: number = 2 ** 30;

/**
 * Shares a node's time between its clients and its background work. Steps that copy records
 * take turns, with a rest before each. The rest follows the duration of the steps, so a busy node
 * does less. A kind of work may also have a rate.
 */
export class Pace {
  readonly #clock: Clock;
  readonly #queues: Partial<Record<JobKind, Queue>>;
  readonly #costs: Map<JobKind, { ms: number; bytes: number }> = new Map();
  /** When the bytes of each kind will have been paid for at its rate. */
  readonly #paidMs: Map<JobKind, number> = new Map();

  constructor(clock: Clock) {
    const copies = newQueue(ofCopies);
    this.#clock = clock;
    // The other kinds are cheap, or mostly wait for a network, so they need no turn.
    this.#queues = {
      moving: copies,
      gathering: copies,
      cleaning: copies,
      erasing: copies,
      shortening: copies,
      scrub: newQueue(ofScrub),
      compaction: newQueue(ofCompaction),
    };
  }

  /** For each kind that takes turns. */
  get costs(): ReadonlyMap<JobKind, JobCost> {
    const kinds = Object.keys(this.#queues) as JobKind[];
    return new Map(kinds.map((kind) => [kind, this.#costOf(kind)]));
  }

  /**
   * Waits for a turn, if the kind needs one, and runs a step in it.
   *
   * @throws the error of the step; the signal's reason if it aborts before the step begins
   */
  async run(request: StepRequest, signal: AbortSignal, step: (turn: Turn) => Promise<void>): Promise<void> {
    const turn: Turn = { signal, count: (bytes, options) => this.#count(request, bytes, options?.isExempt) };
    const queue = this.#queues[request.kind];
    signal.throwIfAborted();
    if (queue === undefined) return await step(turn);
    await this.#turnIn(queue, request, signal);
    const beganMs = this.#clock.monotonicMs();
    let hasTurn = true;
    const endTurn = (): void => {
      if (!hasTurn) return;
      hasTurn = false;
      const endMs = this.#clock.monotonicMs();
      queue.lastTurn = { endMs, durationMs: Math.min(queue.turnMsMax, endMs - beganMs) };
      queue.isBusy = false;
      this.#schedule(queue);
    };
    const overdue = Number.isFinite(queue.turnMsMax) ? this.#clock.after(queue.turnMsMax, endTurn) : undefined;
    try {
      await step(turn);
    } finally {
      this.#costOf(request.kind).ms += this.#clock.monotonicMs() - beganMs;
      overdue?.cancel();
      endTurn();
    }
  }

  #costOf(kind: JobKind): { ms: number; bytes: number } {
    return this.#costs.getOrInsert(kind, { ms: 0, bytes: 0 });
  }

  #count({ kind, bytesPerSecond = Number.POSITIVE_INFINITY }: StepRequest, bytes: number, isExempt = false): number {
    this.#costOf(kind).bytes += bytes;
    if (isExempt) return 0;
    const nowMs = this.#clock.monotonicMs();
    const beginsMs = Math.max(this.#paidMs.get(kind) ?? nowMs, nowMs);
    this.#paidMs.set(kind, beginsMs + (1000 * bytes) / bytesPerSecond);
    return beginsMs - nowMs;
  }

  #turnIn(queue: Queue, { kind, urgency = 0 }: StepRequest, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        queue.waiting.delete(waiting);
        reject(signal.reason);
        this.#schedule(queue);
      };
      const begin = (): void => {
        signal.removeEventListener('abort', abort);
        resolve();
      };
      const sinceMs = this.#clock.monotonicMs();
      const waiting: Waiting = { kind, urgency: Math.min(1, Math.max(0, urgency)), sinceMs, begin };
      signal.addEventListener('abort', abort, { once: true });
      queue.waiting.add(waiting);
      this.#schedule(queue);
    });
  }

  #schedule(queue: Queue): void {
    queue.rest?.cancel();
    if (queue.isBusy || queue.waiting.size === 0) return;
    const nowMs = this.#clock.monotonicMs();
    const { endMs, durationMs } = queue.lastTurn;
    let delayMs = Number.POSITIVE_INFINITY;
    let next: Waiting | undefined;
    let overdue: Waiting | undefined;
    for (const waiting of queue.waiting) {
      // A limit on the rate of a kind must not delay its urgent steps, which limit themselves.
      const unpaidMs = waiting.urgency === 1 ? 0 : (this.#paidMs.get(waiting.kind) ?? nowMs) - nowMs;
      const waitMs = Math.max(unpaidMs, endMs + queue.restFactor * (1 - waiting.urgency) * durationMs - nowMs);
      delayMs = Math.min(delayMs, waitMs);
      if (waitMs < 1 && (next === undefined || waiting.urgency > next.urgency)) next = waiting;
      if (unpaidMs < 1 && nowMs - waiting.sinceMs >= patienceMs) overdue ??= waiting;
    }
    if (next === undefined) {
      queue.rest = this.#clock.after(Math.min(delayMs, delayMsMax), () => this.#schedule(queue));
      return;
    }
    // Many overdue steps must not hold up an urgent one, so they get every second turn.
    const chosen = queue.wasOverdue ? next : (overdue ?? next);
    queue.wasOverdue = chosen !== next;
    queue.waiting.delete(chosen);
    queue.isBusy = true;
    chosen.begin();
  }
}

function newQueue({ restFactor, turnMsMax }: TurnRules): Queue {
  const lastTurn = { endMs: Number.NEGATIVE_INFINITY, durationMs: 0 };
  return { restFactor, turnMsMax, waiting: new Set(), isBusy: false, wasOverdue: false, lastTurn, rest: undefined };
}
