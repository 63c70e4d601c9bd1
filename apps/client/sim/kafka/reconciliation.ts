export type Library = 'java' | 'librdkafka';

/** The logs that an answer has assigned, and the epoch of that answer. */
interface Assignment {
  readonly logs: readonly string[];
  readonly epoch: number;
}

/**
 * How a client with the new protocol applies and reports its assignments, after Java's
 * `AbstractMembershipManager` and librdkafka's `rdkafka_cgrp.c`.
 *
 * Both apply one assignment at a time, when the program polls, and keep only the newest of those
 * that arrive meanwhile. Both report it once. If the newest one equals what they have applied, Java
 * reports that again, but librdkafka does not.
 */
export class Reconciliation {
  /** The assignment that the program has. */
  current: Assignment = { logs: [], epoch: 0 };
  /** The one that waits for the program's next poll. */
  pending: Assignment | undefined;
  readonly #library: Library;
  #newest: Assignment = this.current;
  #reported: Assignment = this.current;

  constructor(library: Library) {
    this.#library = library;
  }

  get mustReport(): boolean {
    return this.#reported !== this.current;
  }

  /** Whether it does nothing more without another assignment. */
  get isDone(): boolean {
    return this.pending === undefined && !this.mustReport;
  }

  /** The logs that the program may still get without another assignment. */
  get coming(): readonly string[] {
    return [...(this.pending?.logs ?? []), ...this.#newest.logs];
  }

  /** @param reported what was current when the heartbeat was sent */
  answered(reported: Assignment, assigned: Assignment): void {
    this.#reported = reported;
    if (!hasSameLogs(assigned, this.#newest)) this.#newest = assigned;
    if (!this.isDone || this.#newest === this.current) return;
    if (!hasSameLogs(this.#newest, this.current)) this.pending = this.#newest;
    else if (this.#library === 'java') this.current = this.#newest;
  }

  /** The program has run its callbacks. */
  apply(): void {
    this.current = this.pending ?? this.current;
    this.pending = undefined;
  }
}

function hasSameLogs(one: Assignment, other: Assignment): boolean {
  return `${one.logs.toSorted()}` === `${other.logs.toSorted()}`;
}
