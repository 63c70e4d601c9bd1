import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';
import { canShare } from '../logs/carriers.js';
import type { CatalogLog } from '../records/catalog-types.js';

/** When logs leave their carriers, and in which steps. Simulations scale these down. */
export interface MoveLimits {
  /** A log is busy if it gets more than `busyBytes` within `busyMs`. */
  readonly busyBytes: number;
  readonly busyMs: number;
  /** A log is large if it has more bytes. */
  readonly largeBytes: number;
  /** A large log stays if its leader's node has this many groups in use; a busy one, twice that. */
  readonly groupsMax: number;
  /** Size of one step of a copy. */
  readonly stepBytes: number;
}

const mebibyte = 2 ** 20;

export const moveLimits: MoveLimits = {
  busyBytes: 8 * mebibyte,
  busyMs: 30_000,
  largeBytes: 64 * mebibyte,
  groupsMax: 100,
  stepBytes: 4 * mebibyte,
};

/** Why a log leaves its carrier, and how soon. */
export interface MoveReason {
  readonly name: 'settings' | 'busy' | 'size-limit' | 'large';
  /** The move begins only while fewer logs are leaving the carrier. */
  readonly movingMax: number;
  /** For the node's background budget, from 0 to 1. */
  readonly urgency: number;
}

/** A user waits for the new settings to take effect. */
const settings: MoveReason = { name: 'settings', movingMax: 4, urgency: 1 };
/** Each delay makes the copy larger. */
const busy: MoveReason = { name: 'busy', movingMax: 2, urgency: 0.9 };
const sizeLimit: MoveReason = { name: 'size-limit', movingMax: 3, urgency: 0.5 };
const large: MoveReason = { name: 'large', movingMax: 1, urgency: 0 };

/** A group is in use for this time after an append. */
const inUseMs = 3_600_000;
/** Counting visits all groups of the node, so the result is kept for this time. */
const countedMs = 1000;

export interface MoveRulesInit extends MoveLimits {
  /** A larger log always moves. */
  readonly smallBytesMax: number;
}

export interface MoveRulesComponents {
  /** The Raft groups that are open on this node. */
  readonly groups: () => Iterable<readonly [CatalogLog, Pick<ReplicatedLog, 'describe'>]>;
  readonly clock: Clock;
}

/**
 * Decides which logs get a Raft group of their own. There, a log is written only once and delays no
 * other log. But groups share no sync, so hundreds of them are much slower than a few carriers.
 */
export class MoveRules {
  readonly limits: MoveRulesInit;
  readonly #with: MoveRulesComponents;
  #counted: { readonly groups: number; readonly atMs: number } | undefined;

  constructor(init: MoveRulesInit, components: MoveRulesComponents) {
    this.limits = init;
    this.#with = components;
  }

  /** @returns `undefined` if the log stays in its carrier */
  reasonFor(log: CatalogLog, carrier: Pick<ReplicatedLog, 'carriedSize'>): MoveReason | undefined {
    if (!canShare(log)) return settings;
    const { smallBytesMax, busyBytes, busyMs, largeBytes, groupsMax } = this.limits;
    const bytes = carrier.carriedSize(log.id)?.bytes ?? 0;
    // This runs after the appends to every log, and most logs are small.
    if (bytes <= Math.min(smallBytesMax, busyBytes, largeBytes)) return undefined;
    const recentBytes = carrier.carriedSize(log.id, this.#with.clock.wallMs() - busyMs)?.bytes ?? 0;
    if (recentBytes > busyBytes && this.#groupsInUse < 2 * groupsMax) return busy;
    if (bytes > smallBytesMax) return sizeLimit;
    // An idle log stays. Its group would not count as in use, so nothing would limit such moves.
    if (bytes > largeBytes && recentBytes > 0 && this.#groupsInUse < groupsMax) return large;
    return undefined;
  }

  get #groupsInUse(): number {
    const { groups, clock } = this.#with;
    const atMs = clock.monotonicMs();
    if (this.#counted === undefined || atMs - this.#counted.atMs >= countedMs) {
      const sinceMs = clock.wallMs() - inUseMs;
      const inUse = [...groups()].filter(
        ([{ isCarrier }, group]) => !isCarrier && (group.describe().lastAppendTimeMs ?? 0) >= sinceMs,
      );
      this.#counted = { groups: inUse.length, atMs };
    }
    return this.#counted.groups;
  }
}
