import { recovering, released } from './crashes.js';
import type { Cursors } from './cursors.js';
import type { Grants } from './grants.js';
import type { StoredShare } from './group-records.js';
import { type EndedJob, withEnded, withKept, withoutNotes } from './jobs.js';
import type { HeldReport, Member, MemberReport } from './member.js';
import type { Plan } from './plan.js';
import { type ProgressReport, progressBytesMax, storedBytesOf, withProgress } from './progress.js';
import { hasOwner, shareOf, sharesOf, withShare } from './shares.js';
import { type SupersededLetters, withSuperseded } from './superseded-letters.js';

/** What the plan uses of a report. */
const plannedFields = ['selection', 'isLeaving', 'progressFormat', 'takesNotes', 'sharesKeys'] as const;

export interface MemberReportsComponents {
  readonly cursors: Cursors;
  readonly plan: Pick<Plan, 'isStale'>;
  readonly grants: Pick<Grants, 'trustCursor'>;
}

/**
 * Applies what the SDK's members report to a group's cursors: positions, progress, kept jobs and
 * releases. A request may arrive late or twice, so a report on a log names the epoch in which the
 * member got it, and never moves its cursor back.
 */
export class MemberReports {
  readonly #cursors: Cursors;
  readonly #plan: MemberReportsComponents['plan'];
  readonly #grants: MemberReportsComponents['grants'];

  constructor({ cursors, plan, grants }: MemberReportsComponents) {
    this.#cursors = cursors;
    this.#plan = plan;
    this.#grants = grants;
  }

  /** @param nowMs when the request arrived */
  apply(report: MemberReport, member: Member, nowMs: number): void {
    const { report: last, version } = member;
    const isChanged = last === undefined || plannedFields.some((field) => last[field] !== report[field]);
    if (isChanged || version !== report.selection.version) this.#plan.isStale = true;
    member.report = report;
    member.version = report.selection.version;
    member.contact = { heardMs: nowMs, connection: report.connection };
    for (const held of report.held) this.#applyHeld(held, member);
    for (const ended of report.endedJobs ?? []) this.#applyEnded(ended, member);
    if (!report.isLeaving) return;
    // It never learned that it had got these, and does not begin to read them any more.
    const held = new Set(report.held.filter(({ isReleased }) => !isReleased).map(({ log }) => log));
    for (const log of member.logs) if (!held.has(log)) this.#release(log, member);
  }

  #applyHeld(held: HeldReport, member: Member): void {
    const { log, epoch, cursor = 0, skipped, superseded, recovery, unfinishedOffset = 0 } = held;
    const stored = this.#cursors.all.get(log);
    if (stored === undefined) return;
    const share = shareOf(stored, member.id);
    // The group has left the memory while the member was silent. Its finished work still counts.
    const isOrphan = !hasOwner(stored) && stored.epoch === epoch && member.report!.selection.logs.has(log);
    if (isOrphan && cursor > stored.cursor) {
      this.#cursors.change(log, { ...stored, cursor, skipped });
      this.#grants.trustCursor(log);
    }
    // A reset discards the owner's cursor, but the records that it has handled remain handled.
    const wasReset = share !== undefined && epoch < share.epoch;
    if (isOrphan || wasReset) this.#supersede(log, superseded);
    // After its lease has ended, a member keeps a log until another one gets it.
    if (share?.epoch !== epoch) return;
    if (!member.logs.has(log)) {
      member.logs.add(log);
      this.#plan.isStale = true;
    }
    this.#grants.trustCursor(log);
    if (cursor > share.cursor || skipped > share.skipped) {
      const moved = { ...share, cursor: Math.max(cursor, share.cursor), skipped: Math.max(skipped, share.skipped) };
      this.#cursors.move(log, withShare(stored, member.id, moved));
    }
    this.#supersede(log, superseded);
    this.#saveProgress(log, held.progress, member.report!);
    if (recovery !== undefined) this.#changeShare(log, member.id, (now) => recovering(now, recovery));
    if (unfinishedOffset > (stored.unfinishedOffset ?? 0)) {
      this.#cursors.update(log, (now) => ({ ...now, unfinishedOffset }));
    }
    if (stored.notes !== undefined) this.#cursors.update(log, (now) => withoutNotes(now, held.settledNotes ?? []));
    if (!held.isReleased) return;
    this.#keepJobs(held, member);
    this.#release(log, member);
  }

  #keepJobs({ log, epoch, keptJobs = [] }: HeldReport, member: Member): void {
    const { takesNotes, progressFormat: format = '' } = member.report!;
    // Without room, the member learns that its jobs do not count, and aborts them.
    if (!takesNotes || keptJobs.length === 0 || keptJobs.length > this.#cursors.roomForJobs) return;
    const jobs = keptJobs.map((job) => ({ ...job, member: member.id, epoch, format }));
    this.#cursors.update(log, (stored) => withKept(stored, jobs));
    member.keptLogs.add(log);
  }

  #applyEnded(ended: EndedJob, { id, keptLogs }: Member): void {
    const { log } = ended;
    if (!keptLogs.has(log)) return;
    this.#cursors.update(log, (stored) => withEnded(stored, id, ended));
    if (!this.#cursors.all.get(log)!.kept?.some(({ member }) => member === id)) keptLogs.delete(log);
  }

  #saveProgress(log: string, progress: ProgressReport | undefined, { id, progressFormat: format }: MemberReport): void {
    if (progress === undefined || format === undefined) return;
    const stored = this.#cursors.all.get(log)!;
    const all = sharesOf(stored).map((share) => storedBytesOf(share.owner === id ? progress : share.progress));
    if (all.reduce((sum, bytes) => sum + bytes) > progressBytesMax) return;
    // The log could not be shared while its progress had another format.
    if ((stored.progress?.format ?? format) !== format) this.#plan.isStale = true;
    this.#changeShare(log, id, (share) => withProgress(share, progress, format) ?? share);
  }

  #supersede(log: string, letters: SupersededLetters | undefined): void {
    if (letters === undefined) return;
    const stored = this.#cursors.all.get(log)!;
    this.#cursors.change(log, { ...stored, superseded: withSuperseded(stored.superseded, letters) });
  }

  #release(log: string, member: Member): void {
    member.logs.delete(log);
    this.#changeShare(log, member.id, released);
    this.#plan.isStale = true;
  }

  #changeShare(log: string, id: string, change: (share: StoredShare) => StoredShare): void {
    this.#cursors.update(log, (stored) => {
      const share = shareOf(stored, id)!;
      const next = change(share);
      return next === share ? stored : withShare(stored, id, next);
    });
  }
}
