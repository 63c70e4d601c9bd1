import { keptJobsMax } from '@commitlog/api';
import { orphaned, recovering, released } from './crashes.js';
import { Cursors, type GroupChanges, type StoredCursors } from './cursors.js';
import {
  firstCursor,
  type Job,
  type JobOutcome,
  type LetterMark,
  lettersAhead,
  repeatingCursor,
  resultsAhead,
  type StoredCursor,
  type StoredGroup,
  type StoredShare,
} from './group-records.js';
import {
  type EndedJob,
  keptEpochsOf,
  knowsKeptLanes,
  withEnded,
  withKept,
  withNote,
  withoutKeptOf,
  withoutNotes,
} from './jobs.js';
import type { Topics } from './kafka-holdings.js';
import { KafkaMembers } from './kafka-members.js';
import type { Commit, Roster } from './kafka-protocol.js';
import { expiryOf, leaseMs } from './lease.js';
import type { CursorOwner, From, HeldReport, Member, MemberReport } from './member.js';
import { Plan, type Vacancy } from './plan.js';
import { type ProgressReport, progressBytesMax, storedBytesOf, withProgress } from './progress.js';
import { granted, isSplittable, shareOf, sharesOf, withShare, withShares } from './shares.js';
import { type SupersededLetters, supersededBefore, withSuperseded } from './superseded-letters.js';

/** After this time without a request, in ms, a member may be dead. */
const silentMs = 1500;
/** How long members that wait for a log send more requests than others, in ms. */
const impatientMs = 5000;
/** What the plan uses of a report. */
const plannedFields = ['selection', 'isLeaving', 'progressFormat', 'takesNotes', 'sharesKeys'] as const;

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

export interface GroupInit extends Pick<Group, 'name' | 'record' | 'createRevision'> {
  /** The ids of the logs in which unfinished transactions may move its cursors. Default: none. */
  readonly pendingLogs?: () => readonly string[];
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

/**
 * The members and cursors of one group. It has no clock and no store: it is told the time, and
 * {@link Cursors} notes what must be stored before its answers are sent.
 *
 * A log moves in two steps. The plan names its next owner, and the present one learns that it must
 * give up the log. The next owner gets it when it was released, or when the present owner has
 * expired (`lease.ts`). The shares of a log move in the same way.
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
  readonly #pendingLogs: () => readonly string[];
  readonly #memberTimeoutMs: number;
  readonly #logs: GroupLogs;
  readonly #cursors: Cursors;
  readonly #members: Map<string, Member> = new Map();
  readonly #plan: Plan;
  #unreadAncestors: ReadonlyMap<string, string> = new Map();
  #isPlanStale = true;
  #plannedMs = 0;
  /** Cursors that are known to lie within their logs. */
  readonly #checked: Set<string> = new Set();
  /** Where the next owners of free logs begin. */
  readonly #starts: Map<string, number> = new Map();
  #endingMs = Number.POSITIVE_INFINITY;
  #isDeleted = false;

  /** @param nowMs the owners in the store have their logs for one lease from now on */
  constructor(
    { name, record, createRevision, pendingLogs = () => [] }: GroupInit,
    { roster, ...stored }: StoredParts,
    nowMs: number,
    memberTimeoutMs: number,
    logs: GroupLogs,
  ) {
    this.#logs = logs;
    this.#pendingLogs = pendingLogs;
    this.#memberTimeoutMs = memberTimeoutMs;
    this.name = name;
    this.createdMs = record.createdMs;
    this.record = record;
    this.kafka = new KafkaMembers(roster, logs, nowMs);
    this.createRevision = createRevision;
    this.#cursors = new Cursors(stored);
    this.#plan = new Plan({ members: this.#members, cursors: this.cursors, mustWait: (log) => this.#mustWait(log) });
    for (const [log, cursor] of stored.cursors) {
      for (const { owner } of sharesOf(cursor)) if (owner !== '') this.#member(owner, nowMs).logs.add(log);
      for (const { member } of cursor.kept ?? []) this.#member(member, nowMs).keptLogs.add(log);
    }
  }

  get cursors(): ReadonlyMap<string, StoredCursor> {
    return this.#cursors.all;
  }

  /** The logs with a pending cursor of a transaction. While there is one, the group is in use. */
  get pendingLogs(): readonly string[] {
    return this.#pendingLogs();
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
  members(nowMs: number): readonly Readonly<Omit<Member, 'version' | 'keptLogs'>>[] {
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
    const isChanged = last === undefined || plannedFields.some((field) => last[field] !== report[field]);
    if (isChanged || version !== report.selection.version) this.#isPlanStale = true;
    member.report = report;
    member.version = report.selection.version;
    member.contact = { heardMs: nowMs, connection: report.connection };
    for (const held of report.held) this.#hearOf(held, member);
    for (const ended of report.endedJobs ?? []) this.#hearOfEnd(ended, member);
    if (!report.isLeaving) return;
    // It never learned that it had got these, and does not begin to read them any more.
    const held = new Set(report.held.filter(({ isReleased }) => !isReleased).map(({ log }) => log));
    for (const log of member.logs) if (!held.has(log)) this.#release(log, member);
    if (member.logs.size === 0 && member.keptLogs.size === 0) this.#members.delete(member.id);
  }

  /** Ends leases, and gives free logs to members. Call this after {@link hear}. */
  settle(nowMs: number): void {
    this.kafka.settle(nowMs);
    this.#endingMs = Number.POSITIVE_INFINITY;
    for (const member of this.#members.values()) this.#checkLease(member, nowMs);
    if (this.#isPlanStale || this.#plan.deferred.some((log) => !this.#mustWait(log))) this.#makePlan(nowMs);
    this.#unreadAncestors = this.#findUnreadAncestors();
    for (const vacancy of this.#plan.vacancies) this.#fill(vacancy);
  }

  /**
   * The logs that a member has now. If it holds others, it must give them up. The cursor of a
   * shared log has the fields of the member's share.
   */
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
      if (!this.#plan.continues(log, id) && isHeld(log)) continue;
      const stored = this.cursors.get(log)!;
      found.push([log, stored.shares === undefined ? stored : { ...stored, ...shareOf(stored, id) }]);
    }
    return found;
  }

  /** Whether a member will get a log soon, and should ask for it. */
  isWaiting(id: string, nowMs: number): boolean {
    if (nowMs - this.#plannedMs > impatientMs) return false;
    return this.#plan.deferred.length > 0 || this.#plan.isWaiting(id);
  }

  /**
   * @internal Number of further jobs that a member may keep. The members that release logs share
   * half of the room. The rest is for releases that are on their way already.
   */
  roomForJobsOf(id: string): number {
    const { takesNotes, progressFormat } = this.reportOf(id) ?? {};
    if (!takesNotes || progressFormat !== this.#plan.commonFormat) return 0;
    return Math.floor(this.roomForJobs / 2 / Math.max(1, this.#plan.releasingCount));
  }

  /** @internal Number of further kept jobs and notes that fit. */
  get roomForJobs(): number {
    return Math.max(0, keptJobsMax - this.#cursors.jobCount);
  }

  /** @internal The releases of a member whose kept jobs still count. */
  keptLogsOf(id: string): readonly { readonly logId: string; readonly epoch: number }[] {
    return [...(this.#members.get(id)?.keptLogs ?? [])].flatMap((logId) =>
      keptEpochsOf(this.cursors.get(logId)!, id).map((epoch) => ({ logId, epoch })),
    );
  }

  /** @internal Whether a member has a log whose dead letters are being replayed. */
  hasReplay(id: string): boolean {
    for (const log of this.#members.get(id)?.logs ?? []) if (this.cursors.get(log)!.replayEnds) return true;
    return false;
  }

  /** Whether a member has a log in this epoch. */
  owns(id: string, log: string, epoch: number): boolean {
    return this.#members.get(id)?.logs.has(log) === true && shareOf(this.cursors.get(log), id)?.epoch === epoch;
  }

  /** Whether a member has all logs that it held in its last request, apart from released ones. */
  ownsHeld(id: string): boolean {
    const held = this.#members.get(id)?.report?.held ?? [];
    return held.every(({ log, epoch, isReleased }) => isReleased || this.owns(id, log, epoch));
  }

  /** The free logs whose next owner needs to know where to begin. */
  wantedStarts(): readonly WantedStart[] {
    const unknown = [...this.#plan.vacancies].filter(({ log }) => !this.#starts.has(log) && !this.#checked.has(log));
    return unknown.map(({ log, to }) => {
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
    if (stored !== undefined && (hasOwner(stored) || stored.cursor >= cursor)) return;
    this.#cursors.change(log, { ...(stored ?? firstCursor(this.record)), cursor });
    this.#starts.delete(log);
  }

  /** @internal Moves a cursor ahead for its owner, unless the log has had another epoch since. */
  moveFor({ memberId, epoch }: CursorOwner, { log, offset }: Commit): void {
    const stored = this.cursors.get(log);
    const share = shareOf(stored, memberId);
    if (share?.epoch !== epoch || share.cursor >= offset) return;
    this.#cursors.move(log, withShare(stored!, memberId, { ...share, cursor: offset }));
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

  /** @internal Adds a cursor from a backup, unless there is one, which members may have moved. */
  restore(log: string, cursor: StoredCursor): void {
    if (!this.cursors.has(log)) this.#cursors.change(log, cursor);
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

  /** @internal Stores an operator's decision for the owner of a job. */
  decide(log: string, job: Job, outcome: JobOutcome): void {
    this.#change(log, (stored) => withNote(stored, job, outcome));
  }

  /** Deletes the cursor in a log. */
  forget(log: string): void {
    this.#checked.delete(log);
    this.#starts.delete(log);
    if (!this.#cursors.delete(log)) return;
    for (const { logs, keptLogs } of this.#members.values()) {
      logs.delete(log);
      keptLogs.delete(log);
    }
    this.#isPlanStale = true;
  }

  /**
   * Takes all logs from their former owners, which would get a new lease when the group is read
   * from the store again. Call this only without members.
   */
  releaseAll(): void {
    for (const [log, stored] of this.cursors) {
      if (!hasOwner(stored) && stored.kept === undefined) continue;
      this.#cursors.change(log, { ...withShares(stored, sharesOf(stored).map(orphaned)), kept: undefined });
    }
    if (this.#members.size > 0) this.#isPlanStale = true;
    this.#members.clear();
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
    if (this.#plan.isUnordered) return [];
    // A cursor counts also while no member reads its log: that member may only restart.
    const cursorIn = (log: string): number | undefined =>
      this.cursors.get(log)?.cursor ?? (this.#plan.wanted.has(log) ? 0 : undefined);
    return this.#logs.awaitedBy(partition, cursorIn);
  }

  #findUnreadAncestors(): ReadonlyMap<string, string> {
    // The plan leaves out the logs of silent members.
    const isRead = (log: string): boolean =>
      this.#plan.wanted.has(log) || sharesOf(this.cursors.get(log)!).some(({ owner }) => this.#members.has(owner));
    const found = new Map<string, string>();
    for (const partition of this.#plan.deferred) {
      // Before its end is confirmed, the group may have finished an ancestor already.
      const unread = this.#awaitedBy(partition).find(({ log, endOffset }) => endOffset !== undefined && !isRead(log));
      if (unread !== undefined) found.set(partition, unread.log);
    }
    return found;
  }

  #fill(vacancy: Vacancy): void {
    const { log, to, slots } = vacancy;
    const known = this.cursors.get(log);
    const next = this.reportOf(to)!;
    const first = this.#checked.has(log) ? known?.cursor : this.#starts.get(log);
    if (first === undefined || !this.#plan.isVacant(vacancy)) return;
    if (this.#mustWait(log)) {
      this.#defer(log, first, next);
      return;
    }
    const stored = known ?? { ...firstCursor(this.record), cursor: first };
    if (!knowsKeptLanes(stored, next)) return;
    const start = mustCheckGap(next, stored) ? Math.min(first, stored.cursor) : first;
    this.#cursors.change(log, {
      ...granted(stored, { slots, start }, next),
      outputLog: next.outputLog,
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
    if (!isSplittable(stored, next.progressFormat)) this.#isPlanStale = true;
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
      member = {
        id,
        contact: { heardMs: nowMs },
        isLapsed: false,
        report: undefined,
        version: 0,
        logs: new Set(),
        keptLogs: new Set(),
      };
      this.#members.set(id, member);
    }
    return member;
  }

  #checkLease(member: Member, nowMs: number): void {
    const expiryMs = expiryOf(member.contact, this.#memberTimeoutMs);
    const isLapsed = member.contact.heardMs + leaseMs <= nowMs;
    if (expiryMs <= nowMs || isLapsed !== member.isLapsed) this.#isPlanStale = true;
    member.isLapsed = isLapsed;
    if (expiryMs <= nowMs) this.#expire(member);
    else if (member.contact.heardMs + silentMs < nowMs) this.#endingMs = Math.min(this.#endingMs, expiryMs);
  }

  #expire({ id, keptLogs }: Member): void {
    this.#members.delete(id);
    for (const log of keptLogs) this.#cursors.change(log, withoutKeptOf(this.cursors.get(log)!, id));
  }

  #hearOf(held: HeldReport, member: Member): void {
    const { log, epoch, cursor = 0, skipped, superseded, recovery, unfinishedOffset = 0 } = held;
    const stored = this.cursors.get(log);
    if (stored === undefined) return;
    const share = shareOf(stored, member.id);
    // The group has left the memory while the member was silent. Its finished work still counts.
    const isOrphan = !hasOwner(stored) && stored.epoch === epoch && member.report!.selection.logs.has(log);
    if (isOrphan && cursor > stored.cursor) {
      this.#cursors.change(log, { ...stored, cursor, skipped });
      this.#checked.add(log);
    }
    // A reset discards the owner's cursor, but the records that it has handled remain handled.
    const wasReset = share !== undefined && epoch < share.epoch;
    if (isOrphan || wasReset) this.#supersede(log, superseded);
    // After its lease has ended, a member keeps a log until another one gets it.
    if (share?.epoch !== epoch) return;
    if (!member.logs.has(log)) {
      member.logs.add(log);
      this.#isPlanStale = true;
    }
    this.#checked.add(log);
    if (cursor > share.cursor || skipped > share.skipped) {
      const moved = { ...share, cursor: Math.max(cursor, share.cursor), skipped: Math.max(skipped, share.skipped) };
      this.#cursors.move(log, withShare(stored, member.id, moved));
    }
    this.#supersede(log, superseded);
    this.#saveProgress(log, held.progress, member.report!);
    if (recovery !== undefined) this.#changeShare(log, member.id, (now) => recovering(now, recovery));
    if (unfinishedOffset > (stored.unfinishedOffset ?? 0)) this.#change(log, (now) => ({ ...now, unfinishedOffset }));
    if (stored.notes !== undefined) this.#change(log, (now) => withoutNotes(now, held.settledNotes ?? []));
    if (!held.isReleased) return;
    this.#keepJobs(held, member);
    this.#release(log, member);
  }

  #keepJobs({ log, epoch, keptJobs = [] }: HeldReport, member: Member): void {
    const { takesNotes, progressFormat: format = '' } = member.report!;
    // Without room, the member learns that its jobs do not count, and aborts them.
    if (!takesNotes || keptJobs.length === 0 || keptJobs.length > this.roomForJobs) return;
    const jobs = keptJobs.map((job) => ({ ...job, member: member.id, epoch, format }));
    this.#change(log, (stored) => withKept(stored, jobs));
    member.keptLogs.add(log);
  }

  #hearOfEnd(ended: EndedJob, { id, keptLogs }: Member): void {
    const { log } = ended;
    if (!keptLogs.has(log)) return;
    this.#change(log, (stored) => withEnded(stored, id, ended));
    if (!this.cursors.get(log)!.kept?.some(({ member }) => member === id)) keptLogs.delete(log);
  }

  #saveProgress(log: string, progress: ProgressReport | undefined, { id, progressFormat: format }: MemberReport): void {
    if (progress === undefined || format === undefined) return;
    const stored = this.cursors.get(log)!;
    const all = sharesOf(stored).map((share) => storedBytesOf(share.owner === id ? progress : share.progress));
    if (all.reduce((sum, bytes) => sum + bytes) > progressBytesMax) return;
    // The log could not be shared while its progress had another format.
    if ((stored.progress?.format ?? format) !== format) this.#isPlanStale = true;
    this.#changeShare(log, id, (share) => withProgress(share, progress, format) ?? share);
  }

  /** Stores nothing if `change` returns its argument. */
  #change(log: string, change: (stored: StoredCursor) => StoredCursor): void {
    const stored = this.cursors.get(log)!;
    const next = change(stored);
    if (next !== stored) this.#cursors.change(log, next);
  }

  #changeShare(log: string, id: string, change: (share: StoredShare) => StoredShare): void {
    this.#change(log, (stored) => {
      const share = shareOf(stored, id)!;
      const next = change(share);
      return next === share ? stored : withShare(stored, id, next);
    });
  }

  #supersede(log: string, letters: SupersededLetters | undefined): void {
    if (letters === undefined) return;
    const stored = this.cursors.get(log)!;
    this.#cursors.change(log, { ...stored, superseded: withSuperseded(stored.superseded, letters) });
  }

  #release(log: string, member: Member): void {
    member.logs.delete(log);
    this.#changeShare(log, member.id, released);
    this.#isPlanStale = true;
  }

  /** @internal Number of logs that wait because all their readers have the maximum. */
  get unassignedCount(): number {
    return this.#plan.unassignedCount;
  }

  #makePlan(nowMs: number): void {
    this.#plan.update();
    this.#isPlanStale = false;
    this.#plannedMs = nowMs;
  }
}

function hasOwner(stored: StoredCursor): boolean {
  return sharesOf(stored).some(({ owner }) => owner !== '');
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
