import { nodeOf } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';

type Group = Pick<ReplicatedLog['member'], 'isLeader' | 'status'>;

/** The longest waits in the Raft groups that this node leads, in ms. */
export interface Delays {
  /** Of a batch that is not committed. */
  readonly commitMs: number;
  /** For each other node, of a batch that it has not stored. */
  readonly followersMs: ReadonlyMap<string, number>;
}

/** The end of a group's log at an earlier scrape. */
interface Mark {
  readonly term: number;
  readonly index: number;
  readonly atMs: number;
}

/** The key of the mark that waits for the commit index. No member has this id. */
const quorum = '';

/**
 * Measures how long batches wait, at no cost for appends: a scrape notes the end of each log, and
 * later scrapes check whether it was reached. So a delay is too short by up to the time between two
 * scrapes, and begins again at 0 when the noted end is reached.
 */
export class ReplicationDelays {
  readonly #clock: Clock;
  /** For each group, the marks that were not reached, by member. */
  #marks: WeakMap<Group, ReadonlyMap<string, Mark>> = new WeakMap();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param counts whether a node counts. One that is down has an alert of its own */
  observe(groups: readonly Group[], counts: (node: string) => boolean): Delays {
    const nowMs = this.#clock.monotonicMs();
    const earlier = this.#marks;
    this.#marks = new WeakMap();
    let commitMs = 0;
    const followersMs = new Map<string, number>();
    for (const group of groups.filter(({ isLeader }) => isLeader)) {
      const { self, term, lastIndex, commitIndex, members } = group.status;
      const marks = new Map<string, Mark>();
      const delayOf = (key: string, reached: number): number => {
        if (reached >= lastIndex) return 0;
        const noted = earlier.get(group)?.get(key);
        const mark = noted?.term === term && reached < noted.index ? noted : { term, index: lastIndex, atMs: nowMs };
        marks.set(key, mark);
        return nowMs - mark.atMs;
      };
      commitMs = Math.max(commitMs, delayOf(quorum, commitIndex));
      for (const { member, match } of members) {
        const node = nodeOf(member);
        if (member === self || !counts(node)) continue;
        followersMs.set(node, Math.max(followersMs.get(node) ?? 0, delayOf(member, match)));
      }
      this.#marks.set(group, marks);
    }
    return { commitMs, followersMs };
  }
}
