import { AncestorWaits, type GroupLogs } from './ancestor-waits.js';
import { withoutTopic, withTopic } from './committed-topics.js';
import { orphaned } from './crashes.js';
import { Cursors, type GroupChanges, type StoredCursors } from './cursors.js';
import { Grants, grantsMax, type WantedStart } from './grants.js';
import {
  firstCursor,
  type Job,
  type JobOutcome,
  type LetterMark,
  repeatingCursor,
  type StoredCursor,
  type StoredGroup,
} from './group-records.js';
import { keptEpochsOf, withNote, withoutKeptOf } from './jobs.js';
import { KafkaMembers } from './kafka-members.js';
import type { Commit, Roster } from './kafka-protocol.js';
import { expiryOf, leaseMs } from './lease.js';
import type { CursorOwner, Member, MemberReport } from './member.js';
import { MemberReports } from './member-reports.js';
import { Plan } from './plan.js';
import { hasOwner, shareOf, sharesOf, withShare, withShares } from './shares.js';
import { supersededBefore } from './superseded-letters.js';

/** After this time without a request, in ms, a member may be dead. */
const silentMs = 1500;
/** How long members that wait for a log send more requests than others, in ms. */
const impatientMs = 5000;

/** What the store has for a group, apart from its record. */
export interface StoredParts extends StoredCursors {
  readonly roster: Roster;
}

export interface GroupInit extends Pick<Group, 'name' | 'record' | 'createRevision'> {
  /** The ids of the logs in which unfinished transactions may move its cursors. Default: none. */
  readonly pendingLogs?: () => readonly string[];
}

/**
 * The members and cursors of one group. It has no clock and no store: it is told the time, and
 * {@link Cursors} notes what must be stored before its answers are sent.
 *
 * In each round, the coordinator calls `hear` with the requests of members, then `settle`, and
 * stores the result of `takeChanges`. This class keeps the members and their leases.
 * `MemberReports` applies their requests to the cursors, `Plan` decides which member should have
 * which log, and `Grants` gives it the log, unless a pause or `AncestorWaits` holds that back.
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
  readonly #ancestors: AncestorWaits;
  readonly #grants: Grants;
  readonly #reports: MemberReports;
  /** The ids of the members whose next answer would differ from their last one. */
  readonly #outdated: Set<string> = new Set();
  /** The ids of the members that the running round answers. */
  readonly #heard: Set<string> = new Set();
  #unreadAncestors: ReadonlyMap<string, string> = new Map();
  /** When the plan was made, or a member last got a log. */
  #advancedMs = 0;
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
    this.#pendingLogs = pendingLogs;
    this.#memberTimeoutMs = memberTimeoutMs;
    this.#logs = logs;
    this.name = name;
    this.createdMs = record.createdMs;
    this.record = record;
    this.kafka = new KafkaMembers(roster, logs, nowMs);
    this.createRevision = createRevision;
    const [members, cursors] = [this.#members, new Cursors(stored)];
    const plan = new Plan({ members, cursors: cursors.all, mustWait: this.#mustWait });
    this.#cursors = cursors;
    this.#plan = plan;
    this.#ancestors = new AncestorWaits({ logs, members, cursors: cursors.all, plan });
    this.#grants = new Grants({ members, cursors, plan, mustWait: this.#mustWait });
    this.#reports = new MemberReports({ cursors, plan, grants: this.#grants });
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

  /** Deletes the group. Call this only without members. */
  delete(): void {
    this.#isDeleted = true;
  }

  // The steps of a round.

  /** Takes note of a request. @param nowMs when it arrived */
  hear(report: MemberReport, nowMs: number): void {
    this.#preventExpiry();
    const member = this.#member(report.id, nowMs);
    this.#reports.apply(report, member, nowMs);
    this.#heard.add(member.id);
    if (report.isLeaving && member.logs.size === 0 && member.keptLogs.size === 0) this.#members.delete(member.id);
  }

  /** Ends leases, and gives free logs to members. Call this after {@link hear}. */
  settle(nowMs: number): void {
    this.kafka.settle(nowMs);
    this.#endingMs = Number.POSITIVE_INFINITY;
    for (const member of this.#members.values()) this.#checkLease(member, nowMs);
    if (this.#plan.isStale || this.#plan.deferred.some((log) => !this.#mustWait(log))) this.#makePlan(nowMs);
    this.#unreadAncestors = this.#ancestors.findUnread();
    this.#fillVacancies(nowMs);
  }

  /** The free logs whose next owner needs to know where to begin. */
  wantedStarts(): readonly WantedStart[] {
    return this.#grants.wantedStarts();
  }

  /** Answers {@link wantedStarts}: the next owner of a log begins at this offset. */
  startAt(wanted: WantedStart, offset: number): void {
    this.#grants.startAt(wanted, offset);
  }

  /** The changes since the last call. They must be stored completely before the next one. */
  takeChanges(): GroupChanges {
    return this.#cursors.takeChanges();
  }

  /** Once a round is stored, notifies the members that it concerns but did not hear. */
  notifyOutdated(): void {
    for (const id of this.#outdated) if (!this.#heard.has(id)) this.#notify(id);
    this.#outdated.clear();
    this.#heard.clear();
  }

  /** Notifies the members that wait for {@link startAt}. Their next request gets them the logs. */
  notifyNextOwners(): void {
    for (const { to } of this.#plan.vacancies) this.#notify(to);
  }

  /** Notifies the members whose patterns match other logs than at their last request. */
  notifyOfLogs(): void {
    for (const { id, report, version } of this.#members.values()) {
      if (report !== undefined && report.selection.version !== version) this.#notify(id);
    }
  }

  // The members, and what they have.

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

  /**
   * The logs that a member has now. If it holds others, it must give them up. The cursor of a
   * shared log has the fields of the member's share.
   */
  logsOf(id: string): readonly (readonly [log: string, cursor: StoredCursor])[] {
    const found: [string, StoredCursor][] = [];
    const { logs = [], report } = this.#members.get(id) ?? {};
    let heldLogs: ReadonlySet<string> | undefined;
    const isHeld = (log: string): boolean => {
      heldLogs ??= new Set(report?.held.filter((held) => this.owns(id, held.log, held.epoch)).map((held) => held.log));
      return heldLogs.has(log);
    };
    for (const log of logs) {
      // After a reset of an ancestor.
      if (this.#ancestors.mustWait(log)) continue;
      // A member must learn that it has a log before it can release it for the next owner. It must
      // also learn of a reset, to stop waiting for a handler that hangs.
      if (!this.#plan.continues(log, id) && isHeld(log)) continue;
      const stored = this.cursors.get(log)!;
      found.push([log, stored.shares === undefined ? stored : { ...stored, ...shareOf(stored, id) }]);
    }
    return found;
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

  /** Whether a member has a log whose dead letters are being replayed. */
  hasReplay(id: string): boolean {
    for (const log of this.#members.get(id)?.logs ?? []) if (this.cursors.get(log)!.replayEnds) return true;
    return false;
  }

  /** The releases of a member whose kept jobs still count. */
  keptLogsOf(id: string): readonly { readonly logId: string; readonly epoch: number }[] {
    return [...(this.#members.get(id)?.keptLogs ?? [])].flatMap((logId) =>
      keptEpochsOf(this.cursors.get(logId)!, id).map((epoch) => ({ logId, epoch })),
    );
  }

  /**
   * Number of further jobs that a member may keep. The members that release logs share
   * half of the room. The rest is for releases that are on their way already.
   */
  roomForJobsOf(id: string): number {
    const { takesNotes, progressFormat } = this.reportOf(id) ?? {};
    if (!takesNotes || progressFormat !== this.#plan.commonFormat) return 0;
    return Math.floor(this.roomForJobs / 2 / Math.max(1, this.#plan.releasing.size));
  }

  /** Number of further kept jobs and notes that fit. */
  get roomForJobs(): number {
    return this.#cursors.roomForJobs;
  }

  // Why members and logs wait.

  /** Whether a member will get a log soon, and should ask for it. */
  isWaiting(id: string, nowMs: number): boolean {
    if (nowMs - this.#advancedMs > impatientMs) return false;
    return this.#plan.deferred.length > 0 || this.#plan.isWaiting(id);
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
    return this.#ancestors.awaitedBy(partition)[0]?.log;
  }

  /** Number of logs that wait because all their readers have the maximum. */
  get unassignedCount(): number {
    return this.#plan.unassignedCount;
  }

  // Other changes of cursors: by operators, transactions, dead letters and Kafka clients.

  /**
   * Moves a cursor, also backwards. The owner gives up the log, and gets it again.
   *
   * @param revision above the request's `unchanged_since`, and at most the revision of this write
   */
  reset(log: string, cursor: number, revision: number): void {
    const stored = this.cursors.get(log) ?? firstCursor(this.record);
    this.#cursors.reset(log, repeatingCursor(stored, cursor), revision);
    this.#grants.trustCursor(log);
    this.#outdateOwners(stored);
    this.#preventExpiry();
  }

  /** Replaces the names and patterns of the logs that no member gets. */
  setPaused(patterns: readonly string[]): void {
    this.record = { ...this.record, paused: patterns.length === 0 ? undefined : patterns };
    this.#plan.isStale = true;
  }

  /**
   * Takes the paused logs from owners that have expired. No next owner replaces them in the store,
   * so a later coordinator would give them these logs again.
   */
  releasePaused(nowMs: number): void {
    const alive = new Map(this.members(nowMs).map(({ id, logs }) => [id, logs]));
    for (const [log, stored] of this.cursors) {
      const expired = sharesOf(stored).filter(({ owner }) => owner !== '' && !alive.get(owner)?.has(log));
      if (expired.length === 0 || !this.isPaused(log)) continue;
      const shares = sharesOf(stored).map((share) =>
        expired.some(({ owner }) => owner === share.owner) ? orphaned(share) : share,
      );
      this.#cursors.change(log, withShares(stored, shares));
      for (const { owner } of expired) this.#members.get(owner)?.logs.delete(log);
    }
  }

  isPaused(log: string): boolean {
    const { paused } = this.record;
    return paused !== undefined && this.#logs.matches(log, paused);
  }

  /** Whether the cursor in a log may have been reset after a revision. */
  isResetSince(log: string, revision: bigint): boolean {
    return this.#cursors.resetRevisionOf(log) > revision;
  }

  /** The target of a log's last reset, if that was certainly after a revision. */
  resetTargetSince(log: string, revision: bigint): number | undefined {
    return this.#cursors.resetTargetSince(log, revision);
  }

  /** Moves or creates the cursor of a log without an owner. Counts nothing as skipped. */
  advance(log: string, cursor: number): void {
    const stored = this.cursors.get(log);
    if (stored !== undefined && (hasOwner(stored) || stored.cursor >= cursor)) return;
    this.#cursors.change(log, { ...(stored ?? firstCursor(this.record)), cursor });
    this.#grants.forgetStart(log);
  }

  /** Moves a cursor ahead for its owner, unless the log has had another epoch since. */
  moveFor({ memberId, epoch }: CursorOwner, { log, offset }: Commit): void {
    const stored = this.cursors.get(log);
    const share = shareOf(stored, memberId);
    if (share?.epoch !== epoch || share.cursor >= offset) return;
    this.#cursors.move(log, withShare(stored!, memberId, { ...share, cursor: offset }));
  }

  /** Stores the offset of a Kafka client. Call {@link releaseAll} first. */
  commit({ log, offset: cursor, metadata: text }: Commit): void {
    const stored = this.cursors.get(log);
    const metadata = text === '' ? undefined : text;
    const topic = this.#logs.topicNameOf(log);
    if (topic !== undefined) {
      const hasOtherCursor = ({ id }: { readonly id: string }): boolean => id !== log && this.cursors.has(id);
      if (cursor >= 0) this.record = withTopic(this.record, topic, stored === undefined);
      else if (!this.#logs.named(topic).some(hasOtherCursor)) this.record = withoutTopic(this.record, topic);
    }
    this.#grants.forget(log);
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

  /** Adds a cursor from a backup, unless there is one, which members may have moved. */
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
    if (end !== undefined) this.#outdateOwners(stored);
  }

  /** Notes a dead letter that the owner of a log is about to write. */
  markLetter(log: string, mark: LetterMark): void {
    const stored = this.cursors.get(log)!;
    const untilOffset = Math.max(mark.untilOffset, stored.letters?.untilOffset ?? 0);
    this.#cursors.change(log, { ...stored, letters: { ...mark, untilOffset } });
  }

  /** Makes the superseded letters of a dead-letter log pending again, from an offset on. */
  reviveLetters(lettersId: string, offset: number): void {
    for (const [log, stored] of this.cursors) {
      if (stored.superseded?.id !== lettersId) continue;
      this.#cursors.change(log, { ...stored, superseded: supersededBefore(stored.superseded, offset) });
    }
  }

  /** Stores an operator's decision for the owner of a job. */
  decide(log: string, job: Job, outcome: JobOutcome): void {
    this.#cursors.update(log, (stored) => withNote(stored, job, outcome));
    this.#outdateOwners(this.cursors.get(log)!);
  }

  /** Deletes the cursor in a log. */
  forget(log: string): void {
    this.#grants.forget(log);
    if (!this.#cursors.delete(log)) return;
    for (const { logs, keptLogs } of this.#members.values()) {
      logs.delete(log);
      keptLogs.delete(log);
    }
    this.#plan.isStale = true;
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
    if (this.#members.size > 0) this.#plan.isStale = true;
    this.#members.clear();
  }

  readonly #mustWait = (log: string): boolean => this.isPaused(log) || this.#ancestors.mustWait(log);

  #outdateOwners(stored: StoredCursor): void {
    for (const { owner } of sharesOf(stored)) this.#outdated.add(owner);
  }

  #notify(id: string): void {
    this.#members.get(id)?.contact.connection?.notify?.();
  }

  /** A group that is used by more than Kafka clients never expires. */
  #preventExpiry(): void {
    if (this.record.kafkaUsedMs !== undefined) this.record = { ...this.record, kafkaUsedMs: undefined };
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
    if (expiryMs <= nowMs || isLapsed !== member.isLapsed) this.#plan.isStale = true;
    member.isLapsed = isLapsed;
    if (expiryMs <= nowMs) this.#expire(member);
    else if (member.contact.heardMs + silentMs < nowMs) this.#endingMs = Math.min(this.#endingMs, expiryMs);
  }

  #expire({ id, keptLogs }: Member): void {
    this.#members.delete(id);
    for (const log of keptLogs) this.#cursors.change(log, withoutKeptOf(this.cursors.get(log)!, id));
  }

  #fillVacancies(nowMs: number): void {
    const { vacancies } = this.#plan;
    const before = vacancies.size;
    for (const vacancy of vacancies) {
      if (before - vacancies.size === grantsMax) break;
      this.#grants.fill(vacancy, this.record);
      if (!vacancies.has(vacancy)) this.#outdated.add(vacancy.to);
    }
    if (vacancies.size < before) this.#advancedMs = nowMs;
  }

  #makePlan(nowMs: number): void {
    const { releasing } = this.#plan;
    this.#plan.update();
    for (const id of this.#plan.releasing) if (!releasing.has(id)) this.#outdated.add(id);
    this.#advancedMs = nowMs;
  }
}
