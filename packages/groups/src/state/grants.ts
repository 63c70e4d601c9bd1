import { orphaned } from './crashes.js';
import type { Cursors } from './cursors.js';
import { firstCursor, lettersAhead, resultsAhead, type StoredCursor, type StoredGroup } from './group-records.js';
import { knowsKeptLanes } from './jobs.js';
import type { From, Member, MemberReport } from './member.js';
import type { Plan, PlanComponents, Vacancy } from './plan.js';
import { granted, isSplittable } from './shares.js';

/**
 * Maximum number of logs that a group gives out in one round. The coordinator stores each, and its
 * owner begins to read it, and both must be done long before the owner's lease ends.
 */
export const grantsMax = 1000;

/** A log that waits for the offset at which its next owner begins. */
export interface WantedStart {
  readonly log: string;
  /** The stored cursor, which may lie outside the log; absent if the group has none. */
  readonly cursor?: number;
  /** Where the next owner wants to begin if there is no cursor. */
  readonly from: From;
}

export interface GrantsComponents {
  readonly members: ReadonlyMap<string, Member>;
  readonly cursors: Cursors;
  readonly plan: Plan;
  readonly mustWait: PlanComponents['mustWait'];
}

/**
 * Gives free logs to the members that the plan names. That needs the offset at which the next owner
 * begins. The group may have no cursor yet, or one that retention or a restore has left outside the
 * log. So the coordinator looks at the log first, unless the cursor is known to be valid.
 */
export class Grants {
  readonly #members: ReadonlyMap<string, Member>;
  readonly #cursors: Cursors;
  readonly #plan: Plan;
  readonly #mustWait: GrantsComponents['mustWait'];
  /** The logs whose cursors are known to lie within them. */
  readonly #checked: Set<string> = new Set();
  /** Where the next owners of free logs begin. */
  readonly #starts: Map<string, number> = new Map();

  constructor({ members, cursors, plan, mustWait }: GrantsComponents) {
    this.#members = members;
    this.#cursors = cursors;
    this.#plan = plan;
    this.#mustWait = mustWait;
  }

  /** The free logs whose next owner needs to know where to begin. */
  wantedStarts(): readonly WantedStart[] {
    const unknown = [...this.#plan.vacancies].filter(({ log }) => !this.#starts.has(log) && !this.#checked.has(log));
    return unknown.map(({ log, to }) => {
      const stored = this.#cursors.all.get(log);
      const { from } = this.#members.get(to)!.report!;
      return { log, from, ...(stored && { cursor: stored.cursor }) };
    });
  }

  /** Answers {@link wantedStarts}: the next owner of a log begins at this offset. */
  startAt({ log, cursor }: WantedStart, offset: number): void {
    // A Kafka client may have committed since the question.
    if (this.#cursors.all.get(log)?.cursor === cursor) this.#starts.set(log, offset);
  }

  /** Notes that the cursor lies within its log, so that the next owner can begin there. */
  trustCursor(log: string): void {
    this.#checked.add(log);
  }

  /** Drops the answer of {@link startAt}, because the cursor has moved since. */
  forgetStart(log: string): void {
    this.#starts.delete(log);
  }

  /** Has the coordinator look at the log again before its next owner begins. */
  forget(log: string): void {
    this.#checked.delete(log);
    this.#starts.delete(log);
  }

  /** Gives a member its planned slots of a log, unless they must still wait. */
  fill(vacancy: Vacancy, record: StoredGroup): void {
    const { log, to, slots } = vacancy;
    const known = this.#cursors.all.get(log);
    const next = this.#members.get(to)!.report!;
    const first = this.#checked.has(log) ? known?.cursor : this.#starts.get(log);
    if (first === undefined || !this.#plan.isVacant(vacancy)) return;
    if (this.#mustWait(log)) {
      this.#defer(log, first, next, record);
      return;
    }
    const stored = known ?? { ...firstCursor(record), cursor: first };
    if (!knowsKeptLanes(stored, next)) return;
    const start = mustCheckGap(next, stored) ? Math.min(first, stored.cursor) : first;
    this.#cursors.change(log, {
      ...granted(stored, { slots, start }, next),
      outputLog: next.outputLog,
      delayMs: next.delayMs,
      restoredResults: resultsAhead(stored),
      letters: lettersAhead(stored),
      notes: next.takesNotes ? stored.notes : undefined,
      metadata: undefined,
      takesReplays: next.takesReplays,
    });
    this.#members.get(to)!.logs.add(log);
    this.#checked.add(log);
    this.#starts.delete(log);
    this.#plan.filled(vacancy);
    if (!isSplittable(stored, next.progressFormat)) this.#plan.isStale = true;
  }

  /** Stores where a waiting log begins. A later coordinator would find a later end. */
  #defer(log: string, cursor: number, { outputLog, takesReplays, delayMs }: MemberReport, record: StoredGroup): void {
    if (!this.#cursors.all.has(log)) {
      this.#cursors.change(log, { ...firstCursor(record), cursor, outputLog, takesReplays, delayMs });
    }
    this.#plan.isStale = true;
  }
}

/**
 * Whether removed records after a cursor may have only some of their results. The next owner then
 * passes them itself, after it has named them.
 */
function mustCheckGap(next: MemberReport | undefined, stored: StoredCursor): boolean {
  if (next?.outputLog === undefined || next.subscription === undefined) return false;
  const { cursor, unfinishedOffset = 0 } = stored;
  return orphaned(stored).crashes !== undefined || cursor < unfinishedOffset || resultsAhead(stored) !== undefined;
}
