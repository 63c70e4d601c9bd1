import type { Buffer } from 'node:buffer';
import type { Term } from '@commitlog/raft';
import { type Expiry, isExpired } from '../producers/expiry.js';
import type { LogState } from '../state/log-state.js';
import type { InFlight } from './in-flight.js';
import { LeaderState } from './leader-state.js';

/** A log to which the leader of a Raft group appends. */
export interface AppendedLog {
  readonly state: LogState;
  /** Returns the size of the largest batch that may be appended at present. */
  readonly bytesMax: () => number;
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
  readonly #states: Map<AppendedLog, LeaderState> = new Map();
  /** The expiries that are proposed and not applied, with the group's own log, which has them. */
  readonly #expiries: Map<InFlight, { readonly expiry: Expiry; readonly log: AppendedLog }> = new Map();

  constructor(term: Term) {
    this.term = term;
  }

  /** The view of one log. It lasts until the log has no proposals in flight. */
  stateOf(log: AppendedLog): LeaderState {
    let leaderState = this.#states.get(log);
    if (leaderState === undefined) {
      leaderState = new LeaderState(this.term, log.state);
      // A log that has left accepts no batch, and `forget` may not be called for it again.
      if (log.hasLeft?.() !== true) this.#states.set(log, leaderState);
    }
    return leaderState;
  }

  hasStateOf(log: AppendedLog): boolean {
    return this.#states.has(log);
  }

  /** Notes an expiry that will be proposed. */
  addExpiry(item: InFlight, expiry: Expiry, log: AppendedLog): void {
    this.#expiries.set(item, { expiry, log });
    // Raft has refused it, or this leadership is over.
    item.outcome.catch(() => this.#expiries.delete(item));
  }

  /**
   * Whether an expiry in flight may forget the producer of a batch. The batch must not follow it,
   * because the log would store it without its sequence, and not recognise a retry.
   */
  isExpiring(batch: Buffer, leaderState: LeaderState): boolean {
    const producer = this.#expiries.size === 0 ? undefined : leaderState.senderOf(batch);
    return producer !== undefined && [...this.#expiries.values()].some(({ expiry }) => isExpired(producer, expiry));
  }

  /** Handles newly applied entries of a log. */
  applied(log: AppendedLog): void {
    const leaderState = this.#states.get(log);
    leaderState?.applied();
    if (leaderState?.isIdle === true) this.#states.delete(log);
    for (const [item, proposed] of this.#expiries) {
      if (proposed.log !== log || item.index > log.state.applied.index) continue;
      this.#expiries.delete(item);
      for (const each of this.#states.values()) each.dropViews();
    }
  }

  /** Drops the view of a log that has left the group, or has no proposals in flight. */
  forget(log: AppendedLog): void {
    this.#states.delete(log);
  }

  /** Frees memory that the next append can derive again. */
  rest(): void {
    for (const [log, { isIdle }] of this.#states) if (isIdle) this.#states.delete(log);
  }
}
