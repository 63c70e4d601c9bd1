import type { RaftGroup } from './group.js';

/** Up to this number of groups, each one gets every tick. */
const tickedMin = 64;

/**
 * The groups that need ticks: all that do not sleep. If there are many, they take turns. A leader
 * sends its heartbeats with a tick, and those of hundreds of groups would leave no time for
 * appends.
 */
export class AwakeGroups {
  readonly #roundMs: number;
  /** Each with the time of its last tick. The one that has waited longest is first. */
  readonly #groups: Map<RaftGroup, number> = new Map();
  #tickedAtMs = Number.NEGATIVE_INFINITY;

  /** @param roundMs time after which each group gets the next tick; with 0, all get every one */
  constructor(roundMs: number) {
    this.#roundMs = roundMs;
  }

  get size(): number {
    return this.#groups.size;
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

  /** @param heard as for `RaftGroup.tick` */
  tick(nowMs: number, heard: ReadonlySet<string> | undefined): void {
    this.#tickedAtMs = nowMs;
    const due: RaftGroup[] = [];
    for (const [group, tickedAtMs] of this.#groups) {
      if (due.length >= tickedMin && nowMs - tickedAtMs < this.#roundMs) break;
      due.push(group);
    }
    for (const group of due) {
      this.#groups.delete(group);
      if (group.tick(heard)) this.add(group);
    }
  }
}
