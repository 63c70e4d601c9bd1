import type { Clock } from '@commitlog/runtime';

/**
 * When clients last used the logs with a time to live. Only the leader of the store knows it, in
 * memory, so that a read writes nothing. A new leader gives every log its whole time again.
 */
export class LastUses {
  readonly #clock: Clock;
  /** By the id of the log. */
  readonly #usedAtMs: Map<string, number> = new Map();

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  add(logIds: Iterable<string>): void {
    const nowMs = this.#clock.monotonicMs();
    for (const id of logIds) this.#usedAtMs.set(id, nowMs);
  }

  /** How long a log has not been used, in ms. The time begins with the first call. */
  idleMs(logId: string): number {
    const nowMs = this.#clock.monotonicMs();
    const usedAtMs = this.#usedAtMs.get(logId);
    if (usedAtMs === undefined) this.#usedAtMs.set(logId, nowMs);
    return nowMs - (usedAtMs ?? nowMs);
  }

  forget(logId: string): void {
    this.#usedAtMs.delete(logId);
  }

  /** Call this when the store's leader has changed. */
  restart(): void {
    this.#usedAtMs.clear();
  }
}
