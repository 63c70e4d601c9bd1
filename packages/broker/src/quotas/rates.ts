import type { RateKind } from '@commitlog/catalog';
import type { Clock } from '@commitlog/runtime';
import { watchAbort } from '../routing/log-events.js';

/** Gets the length of each pause that a quota causes. */
export type ThrottleObserver = (kind: RateKind, subject: string, pauseMs: number) => void;

export interface RatesComponents {
  /** The bytes per second of a subject; `undefined` without a limit. Default: no limits. */
  readonly rateOf?: ((kind: RateKind, subject: string) => number | undefined) | undefined;
  readonly observeThrottle?: ThrottleObserver | undefined;
  readonly clock: Clock;
}

/** A subject that this node has slowed down recently. */
export interface ThrottledSubject {
  readonly kind: RateKind;
  readonly subject: string;
  /** The length of its last pause. */
  readonly pauseMs: number;
}

/** A token bucket that may be overdrawn. */
interface Account {
  /** The bytes that its rate has not paid for yet. Negative while the subject has credit. */
  debtBytes: number;
  updatedMs: number;
  pauseMs: number;
  pausedUntilMs: number;
}

/** A subject that was idle may use its rate for this time at once. */
const burstMs = 500;
/** A subject is slowed down for at most this time after its last bytes. */
const debtMsMax = 30_000;
/** A subject counts as throttled for this time after a pause. */
const recentMs = 10_000;
/** For each kind. Beyond it, the account that was unused for the longest time is forgotten. */
const accountsMax = 100_000;

/** What each subject has appended and read through this node, compared with its quotas. */
export class Rates {
  readonly #with: RatesComponents;
  /** By subject, the least recently used first. */
  readonly #accounts: Record<RateKind, Map<string, Account>> = { append: new Map(), read: new Map() };
  /** Each function ends a pause. */
  readonly #pauses = new Set<() => void>();
  #isStopped = false;

  constructor(components: RatesComponents) {
    this.#with = components;
  }

  /** In bytes per second; `undefined` without a limit. */
  limitOf(kind: RateKind, subject: string): number | undefined {
    return this.#isStopped ? undefined : this.#with.rateOf?.(kind, subject);
  }

  /**
   * Counts bytes. A negative number gives them back.
   *
   * @returns the time until the subject's earlier bytes are paid for, in ms
   */
  charge(kind: RateKind, subject: string, bytes: number): number {
    const limit = this.limitOf(kind, subject);
    if (limit === undefined) return 0;
    const bytesPerMs = limit / 1000;
    const nowMs = this.#with.clock.monotonicMs();
    const account = this.#accountOf(kind, subject, nowMs);
    const leftBytes = account.debtBytes - (nowMs - account.updatedMs) * bytesPerMs;
    const earlierBytes = Math.max(leftBytes, -burstMs * bytesPerMs);
    account.debtBytes = Math.min(earlierBytes + bytes, debtMsMax * bytesPerMs);
    account.updatedMs = nowMs;
    return Math.max(earlierBytes / bytesPerMs, 0);
  }

  /** Call this after {@link charge}. Resolves early if the signal is aborted. */
  pause({ kind, subject, pauseMs }: ThrottledSubject, signal: AbortSignal): Promise<void> {
    const { clock, observeThrottle } = this.#with;
    const account = this.#accounts[kind].get(subject)!;
    account.pauseMs = pauseMs;
    account.pausedUntilMs = Math.max(account.pausedUntilMs, clock.monotonicMs() + pauseMs);
    observeThrottle?.(kind, subject, pauseMs);
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        stopWatching();
        this.#pauses.delete(end);
        resolve();
      };
      const timer = clock.after(pauseMs, end);
      const stopWatching = watchAbort(signal, end);
      this.#pauses.add(end);
    });
  }

  /** The subjects that pause now, or did in the last 10 s. */
  *throttled(): Generator<ThrottledSubject, void, undefined> {
    const sinceMs = this.#with.clock.monotonicMs() - recentMs;
    for (const kind of ['append', 'read'] as const) {
      for (const [subject, { pauseMs, pausedUntilMs }] of this.#accounts[kind]) {
        if (pausedUntilMs > sinceMs) yield { kind, subject, pauseMs };
      }
    }
  }

  /** Ends all pauses for good, so that a node that stops can answer what it has appended. */
  stop(): void {
    this.#isStopped = true;
    for (const end of this.#pauses) end();
  }

  #accountOf(kind: RateKind, subject: string, nowMs: number): Account {
    const accounts = this.#accounts[kind];
    const never = Number.NEGATIVE_INFINITY;
    const account = accounts.get(subject) ?? { debtBytes: 0, updatedMs: never, pauseMs: 0, pausedUntilMs: never };
    accounts.delete(subject);
    for (const [other, { updatedMs }] of accounts) {
      if (accounts.size < accountsMax && nowMs - updatedMs < debtMsMax + recentMs) break;
      accounts.delete(other);
    }
    accounts.set(subject, account);
    return account;
  }
}
