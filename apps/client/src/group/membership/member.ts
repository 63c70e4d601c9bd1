import { type ApiError, fromStatus, type groupsV1, keptJobsMax } from '@commitlog/api/client';
import type { Timer } from '@commitlog/runtime';
import { CommitlogError } from '../../errors.js';
import { isPassing, toCommitlogError } from '../../failures.js';
import { Changes } from '../../waiting/changes.js';
import { type CallRoom, mostCrowdedFirst } from '../progress/progress-saves.js';
import type { GroupWorld } from '../world.js';
import type { KeptJobs } from './kept-jobs.js';
import type { GroupSyncs, SyncedMember } from './syncs.js';

/** What a call says of a log besides its cursor. */
export type LogReport = Partial<Omit<groupsV1.HeldLog, 'logId' | 'epoch' | 'cursor' | 'skipped' | 'isReleased'>>;

/** The work on one log, while the member has it. */
export interface LogWork {
  /** Offset after the last record that was processed. All records before it were processed, too. */
  readonly cursor: number;
  /** Number of records that retention has removed before they were read. */
  readonly skipped: number;
  /** What to save in place of these two, while a next owner would have to start there. */
  readonly heldBack?: Pick<LogWork, 'cursor' | 'skipped'> | undefined;
  /** Whether the cluster lacks the progress of the last `report`. */
  readonly hasUnsavedProgress?: boolean;
  /** Number of successive reports whose progress did not fit into their calls. */
  readonly crowdedReports?: number;
  /** Starts no more handlers. Resolves when none is running: the cursor is final. Never rejects. */
  end(): Promise<void>;
  /** After `end`: makes the cursor final while handlers still run, if that is possible now. */
  keepJobs?(countMax: number): KeptJobs | undefined;
  /** The log was deleted. */
  deleted?(): void;
  /** The lease has ended, and the cluster does not answer: another member may have the log. */
  lapsed(): void;
  /** The member still has the log, and its lease was extended. */
  renewed(): void;
  /** Another member may have the log: handlers that still run must not change anything. */
  lost(): void;
  /** As `lost`, and `end` waits at most this long for handlers that still run. */
  abandon?(afterMs: number): void;
  /** Further state for the next call. */
  report?(room: CallRoom): LogReport;
  /** The cluster has answered the last `report`, and has assigned the log like this. */
  saved?(now: groupsV1.AssignedLog | undefined): void;
}

export interface MemberInit {
  /** Random. */
  readonly id: string;
  readonly group: string;
  /** Names and patterns. */
  readonly logs: readonly string[];
  readonly from: groupsV1.GroupMember['from'];
  readonly matchesDeadLetters: boolean;
  /** The log that `transform` writes to. */
  readonly outputLog?: string | undefined;
  /** Whether `begin` understands the replay of dead letters. Default: false. */
  readonly takesReplays?: boolean;
  /** Of the progress that its work reports and continues. Default: none. */
  readonly progressFormat?: string | undefined;
  /** Whether `begin` understands a share of a log. Default: false. */
  readonly sharesKeys?: boolean | undefined;
  /** How long after its append a record is due. Default: 0. */
  readonly delayMs?: number;
}

export interface MemberComponents {
  readonly world: Pick<GroupWorld, 'clock' | 'host'>;
  readonly syncs: GroupSyncs;
  /** Begins to work on a log that the cluster has assigned. */
  readonly begin: (assigned: groupsV1.AssignedLog) => LogWork;
  /** Called after each answer of the cluster. */
  readonly onSynced: (state: groupsV1.MemberState) => void;
  /** The member was refused, or cannot reach the cluster. */
  readonly onError: (error: CommitlogError, isFinal: boolean) => void;
  /** The member has lost a log after its lease. */
  readonly onLost?: (error: CommitlogError) => void;
}

interface Holding {
  assigned: groupsV1.AssignedLog;
  readonly work: LogWork;
  phase: 'working' | 'ending' | 'released';
  /** Whether no handler runs any more. */
  hasEnded: boolean;
  /** Whether the handlers have had {@link handoverMs} to end. */
  isOverdue: boolean;
  /** The jobs that run on after the release, and how many ends the last request had. */
  kept: KeptJobs | undefined;
  sentEnds: number;
  /** The assignment that replaces this one as soon as its work has ended. */
  next: groupsV1.AssignedLog | undefined;
  /** The cursor that the cluster has, and the one in the last request. */
  savedCursor: number;
  sentCursor: number;
  /** Whether the last request said that the log is released. */
  isReleaseSent: boolean;
}

/**
 * Minimum timeout of the last save of cursors, in ms. The cluster accepts a cursor after the lease,
 * too, unless the log has another owner.
 */
const lastSaveMs = 1000;
/** The same while calls only time out. A busy cluster answers when they get a longer limit. */
const slowSaveMs = 8000;
/** How long a log that was reset or lost waits for its running handlers, in ms. */
export const abandonMs = 10_000;
/** A log that moves waits this long for its handlers, in ms. Kept jobs cost further writes. */
const handoverMs = 200;

/**
 * One member of a consumer group: which logs it has, and until when. It follows the rules of
 * `log/v1/groups.proto`: no handler starts after the lease, and a log that moves is released when
 * its handlers have ended or become kept jobs.
 */
export class Member implements SyncedMember {
  readonly #init: MemberInit;
  readonly #with: MemberComponents;
  readonly #held = new Map<string, Holding>();
  readonly #replayIds = new Set<string>();
  /** The released logs with kept jobs, until the cluster knows that these have ended. */
  readonly #keeping = new Set<Holding>();
  #sharesKeys: boolean;
  readonly #changes = new Changes();
  #leaseEndMs = Number.NEGATIVE_INFINITY;
  #leaseTimer: Timer | undefined;
  #isKnown = false;
  #isLeaving = false;
  /** Whether the last request said that the member leaves. */
  #isLeavingSent = false;
  /** Whether the cluster knows that the member has left. */
  #isGone = false;
  #isOver = false;
  /** The error of the last call, if it has failed. */
  #trouble: CommitlogError | undefined;

  constructor(init: MemberInit, components: MemberComponents) {
    this.#init = init;
    this.#with = components;
    this.#sharesKeys = init.sharesKeys === true;
    components.syncs.add(this);
  }

  /** Until when handlers may start, by the monotonic clock. */
  get leaseEndMs(): number {
    return this.#leaseEndMs;
  }

  get crowdedReports(): number {
    return [...this.#held.values()].reduce((most, { work }) => Math.max(most, work.crowdedReports ?? 0), 0);
  }

  /** From now on, the member takes only whole logs. */
  stopSharing(): void {
    if (this.#sharesKeys) this.#with.syncs.soon();
    this.#sharesKeys = false;
  }

  /** Ends this work and releases its log. The next owner has a new epoch, and the stored cursor. */
  giveBack(work: LogWork): void {
    for (const holding of this.#held.values()) if (holding.work === work) this.#end(holding);
  }

  /** The state of this member for the next call. */
  request(room: CallRoom): groupsV1.GroupMember {
    const { id: memberId, group, logs, from, matchesDeadLetters, outputLog, takesReplays } = this.#init;
    const holdings = mostCrowdedFirst(this.#held.values(), ({ work }) => work);
    const held = holdings.map((holding) => {
      const { assigned, work, phase, next, savedCursor } = holding;
      const report = next === undefined ? work.report?.(room) : undefined;
      // A release must include the last progress.
      holding.isReleaseSent = phase === 'released' && (report === undefined || !work.crowdedReports);
      const { cursor, skipped } = work.heldBack ?? work;
      holding.sentCursor = Math.max(savedCursor, cursor);
      const { logId, epoch } = next ?? assigned;
      const isMoved = next === undefined && holding.sentCursor > savedCursor;
      return {
        logId,
        epoch,
        isReleased: holding.isReleaseSent,
        cursor: isMoved ? BigInt(holding.sentCursor) : undefined,
        skipped: next?.skipped ?? BigInt(skipped),
        keptJobs: holding.isReleaseSent && holding.kept ? holding.kept.all : [],
        settledNotes: [],
        retryErrors: [],
        ...report,
      };
    });
    this.#isLeavingSent = this.#isLeaving;
    return {
      group,
      memberId,
      logs: [...logs],
      from,
      held,
      matchesDeadLetters,
      outputLog,
      takesReplays,
      acceptsGaps: true,
      progressFormat: this.#init.progressFormat,
      takesNotes: this.#init.progressFormat !== undefined,
      sharesKeys: this.#sharesKeys,
      delayMs: this.#init.delayMs ? BigInt(Math.ceil(this.#init.delayMs)) : undefined,
      ...this.#reportKept(),
      isLeaving: this.#isLeaving,
      host: this.#with.world.host,
    };
  }

  answered(state: groupsV1.MemberState, sentMs: number): void {
    const { error, logs, leaseMs, ownsHeld, former } = state;
    if (this.#isOver) return;
    if (error !== undefined) {
      this.#refused(fromStatus(error));
      return;
    }
    const mayHaveLost = ownsHeld !== true && this.#with.world.clock.monotonicMs() >= this.#leaseEndMs;
    this.#leaseEndMs = sentMs + leaseMs;
    this.#watchLease();
    this.#isKnown = true;
    this.#trouble = undefined;
    const assigned = new Map(logs.map((log) => [log.logId, log]));
    for (const id of former?.deletedLogs ?? []) this.#held.get(id)?.work.deleted?.();
    this.#compareKept(former?.keptLogs ?? []);
    for (const [id, { work }] of this.#held) work.saved?.(assigned.get(id));
    for (const [id, { isReleaseSent }] of this.#held) {
      if (isReleaseSent && this.#held.delete(id)) this.#replayIds.delete(id);
    }
    for (const [id, holding] of this.#held) {
      const now = assigned.get(id);
      assigned.delete(id);
      this.#compare(holding, now, mayHaveLost);
    }
    if (!this.#isLeaving) for (const log of assigned.values()) if (!this.#hasEndingSource(log)) this.#begin(log);
    this.#endStrayReplays();
    // An earlier answer may have counted on this member as the next owner.
    if (this.#sharesKeys && this.#isLeavingSent === this.#isLeaving) this.#keepJobs(former?.roomForJobs ?? 0);
    this.#isGone = this.#isLeavingSent && this.#held.size === 0 && this.#keeping.size === 0;
    this.#changes.notify();
    this.#with.onSynced(state);
  }

  unanswered(error: CommitlogError): void {
    this.#trouble = error;
    this.#interruptIfLapsed();
    this.#changes.notify();
    // A cluster that has accepted the member before will do so again.
    this.#with.onError(error, !this.#isKnown && !error.retryable);
  }

  /**
   * Gives up all logs, saves their cursors, and leaves the group. Waits for running handlers, and
   * for the cluster until the lease has ended. Unless calls are failing, the last call gets at
   * least {@link lastSaveMs}.
   *
   * @param timeoutMs how long to wait for running handlers. Default: no limit
   * @returns an error if cursors are left unsaved
   */
  async leave(timeoutMs?: number): Promise<CommitlogError | undefined> {
    this.#isLeaving = true;
    for (const holding of this.#held.values()) this.#end(holding);
    // If the lease has ended already, work that waits for its renewal must end now.
    this.#watchLease();
    const { clock } = this.#with.world;
    const abandon = (): void => {
      for (const { work } of this.#all) work.abandon?.(0);
    };
    const timeout = timeoutMs === undefined ? undefined : clock.after(timeoutMs, abandon);
    while (!this.#isIdle) await this.#changes.next();
    timeout?.cancel();
    await this.#saveAndEnd();
    return this.#saveError();
  }

  async #saveAndEnd(): Promise<void> {
    const { clock } = this.#with.world;
    const beganMs = clock.monotonicMs();
    const leastMs = this.#all.length > 0 && this.#trouble === undefined ? lastSaveMs : 0;
    this.#with.syncs.soon();
    while (!this.#isGone) {
      const isSlow = this.#trouble === undefined || this.#trouble.code === 'DEADLINE_EXCEEDED';
      const limitMs = isSlow && this.#unsaved.length > 0 ? slowSaveMs : leastMs;
      const leftMs = Math.max(beganMs + limitMs, this.#leaseEndMs) - clock.monotonicMs();
      if (leftMs <= 0) break;
      const timer = clock.after(Math.ceil(leftMs), () => this.#changes.notify());
      await this.#changes.next();
      timer.cancel();
    }
    this.#isOver = true;
    this.#leaseTimer?.cancel();
    for (const { work } of this.#held.values()) work.lost();
    this.#with.syncs.remove(this);
  }

  get #unsaved(): Holding[] {
    const held = [...this.#held.values()].filter(
      ({ work, savedCursor, next }) =>
        next === undefined && ((work.heldBack ?? work).cursor > savedCursor || work.hasUnsavedProgress),
    );
    return [...new Set([...held, ...this.#keeping])];
  }

  get #all(): readonly Holding[] {
    return [...this.#held.values(), ...this.#keeping];
  }

  #saveError(): CommitlogError | undefined {
    const [first, ...others] = this.#unsaved;
    if (first === undefined) return undefined;
    const logs = `log "${first.assigned.log}"${others.length > 0 ? ` and ${others.length} more` : ''}`;
    const reason = this.#trouble?.message ?? 'the lease has ended';
    const message = `could not save the cursor of group "${this.#init.group}" in ${logs}, so the last records may be processed again: ${reason}`;
    return new CommitlogError('UNAVAILABLE', message, { cause: this.#trouble });
  }

  /** Whether no work is left. */
  get #isIdle(): boolean {
    return this.#all.every(({ hasEnded }) => hasEnded);
  }

  #refused(error: ApiError): void {
    this.#trouble = toCommitlogError(error, { retryable: isPassing(error) });
    this.#interruptIfLapsed();
    this.#with.onError(this.#trouble, !isPassing(error));
  }

  /** @param now the log as assigned now; `undefined` if this member must give it up */
  #compare(holding: Holding, now: groupsV1.AssignedLog | undefined, mayHaveLost: boolean): void {
    const { epoch, log } = holding.assigned;
    // A log that was deleted and brought back under another name must be read by that name.
    if (now?.epoch === epoch && now.log === log) {
      holding.savedCursor = Math.max(holding.savedCursor, holding.sentCursor);
      if (holding.phase !== 'released') holding.work.renewed();
      return;
    }
    const wasWorking = holding.phase === 'working';
    // With kept jobs, the release comes first, and its answer has the log again. The same goes for
    // a new name, because only a new epoch fences a transaction that may still move the cursor.
    holding.next = holding.kept === undefined && now?.epoch !== epoch ? now : undefined;
    // A log that is asked back stays this member's until it is released, unless the member had
    // expired or a reset has moved the cursor.
    if (now !== undefined || mayHaveLost) {
      holding.work.lost();
      holding.work.abandon?.(abandonMs);
    }
    this.#end(holding);
    this.#releaseIfDone(holding);
    if (mayHaveLost && wasWorking) this.#reportLost(log);
  }

  /** Members whose handlers block their processes would otherwise pass a log around silently. */
  #reportLost(log: string): void {
    const message = `the consumer lost the log "${log}" after its lease ended, so the last records may be processed again. If this repeats, check that no handler blocks the process for longer than the servers' group-member-timeout`;
    this.#with.onLost?.(new CommitlogError('UNAVAILABLE', message, { retryable: true }));
  }

  #begin(assigned: groupsV1.AssignedLog): void {
    const cursor = Number(assigned.cursor);
    const holding: Holding = {
      assigned,
      work: this.#with.begin(assigned),
      phase: 'working',
      hasEnded: false,
      isOverdue: false,
      kept: undefined,
      sentEnds: 0,
      next: undefined,
      savedCursor: cursor,
      sentCursor: cursor,
      isReleaseSent: false,
    };
    this.#held.set(assigned.logId, holding);
    if (assigned.replay !== undefined) this.#replayIds.add(assigned.logId);
    // `begin` calls callbacks of the program, which may close the consumer.
    if (this.#isLeaving) this.#end(holding);
  }

  #end(holding: Holding): void {
    if (holding.phase !== 'working') return;
    holding.phase = 'ending';
    const timer = this.#with.world.clock.after(handoverMs, () => {
      holding.isOverdue = true;
      this.#with.syncs.soon();
    });
    void holding.work.end().then(() => {
      timer.cancel();
      holding.hasEnded = true;
      this.#releaseIfDone(holding);
      this.#changes.notify();
    });
  }

  #releaseIfDone(holding: Holding): void {
    const { assigned, hasEnded, kept, next } = holding;
    if (this.#held.get(assigned.logId) !== holding || (!hasEnded && kept === undefined)) return;
    // The next owner must know the keys that are busy in the log's replay.
    const isRunningReplay = (other: Holding): boolean =>
      other.phase !== 'released' && this.#sourceOf(other.assigned) === holding;
    const replays = this.#replays.filter(isRunningReplay);
    if (next === undefined && replays.length > 0) return;
    // After a reset, a member that leaves waits for no handler of the log.
    if (this.#isLeaving) for (const { work } of replays) work.abandon?.(abandonMs);
    holding.phase = 'released';
    if (next !== undefined && !this.#isLeaving) this.#begin(next);
    else this.#with.syncs.soon();
    const source = this.#sourceOf(assigned);
    if (source?.phase === 'ending') this.#releaseIfDone(source);
  }

  get #replays(): readonly Holding[] {
    return [...this.#replayIds].map((id) => this.#held.get(id)!);
  }

  #sourceOf({ replay }: groupsV1.AssignedLog): Holding | undefined {
    return replay && this.#held.get(replay.sourceId);
  }

  #hasEndingSource(assigned: groupsV1.AssignedLog): boolean {
    const source = this.#sourceOf(assigned);
    return source !== undefined && source.phase !== 'working' && source.next === undefined;
  }

  /** A replay runs only where its keys are. The cluster asks it back one call after its source. */
  #endStrayReplays(): void {
    for (const replay of this.#replays) {
      const { assigned } = replay;
      const source = this.#sourceOf(assigned);
      const hasKeys = source !== undefined && (source.next ?? source.assigned).slots === assigned.slots;
      if (!hasKeys || this.#hasEndingSource(assigned)) this.#end(replay);
    }
  }

  #keepJobs(countMax: number): void {
    let room = countMax;
    for (const holding of this.#held.values()) {
      if (!holding.isOverdue || holding.hasEnded || holding.kept !== undefined) continue;
      holding.kept = holding.work.keepJobs?.(room);
      if (holding.kept === undefined) continue;
      room -= holding.kept.all.length;
      this.#keeping.add(holding);
      this.#releaseIfDone(holding);
    }
  }

  #reportKept(): Pick<groupsV1.GroupMember, 'endedJobs' | 'keepsReplay'> {
    if (this.#keeping.size === 0) return { endedJobs: [] };
    const endedJobs: groupsV1.EndedJob[] = [];
    for (const holding of this.#keeping) {
      const ends = holding.isReleaseSent ? holding.kept!.unreported.slice(0, keptJobsMax - endedJobs.length) : [];
      holding.sentEnds = ends.length;
      endedJobs.push(...ends);
    }
    return { endedJobs, keepsReplay: [...this.#keeping].some(({ assigned }) => assigned.replay !== undefined) };
  }

  #compareKept(counted: readonly groupsV1.KeptLog[]): void {
    for (const holding of this.#keeping) {
      const { assigned, work, kept, sentEnds, isReleaseSent, hasEnded } = holding;
      if (!isReleaseSent) continue;
      kept!.unreported.splice(0, sentEnds);
      if (hasEnded && kept!.unreported.length === 0) this.#keeping.delete(holding);
      const isCounted = counted.some(({ logId, epoch }) => logId === assigned.logId && epoch === assigned.epoch);
      if (isCounted || !kept!.isRunning) continue;
      work.lost();
      work.abandon?.(abandonMs);
    }
  }

  #watchLease(): void {
    const { clock } = this.#with.world;
    this.#leaseTimer ??= clock.after(Math.max(0, this.#leaseEndMs - clock.monotonicMs()), () => {
      this.#leaseTimer = undefined;
      if (clock.monotonicMs() < this.#leaseEndMs) {
        this.#watchLease();
        return;
      }
      this.#interruptIfLapsed();
      this.#changes.notify();
    });
  }

  /**
   * Interrupts running handlers if the lease has ended and a call has failed. A process that was
   * only blocked usually still has its logs, and learns this from its next call.
   */
  #interruptIfLapsed(): void {
    if (this.#trouble === undefined || this.#with.world.clock.monotonicMs() < this.#leaseEndMs) return;
    for (const { work } of this.#all) {
      if (this.#isLeaving) work.lost();
      else work.lapsed();
    }
  }
}
