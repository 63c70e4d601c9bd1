import type { Buffer } from 'node:buffer';
import type { Term } from '@commitlog/raft';
import type { LogState } from '../state/log-state.js';
import { Reign } from './reign.js';

/** A log to which the leader of a Raft group appends. */
export interface AppendedLog {
  readonly state: LogState;
  /** Returns the size of the largest batch that may be appended at present. */
  readonly bytesMax: () => number;
  /** Returns a lower limit than the group's for the records that wait. 0 refuses all records. */
  readonly pendingBytesMax?: () => number;
  /**
   * Encodes the group's entry for a batch, which it copies. Absent for the group's own log, whose
   * batches are entries themselves.
   */
  readonly entryOf?: (batch: Buffer) => Buffer;
  /** Whether nothing may be appended any more, because the log leaves the group. Default: false. */
  readonly isFrozen?: () => boolean;
  /** Whether the removal of the log is proposed or applied. Default: false. */
  readonly isRemoved?: () => boolean;
  /** Whether the release or removal of the log is applied. Default: false. */
  readonly hasLeft?: () => boolean;
}

/**
 * A leader's view of its logs in one term. It begins once everything that the leader found in the
 * group's log is committed and applied.
 */
export class Leadership {
  readonly term: Term;
  /** Number of sets of proposals that are not committed yet. */
  setsInFlight = 0;
  readonly #reigns: Map<AppendedLog, Reign> = new Map();

  constructor(term: Term) {
    this.term = term;
  }

  /** The view of one log. It lasts until the log has no proposals in flight. */
  reignOf(log: AppendedLog): Reign {
    let reign = this.#reigns.get(log);
    if (reign === undefined) {
      reign = new Reign(this.term, log.state);
      // A log that has left accepts no batch, and `forget` may not be called for it again.
      if (log.hasLeft?.() !== true) this.#reigns.set(log, reign);
    }
    return reign;
  }

  hasReign(log: AppendedLog): boolean {
    return this.#reigns.has(log);
  }

  /** Handles newly applied entries of a log. */
  applied(log: AppendedLog): void {
    const reign = this.#reigns.get(log);
    reign?.applied();
    if (reign?.isIdle === true) this.#reigns.delete(log);
  }

  /** A log has left the group. */
  forget(log: AppendedLog): void {
    this.#reigns.delete(log);
  }

  /** Frees memory that the next append can derive again. */
  rest(): void {
    for (const [log, { isIdle }] of this.#reigns) if (isIdle) this.#reigns.delete(log);
  }
}
