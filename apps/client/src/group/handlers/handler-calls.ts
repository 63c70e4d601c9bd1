import type { groupsV1 } from '@commitlog/api/client';
import type { Clock, Timer } from '@commitlog/runtime';
import { CommitlogError } from '../../errors.js';
import { verdictOf } from '../../public/verdicts.js';
import { isThenable } from '../../waiting/thenable.js';

/** As in `WorkerSettings`. */
export interface HandlerLimits {
  readonly slowHandlerMs: number;
  readonly handlerTimeoutMs: number | undefined;
}

export interface HandlerCallsComponents {
  readonly clock: Clock;
  /** A handler runs very long. */
  readonly onError: (error: CommitlogError) => void;
  /** A handler has returned, has thrown, or has timed out. */
  readonly onEnded: (call: HandlerCall) => void;
}

/** A handler that is running. */
export interface HandlerCall {
  /** Offset of its first record. */
  readonly offset: number;
  readonly startMs: number;
  isReported: boolean;
  isRunning: boolean;
  /** Set when it has exceeded `handlerTimeoutMs`. */
  timeoutError: CommitlogError | undefined;
}

/** The running handlers of one log. Reports those that run very long, and limits their time. */
export class HandlerCalls {
  readonly #log: string;
  readonly #limits: HandlerLimits;
  readonly #with: HandlerCallsComponents;
  /** Oldest first. */
  readonly #running: HandlerCall[] = [];
  readonly #timeouts = new Set<Timer>();
  /** One timer for all calls, which costs less than one for each. */
  #watch: Timer | undefined;
  #isClosed = false;

  constructor(log: string, limits: HandlerLimits, components: HandlerCallsComponents) {
    this.#log = log;
    this.#limits = limits;
    this.#with = components;
  }

  get count(): number {
    return this.#running.length;
  }

  get oldest(): HandlerCall | undefined {
    return this.#running[0];
  }

  /** The oldest handler, if it runs very long. */
  get slow(): groupsV1.SlowHandler | undefined {
    if (this.oldest === undefined) return undefined;
    const { offset, startMs } = this.oldest;
    const runningMs = this.#with.clock.monotonicMs() - startMs;
    if (runningMs < this.#limits.slowHandlerMs) return undefined;
    return { offset: BigInt(offset), runningMs: BigInt(Math.round(runningMs)) };
  }

  /** Calls a handler. Without a promise if the handler returns none, which is faster. */
  run<R>(offset: number, startMs: number, handler: (call: HandlerCall) => R | PromiseLike<R>): R | Promise<R> {
    const call = this.begin(offset, startMs);
    let running: Promise<R> | undefined;
    try {
      const result = handler(call);
      if (!isThenable(result)) return checked(result);
      running = this.#limited(call, result).then(checked);
      const end = (): void => this.end(call);
      running.then(end, end);
      return running;
    } finally {
      if (running === undefined) this.end(call);
    }
  }

  /** Notes the start of a handler, or of the body of a loop. */
  begin(offset: number, startMs: number): HandlerCall {
    const call = { offset, startMs, isReported: false, isRunning: true, timeoutError: undefined };
    this.#running.push(call);
    if (this.#watch === undefined) this.#checkAfter(this.#limits.slowHandlerMs);
    return call;
  }

  /** Call this once for each {@link begin}. */
  end(call: HandlerCall): void {
    if (this.#running.at(-1) === call) this.#running.pop();
    else this.#running.splice(this.#running.indexOf(call), 1);
    call.isRunning = false;
    this.#with.onEnded(call);
  }

  /** Cancels all timers, which would keep the process alive. */
  close(): void {
    this.#isClosed = true;
    this.#watch?.cancel();
    for (const timer of this.#timeouts) timer.cancel();
  }

  #limited<R>(call: HandlerCall, result: PromiseLike<R>): Promise<R> {
    const { offset, startMs } = call;
    const { clock } = this.#with;
    const limitMs = this.#limits.handlerTimeoutMs;
    if (limitMs === undefined) return Promise.resolve(result);
    let timer: Timer;
    return new Promise<R>((resolve, reject) => {
      timer = clock.after(Math.max(0, limitMs - (clock.monotonicMs() - startMs)), () => {
        const message = `the handler for offset ${offset} of ${this.#log} did not end within ${limitMs} ms (handlerTimeoutMs)`;
        const error = new CommitlogError('DEADLINE_EXCEEDED', message, { retryable: true, offset });
        call.timeoutError = error;
        reject(error);
      });
      this.#timeouts.add(timer);
      result.then(resolve, reject);
    }).finally(() => {
      timer.cancel();
      this.#timeouts.delete(timer);
    });
  }

  #checkAfter(delayMs: number): void {
    if (!this.#isClosed) this.#watch = this.#with.clock.after(delayMs, () => this.#check());
  }

  #check(): void {
    this.#watch = undefined;
    const nowMs = this.#with.clock.monotonicMs();
    for (const call of this.#running.filter(({ isReported }) => !isReported)) {
      const { offset, startMs } = call;
      const leftMs = this.#limits.slowHandlerMs - (nowMs - startMs);
      if (leftMs > 0) {
        this.#checkAfter(Math.ceil(leftMs));
        return;
      }
      call.isReported = true;
      const message = `the handler for offset ${offset} of ${this.#log} has been running for ${Math.round((nowMs - startMs) / 100) / 10} s. Set handlerTimeout to limit it, so that its record is retried and can be skipped`;
      this.#with.onError(new CommitlogError('DEADLINE_EXCEEDED', message, { retryable: true, offset }));
    }
  }
}

/** A handler that returns `retryLater()` instead of throwing it must not lose its record. */
function checked<R>(result: R): R {
  if (verdictOf(result) !== undefined) throw result as Error;
  return result;
}
