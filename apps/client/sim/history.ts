import type { groupsV1 } from '@commitlog/api/client';
import type { StoredCursor } from '@commitlog/groups';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { Blame } from './blame.js';
import { KeyOrder } from './key-order.js';
import { LaneHistory } from './lanes/lane-history.js';
import { promisedOrderOf } from './lanes/promised-order.js';
import { RunningJobs } from './lanes/running-jobs.js';
import { LetterHistory } from './letter-history.js';
import { type LogModel, placeOf } from './log-model.js';
import type { Plan } from './plan.js';
import { type Share, sharesIn, sharesOnlyIn } from './shares.js';

export interface HistoryComponents {
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
}

/** What has happened to one log in the group. */
interface LogHistory {
  stored: StoredCursor | undefined;
  /** Records that were processed, and those that a reset or retention has removed. */
  readonly settled: Set<number>;
  /** Records that compaction has removed. */
  readonly removed: Set<number>;
  /** Number of running handlers of each member. */
  readonly running: Map<string, number>;
  /** When the lease of each member ends, by the member's own count. */
  readonly leasesMs: Map<string, number>;
  /** Cursors that each owner has reported, as `member/epoch/cursor`. */
  readonly reported: Set<string>;
  /** Offsets at which the log began after retention had removed records. */
  readonly starts: Set<number>;
  /** The newest record that the present owner has started, as `member/epoch` and offset. */
  started: { readonly owner: string; readonly offset: number } | undefined;
}

const pauseInvariant = 'no handler runs after a pause has returned';

/** What members and coordinators have done. Checks the rules of a group with each event. */
export class History {
  /** Number of handler calls that succeeded. */
  processed = 0;
  /** The reset epoch of logs that were never reset. */
  firstEpoch = 0;
  /** Number of times that a log got a new owner. */
  handovers = 0;
  readonly blame: Blame;
  readonly letters: LetterHistory;
  readonly keys: KeyOrder;
  readonly jobs: RunningJobs;
  /** Records for which an error has said that results may be missing, as `<log name>#<offset>`. */
  readonly mayLackResults: Set<string> = new Set();
  /** The same for dead letters whose replay may repeat results. */
  readonly mayRepeatResults: Set<string> = new Set();
  /** Members whose last sync has said that they search a replay after a crash. */
  readonly replaySearchers: Set<string> = new Set();
  readonly #with: HistoryComponents;
  readonly #logs: Map<string, LogHistory> = new Map();
  /** When each member sent its last answered request. */
  readonly #askedMs: Map<string, number> = new Map();
  readonly #lanes: Map<string, LaneHistory> = new Map();
  readonly #formats: Map<string, string | undefined> = new Map();
  #pausedIds: readonly string[] = [];

  constructor(components: HistoryComponents) {
    this.#with = components;
    this.blame = new Blame(components.world, components.sometimes);
    this.letters = new LetterHistory(components);
    this.keys = new KeyOrder(components);
    this.jobs = new RunningJobs(components.world);
  }

  created(log: LogModel): void {
    if (this.#with.world.plan.concurrency === 1 || log.deadLettersOf !== undefined) return;
    const onSought = (offset: number): void => {
      for (let skipped = 0; skipped < offset; skipped += 1) this.#logOf(log.id).settled.add(skipped);
    };
    this.#lanes.set(
      log.id,
      new LaneHistory(log, { ...this.#with, letters: this.letters, formats: this.#formats, onSought }),
    );
  }

  /** Absent without `concurrency`, and for dead letters. */
  lanesOf(logId: string): LaneHistory | undefined {
    return this.#lanes.get(logId);
  }

  /** A member sends a sync. */
  sent({ memberId, progressFormat, held }: groupsV1.GroupMember): void {
    this.#formats.set(memberId, progressFormat);
    for (const log of held) this.lanesOf(log.logId)?.reported(memberId, log);
    const isSearching = held.some(({ logId, recovery }) => logId.endsWith('.replay') && recovery?.isOver === false);
    if (isSearching) this.replaySearchers.add(memberId);
    else this.replaySearchers.delete(memberId);
  }

  /** A member continues at an offset, and so skips the records before it. */
  sought(member: string, logId: string, offset: number): void {
    this.#with.world.trace('seek', { member, logId, offset });
    this.lanesOf(logId)?.sought(member, offset);
  }

  /** A member's sync has arrived at a coordinator. */
  reported(member: string, logs: readonly groupsV1.HeldLog[]): void {
    for (const { logId, epoch, cursor } of logs) {
      const log = this.#logOf(logId);
      // The cursor of an expired owner also counts after a pause has removed it from the store.
      if (cursor !== undefined) for (const owner of [member, '']) log.reported.add(`${owner}/${epoch}/${cursor}`);
      const { stored } = log;
      if (stored !== undefined && stored.epoch > epoch && cursor !== undefined)
        this.#with.sometimes.reached('a replaced member reported a cursor');
    }
  }

  /**
   * A member has received an answer that extends its lease.
   *
   * @param logs those that it holds or gets. After its session has expired, it has lost the others
   */
  leased(member: string, sentMs: number, leaseMs: number, logs: readonly { readonly logId: string }[]): void {
    this.#askedMs.set(member, sentMs);
    this.jobs.leasesMs.set(member, sentMs + leaseMs);
    for (const { logId } of logs) {
      const { leasesMs } = this.#logOf(logId);
      leasesMs.set(member, Math.max(sentMs + leaseMs, leasesMs.get(member) ?? 0));
    }
  }

  /** The coordinator has stored the owner, the epoch and the cursor of a log. */
  stored(logId: string, now: StoredCursor): void {
    const log = this.#logOf(logId);
    const { stored: before, reported } = log;
    log.stored = now;
    this.keys.stored(logId, now.cursor);
    this.lanesOf(logId)?.stored(now);
    const hasLease = (member: string): boolean => this.#with.world.nowMs < (log.leasesMs.get(member) ?? 0);
    this.blame.stored(logId, now, hasLease);
    const what = `${logId}: ${text(before)}, then ${text(now)}`;
    if (before === undefined) {
      if (now.resetEpoch !== this.firstEpoch) this.#reset(log, now.cursor);
      else if (now.cursor > 0 && !log.starts.has(now.cursor)) this.#violated('a group begins at the start', what);
      return;
    }
    const granted = sharesOnlyIn(now, before);
    if (now.epoch < before.epoch || granted.some(({ epoch }) => epoch <= before.epoch))
      this.#violated('each owner has an epoch of its own', what);
    if (granted.length > 0 && now.resetEpoch === before.resetEpoch) {
      this.handovers += 1;
      this.#with.sometimes.reached('a log got another owner');
    }
    this.letters.stored(logId, before, now);
    if (now.resetEpoch !== before.resetEpoch) {
      this.letters.reset(logId);
      this.#reset(log, now.cursor);
      return;
    }
    // Once its lease has ended, a handler may overlap with those of the next owner.
    const isRunning = hasLease(before.owner) && (log.running.get(before.owner) ?? 0) > 0;
    // With lanes, `RunningJobs` checks each key instead.
    if (now.owner !== before.owner && isRunning && this.lanesOf(logId) === undefined)
      this.#violated('a log moves after its last handler', what);
    if (now.cursor === before.cursor) return;
    if (now.cursor < before.cursor) this.#violated('cursors never go back', what);
    const isReported = reported.has(`${before.owner}/${before.epoch}/${now.cursor}`);
    const isShared = (before.shares ?? now.shares) !== undefined;
    if (!isReported && !isShared && !log.starts.has(now.cursor))
      this.#violated('only the owner moves the cursor', what);
    if (!this.#areSettled(log, before.cursor, now.cursor))
      this.#violated('the cursor moves only over processed records', what);
  }

  /** The group processes everything from here on, also again, and nothing before. */
  #reset({ settled, removed, starts }: LogHistory, cursor: number): void {
    this.#with.sometimes.reached('a group was reset');
    // Retention may have removed more since the new cursor was chosen.
    const first = Math.max(cursor, ...starts);
    for (const offset of settled) if (offset >= first && !removed.has(offset)) settled.delete(offset);
    for (let offset = 0; offset < first; offset += 1) settled.add(offset);
  }

  /** A pause of these logs has returned. An empty list means that the operator resumes them. */
  paused(logIds: readonly string[]): void {
    const { world } = this.#with;
    world.trace('paused', { logs: logIds.join() });
    this.#pausedIds = logIds;
    for (const logId of logIds) {
      const { running, leasesMs } = this.#logOf(logId);
      // Once its lease has ended, a member may be dead.
      const [busy] = [...running].find(([member, count]) => count > 0 && world.nowMs < leasesMs.get(member)!) ?? [];
      if (busy !== undefined) this.#violated(pauseInvariant, `${busy} still has one in ${logId}`);
    }
  }

  /** A handler starts with a record, or with its dead letter. */
  requireUnpaused(record: string): void {
    if (this.#pausedIds.includes(placeOf(record).logId)) this.#violated(pauseInvariant, `${record} starts`);
  }

  /** A handler starts with a record. */
  started(member: string, logId: string, offset: number): void {
    const log = this.#logOf(logId);
    const { world } = this.#with;
    const { nowMs, plan } = world;
    world.trace('started', { member, logId, offset });
    this.requireUnpaused(`${logId}#${offset}`);
    this.letters.started(`${logId}#${offset}`);
    if (promisedOrderOf(plan.concurrency) !== 'record')
      this.keys.started(`${logId}#${offset}`, this.#askedMs.get(member) ?? 0);
    const untilMs = log.leasesMs.get(member) ?? 0;
    const what = `${member} starts with ${logId}#${offset}`;
    if (nowMs > untilMs)
      this.#violated('no handler starts after the lease', `${what}, ${nowMs - untilMs} ms after its lease`);
    const { stored } = log;
    if (!this.ownersOf(logId).includes(member))
      this.#violated('one owner at a time', `${what}, but the log has ${text(stored)}`);
    log.running.set(member, (log.running.get(member) ?? 0) + 1);
    if (plan.concurrency !== 1) return;
    const owner = `${member}/${stored?.epoch}`;
    const expected = log.started?.owner === owner ? log.started.offset + 1 : offset;
    // A failed record is repeated.
    if (offset !== expected && offset !== expected - 1 && !this.#areSettled(log, expected, offset))
      this.#violated('a log is processed in order', `${what} after #${expected - 1}`);
    log.started = { owner, offset };
  }

  /** A handler has ended, with or without success. */
  ended(member: string, logId: string): void {
    const { running } = this.#logOf(logId);
    running.set(member, running.get(member)! - 1);
  }

  /** A handler has succeeded. */
  succeeded(logId: string, offset: number): void {
    this.processed += 1;
    this.letters.succeeded(`${logId}#${offset}`);
    const { settled } = this.#logOf(logId);
    if (settled.has(offset)) this.#with.sometimes.reached('a record was processed twice');
    settled.add(offset);
  }

  /** A record that failed too often was put into the dead-letter log. */
  buried(logId: string, offset: number, isAgain: boolean): void {
    this.#with.sometimes.reached('a record became a dead letter');
    const log = this.#logOf(logId);
    log.settled.add(offset);
    this.blame.buried(`${logId}#${offset}`, isAgain);
  }

  /** Retention has removed the records before an offset. */
  trimmed(logId: string, start: number): void {
    const { settled, starts } = this.#logOf(logId);
    for (let offset = 0; offset < start; offset += 1) settled.add(offset);
    starts.add(start);
  }

  /** Compaction has removed a record. */
  removed(logId: string, offset: number): void {
    this.#logOf(logId).settled.add(offset);
    this.#logOf(logId).removed.add(offset);
  }

  /** The members that have a log. An empty name stands for keys without an owner. */
  ownersOf(logId: string): readonly string[] {
    return this.sharesOf(logId).map(({ owner }) => owner);
  }

  sharesOf(logId: string): readonly Share[] {
    return sharesIn(this.#logOf(logId).stored);
  }

  /** Whether the group has processed everything up to this offset, and has saved that. */
  isFinished(logId: string, end: number): boolean {
    return this.#logOf(logId).stored?.cursor === end;
  }

  /** @throws Violation if a record was never processed */
  requireAll(logId: string, end: number): void {
    const { settled } = this.#logOf(logId);
    for (let offset = 0; offset < end; offset += 1) {
      if (!settled.has(offset)) this.#violated('every record is processed', `${logId}#${offset} never was`);
    }
  }

  #areSettled({ settled }: LogHistory, from: number, to: number): boolean {
    for (let offset = from; offset < to; offset += 1) if (!settled.has(offset)) return false;
    return true;
  }

  #logOf(logId: string): LogHistory {
    const known = this.#logs.get(logId);
    if (known !== undefined) return known;
    const log: LogHistory = {
      ...{ stored: undefined, started: undefined },
      ...{
        settled: new Set(),
        removed: new Set(),
        running: new Map(),
        leasesMs: new Map(),
        reported: new Set(),
        starts: new Set(),
      },
    };
    this.#logs.set(logId, log);
    return log;
  }

  #violated(invariant: string, what: string): void {
    this.#with.world.violated(invariant, what);
  }
}

function text(stored: StoredCursor | undefined): string {
  if (stored === undefined) return 'no cursor';
  return sharesIn(stored)
    .map(({ owner, epoch, cursor }) => `${owner || 'no owner'} in epoch ${epoch} at ${cursor}`)
    .join(' and ');
}
