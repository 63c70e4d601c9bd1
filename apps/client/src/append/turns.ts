import type { Clock, Timer } from '@commitlog/runtime';
import { AnswerTime } from '../cluster/answer-time.js';

/** A request that has begun. */
export interface Turn {
  readonly beganMs: number;
}

export interface TurnsSettings {
  /** A slow answer takes twice as long as the fastest one, and this much more. */
  readonly queueMs: number;
  /** The places grow by at most this factor after each stall. */
  readonly growthMax: number;
  /** Number of requests that never wait. */
  readonly placesMin: number;
}

const placesMax = 4096;
/** The fastest answer is forgotten at this rate, in ms per ms: the way may have become longer. */
const forgetting = 0.0005;
/** Time without an answer after which a server that is usually quick may have stopped. */
const stallMs = 1000;
/** Number of checks in that time. A blocked process uses up only one. */
const checksMax = 4;
/** When a server counts as busy and as ahead of another. */
const givingWay = { busyMs: 100, aheadMs: 250 };

/**
 * Limits how many logs have a request under way, once the answers become slow. The others wait in
 * the client, where later records join their batches. A queue in the server would only delay them,
 * and their timeouts would add more work.
 */
export class Turns {
  /** Callers note each acknowledged batch: a turn covers only the first of several. */
  readonly answerTime: AnswerTime;
  readonly #settings: TurnsSettings;
  readonly #clock: Clock;
  readonly #running = new Set<Turn>();
  /** Each with the start of its wait, the oldest first. */
  readonly #waiting = new Map<() => void, number>();
  readonly #longestWaitMs: () => number;
  #places: number;
  #fastest = { ms: Number.POSITIVE_INFINITY, atMs: 0 };
  /** The request that has just got its place. */
  #resumed: (() => void) | undefined;
  #hasAnswer = false;
  /** The server has had its extra time, and has not answered since. */
  #isStalled = false;
  #timer: Timer | undefined;

  /** @param longestWaitMs the highest `waitedMs` among the turns of all servers */
  constructor(settings: TurnsSettings, clock: Clock, longestWaitMs: () => number = () => 0) {
    this.#longestWaitMs = longestWaitMs;
    this.#settings = settings;
    this.#places = settings.placesMin;
    this.answerTime = new AnswerTime(clock);
    this.#clock = clock;
  }

  /** After this time without any answer, the running requests no longer hold up the others. */
  get stallMs(): number {
    return this.#isStalled ? stallMs : this.answerTime.overdueMs(stallMs);
  }

  /** For how long the first waiting request has waited. */
  get waitedMs(): number {
    const [sinceMs] = this.#waiting.values();
    return sinceMs === undefined ? 0 : this.#clock.monotonicMs() - sinceMs;
  }

  /** Whether a request must wait. Then `resume` is called once, when it may begin. */
  delays(resume: () => void): boolean {
    if (resume === this.#resumed || (this.#waiting.size === 0 && this.#hasPlace)) return false;
    if (!this.#waiting.has(resume)) this.#waiting.set(resume, this.#clock.monotonicMs());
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

  /**
   * Each batch also costs its followers time. So among busy servers, one that is ahead gives way:
   * its many small batches would starve the logs of the slowest. A quick server never gives way.
   */
  get #hasPlace(): boolean {
    if (this.#running.size >= this.#places) return false;
    const { meanMs } = this.answerTime;
    const isBusy = !this.#isStalled && meanMs > 2 * this.#fastest.ms + givingWay.busyMs;
    if (!isBusy || this.waitedMs + givingWay.aheadMs > this.#longestWaitMs()) return true;
    // It keeps one place. A request that takes longer than usual may belong to a stopped log.
    const nowMs = this.#clock.monotonicMs();
    return [...this.#running].every(({ beganMs }) => nowMs - beganMs > 2 * meanMs);
  }

  #adapt({ beganMs }: Turn): void {
    const atMs = this.#clock.monotonicMs();
    const ms = atMs - beganMs;
    const fastestMs = this.#fastest.ms + forgetting * (atMs - this.#fastest.atMs);
    if (ms < fastestMs) this.#fastest = { ms, atMs };
    this.#hasAnswer = true;
    this.#isStalled = false;
    const { queueMs, placesMin } = this.#settings;
    // The places that a stall has added would keep the batches small.
    if (ms > 2 * fastestMs + stallMs) this.#places = placesMin;
    else if (ms > 2 * fastestMs + queueMs) this.#places = Math.max(placesMin, this.#places - 0.5);
    else if (this.#waiting.size > 0) this.#places = Math.min(placesMax, this.#places + 0.5);
  }

  #resume(): void {
    for (const resume of this.#waiting.keys()) {
      if (!this.#hasPlace) return;
      this.#waiting.delete(resume);
      this.#resumed = resume;
      resume();
      this.#resumed = undefined;
    }
  }

  /** @param silentBefore number of checks in a row that have found no answer */
  #watch(silentBefore = 0): void {
    if (this.#timer !== undefined) return;
    this.#hasAnswer = false;
    this.#timer = this.#clock.after(this.stallMs / checksMax, () => {
      this.#timer = undefined;
      if (this.#waiting.size === 0) return;
      const silent = this.#hasAnswer ? 0 : silentBefore + 1;
      this.#watch(silent % checksMax);
      if (silent === checksMax) this.#passStuck();
      else this.#resume();
    });
  }

  /** Logs without a quorum, or with a paused leader, have all places. More of them may wait. */
  #passStuck(): void {
    const wanted = this.#running.size + this.#waiting.size;
    this.#places = Math.min(placesMax, wanted, this.#places * this.#settings.growthMax);
    this.#isStalled = true;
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

  /** When an answer of the slowest server is overdue. Close to 0 while all are quick. */
  get overdueMs(): number {
    return Math.max(0, ...Array.from(this.#appends.values(), ({ answerTime }) => answerTime.overdueMs(0)));
  }

  /** Each server has its own, so that a slow one does not hold up the logs of the others. */
  appendsTo(leader: string | undefined): Turns {
    const known = this.#appends.get(leader);
    if (known !== undefined) return known;
    if (this.#appends.size === leadersMax) this.#appends.clear();
    const longestWaitMs = (): number => Math.max(...Array.from(this.#appends.values(), ({ waitedMs }) => waitedMs));
    const turns = new Turns(ofAppends, this.#clock, longestWaitMs);
    this.#appends.set(leader, turns);
    return turns;
  }
}
