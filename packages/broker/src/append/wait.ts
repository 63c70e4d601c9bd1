import { ApiError } from '@commitlog/api';
import type { Timer } from '@commitlog/runtime';
import type { WaitReason } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import { type EventSources, type LogEvents, watchEvents } from '../routing/log-events.js';
import type { LogRouter } from '../routing/log-router.js';
import { isPassing } from '../routing/repeat.js';
import type { Appender } from '../routing/routes.js';
import type { AppendPolicy } from './policy.js';

/** Why a log does not take an append now, and the events that can change that. */
export interface Obstacle extends LogEvents {
  readonly reason: WaitReason;
  /** What the caller gets if the append cannot wait, or has waited too long. */
  readonly error: ApiError;
  /** When the obstacle ends without an event, by the monotonic clock. */
  readonly endsMs?: number;
}

export interface WaitComponents extends EventSources {
  readonly router: Pick<LogRouter, 'expectsLeader'>;
}

/** A log that accepts nothing for this long has a fault. Kafka's clients wait for 30 s. */
const waitMsMax = 20_000;
/** The refusal must reach the caller before its deadline, after which the outcome is unknown. */
const answerMs = 250;
/** Busy nodes can seem to be down for a moment. */
const doubtMs = 1000;
/** Some changes have no event: for example, a node falls silent, or a disk gets free space. */
const reviewMs = 1000;
/** Another node does not report when it would take the append. */
const remoteDelayMs = { first: 5, max: 50 };

/**
 * The obstacle behind a failed attempt; `undefined` if waiting cannot help.
 *
 * @param appender absent if the lookup in the catalog has failed
 */
export function obstacleOf(error: unknown, appender: Appender | undefined, bytes: number): Obstacle | undefined {
  if (!(error instanceof ApiError) || !isPassing(error)) return undefined;
  if (appender?.replica === undefined) return { reason: 'remote', error, anyLeader: true };
  const { replica, log } = appender;
  if (error.code === 'OVERLOADED') return { reason: 'capacity', error, replica, when: () => replica.askForRoom(bytes) };
  if (!replica.isMoving) return { reason: 'leader', error, replica, logId: log.id, anyLeader: true };
  return { reason: 'moving', error, replica, when: () => !replica.isMoving, logId: log.id, anyLeader: true };
}

/**
 * The wait of a queue, from its first obstacle until an append is stored or fails.
 *
 * An event may fire between a refusal and the subscription. So the queue makes one more attempt
 * after it has subscribed, and stays subscribed during all attempts.
 */
export class QueueWait {
  readonly #log: string;
  readonly #caller: Caller;
  readonly #onWake: () => void;
  readonly #with: WaitComponents;
  readonly #deadlineMs: number;
  #watched: { readonly obstacle: Obstacle; readonly stop: () => void } | undefined;
  /** Whether an event has fired since the last attempt began. */
  #hasNews = false;
  /** Number of consecutive attempts that have each met another obstacle. */
  #changesInARow = 0;
  #timer: Timer | undefined;
  /** Since when most nodes of the log seem to be down. */
  #doubtSinceMs: number | undefined;
  #remoteDelayMs = remoteDelayMs.first;

  constructor(log: string, caller: Caller, onWake: () => void, components: WaitComponents) {
    this.#log = log;
    this.#caller = caller;
    this.#onWake = onWake;
    this.#with = components;
    const { clock } = components;
    this.#deadlineMs = clock.monotonicMs() + Math.min(waitMsMax, caller.deadlineMs - clock.wallMs() - answerMs);
  }

  get isAsleep(): boolean {
    return this.#timer !== undefined;
  }

  get reason(): WaitReason | undefined {
    return this.#watched?.obstacle.reason;
  }

  /** Whether an append waits for the end of an obstacle. Otherwise it fails. */
  async isWorthwhile({ error: { code } }: Obstacle, waitsFor: AppendPolicy['waitsFor']): Promise<boolean> {
    const { router, clock } = this.#with;
    if (waitsFor === 'recovery') return true;
    if (waitsFor === 'nothing' || clock.monotonicMs() >= this.#deadlineMs) return false;
    const needsLeader = code === 'NOT_LEADER' || code === 'NO_LEADER';
    if (needsLeader ? waitsFor !== 'leader' : code !== 'OVERLOADED') return false;
    const isInDoubt = needsLeader && !(await router.expectsLeader(this.#log));
    this.#doubtSinceMs = isInDoubt ? (this.#doubtSinceMs ?? clock.monotonicMs()) : undefined;
    return this.#doubtSinceMs === undefined || clock.monotonicMs() < this.#doubtSinceMs + doubtMs;
  }

  /** Sleeps until an event or a deadline, unless the obstacle may have ended already. */
  sleep(obstacle: Obstacle): void {
    if (this.#watched === undefined || !hasSameEvents(this.#watched.obstacle, obstacle)) {
      this.#watched?.stop();
      this.#watched = { obstacle, stop: watchEvents(obstacle, this.#caller.signal, this.wake, this.#with) };
      this.#changesInARow += 1;
      this.#hasNews = !this.#needsPolling(obstacle);
    } else this.#changesInARow = 0;
    if (!this.#hasNews) this.#timer = this.#with.clock.after(this.#sleepMs(obstacle), this.wake);
    this.#hasNews = false;
  }

  readonly wake = (): void => {
    this.#hasNews = this.#timer === undefined;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#onWake();
  };

  end(): void {
    this.#timer?.cancel();
    this.#watched?.stop();
  }

  /**
   * A node without a replica tries the log's nodes in turn, and all their streams may be full.
   * Attempts without a pause would then block the event loop, so that no stream could drain.
   */
  #needsPolling({ reason }: Obstacle): boolean {
    return reason === 'remote' || this.#changesInARow > 1;
  }

  #sleepMs(obstacle: Obstacle): number {
    const { endsMs = Number.POSITIVE_INFINITY } = obstacle;
    if (this.#needsPolling(obstacle)) {
      const delayMs = this.#remoteDelayMs;
      this.#remoteDelayMs = Math.min(2 * delayMs, remoteDelayMs.max);
      return delayMs;
    }
    const nowMs = this.#with.clock.monotonicMs();
    // An append that waits for a recovery outlasts the deadline.
    const deadlineMs = nowMs < this.#deadlineMs ? this.#deadlineMs : Number.POSITIVE_INFINITY;
    const reviewAtMs = this.#doubtSinceMs === undefined ? nowMs + reviewMs : this.#doubtSinceMs + doubtMs;
    return Math.max(1, Math.min(endsMs, deadlineMs, reviewAtMs) - nowMs);
  }
}

function hasSameEvents(a: Obstacle, b: Obstacle): boolean {
  return a.reason === b.reason && a.replica === b.replica && a.logId === b.logId && a.settled === b.settled;
}
