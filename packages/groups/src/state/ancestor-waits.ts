import type { StoredCursor } from './group-records.js';
import type { Topics } from './kafka-holdings.js';
import type { Member } from './member.js';
import type { Plan } from './plan.js';
import { sharesOf } from './shares.js';

/** A partition with earlier records of another one's keys. They are before `endOffset`. */
export interface AwaitedLog {
  readonly log: string;
  /** `undefined` until a quorum of the partition has confirmed it. */
  readonly endOffset: number | undefined;
}

/** What a group asks about logs. */
export interface GroupLogs extends Topics {
  /** Whether one of these names and patterns stands for the log with this id. */
  matches(log: string, patterns: readonly string[]): boolean;
  /** The name by which Kafka's clients know the log with this id. */
  topicNameOf(log: string): string | undefined;
  /** The log with a name, or the partitions of the partitioned log with it. */
  named(name: string): readonly { readonly id: string }[];
  /**
   * The ancestors that a partition still waits for. Deleted ones are left out.
   *
   * @param cursorIn returns `undefined` for a log that the group does not read
   */
  awaitedBy(log: string, cursorIn: (log: string) => number | undefined): readonly AwaitedLog[];
}

export interface AncestorWaitsComponents {
  readonly logs: GroupLogs;
  readonly members: ReadonlyMap<string, Member>;
  readonly cursors: ReadonlyMap<string, StoredCursor>;
  readonly plan: Plan;
}

/**
 * When a log gets more partitions, some keys move to a new one. Their earlier records remain in its
 * ancestors. To keep the order of each key, a group reads the new partition only after those.
 */
export class AncestorWaits {
  readonly #logs: GroupLogs;
  readonly #members: ReadonlyMap<string, Member>;
  readonly #cursors: ReadonlyMap<string, StoredCursor>;
  readonly #plan: Plan;

  constructor({ logs, members, cursors, plan }: AncestorWaitsComponents) {
    this.#logs = logs;
    this.#members = members;
    this.#cursors = cursors;
    this.#plan = plan;
  }

  /** Whether the group still has to process earlier records of a partition's keys. */
  mustWait(partition: string): boolean {
    return this.awaitedBy(partition).length > 0;
  }

  awaitedBy(partition: string): readonly AwaitedLog[] {
    if (this.#plan.isUnordered) return [];
    // A cursor counts also while no member reads its log: that member may only restart.
    const cursorIn = (log: string): number | undefined =>
      this.#cursors.get(log)?.cursor ?? (this.#plan.wanted.has(log) ? 0 : undefined);
    return this.#logs.awaitedBy(partition, cursorIn);
  }

  /** By waiting partition: an ancestor that no member reads, so that the wait does not end. */
  findUnread(): ReadonlyMap<string, string> {
    // The plan leaves out the logs of silent members.
    const isRead = (log: string): boolean =>
      this.#plan.wanted.has(log) || sharesOf(this.#cursors.get(log)!).some(({ owner }) => this.#members.has(owner));
    const found = new Map<string, string>();
    for (const partition of this.#plan.deferred) {
      // Before its end is confirmed, the group may have finished an ancestor already.
      const unread = this.awaitedBy(partition).find(({ log, endOffset }) => endOffset !== undefined && !isRead(log));
      if (unread !== undefined) found.set(partition, unread.log);
    }
    return found;
  }
}
