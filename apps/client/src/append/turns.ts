import type { Clock, Timer } from '@commitlog/runtime';
import { AnswerTime } from '../cluster/answer-time.js';
import { type RoundMember, Rounds } from './rounds.js';
import { RestartingTimeouts, type Timeouts } from './timeouts.js';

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
/** A starved server's mean answer takes twice as long as its fastest one, and this much more. */
const starvedMs = 300;
/** After a lookup, new logs get twice its time to become ready, but at most this. */
const preparingMsMax = 4000;

/**
 * Limits how many logs have a request under way, once the answers become slow. The others wait in
 * the client, where later records join their batches. A queue in the server would only delay them,
 * and their timeouts would add more work.
 */
export class Turns implements RoundMember {
  /** Callers note each acknowledged batch: a turn covers only the first of several. */
  readonly answerTime: AnswerTime;
  readonly #settings: TurnsSettings;
  readonly #clock: Clock;
  readonly #running = new Set<Turn>();
  /** The oldest first. */
  readonly #waiting = new Set<() => void>();
  readonly #rounds: Rounds | undefined;
  #places: number;
  #fastest = { ms: Number.POSITIVE_INFINITY, atMs: 0 };
  /** The request that has just got its place. */
  #resumed: (() => void) | undefined;
  #hasAnswer = false;
  /** The server has had its extra time, and has not answered since. */
  #isStalled = false;
  #timer: Timer | undefined;
  #lookups = 0;
  #preparingUntilMs = Number.NEGATIVE_INFINITY;

  /** @param rounds give out the places while the server is starved */
  constructor(settings: TurnsSettings, clock: Clock, rounds?: Rounds) {
    this.#rounds = rounds;
    this.#settings = settings;
    this.#places = settings.placesMin;
    this.answerTime = new AnswerTime(clock);
    this.#clock = clock;
  }

  /** After this time without any answer, the running requests no longer hold up the others. */
  get stallMs(): number {
    return this.#isStalled ? stallMs : this.answerTime.overdueMs(stallMs);
  }

  get isStarved(): boolean {
    return !this.#isStalled && this.answerTime.meanMs > 2 * this.#fastest.ms + starvedMs;
  }

  /** Without overdue requests: a stopped log or server must not hold up the rounds. */
  get unanswered(): number {
    const sinceMs = this.#clock.monotonicMs() - this.stallMs;
    return [...this.#running].filter(({ beganMs }) => beganMs > sinceMs).length;
  }

  /** Whether the servers seem to create logs. Further requests would only delay their answers. */
  get #isPreparing(): boolean {
    return this.#lookups > 0 || this.#clock.monotonicMs() < this.#preparingUntilMs;
  }

  /** Waits for the first lookup of a log. It is slow if a busy cluster must place the log. */
  async awaitLookup(lookup: Promise<unknown>): Promise<void> {
    const sinceMs = this.#clock.monotonicMs();
    this.#lookups += 1;
    await lookup.finally(() => {
      this.#lookups -= 1;
    });
    const nowMs = this.#clock.monotonicMs();
    this.#preparingUntilMs = Math.max(this.#preparingUntilMs, nowMs + Math.min(2 * (nowMs - sinceMs), preparingMsMax));
  }

  /** Whether a request must wait. Then `resume` is called once, when it may begin. */
  delays(resume: () => void): boolean {
    if (resume === this.#resumed || (this.#waiting.size === 0 && this.#hasPlace)) return false;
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
    if (this.isStarved) this.#rounds?.take(this);
    return turn;
  }

  /** @param isServed whether the request has succeeded. A quick refusal says nothing about load */
  end(turn: Turn, isServed: boolean): void {
    this.#running.delete(turn);
    if (isServed) this.#adapt(turn);
    this.#advance();
  }

  /** Begins the waiting requests that have a place. */
  resume(): void {
    for (const resume of this.#waiting) {
      if (!this.#hasPlace) return;
      this.#waiting.delete(resume);
      this.#resumed = resume;
      resume();
      this.#resumed = undefined;
    }
  }

  get #hasPlace(): boolean {
    if (this.#rounds !== undefined && this.isStarved) return this.#rounds.hasPlace(this);
    return this.#running.size < this.#places;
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

  #advance(): void {
    this.#rounds?.advance();
    this.resume();
  }

  /** @param silentBefore number of checks in a row that have found no answer */
  #watch(silentBefore = 0): void {
    if (this.#timer !== undefined) return;
    this.#hasAnswer = false;
    this.#timer = this.#clock.after(this.stallMs / checksMax, () => {
      this.#timer = undefined;
      if (this.#waiting.size === 0) return;
      // A server that has answered everything is not silent. Its logs wait for the next round.
      const silent = this.#hasAnswer || this.#running.size === 0 || this.#isPreparing ? 0 : silentBefore + 1;
      this.#watch(silent % checksMax);
      if (silent === checksMax) this.#passStuck();
      else this.#advance();
    });
  }

  /** Logs without a quorum, or with a paused leader, have all places. More of them may wait. */
  #passStuck(): void {
    const wanted = this.#running.size + this.#waiting.size;
    this.#places = Math.min(placesMax, wanted, this.#places * this.#settings.growthMax);
    this.#isStalled = true;
    this.#running.clear();
    this.#advance();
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
  /**
   * The nodes create replicas in order. An opening that gave up its place just before its turn
   * would make room for another one that does the same, and none would succeed.
   */
  readonly openTimeouts: Timeouts;
  readonly #clock: Clock;
  readonly #appends = new Map<string | undefined, Turns>();
  readonly #rounds = new Rounds(() => this.#appends.values());

  constructor(clock: Clock) {
    this.#clock = clock;
    this.opens = new Turns(ofOpens, clock);
    this.openTimeouts = new RestartingTimeouts(clock);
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
    const turns = new Turns(ofAppends, this.#clock, this.#rounds);
    this.#appends.set(leader, turns);
    return turns;
  }
}
