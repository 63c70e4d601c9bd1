import type { groupsV1 } from '@commitlog/api';
import { assign, type Candidate, memberLogsMax } from './assignment.js';
import { orphaned, type RecoveryReport, recovering, released } from './crashes.js';
import { Cursors, type GroupChanges, type StoredCursors } from './cursors.js';
import {
  firstCursor,
  type LetterMark,
  lettersAhead,
  repeatingCursor,
  resultsAhead,
  type StoredCursor,
  type StoredGroup,
  type Subscription,
} from './group-records.js';
import type { Topics } from './kafka-holdings.js';
import { KafkaMembers } from './kafka-members.js';
import type { Commit, Roster } from './kafka-protocol.js';
import { type Contact, expiryOf, leaseMs, type MemberConnection } from './lease.js';
import { handedOver, type ProgressReport, withProgress } from './progress.js';
import { type SupersededLetters, supersededBefore, withSuperseded } from './superseded-letters.js';

/** After this time without a request, in ms, a member may be dead. */
const silentMs = 1500;
/** How long members that wait for a log send more requests than others, in ms. */
const impatientMs = 5000;

/** The logs that a member reads and may consume. They change with the catalog and the policy. */
export interface Selection {
  readonly logs: ReadonlySet<string>;
  /** Changes whenever `logs` does. */
  readonly version: number;
}

/** Where to begin to read a log. */
export type From = 'start' | 'end' | { readonly time: number } | { readonly offset: number };

/** What a member says in one request. */
export interface MemberReport {
  readonly id: string;
  readonly selection: Selection;
  /** For logs without a cursor. */
  readonly from: From;
  readonly held: readonly HeldReport[];
  readonly connection?: MemberConnection | undefined;
  /** The member stops: it gives its logs up, and gets no others. */
  readonly isLeaving: boolean;
  readonly outputLog?: string | undefined;
  readonly takesReplays?: boolean | undefined;
  readonly progressFormat?: string | undefined;
  /** Absent for a replay, which the group need not remember. */
  readonly subscription: Subscription | undefined;
  /** Only for display. */
  readonly host: string;
}

/** A log that a member has, or is giving up. */
export interface HeldReport {
  readonly log: string;
  readonly epoch: number;
  /** The next offset to process; `undefined` if it has not changed. */
  readonly cursor: number | undefined;
  readonly skipped: number;
  readonly isReleased: boolean;
  readonly unfinishedOffset?: number | undefined;
  readonly recovery?: RecoveryReport | undefined;
  readonly superseded?: SupersededLetters | undefined;
  readonly progress?: ProgressReport | undefined;
  readonly hasBegun?: boolean | undefined;
  /** These three are only for display. */
  readonly slowHandler?: groupsV1.SlowHandler | undefined;
  readonly lastFailure?: groupsV1.RecordFailure | undefined;
  readonly wait?: groupsV1.LogWait | undefined;
}

/** What the store has for a group, apart from its record. */
export interface StoredParts extends StoredCursors {
  readonly roster: Roster;
}

/** A log that waits for the offset at which its next owner begins. */
export interface WantedStart {
  readonly log: string;
  /** The stored cursor, which may lie outside the log; absent if the group has none. */
  readonly cursor?: number;
  /** Where the next owner wants to begin if there is no cursor. */
  readonly from: From;
}

/** A partition with earlier records of another one's keys. They are before `endOffset`. */
export interface AwaitedLog {
  readonly log: string;
  /** `undefined` until a quorum of the partition has confirmed it. */
  readonly endOffset: number | undefined;
}

/** What a group asks about logs. */
export interface GroupLogs extends Topics {
  /**
   * The ancestors that a partition still waits for. Deleted ones are left out.
   *
   * @param cursorIn returns `undefined` for a log that the group does not read
   */
  awaitedBy(log: string, cursorIn: (log: string) => number | undefined): readonly AwaitedLog[];
}

interface Member {
  readonly id: string;
  contact: Contact;
  /** Its lease has ended. It keeps its logs because its connection is open, but gets no others. */
  isLapsed: boolean;
  /**
   * The last request. Absent for an owner that this coordinator only knows from the store: it keeps
   * its logs for one lease.
   */
  report: MemberReport | undefined;
  /** The version of its selection that the plan considers. */
  version: number;
  /** The logs that it has, or is giving up. */
  readonly logs: Set<string>;
}

/**
 * The members and cursors of one group. It has no clock and no store: it is told the time, and
 * {@link Cursors} notes what must be stored before its answers are sent.
 *
 * A log moves in two steps. The plan names its next owner, and the present one learns that it must
 * give up the log. The next owner gets it when it was released, or when the present owner has
 * expired (`lease.ts`).
 */
export class Group {
  readonly name: string;
  readonly createdMs: number;
  /** As in the store, or as the running round writes it. */
  record: StoredGroup;
  /** The members that are Kafka clients. A group has these or the SDK's, never both at once. */
  readonly kafka: KafkaMembers;
  /** The revision of the store that created the group. */
  readonly createRevision: number;
  readonly #memberTimeoutMs: number;
  readonly #logs: GroupLogs;
  readonly #cursors: Cursors;
  readonly #members: Map<string, Member> = new Map();
  /** The member that should have each log. */
  #plan: ReadonlyMap<string, string> = new Map();
  /** The logs that members read. */
  #wanted: ReadonlySet<string> = new Set();
  /** Those that wait for ancestors. They are no work yet, so the plan leaves them out. */
  #deferred: readonly string[] = [];
  #unreadAncestors: ReadonlyMap<string, string> = new Map();
  #isPlanStale = true;
  #plannedMs = 0;
  /** Logs without an owner, with the member that gets them. */
  #free: Map<string, string> = new Map();
  /** Cursors that are known to lie within their logs. */
  readonly #checked: Set<string> = new Set();
  /** Where the next owners of free logs begin. */
  readonly #starts: Map<string, number> = new Map();
  #endingMs = Number.POSITIVE_INFINITY;
  #isDeleted = false;

  /** @param nowMs the owners in the store have their logs for one lease from now on */
  constructor(
    { name, record, createRevision }: Pick<Group, 'name' | 'record' | 'createRevision'>,
    { roster, ...stored }: StoredParts,
    nowMs: number,
    memberTimeoutMs: number,
    logs: GroupLogs,
  ) {
    this.#logs = logs;
    this.#memberTimeoutMs = memberTimeoutMs;
    this.name = name;
    this.createdMs = record.createdMs;
    this.record = record;
    this.kafka = new KafkaMembers(roster, logs, nowMs);
    this.createRevision = createRevision;
    this.#cursors = new Cursors(stored);
    for (const [log, { owner }] of stored.cursors) {
      if (owner !== '') this.#member(owner, nowMs).logs.add(log);
    }
  }

  get cursors(): ReadonlyMap<string, StoredCursor> {
    return this.#cursors.all;
  }

  get isDeleted(): boolean {
    return this.#isDeleted;
  }

  /**
   * When the lease of a member ends that may be dead. If the others ask at this time, they get its
   * logs without delay.
   */
  get endingMs(): number {
    return this.#endingMs;
  }

  /** By waiting partition: an ancestor that no member reads, so that the wait does not end. */
  get unreadAncestors(): ReadonlyMap<string, string> {
    return this.#unreadAncestors;
  }

  /** The first ancestor that a partition still waits for. */
  awaitedAncestorOf(partition: string): string | undefined {
    return this.#awaitedBy(partition)[0]?.log;
  }

  /** Number of members of either kind that have not expired. */
  memberCount(nowMs: number): number {
    return this.kafka.size + this.members(nowMs).length;
  }

  /** The SDK's members that have not expired, with their logs. */
  members(nowMs: number): readonly Readonly<Omit<Member, 'version'>>[] {
    return [...this.#members.values()].filter(({ contact }) => expiryOf(contact, this.#memberTimeoutMs) > nowMs);
  }

  /** The last request of a member. */
  reportOf(id: string): MemberReport | undefined {
    return this.#members.get(id)?.report;
  }

  /** Takes note of a request. @param nowMs when it arrived */
  hear(report: MemberReport, nowMs: number): void {
    this.#keep();
    const member = this.#member(report.id, nowMs);
    const { report: last, version } = member;
    const isChanged = last?.selection !== report.selection || last.isLeaving !== report.isLeaving;
    if (isChanged || version !== report.selection.version) this.#isPlanStale = true;
    member.report = report;
    member.version = report.selection.version;
    member.contact = { heardMs: nowMs, connection: report.connection };
    for (const held of report.held) this.#hearOf(held, member);
    if (!report.isLeaving) return;
    // It never learned that it had got these, and does not begin to read them any more.
    const held = new Set(report.held.filter(({ isReleased }) => !isReleased).map(({ log }) => log));
    for (const log of member.logs) if (!held.has(log)) this.#release(log, member);
    if (member.logs.size === 0) this.#members.delete(member.id);
  }

  /** Ends leases, and gives free logs to members. Call this after {@link hear}. */
  settle(nowMs: number): void {
    this.kafka.settle(nowMs);
    this.#endingMs = Number.POSITIVE_INFINITY;
    for (const member of this.#members.values()) this.#checkLease(member, nowMs);
    if (this.#isPlanStale || this.#deferred.some((log) => !this.#mustWait(log))) this.#makePlan(nowMs);
    this.#unreadAncestors = this.#findUnreadAncestors();
    for (const [log, to] of this.#free) {
      const stored = this.cursors.get(log) ?? firstCursor(this.record);
      const start = this.#checked.has(log) ? stored.cursor : this.#starts.get(log);
      if (start === undefined) continue;
      if (this.#mustWait(log)) {
        this.#defer(log, start, this.reportOf(to)!);
        continue;
      }
      const cursor = mustCheckGap(this.reportOf(to), stored) ? Math.min(start, stored.cursor) : start;
      this.#cursors.change(log, {
        ...orphaned(stored),
        owner: to,
        outputLog: this.#members.get(to)!.report?.outputLog,
        restoredResults: resultsAhead(stored),
        letters: lettersAhead(stored),
        progress: handedOver(stored, this.reportOf(to)?.progressFormat, cursor),
        metadata: undefined,
        takesReplays: this.reportOf(to)?.takesReplays,
        epoch: stored.epoch + 1,
        cursor,
        // Without a stored cursor, nothing was skipped: the group begins there.
        skipped: this.cursors.has(log) ? Math.max(cursor - stored.cursor, 0) : 0,
        skippedBefore: stored.skippedBefore + stored.skipped,
      });
      this.#members.get(to)!.logs.add(log);
      this.#checked.add(log);
      this.#starts.delete(log);
      this.#free.delete(log);
    }
  }

  /** The logs that a member has now. If it holds others, it must give them up. */
  logsOf(id: string): readonly (readonly [log: string, cursor: StoredCursor])[] {
    const found: [string, StoredCursor][] = [];
    const { logs = [], report } = this.#members.get(id) ?? {};
    const isHeld = (log: string): boolean =>
      report?.held.some((held) => held.log === log && this.owns(id, log, held.epoch)) === true;
    for (const log of logs) {
      // After a reset of an ancestor.
      if (this.#mustWait(log)) continue;
      // A member must learn that it has a log before it can release it for the next owner. It must
      // also learn of a reset, to stop waiting for a handler that hangs.
      if (this.#plan.get(log) === id || !isHeld(log)) found.push([log, this.cursors.get(log)!]);
    }
    return found;
  }

  /** Whether a member will get a log soon, and should ask for it. */
  isWaiting(id: string, nowMs: number): boolean {
    if (nowMs - this.#plannedMs > impatientMs) return false;
    if (this.#deferred.length > 0) return true;
    const { logs } = this.#members.get(id) ?? {};
    for (const [log, to] of this.#plan) if (to === id && logs?.has(log) === false) return true;
    return false;
  }

  /** Whether a member has a log in this epoch. */
  owns(id: string, log: string, epoch: number): boolean {
    return this.#members.get(id)?.logs.has(log) === true && this.cursors.get(log)?.epoch === epoch;
  }

  /** Whether a member has all logs that it held in its last request, apart from released ones. */
  ownsHeld(id: string): boolean {
    const held = this.#members.get(id)?.report?.held ?? [];
    return held.every(({ log, epoch, isReleased }) => isReleased || this.owns(id, log, epoch));
  }

  /** The free logs whose next owner needs to know where to begin. */
  wantedStarts(): readonly WantedStart[] {
    const unknown = [...this.#free].filter(([log]) => !this.#starts.has(log) && !this.#checked.has(log));
    return unknown.map(([log, to]) => {
      const stored = this.cursors.get(log);
      const { from } = this.#members.get(to)!.report!;
      return { log, from, ...(stored && { cursor: stored.cursor }) };
    });
  }

  /** Answers {@link wantedStarts}: the next owner of a log begins at this offset. */
  startAt({ log, cursor }: WantedStart, offset: number): void {
    // A Kafka client may have committed since the question.
    if (this.cursors.get(log)?.cursor === cursor) this.#starts.set(log, offset);
  }

  /** Whether the cursor in a log may have been reset after a revision. */
  isResetSince(log: string, revision: bigint): boolean {
    return this.#cursors.resetRevisionOf(log) > revision;
  }

  /** The target of a log's last reset, if that was certainly after a revision. */
  resetTargetSince(log: string, revision: bigint): number | undefined {
    return this.#cursors.resetTargetSince(log, revision);
  }

  /**
   * Moves a cursor, also backwards. The owner gives up the log, and gets it again.
   *
   * @param revision above the request's `unchanged_since`, and at most the revision of this write
   */
  reset(log: string, cursor: number, revision: number): void {
    const stored = this.cursors.get(log) ?? firstCursor(this.record);
    this.#cursors.reset(log, repeatingCursor(stored, cursor), revision);
    this.#checked.add(log);
    this.#keep();
  }

  /** @internal Moves or creates the cursor of a log without an owner. Counts nothing as skipped. */
  advance(log: string, cursor: number): void {
    const stored = this.cursors.get(log);
    if (stored !== undefined && (stored.owner !== '' || stored.cursor >= cursor)) return;
    this.#cursors.change(log, { ...(stored ?? firstCursor(this.record)), cursor });
    this.#starts.delete(log);
  }

  /** Makes the superseded letters of a dead-letter log pending again, from an offset on. */
  reviveLetters(lettersId: string, offset: number): void {
    for (const [log, stored] of this.cursors) {
      if (stored.superseded?.id !== lettersId) continue;
      this.#cursors.change(log, { ...stored, superseded: supersededBefore(stored.superseded, offset) });
    }
  }

  /** Stores the offset of a Kafka client. Call {@link releaseAll} first. */
  commit({ log, offset: cursor, metadata: text }: Commit): void {
    const stored = this.cursors.get(log);
    const metadata = text === '' ? undefined : text;
    this.#checked.delete(log);
    this.#starts.delete(log);
    if (stored === undefined) {
      if (cursor >= 0) this.#cursors.change(log, { ...firstCursor(this.record), cursor, metadata });
    } else if (cursor < 0) {
      // The latest cursors and output logs still know this epoch.
      this.record = { ...this.record, firstEpoch: Math.max(stored.epoch + 1, this.record.firstEpoch ?? 0) };
      this.forget(log);
    } else if (cursor < stored.cursor) {
      // Within an epoch, the highest cursor counts.
      this.#cursors.change(log, { ...repeatingCursor(stored, cursor), metadata });
    } else if (metadata !== stored.metadata || stored.progress !== undefined) {
      this.#cursors.change(log, { ...stored, cursor, metadata, progress: undefined });
    } else if (cursor > stored.cursor) {
      this.#cursors.move(log, { ...stored, cursor });
    }
  }

  /** Begins or extends the replay of a log's dead letters. `undefined` ends it. */
  setReplayEnd(log: string, letters: string, end: number | undefined): void {
    const stored = this.cursors.get(log);
    const { [letters]: before, ...others } = stored?.replayEnds ?? {};
    if (stored === undefined || before === end) return;
    const ends = end === undefined ? others : { ...others, [letters]: Math.max(end, before ?? 0) };
    this.#cursors.change(log, { ...stored, replayEnds: Object.keys(ends).length > 0 ? ends : undefined });
  }

  /** Notes a dead letter that the owner of a log is about to write. */
  markLetter(log: string, mark: LetterMark): void {
    const stored = this.cursors.get(log)!;
    const untilOffset = Math.max(mark.untilOffset, stored.letters?.untilOffset ?? 0);
    this.#cursors.change(log, { ...stored, letters: { ...mark, untilOffset } });
  }

  /** Deletes the cursor in a log. */
  forget(log: string): void {
    this.#checked.delete(log);
    this.#starts.delete(log);
    if (!this.#cursors.delete(log)) return;
    for (const { logs } of this.#members.values()) logs.delete(log);
    this.#isPlanStale = true;
  }

  /**
   * Takes all logs from their former owners, which would get a new lease when the group is read
   * from the store again. Call this only without members.
   */
  releaseAll(): void {
    for (const [log, stored] of this.cursors) if (stored.owner !== '') this.#cursors.change(log, orphaned(stored));
  }

  /** Deletes the group. Call this only without members. */
  delete(): void {
    this.#isDeleted = true;
  }

  /**
   * The changes since the last call. They must be stored completely before the next one.
   *
   * @param isUpgraded whether all nodes can read cursors that are stored together
   */
  takeChanges(isUpgraded: boolean): GroupChanges {
    return this.#cursors.takeChanges(isUpgraded);
  }

  /** A group that is used by more than Kafka clients never expires. */
  #keep(): void {
    if (this.record.kafkaUsedMs !== undefined) this.record = { ...this.record, kafkaUsedMs: undefined };
  }

  /** Whether the group still has to process earlier records of a partition's keys. */
  #mustWait(partition: string): boolean {
    return this.#awaitedBy(partition).length > 0;
  }

  #awaitedBy(partition: string): readonly AwaitedLog[] {
    // A cursor counts also while no member reads its log: that member may only restart.
    const cursorIn = (log: string): number | undefined =>
      this.cursors.get(log)?.cursor ?? (this.#wanted.has(log) ? 0 : undefined);
    return this.#logs.awaitedBy(partition, cursorIn);
  }

  #findUnreadAncestors(): ReadonlyMap<string, string> {
    // The plan leaves out the logs of silent members.
    const isRead = (log: string): boolean => this.#wanted.has(log) || this.#members.has(this.cursors.get(log)!.owner);
    const found = new Map<string, string>();
    for (const partition of this.#deferred) {
      // Before its end is confirmed, the group may have finished an ancestor already.
      const unread = this.#awaitedBy(partition).find(({ log, endOffset }) => endOffset !== undefined && !isRead(log));
      if (unread !== undefined) found.set(partition, unread.log);
    }
    return found;
  }

  /** Stores where a waiting partition begins. A later coordinator would find a later end. */
  #defer(log: string, cursor: number, { outputLog, takesReplays }: MemberReport): void {
    if (!this.cursors.has(log))
      this.#cursors.change(log, { ...firstCursor(this.record), cursor, outputLog, takesReplays });
    this.#isPlanStale = true;
  }

  #member(id: string, nowMs: number): Member {
    let member = this.#members.get(id);
    if (member === undefined) {
      member = { id, contact: { heardMs: nowMs }, isLapsed: false, report: undefined, version: 0, logs: new Set() };
      this.#members.set(id, member);
    }
    return member;
  }

  #checkLease(member: Member, nowMs: number): void {
    const expiryMs = expiryOf(member.contact, this.#memberTimeoutMs);
    const isLapsed = member.contact.heardMs + leaseMs <= nowMs;
    if (expiryMs <= nowMs || isLapsed !== member.isLapsed) this.#isPlanStale = true;
    member.isLapsed = isLapsed;
    if (expiryMs <= nowMs) this.#members.delete(member.id);
    else if (member.contact.heardMs + silentMs < nowMs) this.#endingMs = Math.min(this.#endingMs, expiryMs);
  }

  #hearOf(
    { log, epoch, cursor = 0, skipped, isReleased, recovery, superseded, progress, unfinishedOffset = 0 }: HeldReport,
    member: Member,
  ): void {
    const stored = this.cursors.get(log);
    // The group has left the memory while the member was silent. Its finished work still counts.
    const isOrphan = stored?.owner === '' && stored.epoch === epoch && member.report!.selection.logs.has(log);
    if (isOrphan && cursor > stored.cursor) {
      this.#cursors.change(log, { ...stored, cursor, skipped });
      this.#checked.add(log);
    }
    // A reset discards the owner's cursor, but the records that it has handled remain handled.
    const wasReset = stored?.owner === member.id && epoch < stored.epoch;
    if (isOrphan || wasReset) this.#supersede(log, superseded);
    // After its lease has ended, a member keeps a log until another one gets it.
    if (stored?.owner !== member.id || stored.epoch !== epoch) return;
    if (!member.logs.has(log)) {
      member.logs.add(log);
      this.#isPlanStale = true;
    }
    this.#checked.add(log);
    if (cursor > stored.cursor || skipped > stored.skipped) {
      this.#cursors.move(log, {
        ...stored,
        cursor: Math.max(cursor, stored.cursor),
        skipped: Math.max(skipped, stored.skipped),
      });
    }
    this.#supersede(log, superseded);
    this.#saveProgress(log, progress, member.report!.progressFormat);
    if (recovery !== undefined) {
      const next = recovering(this.cursors.get(log)!, recovery);
      if (next !== this.cursors.get(log)) this.#cursors.change(log, next);
    }
    if (unfinishedOffset > (stored.unfinishedOffset ?? 0)) {
      this.#cursors.change(log, { ...this.cursors.get(log)!, unfinishedOffset });
    }
    if (isReleased) this.#release(log, member);
  }

  #saveProgress(log: string, progress: ProgressReport | undefined, format: string | undefined): void {
    if (progress === undefined || format === undefined) return;
    const next = withProgress(this.cursors.get(log)!, progress, format);
    if (next !== undefined) this.#cursors.change(log, next);
  }

  #supersede(log: string, letters: SupersededLetters | undefined): void {
    if (letters === undefined) return;
    const stored = this.cursors.get(log)!;
    this.#cursors.change(log, { ...stored, superseded: withSuperseded(stored.superseded, letters) });
  }

  #release(log: string, member: Member): void {
    member.logs.delete(log);
    this.#cursors.change(log, released(this.cursors.get(log)!));
    this.#isPlanStale = true;
  }

  /** @internal Number of logs that wait because all their readers have the maximum. */
  get unassignedCount(): number {
    return this.#wanted.size - this.#deferred.length - this.#plan.size;
  }

  #makePlan(nowMs: number): void {
    const owners = new Map<string, Member>();
    const candidates: Candidate[] = [];
    const wanted = new Set<string>();
    let isComplete = true;
    for (const member of this.#members.values()) {
      for (const log of member.logs) owners.set(log, member);
      if (member.report === undefined || member.isLapsed) isComplete = false;
      else if (!member.report.isLeaving) candidates.push({ id: member.id, logs: member.report.selection.logs });
    }
    for (const logs of new Set(candidates.map((candidate) => candidate.logs))) {
      for (const log of logs) {
        const owner = owners.get(log);
        if (owner === undefined || (owner.report !== undefined && !owner.isLapsed)) wanted.add(log);
      }
    }
    this.#wanted = wanted;
    const deferred = new Set([...wanted].filter((log) => this.cursors.has(log) && this.#mustWait(log)));
    this.#deferred = [...deferred];
    this.#plan = assign({
      logs: [...wanted].filter((log) => !deferred.has(log)),
      candidates,
      // A log that moves goes to its planned owner, although others have joined since.
      ownerOf: (log) => {
        const planned = this.#plan.get(log);
        return planned !== undefined && this.#members.has(planned) ? planned : owners.get(log)?.id;
      },
      // Without all members, logs would move now and back later.
      canMove: isComplete,
      logsMax: memberLogsMax,
    });
    this.#free = new Map([...this.#plan].filter(([log]) => !owners.has(log)));
    this.#isPlanStale = false;
    this.#plannedMs = nowMs;
  }
}

/**
 * Whether removed records after a cursor may have only some of their results. The next owner then
 * passes them itself, after it has named them.
 */
function mustCheckGap(next: MemberReport | undefined, stored: StoredCursor): boolean {
  if (next?.outputLog === undefined || next.subscription === undefined) return false;
  const { crashes, cursor, unfinishedOffset = 0 } = orphaned(stored);
  return crashes !== undefined || cursor < unfinishedOffset || resultsAhead(stored) !== undefined;
}
