import { nodeOf, type RaftGroup } from '@commitlog/raft';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Fleet } from './fleet.js';
import { electionTimeoutMs } from './node-service.js';

export interface SleepersComponents {
  readonly world: World;
  readonly sometimes: Sometimes;
  readonly fleet: Fleet;
}

const checkEveryMs = 250;
/** A follower wakes after 1.5 election timeouts of silence. The rest is for delayed heartbeats. */
const wokenWithinMs = 3 * electionTimeoutMs;

/**
 * Checks that a follower sleeps only while its leader leads. The checks at the end of a run cannot
 * show this, because a later read or fault wakes the follower.
 */
export class Sleepers {
  readonly #with: SleepersComponents;
  /** How long each follower has slept without a leader, since the last pause of its process. */
  #leaderlessMs: ReadonlyMap<RaftGroup, number> = new Map();

  constructor(components: SleepersComponents) {
    this.#with = components;
  }

  start(): void {
    this.#with.world.clock.after(checkEveryMs, () => {
      this.#check();
      this.start();
    });
  }

  #check(): void {
    const { world, sometimes, fleet } = this.#with;
    const leaderlessMs = new Map<RaftGroup, number>();
    for (const { service, isPaused } of fleet.members) {
      for (const group of isPaused ? [] : service!.host.groups.values()) {
        const { id, self, leader } = group;
        if (leader === null || leader === self || !group.status.isAsleep) continue;
        sometimes.reached('a log slept');
        const trusted = fleet.find(nodeOf(leader))?.service?.host.groups.get(id);
        if (trusted?.self === leader && trusted.isLeader) continue;
        const ms = (this.#leaderlessMs.get(group) ?? 0) + checkEveryMs;
        leaderlessMs.set(group, ms);
        if (ms <= wokenWithinMs) continue;
        world.violated('a sleeping follower has a leader', `${self} of ${id} has waited ${ms} ms for ${leader}`);
      }
    }
    this.#leaderlessMs = leaderlessMs;
  }
}
