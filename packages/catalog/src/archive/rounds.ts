import { BucketError } from '@commitlog/bucket';
import { type Clock, type Logger, sleep } from '@commitlog/runtime';
import type { ArchiveUse } from './archive-use.js';
import type { Claims, ClaimsRecord } from './claims.js';
import type { Holds } from './holds.js';
import type { MarkedBucket } from './marked-bucket.js';

export interface RoundsComponents {
  readonly use: ArchiveUse;
  readonly claims: Claims;
  readonly holds: Holds;
  readonly bucket: MarkedBucket;
  /** Whether this node leads the system group. */
  readonly isLeader: () => boolean;
  /** Deletes the objects of purged logs. */
  readonly sweep: () => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** A failed round is repeated at the next check. */
const checksPerRound = 5;
/** A node that has started stores its address before a rolling restart reaches the last voter. */
const addressTries = { count: 60, delayMs: 1000 } as const;

/**
 * Renews the claims on the leader of the system group. Every node measures the time since the last
 * round, so that elections neither hasten nor postpone the next one.
 */
export class Rounds {
  readonly #roundMs: number;
  readonly #with: RoundsComponents;
  #record: ClaimsRecord | undefined;
  /** When this node first saw the round of that record, on the monotonic clock. */
  #seenMs = 0;
  #problem: string | undefined;
  #isSweeping = false;

  constructor(roundMs: number, components: RoundsComponents) {
    this.#roundMs = roundMs;
    this.#with = components;
  }

  /** Why this node could not find the marker or renew the claim at its last check. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** The address of another cluster's claim. Only the leader reports it. */
  get foreignClaim(): string | undefined {
    return this.#with.isLeader() ? this.#record?.foreign : undefined;
  }

  /** The nodes whose holds stop all deletions. Only the leader reports them. */
  get heldFor(): readonly string[] {
    return this.#with.isLeader() ? this.#with.holds.nodes : [];
  }

  /** Resolves when the node stops. */
  async run(): Promise<void> {
    const { clock, logger, signal } = this.#with;
    for (;;) {
      await sleep(this.#roundMs / checksPerRound, clock, signal);
      if (signal.aborted) return;
      try {
        if ((await this.#check()) === 'fine') this.#problem = undefined;
      } catch (error) {
        // The status reports a system group without a leader by itself.
        const isOfBucket = error instanceof BucketError;
        if (isOfBucket) this.#problem = error.message;
        logger[isOfBucket ? 'warn' : 'debug']({ error }, 'could not check the bucket of the archive: trying again');
      }
    }
  }

  /**
   * Call this at the node's start. Later, the leader's checks store the addresses. Never rejects.
   */
  async noteAddress(): Promise<void> {
    const { claims, clock, logger, signal } = this.#with;
    for (let tries = 0; tries < addressTries.count && !signal.aborted; tries += 1) {
      try {
        if (await claims.noteAddresses({ isCurrent: true })) return;
      } catch (error) {
        logger.debug({ error }, "could not store this node's address for the archive: trying again");
      }
      await sleep(addressTries.delayMs, clock, signal);
    }
  }

  /** Between its rounds, the leader learns nothing new about a problem of the last one. */
  async #check(): Promise<'fine' | 'unknown'> {
    const { use, claims, holds, bucket, isLeader, clock } = this.#with;
    const record = await this.#refresh();
    if (record === undefined) return 'fine';
    await holds.update();
    if (isLeader()) await claims.noteAddresses({ isCurrent: false });
    const isDue = isLeader() && clock.monotonicMs() - this.#seenMs >= this.#roundMs;
    if (bucket.isOpen && !isDue) return isLeader() ? 'unknown' : 'fine';
    if (!(await use.isInUse())) return 'fine';
    // Also on followers, so that a wrong setting shows before a reader needs the bucket.
    const opened = await bucket.open();
    if (!isDue) return 'fine';
    await claims.renew(record.round, opened);
    await this.#refresh();
    // A large log takes longer than a round, and the claims must go on.
    if (!this.#isSweeping) void this.#sweep();
    return 'fine';
  }

  async #refresh(): Promise<ClaimsRecord | undefined> {
    const record = (await this.#with.claims.read({ isCurrent: false }))?.record;
    if (record?.round !== this.#record?.round) this.#seenMs = this.#with.clock.monotonicMs();
    this.#record = record;
    return record;
  }

  async #sweep(): Promise<void> {
    const { sweep, logger, signal } = this.#with;
    this.#isSweeping = true;
    await sweep().catch((error: unknown) => {
      if (!signal.aborted) logger.warn({ error }, 'could not delete the archive of a purged log: trying again');
    });
    this.#isSweeping = false;
  }
}
