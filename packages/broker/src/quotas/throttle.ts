import type { RateKind } from '@commitlog/catalog';
import { type Clock, type Timer, untilAborted } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import type { Rates } from './rates.js';

/** How a protocol makes its clients wait. */
interface Policy {
  readonly kind: RateKind;
  /** A longer pause would run into the default timeouts of its clients. */
  readonly pauseMsMax: number;
  /** Whether the pause comes before the transfer. Then a client that gives up has used nothing. */
  readonly isAhead: boolean;
}

export type Traffic =
  'grpcAppend' | 'grpcRead' | 'announcedRead' | 'kafkaAppend' | 'kafkaRead' | 'httpAppend' | 'httpRead';

const policies: Readonly<Record<Traffic, Policy>> = {
  // The acknowledgement waits. The SDK gives an append up after 10 s without one.
  grpcAppend: { kind: 'append', pauseMsMax: 5000, isAhead: false },
  // The response waits. The client is not told, and may take a long silence for a failure.
  grpcRead: { kind: 'read', pauseMsMax: 3000, isAhead: true },
  // The client is told, and waits. A raised quota applies after the pause.
  announcedRead: { kind: 'read', pauseMsMax: 20_000, isAhead: true },
  // The connection's next request waits. Java has five in flight, and gives each of them 30 s.
  kafkaAppend: { kind: 'append', pauseMsMax: 5000, isAhead: false },
  kafkaRead: { kind: 'read', pauseMsMax: 5000, isAhead: false },
  // The body or the response waits. Many clients and proxies give up after 30 s.
  httpAppend: { kind: 'append', pauseMsMax: 20_000, isAhead: true },
  httpRead: { kind: 'read', pauseMsMax: 20_000, isAhead: true },
};

/** Transfers that share a pause. */
interface Turn {
  bytes: number;
  hasBegun: boolean;
  readonly ended: Promise<void>;
}

/** Small transfers share a turn up to this much of the rate, or large ones would starve them. */
const turnMs = 250;
/** The SDK has this much in flight only if it writes to many logs. */
const waitingBytesMax = 48 * 2 ** 20;
/** The memory of a waiting transfer, which limits their number. */
const feeBytes = 1024;
/** A client that waits is told again after this time, so it can still notice a node that hangs. */
const announcedMs = 5000;
const portionBytesMin = 16 * 1024;

/**
 * Slows one stream, connection or request down to the rate of its subject. Its transfers take turns
 * in their order, and only the first is charged. So the clients of a subject alternate, and each of
 * them makes progress, however much the others have in flight.
 *
 * A front end pauses where its client holds nothing that other subjects need. Only the first node
 * counts a call, and the calls of nodes are never counted.
 */
export class Throttle {
  readonly #policy: Policy;
  readonly #caller: Caller;
  /** `undefined` if the caller is not counted. */
  readonly #subject: string | undefined;
  readonly #with: { readonly rates: Rates; readonly clock: Clock };
  #last: Turn | undefined;
  #waitingBytes = 0;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(traffic: Traffic, caller: Caller, components: { readonly rates: Rates; readonly clock: Clock }) {
    const { principal, timesForwarded } = caller;
    this.#policy = policies[traffic];
    this.#caller = caller;
    this.#subject = principal.kind === 'client' && timesForwarded === 0 ? principal.subject : undefined;
    this.#with = components;
  }

  /** What is left of the present pause, in whole ms. */
  get leftMs(): number {
    return this.#last === undefined ? 0 : Math.max(Math.ceil(this.#pausedUntilMs - this.#with.clock.monotonicMs()), 0);
  }

  /** The bytes that the rate allows in this time, as the size of a response. May be infinite. */
  portionOf(ms: number): number {
    return Math.max(Math.floor(((this.#limit ?? Number.POSITIVE_INFINITY) * ms) / 1000), portionBytesMin);
  }

  /**
   * Counts a transfer.
   *
   * @returns resolves when it is its turn, or the call has ended; `undefined` if that is now
   */
  pass(bytes: number): Promise<void> | undefined {
    const last = this.#last;
    if (last === undefined) {
      const paused = this.#pause(bytes);
      if (paused === undefined) return undefined;
      this.#last = { bytes, hasBegun: true, ended: paused };
    } else if (!last.hasBegun && last.bytes + bytes <= this.portionOf(turnMs)) last.bytes += bytes;
    else {
      const begin = (): Promise<void> | undefined => {
        next.hasBegun = true;
        return this.#pause(next.bytes);
      };
      const next: Turn = { bytes, hasBegun: false, ended: last.ended.then(begin) };
      this.#last = next;
    }
    const turn = this.#last!;
    this.#waitingBytes += bytes + feeBytes;
    return turn.ended.then(() => {
      this.#waitingBytes -= bytes + feeBytes;
      if (this.#last === turn) this.#last = undefined;
    });
  }

  /**
   * As {@link pass}, for one of several reads. A read that ends before its turn is not counted.
   *
   * @param announce called while it waits, with the longest time until the next call or its turn
   * @throws the signal's reason
   */
  passRead(bytes: number, signal: AbortSignal, announce: (ms: number) => Promise<void>): Promise<void> | undefined {
    const paused = this.pass(bytes);
    if (paused === undefined) return undefined;
    const turn = this.#last!;
    return this.#announceUntil(untilAborted(paused, signal), announce).catch((error: unknown) => {
      if (!turn.hasBegun) turn.bytes -= bytes;
      throw error;
    });
  }

  /** Counts a transfer whose size was not known in advance. Later ones wait for it. */
  charge(bytes: number): void {
    if (this.#subject !== undefined) this.#with.rates.charge(this.#policy.kind, this.#subject, bytes);
  }

  /** Backpressure for a client that does not wait for its answers; `undefined` if it may go on. */
  ready(): Promise<void> | undefined {
    return this.#waitingBytes < waitingBytesMax ? undefined : this.#last?.ended;
  }

  get #limit(): number | undefined {
    return this.#subject === undefined ? undefined : this.#with.rates.limitOf(this.#policy.kind, this.#subject);
  }

  async #announceUntil(end: Promise<void>, announce: (ms: number) => Promise<void>): Promise<void> {
    let timer: Timer | undefined;
    const due = (): Promise<'due'> =>
      new Promise((resolve) => {
        timer = this.#with.clock.after(announcedMs, () => resolve('due'));
      });
    // Avoid an unhandled rejection during an announcement.
    end.catch(() => {});
    try {
      do await announce(announcedMs);
      while ((await Promise.race([end, due()])) === 'due');
    } finally {
      timer?.cancel();
    }
  }

  #pause(bytes: number): Promise<void> | undefined {
    const subject = this.#subject;
    const { kind, pauseMsMax, isAhead } = this.#policy;
    const { signal, deadlineMs } = this.#caller;
    if (subject === undefined || (isAhead && signal.aborted)) return undefined;
    const { rates, clock } = this.#with;
    const owedMs = rates.charge(kind, subject, bytes);
    if (owedMs < 1) return undefined;
    const pauseMs = Math.min(owedMs, pauseMsMax, (deadlineMs - clock.wallMs()) / 2);
    if (pauseMs < 1 || signal.aborted) return undefined;
    this.#pausedUntilMs = clock.monotonicMs() + pauseMs;
    return rates.pause({ kind, subject, pauseMs }, signal).then(() => {
      if (isAhead && signal.aborted) this.charge(-bytes);
    });
  }
}
