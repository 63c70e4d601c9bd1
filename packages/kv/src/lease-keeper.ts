import type { Clock } from '@commitlog/runtime';
import { KvError } from './errors.js';
import type { KvState } from './state/kv-state.js';

export interface LeaseKeeperComponents {
  readonly clock: Clock;
  readonly state: () => KvState;
  /** Writes the end of a lease to the log. */
  readonly end: (lease: number) => Promise<unknown>;
}

/** Longest interval at which all leases are checked, so that new ones are found. */
const checkMs = 1000;
/** Maximum number of leases whose end is proposed in one tick. */
const endingMax = 5000;

interface Ending {
  /** Whether the outcome of the proposal is still to come. */
  isAwaited: boolean;
}

/**
 * The leader's clock of the leases. Renewals are only here, so they cost no entry. A new leader
 * gives every lease its full time again, because it does not know the renewals.
 *
 * A renewal is answered only if its lease cannot end before the new time: not while an entry with
 * its end may still be committed.
 */
export class LeaseKeeper {
  readonly #with: LeaseKeeperComponents;
  /** When each lease expires, by the monotonic clock. */
  readonly #deadlinesMs: Map<number, number> = new Map();
  /** Leases whose end was proposed in this term and may still be committed. */
  readonly #ending: Map<number, Ending> = new Map();
  #checkAtMs: number = Number.NEGATIVE_INFINITY;
  #reign = 0;

  constructor(components: LeaseKeeperComponents) {
    this.#with = components;
  }

  /** The role, the term or the leader changed. */
  restart(): void {
    this.#deadlinesMs.clear();
    this.#ending.clear();
    this.#checkAtMs = Number.NEGATIVE_INFINITY;
    this.#reign += 1;
  }

  /** Changes with every {@link restart}. */
  get reign(): number {
    return this.#reign;
  }

  /**
   * Extends a lease. Call this on the leader, after a quorum has confirmed it since the holder's
   * request.
   *
   * @throws KvError `lease-expired`; `unavailable` while the lease is ending
   */
  renew(lease: number): void {
    const { state, clock } = this.#with;
    const ttlMs = state().leases.get(lease);
    if (ttlMs === undefined)
      throw new KvError('lease-expired', `lease ${lease} has ended, or never existed: grant a new one`);
    if (this.#ending.has(lease))
      throw new KvError('unavailable', `lease ${lease} is just ending: try again in a moment`);
    this.#deadlinesMs.set(lease, clock.monotonicMs() + ttlMs);
  }

  /** Ends expired leases. Call this regularly on the leader. */
  tick(nowMs: number): void {
    if (nowMs < this.#checkAtMs) return;
    const { leases } = this.#with.state();
    let firstMs = nowMs + checkMs;
    const expired: number[] = [];
    leases.forEachPair((lease, ttlMs) => {
      const deadlineMs = this.#deadlinesMs.get(lease) ?? nowMs + ttlMs;
      if (!this.#deadlinesMs.has(lease)) this.#deadlinesMs.set(lease, deadlineMs);
      firstMs = Math.min(firstMs, deadlineMs);
      if (deadlineMs <= nowMs && this.#ending.get(lease)?.isAwaited !== true) expired.push(lease);
    });
    this.#checkAtMs = firstMs;
    for (const lease of expired.slice(0, endingMax)) void this.#end(lease);
    if (this.#deadlinesMs.size === leases.size) return;
    for (const lease of this.#deadlinesMs.keys()) {
      if (leases.has(lease)) continue;
      this.#deadlinesMs.delete(lease);
      this.#ending.delete(lease);
    }
  }

  async #end(lease: number): Promise<void> {
    // A refusal of this proposal says nothing about an earlier one whose outcome is unknown.
    const isRetry = this.#ending.has(lease);
    const ending: Ending = { isAwaited: true };
    this.#ending.set(lease, ending);
    try {
      await this.#with.end(lease);
    } catch (error) {
      ending.isAwaited = false;
      const mayTakeEffect = isRetry || (error instanceof KvError && error.code === 'unknown');
      // After a change of the role, another proposal may have taken its place.
      if (!mayTakeEffect && this.#ending.get(lease) === ending) this.#ending.delete(lease);
    }
  }
}
