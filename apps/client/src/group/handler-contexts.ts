import type { groupsV1 } from '@commitlog/api/client';
import type { HandlerContext } from '../public/handler.js';

/** Creates the contexts for the handlers of one log, and aborts their signals. */
export class HandlerContexts {
  readonly #assigned: groupsV1.AssignedLog;
  #abort = new AbortController();
  /** Shared by all first attempts without a timeout. */
  #usual: HandlerContext | undefined;
  /** Whether a handler has read the signal of its context. */
  #isSignalUsed = false;

  constructor(assigned: groupsV1.AssignedLog) {
    this.#assigned = assigned;
  }

  /** The signal for handlers that start now. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  of(attempt: number, timeout: AbortSignal | undefined): HandlerContext {
    if (attempt > 1 || timeout !== undefined) return this.#create(attempt, timeout);
    this.#usual ??= this.#create(1, undefined);
    return this.#usual;
  }

  abort(reason: Error): void {
    this.#abort.abort(reason);
  }

  /** Gives later handlers a new signal, if the present one was aborted. */
  renew(): void {
    if (!this.signal.aborted) return;
    this.#abort = new AbortController();
    this.#usual = undefined;
  }

  /**
   * Whether a handler may have returned early because this signal was aborted. Handlers that never
   * read their signal are excluded: they have finished their work.
   */
  hasInterrupted(signal: AbortSignal): boolean {
    return this.#isSignalUsed && signal.aborted;
  }

  #create(attempt: number, timeout: AbortSignal | undefined): HandlerContext {
    const { log, replay } = this.#assigned;
    const logId = replay?.sourceId ?? this.#assigned.logId;
    const { signal } = this;
    let combined: AbortSignal | undefined;
    const useSignal = (): AbortSignal => {
      this.#isSignalUsed = true;
      combined ??= timeout === undefined ? signal : AbortSignal.any([signal, timeout]);
      return combined;
    };
    return {
      log,
      logId,
      attempt,
      get signal() {
        return useSignal();
      },
    };
  }
}
