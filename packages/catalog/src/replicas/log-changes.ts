import { type Clock, Wakeup } from '@commitlog/runtime';

/** Wakes callers that wait until a log changes in the catalog, such as at its first append. */
export class LogChanges {
  readonly #clock: Clock;
  /** By the id of the log. */
  readonly #wakeups: Map<string, Wakeup> = new Map();

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  /** The log has changed. */
  ring(id: string): void {
    const wakeup = this.#wakeups.get(id);
    this.#wakeups.delete(id);
    wakeup?.ring();
  }

  /** Resolves after the next change, the timeout, or the abort of the signal. */
  next(id: string, timeoutMs: number, signal: AbortSignal): Promise<void> {
    const wakeup = this.#wakeups.getOrInsertComputed(id, () => new Wakeup({ clock: this.#clock }));
    return wakeup.next(timeoutMs, signal);
  }
}
