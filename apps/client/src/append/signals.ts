import type { PendingAppend } from './pending.js';

/** Tracks which appends each signal can cancel. A signal has one listener for all its appends. */
export class Signals {
  readonly #entries = new Map<AbortSignal, Set<PendingAppend>>();
  readonly #onAbort: (signal: AbortSignal, entries: ReadonlySet<PendingAppend>) => void;

  /** @param onAbort called once per signal, with all its appends */
  constructor(onAbort: (signal: AbortSignal, entries: ReadonlySet<PendingAppend>) => void) {
    this.#onAbort = onAbort;
  }

  /** Tracks the append until its `unlink` is called. */
  link(entry: PendingAppend, signal: AbortSignal): void {
    const entries = this.#entries.get(signal) ?? this.#listen(signal);
    entries.add(entry);
    entry.signal = signal;
    entry.unlink = () => {
      entries.delete(entry);
      if (entries.size > 0 || this.#entries.get(signal) !== entries) return;
      this.#entries.delete(signal);
      signal.removeEventListener('abort', this.#aborted);
    };
  }

  #listen(signal: AbortSignal): Set<PendingAppend> {
    const entries = new Set<PendingAppend>();
    signal.addEventListener('abort', this.#aborted, { once: true });
    this.#entries.set(signal, entries);
    return entries;
  }

  readonly #aborted = ({ target }: Event): void => {
    const signal = target as AbortSignal;
    const entries = this.#entries.get(signal);
    this.#entries.delete(signal);
    if (entries !== undefined) this.#onAbort(signal, entries);
  };
}
