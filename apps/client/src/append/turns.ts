import type { Clock, Timer } from '@commitlog/runtime';

/** A request that has begun. */
export interface Turn {
  readonly beganMs: number;
}

/** Number of requests that never wait. */
const placesMin = 8;
const placesMax = 4096;
/** The fastest answer is forgotten at this rate, in ms per ms: the way may have become longer. */
const forgetting = 0.0005;
/** Time without any answer after which the running requests no longer hold up the others. */
const patienceMs = 1000;

/**
 * Limits how many logs have a request under way, once the answers become slow. The others wait in
 * the client, where later records join their batches. A queue in the server would only delay them,
 * and their timeouts would add more work.
 */
export class Turns {
  readonly #queueMs: number;
  readonly #clock: Clock;
  readonly #running = new Set<Turn>();
  readonly #waiting = new Set<() => void>();
  #places: number = placesMin;
  #fastest = { ms: Number.POSITIVE_INFINITY, atMs: 0 };
  #hasAnswer = false;
  #timer: Timer | undefined;

  /** @param queueMs a slow answer takes twice as long as the fastest one, and this much more */
  constructor(queueMs: number, clock: Clock) {
    this.#queueMs = queueMs;
    this.#clock = clock;
  }

  /** Whether a request must wait. Then `resume` is called once, when it may begin. */
  delays(resume: () => void): boolean {
    if (this.#running.size < this.#places) return false;
    this.#waiting.add(resume);
    this.#watch();
    return true;
  }

  begin(): Turn {
    const turn = { beganMs: this.#clock.monotonicMs() };
    this.#running.add(turn);
    return turn;
  }

  /** @param isServed whether the request has succeeded. A quick refusal says nothing about load */
  end(turn: Turn, isServed: boolean): void {
    this.#running.delete(turn);
    if (isServed) this.#adapt(turn);
    this.#resume();
  }

  #adapt({ beganMs }: Turn): void {
    const atMs = this.#clock.monotonicMs();
    const ms = atMs - beganMs;
    const fastestMs = this.#fastest.ms + forgetting * (atMs - this.#fastest.atMs);
    if (ms < fastestMs) this.#fastest = { ms, atMs };
    this.#hasAnswer = true;
    if (ms > 2 * fastestMs + this.#queueMs) this.#places = Math.max(placesMin, this.#places - 0.5);
    else if (this.#waiting.size > 0) this.#places = Math.min(placesMax, this.#places + 0.5);
  }

  #resume(): void {
    for (const resume of this.#waiting) {
      if (this.#running.size >= this.#places) return;
      this.#waiting.delete(resume);
      resume();
    }
  }

  /** Logs without a quorum may have taken all places. */
  #watch(): void {
    this.#timer ??= this.#clock.after(patienceMs, () => {
      this.#timer = undefined;
      if (!this.#hasAnswer) this.#running.clear();
      this.#hasAnswer = false;
      this.#resume();
      if (this.#waiting.size > 0) this.#watch();
    });
  }
}

/** Openings may wait longer in the server, where they share transactions of the catalog. */
const queueMsOf = { opens: 200, appends: 20 };

/** All turns of a client. */
export class ClientTurns {
  /** For producers. The first one of a log makes the nodes create its replicas. */
  readonly opens: Turns;
  readonly #clock: Clock;
  readonly #appends = new Map<string | undefined, Turns>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.opens = new Turns(queueMsOf.opens, clock);
  }

  /** Each server has its own, so that a slow one does not hold up the logs of the others. */
  appendsTo(leader: string | undefined): Turns {
    const turns = this.#appends.get(leader) ?? new Turns(queueMsOf.appends, this.#clock);
    this.#appends.set(leader, turns);
    return turns;
  }
}
