import { type NodeView, nodeOf } from '../core/index.js';
import type { RaftGroup } from './group.js';

export interface AwakeGroupsInit {
  /** Up to this number of groups, each one gets every tick. With more, the node is crowded. */
  readonly awakeMax: number;
  /** Time after which each group gets the next tick; with 0, all get every one. */
  readonly roundMs: number;
}

/** Number of rounds for which a node stays crowded. Meanwhile few groups are awake at a time. */
const crowdedRounds = 40;

/**
 * The groups that need ticks: all that do not sleep. If there are many, or the node is short of
 * processor time, they take turns, and sleep early. A leader sends its heartbeats with a tick, and
 * those of hundreds of groups would leave no time for appends.
 */
export class AwakeGroups {
  readonly #init: AwakeGroupsInit;
  /** Each with the time of its last tick. The one that has waited longest is first. */
  readonly #groups: Map<RaftGroup, number> = new Map();
  #tickedAtMs = Number.NEGATIVE_INFINITY;
  #crowdedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(init: AwakeGroupsInit) {
    this.#init = init;
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  get all(): readonly RaftGroup[] {
    return [...this.#groups.keys()];
  }

  has(group: RaftGroup): boolean {
    return this.#groups.has(group);
  }

  add(group: RaftGroup): void {
    if (!this.#groups.has(group)) this.#groups.set(group, this.#tickedAtMs);
  }

  delete(group: RaftGroup): void {
    this.#groups.delete(group);
  }

  /** `heard` and `node` are as for `RaftGroup.tick`. */
  tick(nowMs: number, heard: ReadonlySet<string> | undefined, node: NodeView | undefined): void {
    const { awakeMax, roundMs } = this.#init;
    this.#tickedAtMs = nowMs;
    const backlogMs = node?.backlogMs ?? 0;
    if (this.#groups.size > awakeMax || backlogMs > roundMs) this.#crowdedUntilMs = nowMs + crowdedRounds * roundMs;
    const due: RaftGroup[] = [];
    for (const [group, tickedAtMs] of this.#groups) {
      if (due.length >= awakeMax && nowMs - tickedAtMs < roundMs) break;
      // Ticks cost time, too. But an election must not wait.
      if (nowMs - tickedAtMs >= backlogMs / 4 || !hasLiveLeader(group, node)) due.push(group);
    }
    for (const group of due) {
      this.#groups.delete(group);
      if (group.tick(heard, nowMs < this.#crowdedUntilMs, node)) this.add(group);
    }
  }
}

function hasLiveLeader({ leader, isLeader }: RaftGroup, node: NodeView | undefined): boolean {
  return isLeader || (leader !== null && node?.alive.has(nodeOf(leader)) === true);
}
