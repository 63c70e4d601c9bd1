import type { Clock, Timer } from '@commitlog/runtime';

/** A request that has begun. */
export interface Turn {
  readonly beganMs: number;
}

export interface TurnsSettings {
  /** A slow answer takes twice as long as the fastest one, and this much more. */
  readonly queueMs: number;
  /** The places grow by at most this factor after each second without an answer. */
  readonly growthMax: number;
  /** Number of requests that never wait. */
  readonly placesMin: number;
}

const placesMax = 4096;
/** The fastest answer is forgotten at this rate, in ms per ms: the way may have become longer. */
const forgetting = 0.0005;
/** Time without any answer after which the running requests no longer hold up the others. */
const patienceMs = 1000;
/** Number of checks in that time. A blocked process uses up only one. */
const checksMax = 4;

/**
 * Limits how many logs have a request under way, once the answers become slow. The others wait in
 * the client, where later records join their batches. A queue in the server would only delay them,
 * and their timeouts would add more work.
 */
export class Turns {
  readonly #settings: TurnsSettings;
  readonly #clock: Clock;
  readonly #running = new Set<Turn>();
  readonly #waiting = new Set<() => void>();
  #places: number;
  #fastest = { ms: Number.POSITIVE_INFINITY, atMs: 0 };
  #hasAnswer = false;
  #timer: Timer | undefined;

  constructor(settings: TurnsSettings, clock: Clock) {
    this.#settings = settings;
    this.#places = settings.placesMin;
    this.#clock = clock;
  }

  /** Whether a request must wait. Then `resume` is called once, when it may begin. */
  delays(resume: () => void): boolean {
    if (this.#running.size < this.#places) return false;
    this.#waiting.add(resume);
    this.#watch();
    return true;
  }

  /** The request no longer waits here. */
  withdraw(resume: () => void): void {
    this.#waiting.delete(resume);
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
    const { queueMs, placesMin } = this.#settings;
    if (ms > 2 * fastestMs + queueMs) this.#places = Math.max(placesMin, this.#places - 0.5);
    else if (this.#waiting.size > 0) this.#places = Math.min(placesMax, this.#places + 0.5);
  }

  #resume(): void {
    for (const resume of this.#waiting) {
      if (this.#running.size >= this.#places) return;
      this.#waiting.delete(resume);
      resume();
    }
  }

  /** @param silentBefore number of checks in a row that have found no answer */
  #watch(silentBefore = 0): void {
    if (this.#timer !== undefined) return;
    this.#hasAnswer = false;
    this.#timer = this.#clock.after(patienceMs / checksMax, () => {
      this.#timer = undefined;
      if (this.#waiting.size === 0) return;
      const silent = this.#hasAnswer ? 0 : silentBefore + 1;
      this.#watch(silent % checksMax);
      if (silent === checksMax) this.#passStuck();
    });
  }

  /** Logs without a quorum, or with a paused leader, have all places. More of them may wait. */
  #passStuck(): void {
    const wanted = this.#running.size + this.#waiting.size;
    this.#places = Math.min(placesMax, wanted, this.#places * this.#settings.growthMax);
    this.#running.clear();
    this.#resume();
  }
}

/**
 * Openings that begin together share a lookup, a transaction of the catalog, its confirmation, and
 * the writes of a carrier. They get more places, and may wait longer in the server.
 */
const ofOpens: TurnsSettings = { queueMs: 200, growthMax: 2, placesMin: 128 };
/** All logs of a silent leader must send: only an unanswered batch makes a log seek a new one. */
const ofAppends: TurnsSettings = { queueMs: 20, growthMax: Number.POSITIVE_INFINITY, placesMin: 8 };
/** Number of leaders that are remembered. Servers may get a new address with each restart. */
const leadersMax = 1024;

/** All turns of a client. */
export class ClientTurns {
  /** For producers. The first one of a log makes the nodes create its replicas. */
  readonly opens: Turns;
  readonly #clock: Clock;
  readonly #appends = new Map<string | undefined, Turns>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.opens = new Turns(ofOpens, clock);
  }

  /** Each server has its own, so that a slow one does not hold up the logs of the others. */
  appendsTo(leader: string | undefined): Turns {
    const known = this.#appends.get(leader);
    if (known !== undefined) return known;
    if (this.#appends.size === leadersMax) this.#appends.clear();
    const turns = new Turns(ofAppends, this.#clock);
    this.#appends.set(leader, turns);
    return turns;
  }
}
