import type { Clock, Timer } from '@commitlog/runtime';
import { AnswerTime } from '../cluster/answer-time.js';
import { RestartingTimeouts, type Timeouts } from './deadlines.js';

/** A sender, as its sink sees it. */
export interface SinkSource {
  /** Sends what is ready. */
  pull(): void;
}

/** An unanswered request. */
export interface SinkRequest {
  readonly sink: Sink;
  readonly sentMs: number;
  readonly bytes: number;
  /** Whether its sender had nothing else in flight. Only such requests count towards the limit. */
  readonly isFirst: boolean;
}

interface SinkSettings {
  readonly limitMin: number;
  /** A slow answer takes twice as long as the fastest one, and this much more. */
  readonly slowMs: number;
  /** The same for the mean answer of a server that is starved of CPU. */
  readonly starvedMs: number;
  /** Without an answer for this long, or longer on a slow server, a log counts as blocked. */
  readonly blockedMs: number;
  /** The limit grows by at most this factor after each stall. */
  readonly growthMax: number;
}

interface SinkComponents {
  readonly clock: Clock;
  /** The sinks of all starved servers. */
  readonly starved: () => readonly Sink[];
  /** Whether silence is expected, and so is no stall. Default: no. */
  readonly expectsSilence?: () => boolean;
  /** Makes a call that does not wait behind the server's appends. */
  readonly ping?: (() => Promise<unknown>) | undefined;
}

/** All logs of a silent leader must send: only an unanswered batch makes a log seek a new one. */
const forBatches: SinkSettings = {
  limitMin: 8,
  slowMs: 20,
  starvedMs: 300,
  blockedMs: 50,
  growthMax: Number.POSITIVE_INFINITY,
};
/**
 * Openings that begin together share a lookup, a transaction of the catalog, its confirmation, and
 * the writes of a carrier. They get a higher limit, and may wait longer in the server.
 */
const forOpenings: SinkSettings = {
  limitMin: 128,
  slowMs: 200,
  starvedMs: Number.POSITIVE_INFINITY,
  blockedMs: Number.POSITIVE_INFINITY,
  growthMax: 2,
};

const limitMax = 4096;
const bytesMax = 32 * 1024 * 1024;
/** Starved servers get `size` more requests each, once their mean in flight is under `below`. */
const refill = { size: 10, below: 7 };
/** The fastest answer is forgotten at this rate, in ms per ms, also while answers vary. */
const forgetting = 0.0005;
/**
 * The round trip may have grown if slow answers are steady at the lowest limit: over this many
 * rounds, their mean is within this factor of the fastest. Those of a server short of CPU vary.
 */
const steady = { rounds: 8, factor: 1.25 };
/** Time without an answer after which a server that is usually quick may have stopped. */
const stallMs = 1000;
/** Number of checks in that time. A blocked process uses up only one. */
const checksMax = 10;
/** After a lookup, new logs get twice its time to become ready, but at most this. */
const preparingMsMax = 4000;
/** Number of servers that are remembered. They may get a new address with each restart. */
const serversMax = 1024;

/**
 * Paces a client's requests to one server, with one limit on the senders that have a request in
 * flight. The others wait here, and the sink pulls from them in order. Meanwhile their batches
 * grow. In the server they would only get older, and their timeouts would add more work.
 *
 * Quick answers raise the limit, and slow ones lower it. The requests of blocked logs stop counting
 * towards it.
 */
export class Sink {
  readonly answerTime: AnswerTime;
  readonly #settings: SinkSettings;
  readonly #with: SinkComponents;
  /** Oldest first. */
  readonly #waiting = new Set<SinkSource>();
  /** The requests that count towards the limit, oldest first. */
  readonly #inFlight = new Set<SinkRequest>();
  #limit: number;
  /** Size of all unanswered requests. */
  #bytes = 0;
  #pulling: SinkSource | undefined;
  #fastest = { ms: Number.POSITIVE_INFINITY, atMs: 0 };
  /** The times of the last answers, while all were slow in spite of the lowest limit. */
  readonly #slowMs: number[] = [];
  /**
   * Served requests minus blocked ones, since the last check that found progress. A few healthy
   * logs among many blocked ones must not prevent a stall: the others would wait for seconds.
   */
  #progress = 0;
  /** The server has had its extra time, and has not answered since. */
  #isStalled = false;
  #timer: Timer | undefined;

  constructor(settings: SinkSettings, components: SinkComponents) {
    this.#settings = settings;
    this.#with = components;
    this.#limit = settings.limitMin;
    this.answerTime = new AnswerTime(components.clock);
  }

  /** After this time, an answer is overdue. */
  get stallMs(): number {
    return this.#isStalled ? stallMs : this.answerTime.overdueMs(stallMs);
  }

  get isStarved(): boolean {
    return !this.#isStalled && this.answerTime.meanMs > 2 * this.#fastest.ms + this.#settings.starvedMs;
  }

  /**
   * Whether each sender may have only one batch in flight. More could use up the server's memory
   * for this client. The batches of blocked logs count, because the server keeps them too.
   */
  get isFull(): boolean {
    return this.#bytes >= bytesMax;
  }

  /** Whether a source with nothing in flight may send now. If not, the sink pulls from it later. */
  admits(source: SinkSource): boolean {
    if (this.#waiting.size === 0 && !this.#hasRoom) this.#forgetBlocked();
    if (source === this.#pulling || (this.#waiting.size === 0 && this.#hasRoom)) return true;
    this.#waiting.add(source);
    this.#watchSilence();
    return false;
  }

  withdraw(source: SinkSource): void {
    this.#waiting.delete(source);
  }

  begin(bytes: number, isFirst: boolean): SinkRequest {
    const request = { sink: this, sentMs: this.#with.clock.monotonicMs(), bytes, isFirst };
    this.#bytes += bytes;
    if (isFirst) this.#inFlight.add(request);
    return request;
  }

  /** @param isServed whether the request has succeeded. A quick refusal says nothing about load */
  end(request: SinkRequest, isServed: boolean): void {
    const nowMs = this.#with.clock.monotonicMs();
    const room = this.#limit - this.#inFlight.size;
    this.#bytes -= request.bytes;
    const isLate = !this.#inFlight.delete(request);
    if (isServed) this.answerTime.note(nowMs - request.sentMs);
    if (!request.isFirst) return;
    if (isServed) {
      // A late answer shows that the server is slow, and its logs only seemed to be blocked.
      this.#progress += isLate ? Number.POSITIVE_INFINITY : 1;
      this.#adaptLimit(nowMs - request.sentMs, nowMs);
    }
    // The answers of a starved server make no room. It waits for a refill.
    if (this.isStarved) this.#limit = this.#inFlight.size + Math.min(room, refill.size);
    this.#advance();
  }

  get #hasRoom(): boolean {
    const { size } = this.#inFlight;
    return size < this.#limit || (size < this.#settings.limitMin && !this.isStarved);
  }

  #adaptLimit(tookMs: number, nowMs: number): void {
    const fastestMs = this.#fastestMsAt(nowMs);
    if (tookMs < fastestMs) this.#fastest = { ms: tookMs, atMs: nowMs };
    this.#isStalled = false;
    const { slowMs, limitMin } = this.#settings;
    // The high limit after a stall would keep the batches small.
    if (tookMs > 2 * fastestMs + stallMs) this.#limit = limitMin;
    else if (tookMs > 2 * fastestMs + slowMs) this.#limit -= 0.5;
    else if (this.#waiting.size > 0) this.#limit = Math.min(limitMax, this.#limit + 0.5);
    this.#limit = Math.max(limitMin, this.#limit);
    if (tookMs > 2 * fastestMs + slowMs && (this.#limit === limitMin || this.isStarved)) this.#noteSlow(tookMs);
    else this.#slowMs.length = 0;
  }

  #noteSlow(tookMs: number): void {
    if (this.#slowMs.push(tookMs) < steady.rounds * this.#settings.limitMin) return;
    const times = this.#slowMs.splice(0);
    const fastestMs = Math.min(...times);
    const meanMs = times.reduce((sum, each) => sum + each) / times.length;
    if (meanMs <= steady.factor * fastestMs) this.#measureRoundTrip(fastestMs);
  }

  /**
   * A long queue gives steady answers too, so only a ping can confirm a longer round trip. Clients
   * that took each other's queue for one would raise their limits in turn, without end.
   */
  #measureRoundTrip(answerMs: number): void {
    const { ping, clock } = this.#with;
    const sentMs = clock.monotonicMs();
    const adopt = (): void => {
      const atMs = clock.monotonicMs();
      const ms = Math.min(atMs - sentMs, answerMs);
      if (ms > this.#fastestMsAt(atMs)) this.#fastest = { ms, atMs };
    };
    // After a failure, the next slow answers lead to another ping.
    ping?.().then(adopt, () => {});
  }

  #fastestMsAt(nowMs: number): number {
    return this.#fastest.ms + forgetting * (nowMs - this.#fastest.atMs);
  }

  #forgetBlocked(): void {
    const sentBeforeMs = this.#with.clock.monotonicMs() - this.answerTime.overdueMs(this.#settings.blockedMs);
    for (const request of this.#inFlight) {
      if (request.sentMs >= sentBeforeMs) return;
      this.#inFlight.delete(request);
      this.#progress -= 1;
    }
  }

  #advance(): void {
    if (this.#waiting.size > 0) this.#forgetBlocked();
    this.#refillStarved();
    this.#drain();
  }

  /**
   * Batches that arrive together share a server's wake-ups and frames. All starved servers are
   * refilled at once because each batch also costs its followers time: the many small batches of a
   * leader that is ahead would starve the logs of the slowest.
   */
  #refillStarved(): void {
    const sinks = this.#with.starved();
    if (sinks.length === 0) return;
    for (const sink of sinks) sink.#forgetBlocked();
    if (sinks.reduce((sum, sink) => sum + sink.#inFlight.size, 0) >= refill.below * sinks.length) return;
    for (const sink of sinks) {
      sink.#limit = sink.#inFlight.size + refill.size;
      sink.#drain();
    }
  }

  #drain(): void {
    for (const source of this.#waiting) {
      if (!this.#hasRoom) return;
      this.#waiting.delete(source);
      this.#pulling = source;
      source.pull();
      this.#pulling = undefined;
    }
  }

  /** @param silentBefore number of checks in a row that have found no progress */
  #watchSilence(silentBefore = 0): void {
    if (this.#timer !== undefined) return;
    if (silentBefore === 0) this.#progress = 0;
    this.#timer = this.#with.clock.after(this.stallMs / checksMax, () => {
      this.#timer = undefined;
      if (this.#waiting.size === 0) return;
      // A server that has answered everything is not silent. Its logs wait for a refill.
      const isSilent = this.#progress <= 0 && this.#inFlight.size > 0 && !this.#with.expectsSilence?.();
      const silent = isSilent ? silentBefore + 1 : 0;
      this.#watchSilence(silent % checksMax);
      if (silent === checksMax) this.#stalled();
      this.#advance();
    });
  }

  /** The server may be paused, or very many of the waiting logs may be blocked. */
  #stalled(): void {
    const { limitMin, growthMax } = this.#settings;
    const wanted = this.#inFlight.size + this.#waiting.size;
    this.#limit = Math.min(limitMax, wanted, Math.max(this.#limit, limitMin) * growthMax);
    this.#isStalled = true;
    this.#inFlight.clear();
  }
}

/** All sinks of a client. */
export class ClientSinks {
  /** For opening producers. These requests share a sink, because a new log has no server yet. */
  readonly openings: Sink;
  /**
   * The nodes create replicas in order. An opening that timed out just before its turn would make
   * room for another one that does the same, and none would succeed.
   */
  readonly openTimeouts: Timeouts;
  readonly #clock: Clock;
  readonly #ping: ((server: string) => Promise<unknown>) | undefined;
  readonly #byServer = new Map<string | undefined, Sink>();
  readonly #starved = (): readonly Sink[] => [...this.#byServer.values()].filter(({ isStarved }) => isStarved);
  #lookups = 0;
  #preparingUntilMs = Number.NEGATIVE_INFINITY;

  /** @param ping makes a cheap call to a server, to measure the round trip */
  constructor(clock: Clock, ping?: (server: string) => Promise<unknown>) {
    this.#clock = clock;
    this.#ping = ping;
    // While the servers seem to create logs, further openings would only delay their answers.
    const expectsSilence = (): boolean => this.#lookups > 0 || clock.monotonicMs() < this.#preparingUntilMs;
    this.openings = new Sink(forOpenings, { clock, starved: this.#starved, expectsSilence });
    this.openTimeouts = new RestartingTimeouts(clock);
  }

  /** When an answer of the slowest server is overdue. Close to 0 while all are quick. */
  get overdueMs(): number {
    return Math.max(0, ...Array.from(this.#byServer.values(), ({ answerTime }) => answerTime.overdueMs(0)));
  }

  /** @param server `undefined` for the logs without a known leader */
  of(server: string | undefined): Sink {
    const known = this.#byServer.get(server);
    if (known !== undefined) return known;
    if (this.#byServer.size === serversMax) this.#byServer.clear();
    const ping = server === undefined ? undefined : this.#ping?.bind(undefined, server);
    const sink = new Sink(forBatches, { clock: this.#clock, starved: this.#starved, ping });
    this.#byServer.set(server, sink);
    return sink;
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
}
