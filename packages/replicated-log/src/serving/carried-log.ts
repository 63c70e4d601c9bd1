import { checkRetention, type Log, type RetentionPolicy, Watermark } from '@commitlog/log';
import type { RaftGroup } from '@commitlog/raft';
import type { Appender } from '../append/appender.js';
import type { AppendedLog } from '../append/leadership.js';
import { LogAppender } from '../append/log-appender.js';
import { CarriedBatches } from '../carried/carried-batches.js';
import type { CarriedLogState } from '../carried/carried-logs.js';
import { type MovedLog, MoveSource } from '../carried/move-source.js';
import type { CarriedStep } from '../entries/carried-batch.js';
import { frozen, moved, notLeader, outcomeError, type ReplicatedLogError, removed } from '../errors.js';
import { encodeRequest } from '../producers/log-request.js';
import type { DataSlice } from '../read/data-slices.js';
import { Reader, type ReadOptions } from '../read/reader.js';
import { RetainedStart } from '../retention/retained-start.js';
import { Administration, type LogDescription } from './administration.js';
import { ServedLog } from './served-log.js';

/** Knows where logs are that leave a shared Raft group for one of their own. */
export interface LogMoves {
  /**
   * Whether another group may have appended to a frozen log. The answer must include everything
   * that happened before the call.
   */
  hasMoved(id: string): Promise<boolean>;
  /** The member of the log's new group on this node, if there is one. */
  successorOf(id: string): Promise<ServedLog | undefined>;
}

export interface CarriedLogComponents {
  readonly carried: CarriedLogState;
  /** Encodes the group's entry for a batch of this log. */
  readonly entryOf: (batch: Buffer) => Buffer;
  /** Encodes the group's entry for a step of this log out of the group. */
  readonly entryFor: (step: CarriedStep) => Buffer;
  /** Default: logs move nowhere. */
  readonly moves?: LogMoves | undefined;
  /** Returns the size of the largest batch that may be appended at present. */
  readonly bytesMax: () => number;
  readonly group: RaftGroup;
  /** The log of the group. */
  readonly groupLog: Pick<Log, 'slices'>;
  /** The index of the last applied entry of the group. */
  readonly applied: Watermark;
  /** Appends to all logs of the group. */
  readonly appender: Appender;
  /** Requests known damaged entries from other members. */
  readonly reportDamage: () => void;
}

/**
 * What this member has done or learned about a move. The stage that all members agree on is in
 * `CarriedLogState`.
 */
type Move =
  | { readonly stage: 'none' }
  /** `freeze` waits for earlier appends. */
  | { readonly stage: 'draining'; readonly frozen: Promise<void> }
  /** This member has proposed to freeze the log, so no append may follow. */
  | { readonly stage: 'freezing'; readonly frozen: Promise<void> }
  /** Another group serves the log. `successor` is its member on this node, once that is known. */
  | { readonly stage: 'moved'; readonly successor?: ServedLog };

/**
 * A log that shares the Raft group of another one. It has its own offsets, producers and start.
 * Appends to many such logs at the same time need one write and one sync on each disk.
 *
 * It can move to a group of its own: `freeze` it, create each founder's directory with `moveLog`,
 * and `release` it once the new group has a leader.
 */
export class CarriedLog extends ServedLog {
  readonly #with: CarriedLogComponents;
  readonly #log: CarriedBatches;
  readonly #appended: AppendedLog;
  readonly #appender: LogAppender;
  readonly #reader: Reader;
  readonly #committed: Watermark;
  #move: Move = { stage: 'none' };
  /** Number of removals that this member has proposed, except those that failed. */
  #removals = 0;
  #isEnded = false;
  /** Only for a log with limits. */
  #retained: RetainedStart | undefined;

  constructor(components: CarriedLogComponents) {
    const { carried, entryOf, bytesMax, group, groupLog, applied, reportDamage } = components;
    const { state } = carried;
    const log = new CarriedBatches({ carried, groupLog, applied, reportDamage });
    const committed = new Watermark(state.applied.index);
    const isFrozen = (): boolean => this.isFrozen || this.#move.stage === 'freezing' || this.hasMoved;
    const isRemoved = (): boolean => this.#removals > 0 || this.#isEnded;
    const hasLeft = (): boolean => this.#isEnded || this.isReleased;
    const appended = { state, bytesMax, entryOf, isFrozen, isRemoved, hasLeft };
    const appender = new LogAppender(components.appender, appended);
    const ofState = {
      read: () => this.#confirmHere(),
      get appliedIndex() {
        return state.applied.index;
      },
    };
    const reader = new Reader({ log, state, group: ofState, committed, reportDamage });
    const administration = new Administration({ log, state, group: ofState, appender, reportDamage });
    super({ state, group, appender, reader, administration });
    this.#with = components;
    this.#log = log;
    this.#appended = appended;
    this.#appender = appender;
    this.#reader = reader;
    this.#committed = committed;
    if (this.isReleased) this.leave();
  }

  /** Whether this member knows that nothing more is appended to the log in this group. */
  get isFrozen(): boolean {
    return this.#with.carried.stage !== 'open';
  }

  get isReleased(): boolean {
    return this.#with.carried.stage === 'released';
  }

  override get hasMoved(): boolean {
    return this.#move.stage === 'moved';
  }

  override get isMoving(): boolean {
    return this.#move.stage !== 'none' || this.isFrozen;
  }

  override get readMember(): ServedLog['member'] {
    return this.#successor?.readMember ?? this.member;
  }

  override get firstOffset(): number {
    return this.#successor?.firstOffset ?? super.firstOffset;
  }

  override get endOffset(): number {
    return this.#successor?.endOffset ?? super.endOffset;
  }

  override get lineage(): string {
    return this.#successor?.lineage ?? super.lineage;
  }

  override get isClosed(): boolean {
    return this.#successor?.isClosed ?? super.isClosed;
  }

  /** After a release, it is empty until `confirm` or a read has found the new group. */
  override get metadata(): string {
    return this.#successor?.metadata ?? super.metadata;
  }

  override async confirm(): Promise<void> {
    try {
      await super.confirm();
    } catch (error) {
      if (!this.hasMoved) throw error;
    }
    if (this.hasMoved) await (await this.#findSuccessor()).confirm();
  }

  /** If the log moves, the read continues in its new group. */
  override async *read(options: ReadOptions): AsyncGenerator<DataSlice, void, undefined> {
    const { tellsBeginning = false, tellsClosing = false } = options;
    let rest = options;
    const unfollow = options.follow === true ? this.#with.carried.newest.follow() : undefined;
    try {
      // The beginning of a read from the end is needed to continue it.
      for await (const slice of super.read({ ...options, tellsBeginning: true })) {
        // Batches may be missing after the release.
        if (this.hasMoved) break;
        const { bytes, nextOffset: offset, isClosed = false } = slice;
        const waitsForTime = bytes.length === 0 && typeof rest.from === 'object' && 'time' in rest.from;
        rest = {
          from: waitsForTime ? rest.from : { offset },
          tellsBeginning: false,
          tellsClosing: tellsClosing && !isClosed,
        };
        if (bytes.length > 0 || isClosed || tellsBeginning || options.tellsRemovals) yield slice;
      }
    } catch (error) {
      if (!this.hasMoved) throw error;
    } finally {
      unfollow?.();
    }
    if (!this.hasMoved) return;
    options.signal?.throwIfAborted();
    yield* (await this.#findSuccessor()).read({ ...options, ...rest });
  }

  /** Only a log with a group of its own is compacted. Its users move it first. */
  override compact(): Promise<never> {
    return Promise.reject(frozen());
  }

  override describe(): LogDescription {
    if (this.#successor !== undefined) return this.#successor.describe();
    // It has no files of its own.
    return { ...super.describe(), segments: 0 };
  }

  /**
   * Removes the records that a policy excludes. Works only on the leader.
   *
   * @param isCurrent whether the policy still holds. Asked only if it would remove records
   * @throws LogError `settings` for an invalid policy or time. Then nothing is removed
   * @throws ReplicatedLogError as `append` does
   */
  async retain(policy: RetentionPolicy, nowMs: number, isCurrent?: () => Promise<boolean>): Promise<void> {
    checkRetention(policy, nowMs);
    if (this.isFrozen) return;
    this.#retained ??= new RetainedStart({ log: this.#log, state: this.#with.carried.state });
    const start = await this.#retained.find(policy, nowMs);
    if (start === undefined) return;
    if (isCurrent === undefined || ((await isCurrent()) && !this.isFrozen)) await this.#appender.trim(start);
  }

  /**
   * Removes the log with all of its records. Works only on the leader. A repeated call changes
   * nothing. The id must not be used again.
   *
   * @throws ReplicatedLogError as `append` does
   */
  async remove(): Promise<void> {
    await super.confirm().catch((error: unknown) => {
      if (!this.hasMoved) throw error;
    });
    if (this.#with.carried.isNew && !this.isFrozen) return;
    // No record may follow the removal, also on another leader: a closed log accepts none.
    // A log that is removed already refuses the closing, if a snapshot has replaced the first one.
    if (!this.isFrozen && !this.#isEnded) await this.appendRequest(encodeRequest({ close: true }));
    this.#removals += 1;
    await this.#commit('removal').catch((error: unknown) => {
      this.#removals -= 1;
      throw error;
    });
  }

  /**
   * Ends all appends in this group for good: they fail with `not-leader`. Reads continue. Works
   * only on the leader.
   *
   * @throws ReplicatedLogError as `append` does
   */
  async freeze(): Promise<void> {
    if (this.isFrozen) return;
    if (this.#move.stage === 'none') this.#move = { stage: 'draining', frozen: this.#freeze() };
    if (this.#move.stage !== 'moved') await this.#move.frozen;
    // The group continues from a member that has missed the freezing.
    else if (this.#with.group.isLeader) await this.#commit('freezing');
  }

  /**
   * Reads a log that is about to move, for `moveLog`. Most of the reading happens here, so freeze
   * the log afterwards.
   *
   * @throws LogError if a batch cannot be read; the signal's reason
   */
  prepareMove(signal: AbortSignal): Promise<MovedLog> {
    const { carried, group } = this.#with;
    return MoveSource.prepare({ carried, group, log: this.#log, signal });
  }

  /**
   * Removes the batches of a frozen log. It stays frozen until it is removed, so that a member
   * which has not heard of the move cannot begin it again. Works only on the leader.
   *
   * @throws ReplicatedLogError as `append` does
   */
  async release(): Promise<void> {
    if (this.isReleased) return;
    const { group } = this.#with;
    // A new leader may not have applied the freezing yet, or a removal. After a removal, a release
    // would create the log again. Raft refuses the proposal of any other member.
    if (group.isLeader) {
      await group.read().catch(() => {
        throw notLeader(group.leader);
      });
    }
    if (this.isFrozen && !this.isReleased) await this.#commit('release');
  }

  /** The log is in its new group now. Its readers continue there. */
  leave(): void {
    if (!this.hasMoved) this.#move = { stage: 'moved' };
    this.#reader.end(moved());
  }

  /** Whether this object serves the state. A log that is created again has another state. */
  serves(carried: CarriedLogState): boolean {
    return this.#with.carried === carried;
  }

  /** Called when batches of this log were applied. */
  onApplied(): void {
    const { appender, carried } = this.#with;
    appender.onApplied(this.#appended);
    this.#committed.set(carried.state.applied.index);
    if (!this.isReleased) return;
    this.leave();
    appender.forget(this.#appended);
  }

  /** The log was removed, or its group has ended. Waiting and future reads fail with the error. */
  end(error: ReplicatedLogError): void {
    this.#isEnded = true;
    this.#log.end(error);
    this.#reader.end(error);
    this.#with.appender.forget(this.#appended);
  }

  get #successor(): ServedLog | undefined {
    return this.#move.stage === 'moved' ? this.#move.successor : undefined;
  }

  async #freeze(): Promise<void> {
    try {
      // Appends that wait for their turn come first. Callers that see `isMoving` add no more.
      await this.changeMetadata((current) => current);
      if (this.#move.stage === 'draining') this.#move = { ...this.#move, stage: 'freezing' };
      await this.#commit('freezing');
    } catch (error) {
      if (!this.hasMoved) this.#move = { stage: 'none' };
      throw error;
    }
  }

  async #commit(step: CarriedStep): Promise<void> {
    const { group, entryFor } = this.#with;
    // Any other step would create the log again. Raft refuses the proposal if the group has ended.
    const isRemoved = this.#appended.isRemoved?.() === true && group.state === 'running';
    if (isRemoved && step !== 'removal') throw removed(this.endOffset);
    const outcome = await group.propose(entryFor(step));
    if (outcome.kind !== 'committed') throw outcomeError(outcome);
  }

  /** Waits until this member has everything that was appended to the log, in any group. */
  async #confirmHere(): Promise<number> {
    const { group, moves, carried } = this.#with;
    const index = this.hasMoved ? 0 : await group.read();
    if (!this.hasMoved && this.isFrozen && (await moves?.hasMoved(carried.id)) === true) this.leave();
    if (this.hasMoved) throw moved();
    return index;
  }

  /** @throws ReplicatedLogError `unconfirmed` if this node has no member of the new group */
  async #findSuccessor(): Promise<ServedLog> {
    const { moves, carried } = this.#with;
    const successor = await moves?.successorOf(carried.id).catch(() => undefined);
    if (successor === undefined) throw moved();
    this.#move = { stage: 'moved', successor };
    return successor;
  }
}
