import { ApiError, type ApiErrorCode } from '@commitlog/api';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Clock, Wakeup } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import type { LogRouter } from './log-router.js';
import type { LocatedLog, Logs } from './routes.js';

/* All waiting for a log: before the first attempt of a call, and after a refused one. */

export interface HoldComponents {
  readonly logs: () => Pick<Logs, 'changes'> | undefined;
  readonly router: Pick<LogRouter, 'expectsLeader'>;
  /** Rung when a log has a new leader. */
  readonly wakeup: Wakeup;
  readonly clock: Clock;
}

/** For what an append waits, instead of failing. */
export interface Waits {
  /** Also for earlier batches of its producer. */
  readonly forRoom: boolean;
  /** During a move, a transfer of the leadership, or an election. */
  readonly forLeader: boolean;
}

/** A log that accepts nothing for this long has a fault. Kafka's clients wait for 30 s. */
const holdMsMax = 20_000;
/** The refusal must reach the caller before its deadline, after which the outcome is unknown. */
const answerMs = 250;
/** Busy nodes can seem to be down for a moment. */
const doubtMs = 1000;
const delayMs = { first: 5, max: 100 };
/** The same for all repeatable calls, so that new ones do not take the room of older ones. */
const repeatMs = 50;
/** How long every append waits for a move, or for a first leader. An election takes less. */
const settleMsMax = 2000;
const checkMs = { move: 20, firstLeader: 10 };
/** After these errors a repeatable call is repeated, on another node if possible. */
const passing: readonly ApiErrorCode[] = [
  'NOT_LEADER',
  'NO_LEADER',
  'OVERLOADED',
  'OUTCOME_UNKNOWN',
  'STOPPING',
  'NODE_FAILED',
  'UNAVAILABLE',
];

/** When an append first found that a log moves. A move that is stuck delays appends only once. */
const movingSinceMs = new WeakMap<ServedLog, number>();
/** Controllers that were not aborted, for later calls: a signal takes long to create. */
const unusedLimits: AbortController[] = [];
const unusedLimitsMax = 1024;

/**
 * Decides whether a node holds a refused append and tries it again. A client without a producer
 * would send it again behind later ones, so a healthy cluster must not refuse it.
 */
export class Hold {
  readonly #log: string;
  readonly #caller: Caller;
  readonly #with: HoldComponents;
  #sinceMs: number | undefined;
  /** When a leader could last be expected. */
  #hopefulMs: number | undefined;
  #delayMs = delayMs.first;

  constructor(log: string, caller: Caller, components: HoldComponents) {
    this.#log = log;
    this.#caller = caller;
    this.#with = components;
  }

  /** Call this when the log has accepted an append. */
  reset(): void {
    this.#sinceMs = undefined;
    this.#hopefulMs = undefined;
    this.#delayMs = delayMs.first;
  }

  /** @returns true when it is time for the next attempt; false if the caller gets the error */
  async wait(error: unknown, waits: Waits): Promise<boolean> {
    if (!(await this.#isWorthWaiting(error, waits))) {
      this.reset();
      return false;
    }
    await this.#pause();
    return !this.#caller.signal.aborted;
  }

  /**
   * Makes the attempts of a call that has no order to keep.
   *
   * @param waits absent for a call that takes effect once however often it is made. Such a call
   *   also outlasts faults, until the caller's signal ends it
   */
  async repeat<T>(attempt: (caller: Caller) => Promise<T>, waits?: () => Waits): Promise<T> {
    const { signal } = this.#caller;
    /** The error of an attempt that may have taken effect. A later error does not change that. */
    let doubt: ApiError | undefined;
    for (;;) {
      try {
        signal.throwIfAborted();
        return await attempt(this.#caller);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        const isHeld = waits === undefined ? passing.includes(error.code) : await this.#isWorthWaiting(error, waits());
        if (!isHeld || signal.aborted) throw doubt ?? error;
        if (error.retry !== 'yes') doubt = error;
      }
      await (waits === undefined ? this.#with.wakeup.next(repeatMs, signal) : this.#pause());
    }
  }

  async #pause(): Promise<void> {
    await this.#with.wakeup.next(this.#delayMs);
    this.#delayMs = Math.min(2 * this.#delayMs, delayMs.max);
  }

  async #isWorthWaiting(error: unknown, { forRoom, forLeader }: Waits): Promise<boolean> {
    const { router, clock } = this.#with;
    const code = error instanceof ApiError ? error.code : undefined;
    const needsLeader = code === 'NOT_LEADER' || code === 'NO_LEADER';
    if (!(needsLeader ? forLeader : forRoom && code === 'OVERLOADED')) return false;
    this.#sinceMs ??= clock.monotonicMs();
    const sinceMs = this.#sinceMs;
    if (clock.monotonicMs() - sinceMs >= holdMsMax) return false;
    if (clock.wallMs() + this.#delayMs + answerMs >= this.#caller.deadlineMs) return false;
    if (!needsLeader || (await router.expectsLeader(this.#log))) this.#hopefulMs = clock.monotonicMs();
    return clock.monotonicMs() - (this.#hopefulMs ?? sinceMs) < doubtMs;
  }
}

/** Repeats a call that takes effect once however often it is made, at most until its deadline. */
export async function repeatUntilDeadline<T>(
  log: string,
  caller: Caller,
  components: HoldComponents,
  attempt: (limited: Caller) => Promise<T>,
): Promise<T> {
  const { clock } = components;
  const { signal, deadlineMs } = caller;
  signal.throwIfAborted();
  const limit = unusedLimits.pop() ?? new AbortController();
  const abort = (): void => limit.abort(signal.reason);
  signal.addEventListener('abort', abort, { once: true });
  const leftMs = Math.min(Math.max(deadlineMs - clock.wallMs(), 0), 2 ** 31 - 1);
  const timer = clock.after(leftMs, () => limit.abort(new ApiError('DEADLINE_EXCEEDED', 'the log did not answer')));
  try {
    const result = await new Hold(log, { ...caller, signal: limit.signal }, components).repeat(attempt);
    if (!limit.signal.aborted && unusedLimits.length < unusedLimitsMax) unusedLimits.push(limit);
    return result;
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', abort);
  }
}

/**
 * Waits while a log moves out of a shared group, or elects its first leader. Every append does so:
 * also one that a node of an earlier release has passed on, which would not hold it.
 *
 * @returns where the log is then. If it has not settled in time, its replica refuses the append
 */
export async function settled(
  first: LocatedLog,
  locateAgain: () => Promise<LocatedLog>,
  { signal }: Caller,
  { logs, wakeup, clock }: HoldComponents,
): Promise<LocatedLog> {
  let found = first;
  while (found.replica !== undefined && isOnTheMove(found) && !signal.aborted) {
    const sinceMs = movingSinceMs.get(found.replica) ?? clock.monotonicMs();
    movingSinceMs.set(found.replica, sinceMs);
    if (clock.monotonicMs() - sinceMs >= settleMsMax) break;
    await logs()!.changes.next(found.log.id, checkMs.move, signal);
    found = await locateAgain();
  }
  const { replica } = found;
  if (replica !== undefined && !isOnTheMove(found)) movingSinceMs.delete(replica);
  // The first append may have come through another node, a moment ago.
  if (replica?.member.appliedIndex !== 0) return found;
  for (
    let leftMs = settleMsMax;
    leftMs > 0 && replica.member.leader === null && !signal.aborted;
    leftMs -= checkMs.firstLeader
  ) {
    await wakeup.next(checkMs.firstLeader, signal);
  }
  return found;
}

/** Whether {@link settled} has nothing to do for a log on this node. */
export function isSettled(found: LocatedLog): boolean {
  const { replica } = found;
  return replica !== undefined && replica.member.leader !== null && !isOnTheMove(found) && !movingSinceMs.has(replica);
}

/** Whether a log leaves a shared group, or may have just arrived in its own. */
function isOnTheMove({ log, replica }: LocatedLog): boolean {
  return replica !== undefined && (replica.isMoving || (log.founders?.length === 0 && replica.member.leader === null));
}
