import type { inspectionV1 } from '@commitlog/api/peer';
import type { LogEnd, ReplicatedLog } from '@commitlog/replicated-log';
import { type Clock, mapAtOnce, type Timer, untilAborted, withTimeout } from '@commitlog/runtime';

/*
 * One node's part in an attempt at a cut. It reads the ends of the logs that it leads twice, and
 * the store is copied in between. Ends only grow, so a log with the same end both times had that
 * end at the instant of the copy. The pause only makes that likely: no result depends on it.
 */

/** A Raft group on this node, with the id of the log or carrier that it belongs to. */
export type OwnedGroup = readonly [
  ownerId: string,
  group: Pick<ReplicatedLog, 'member' | 'ends' | 'confirm' | 'watchAppends'>,
];

export interface HoldComponents {
  readonly groups: () => Iterable<OwnedGroup>;
  /** @returns a function that ends the pause, and that may be called again */
  readonly pauseAppends: () => () => void;
  readonly clock: Clock;
}

interface Reading {
  readonly owned: OwnedGroup;
  readonly term: number;
  readonly ends: ReadonlyMap<string, LogEnd>;
}

/** Number of groups that confirm their leader at a time, and how long each may take. */
const confirming = { atOnce: 256, timeoutMs: 4000 } as const;
/** Number of logs in one response. */
const pageLogs = 1000;
/** A small log has no state in its carrier before its first append. */
const empty: Pick<LogEnd, 'endOffset' | 'isClosed' | 'open'> = { endOffset: 0, isClosed: false, open: [] };

/** Pauses appends from its construction until {@link release}, or until its time is over. */
export class Hold {
  readonly #holdMs: number;
  readonly #with: HoldComponents;
  readonly #resume: () => void;
  readonly #timer: Timer;
  #first: readonly Reading[] = [];

  constructor(holdMs: number, components: HoldComponents) {
    this.#holdMs = holdMs;
    this.#with = components;
    this.#resume = components.pauseAppends();
    this.#timer = components.clock.after(holdMs, this.#resume);
  }

  /** Waits for the entries in flight, and reads the ends for the first time. */
  async readEnds(): Promise<void> {
    // With full disks, an entry may wait for hours.
    const busy = this.#led().filter(([, { member }]) => isBusy(member) && !member.status.isRefusingData);
    const late = Promise.withResolvers<void>();
    const timer = this.#with.clock.after(this.#holdMs / 2, late.resolve);
    await Promise.all(busy.map(([, group]) => untilApplied(group, late.promise)));
    timer.cancel();
    this.#first = this.#led().map(readingOf);
  }

  /** Reads the ends again, ends the pause, and reports the groups that this node still leads. */
  async release(): Promise<readonly inspectionV1.ReleaseAppendsResponse[]> {
    const compared = await this.#readAgain().finally(() => this.end());
    // A leader without entries in flight has all committed ones, unless another node has replaced
    // it. That can be checked after the pause, which matters with thousands of groups.
    const pages = await mapAtOnce(compared, confirming.atOnce, async ([first, second]) => {
      const [, group] = second.owned;
      const isConfirmed = await this.#confirms(group, confirming.timeoutMs);
      return isConfirmed && group.member.isLeader && group.member.status.term === second.term
        ? pagesOf(first, second)
        : [];
    });
    return pages.flat();
  }

  end(): void {
    this.#timer.cancel();
    this.#resume();
  }

  async #readAgain(): Promise<readonly (readonly [first: Reading, second: Reading])[]> {
    const pairs = await Promise.all(
      this.#first.map(async (first) => {
        const [, group] = first.owned;
        // Some of the entries in flight may be committed already.
        if (isBusy(group.member) && !(await this.#confirms(group, this.#holdMs / 4))) return [];
        return group.member.isLeader ? [[first, readingOf(first.owned)] as const] : [];
      }),
    );
    return pairs.flat();
  }

  #led(): readonly OwnedGroup[] {
    return [...this.#with.groups()].filter(([, { member }]) => member.isLeader);
  }

  async #confirms(group: OwnedGroup[1], timeoutMs: number): Promise<boolean> {
    const confirmed = withTimeout({ timeoutMs }, this.#with.clock, (late) => untilAborted(group.confirm(), late));
    // A group without a quorum is left out of the answer.
    return await confirmed.then(
      () => true,
      () => false,
    );
  }
}

function isBusy(member: ReplicatedLog['member']): boolean {
  return member.appliedIndex < member.status.lastIndex;
}

/** Resolves when the group has applied its present entries, has lost its leader, or is late. */
async function untilApplied(group: OwnedGroup[1], late: Promise<void>): Promise<void> {
  const { member } = group;
  const { lastIndex } = member.status;
  const { promise: applied, resolve } = Promise.withResolvers<void>();
  const unwatch = group.watchAppends(() => {
    if (member.appliedIndex >= lastIndex || !member.isLeader) resolve();
  });
  await Promise.race([applied, late]).finally(unwatch);
}

function readingOf(owned: OwnedGroup): Reading {
  const [ownerId, group] = owned;
  return { owned, term: group.member.status.term, ends: group.ends(ownerId) };
}

function pagesOf(first: Reading, second: Reading): inspectionV1.ReleaseAppendsResponse[] {
  const [ownerId] = second.owned;
  const ids = new Set([...first.ends.keys(), ...second.ends.keys()]).values().toArray();
  return Array.from({ length: Math.ceil(ids.length / pageLogs) }, (_, page) => {
    const response: inspectionV1.ReleaseAppendsResponse = { ownerId, logs: [], changed: [] };
    for (const logId of ids.slice(page * pageLogs, (page + 1) * pageLogs)) {
      const end = second.ends.get(logId);
      if (end === undefined || !isSame(first.ends.get(logId) ?? empty, end)) response.changed.push(logId);
      else response.logs.push({ ...end, logId, open: [...end.open] });
    }
    return response;
  });
}

/** A transaction that ends in between may have left the store, so its outcome would be unknown. */
function isSame(one: typeof empty, other: typeof empty): boolean {
  return (
    one.endOffset === other.endOffset &&
    one.isClosed === other.isClosed &&
    one.open.length === other.open.length &&
    one.open.every(({ firstOffset }, at) => firstOffset === other.open[at]!.firstOffset)
  );
}
