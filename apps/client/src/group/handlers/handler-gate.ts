import type { Clock } from '@commitlog/runtime';

/** The handlers of one log. */
export interface GatedLog {
  /** When the oldest running handler has started; `undefined` if none runs. */
  readonly busySinceMs: number | undefined;
  /** The gate has changed. */
  touch(): void;
}

const gates = new WeakMap<Clock, HandlerGate>();

/** The gate of a process. All its clients share one clock, and a simulated process has its own. */
export function gateOf(clock: Clock): HandlerGate {
  return gates.getOrInsertComputed(clock, () => new HandlerGate());
}

/** Lets one log keep all other handlers of the process from starting, to run a record alone. */
export class HandlerGate {
  readonly #logs = new Set<GatedLog>();
  readonly #refused = new Set<GatedLog>();
  #holder: GatedLog | undefined;

  /** Whether other logs wait for the holder. */
  get isWanted(): boolean {
    return this.#refused.size > 0;
  }

  /** When the oldest running handler of the process has started; `Infinity` if none runs. */
  get busySinceMs(): number {
    let oldestMs = Number.POSITIVE_INFINITY;
    for (const { busySinceMs = oldestMs } of this.#logs) oldestMs = Math.min(oldestMs, busySinceMs);
    return oldestMs;
  }

  add(log: GatedLog): void {
    this.#logs.add(log);
  }

  remove(log: GatedLog): void {
    this.#logs.delete(log);
    this.#refused.delete(log);
    this.handlerEnded();
  }

  /** Whether a log may start a handler. If not, it is touched when the gate opens. */
  admits(log: GatedLog): boolean {
    if (this.#holder === undefined || this.#holder === log) return true;
    this.#refused.add(log);
    return false;
  }

  /** Closes the gate for all other logs. @returns false if it is closed already */
  hold(log: GatedLog): boolean {
    if (this.#holder !== undefined) return false;
    this.#holder = log;
    return true;
  }

  release(log: GatedLog): void {
    if (this.#holder !== log) return;
    this.#holder = undefined;
    for (const refused of this.#refused) refused.touch();
    this.#refused.clear();
  }

  handlerEnded(): void {
    this.#holder?.touch();
  }
}
