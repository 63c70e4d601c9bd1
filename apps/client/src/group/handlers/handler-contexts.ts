import type { groupsV1 } from '@commitlog/api/client';
import type { HandlerContext } from '../../public/handler.js';
import type { HandlerCall } from './handler-calls.js';

/**
 * Creates the contexts for the handlers of one log, and aborts their signals. Each call has its own
 * signal, because a shared one would collect the listeners of all handlers.
 */
export class HandlerContexts {
  readonly #assigned: groupsV1.AssignedLog;
  #abort = new AbortController();
  /** Of the running handlers that have read their signal. */
  readonly #signals = new Map<HandlerCall, AbortController>();
  /** Whether a handler has read the signal of its context. */
  #isSignalUsed = false;

  constructor(assigned: groupsV1.AssignedLog) {
    this.#assigned = assigned;
  }

  /** Aborted together with the signals of the handlers that start now. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  of(call: HandlerCall, attempt: number): HandlerContext {
    const { log, replay } = this.#assigned;
    const shared = this.signal;
    return new Context(log, replay?.sourceId ?? this.#assigned.logId, attempt, () => this.#signalOf(call, shared));
  }

  ended(call: HandlerCall): void {
    if (call.timeoutError !== undefined) this.#signals.get(call)?.abort(call.timeoutError);
    if (this.#isSignalUsed) this.#signals.delete(call);
  }

  abort(reason: Error): void {
    this.#abort.abort(reason);
    for (const own of this.#signals.values()) own.abort(reason);
  }

  /** Gives later handlers a new signal, if the present one was aborted. */
  renew(): void {
    if (this.signal.aborted) this.#abort = new AbortController();
  }

  /**
   * Whether a handler may have returned early because this signal was aborted. Handlers that never
   * read their signal are excluded: they have finished their work.
   */
  hasInterrupted(signal: AbortSignal): boolean {
    return this.#isSignalUsed && signal.aborted;
  }

  #signalOf(call: HandlerCall, shared: AbortSignal): AbortSignal {
    this.#isSignalUsed = true;
    const own = new AbortController();
    const reason: unknown = shared.reason ?? call.timeoutError;
    if (reason !== undefined) own.abort(reason);
    else if (call.isRunning) this.#signals.set(call, own);
    return own.signal;
  }
}

/** A class, because V8 is slow to create object literals with getters. */
class Context implements HandlerContext {
  /** An own property, so that a copy such as `{ ...context }` has the signal, too. */
  static readonly #signalProperty: PropertyDescriptor = {
    enumerable: true,
    configurable: true,
    get(this: Context): AbortSignal {
      this.#signal ??= this.#createSignal();
      return this.#signal;
    },
  };
  readonly log: string;
  readonly logId: string;
  readonly attempt: number;
  declare readonly signal: AbortSignal;
  readonly #createSignal: () => AbortSignal;
  #signal: AbortSignal | undefined;

  constructor(log: string, logId: string, attempt: number, createSignal: () => AbortSignal) {
    this.log = log;
    this.logId = logId;
    this.attempt = attempt;
    this.#createSignal = createSignal;
    Object.defineProperty(this, 'signal', Context.#signalProperty);
  }
}
