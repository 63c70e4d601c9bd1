import type { ReplicatedLog } from '@commitlog/replicated-log';
import { type Clock, type Logger, type Random, randomBelow, type Timer } from '@commitlog/runtime';
import { preferredLeader } from '../placement/preferred-leader.js';
import { memberOf } from '../records/catalog-records.js';
import type { CatalogEntry, CatalogReplica } from '../records/catalog-types.js';

export interface LeaderReturnComponents {
  readonly log: Pick<ReplicatedLog, 'member'>;
  /** The log in this node's copy of the catalog. */
  readonly entry: () => CatalogEntry;
  readonly isFull?: ((node: string) => boolean) | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Minimum time before the leadership returns to the preferred replica, in ms. So the logs of a node
 * that restarts do not change their leaders again at once.
 */
const leadsMsMin = 60_000;

/** Gives the leadership of a log back to the replica that should lead. */
export class LeaderReturn {
  readonly #with: LeaderReturnComponents;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(components: LeaderReturnComponents) {
    this.#with = components;
  }

  /** Call this when the catalog's entry or the group's leader has changed. */
  check(): void {
    const { clock, random } = this.#with;
    if (this.#isStopped || this.#successor === undefined) {
      this.#timer?.cancel();
      this.#timer = undefined;
      return;
    }
    // The logs of a node do not all change at the same time.
    this.#timer ??= clock.after(leadsMsMin + randomBelow(random, leadsMsMin), () => {
      this.#timer = undefined;
      void this.#transfer().then(() => this.check());
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** The replica that should lead, if this one leads in its place. */
  get #successor(): CatalogReplica | undefined {
    const { log, entry } = this.#with;
    if (!log.member.isLeader) return undefined;
    const preferred = preferredLeader(entry());
    return preferred === undefined || memberOf(preferred) === log.member.self ? undefined : preferred;
  }

  /** Never throws. */
  async #transfer(): Promise<void> {
    const { log, entry, isFull, logger } = this.#with;
    const successor = this.#successor;
    if (successor === undefined) return;
    const member = memberOf(successor);
    const isReady = log.member.status.members.some((each) => each.member === member && each.isCaughtUp && !each.isFull);
    if (!isReady || isFull?.(successor.node)) return;
    try {
      await log.member.transfer(member);
    } catch (error) {
      logger.debug({ error, log: entry().log.name }, 'could not transfer the leadership of a log: trying again later');
    }
  }
}
