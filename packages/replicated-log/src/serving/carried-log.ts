import { checkRetention, type RetentionPolicy } from '@commitlog/log';
import type { ArchivedObject, ArchiveStatus, TimeSearch } from '../archive/archive-types.js';
import type { CarriedLogState } from '../carried/carried-logs.js';
import { type MovedLog, MoveSource } from '../carried/move-source.js';
import type { CarriedStep } from '../entries/carried-batch.js';
import { frozen, moved, notLeader, outcomeError, type ReplicatedLogError, removed } from '../errors.js';
import { encodeRequest } from '../producers/log-request.js';
import type { DataSlice } from '../read/data-slices.js';
import type { ReadOptions } from '../read/read.js';
import { reclaimableEnd } from '../reclaimable.js';
import { RetainedStart } from '../retention/retained-start.js';
import type { OpenTransaction } from '../transactions/marker.js';
import type { LogDescription } from './administration.js';
import { type CarriedLogComponents, CarriedReplica } from './carried-replica.js';
import { ServedLog } from './served-log.js';

/**
 * A log that shares the Raft group of another one. It has its own offsets, producers and start.
 * Appends to many such logs at the same time need one write and one sync on each disk.
 *
 * It can move to a group of its own: `freeze` it, create each founder's directory with `moveLog`,
 * and `release` it once the new group has a leader.
 */
export class CarriedLog extends ServedLog {
  readonly #with: CarriedLogComponents;
  readonly #replica: CarriedReplica;
  /** Only for a log with limits. */
  #retained: RetainedStart | undefined;

  constructor(carried: CarriedLogState, components: CarriedLogComponents) {
    const replica = new CarriedReplica(carried, components);
    super(replica);
    this.#with = components;
    this.#replica = replica;
    if (this.isReleased) this.leave();
  }

  /** Whether this member knows that nothing more is appended to the log in this group. */
  get isFrozen(): boolean {
    return this.#replica.carried.stage !== 'open';
  }

  get isReleased(): boolean {
    return this.#replica.carried.stage === 'released';
  }

  override get hasMoved(): boolean {
    return this.#replica.hasMoved;
  }

  override get isMoving(): boolean {
    return this.#replica.move !== undefined || this.isFrozen;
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

  override get stableEndOffset(): number {
    return this.#successor?.stableEndOffset ?? super.stableEndOffset;
  }

  override get hasTransactions(): boolean {
    return this.#successor?.hasTransactions ?? super.hasTransactions;
  }

  override get openTransactions(): readonly OpenTransaction[] {
    return this.#successor?.openTransactions ?? super.openTransactions;
  }

  override get lastArchived(): ArchivedObject | undefined {
    return this.#successor?.lastArchived;
  }

  override get archiveStatus(): ArchiveStatus | undefined {
    return this.#successor?.archiveStatus;
  }

  override archivedRanges(search: TimeSearch): ReturnType<ServedLog['archivedRanges']> {
    return this.#successor?.archivedRanges(search) ?? super.archivedRanges(search);
  }

  override missingObjects(signal: AbortSignal): ReturnType<ServedLog['missingObjects']> {
    return this.#successor?.missingObjects(signal) ?? super.missingObjects(signal);
  }

  override checkObjectAt(offset: number, signal: AbortSignal): ReturnType<ServedLog['checkObjectAt']> {
    return this.#successor?.checkObjectAt(offset, signal) ?? super.checkObjectAt(offset, signal);
  }

  override firstAppendTimeMs(): Promise<number | undefined> {
    return this.#successor?.firstAppendTimeMs() ?? super.firstAppendTimeMs();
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

  override changeMetadata(change: (current: string) => string): Promise<void> {
    return this.#replica.changeMetadata(change);
  }

  /** If the log moves, the read continues in its new group. */
  override async *read(options: ReadOptions): AsyncGenerator<DataSlice, void, undefined> {
    const { tellsBeginning = false, tellsClosing = false } = options;
    let rest = options;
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
    const { log, state } = this.#replica;
    const end = reclaimableEnd('remove', { log, state, isFrozen: this.isFrozen });
    if (end === undefined) return;
    this.#retained ??= new RetainedStart(this.#replica);
    const start = await this.#retained.find(policy, nowMs, end);
    if (start === undefined) return;
    if (isCurrent === undefined || ((await isCurrent()) && !this.isFrozen)) await this.#replica.appender.trim(start);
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
    if (this.#replica.carried.isNew && !this.isFrozen) return;
    // No record may follow the removal, also on another leader: a closed log accepts none.
    // A log that is removed already refuses the closing, if a snapshot has replaced the first one.
    if (!this.isFrozen && !this.#replica.isEnded) await this.appendRequest(encodeRequest({ close: true }));
    this.#replica.removals += 1;
    await this.#commit('removal').catch((error: unknown) => {
      this.#replica.removals -= 1;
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
    this.#replica.move ??= { stage: 'draining', frozen: this.#freeze() };
    if (this.#replica.move.stage !== 'moved') await this.#replica.move.frozen;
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
    const { carried, group, log } = this.#replica;
    return MoveSource.prepare({ carried, group, log, signal });
  }

  /** Reads a log that is about to move in steps, for a `MoveWriter`. */
  moveSource(signal: AbortSignal): MoveSource {
    const { carried, group, log } = this.#replica;
    return new MoveSource({ carried, group, log, signal });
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
    this.#replica.leave();
  }

  /** Whether proposals depend on the tables of its state, so that these must stay. */
  get holdsTables(): boolean {
    return this.#with.appender.holdsTablesOf(this.#replica);
  }

  /** Whether this object serves the state. A log that is created again has another state. */
  serves(carried: CarriedLogState): boolean {
    return this.#replica.carried === carried;
  }

  /** Called when batches of this log were applied. */
  onApplied(): void {
    this.#replica.onApplied();
  }

  /** The log was removed, or its group has ended. Waiting and future reads fail with the error. */
  end(error: ReplicatedLogError): void {
    this.#replica.end(error);
  }

  get #successor(): ServedLog | undefined {
    const { move } = this.#replica;
    return move?.stage === 'moved' ? move.successor : undefined;
  }

  async #freeze(): Promise<void> {
    try {
      // Appends that wait for their turn come first. Callers that see `isMoving` add no more.
      await this.changeMetadata((current) => current);
      const { move } = this.#replica;
      if (move?.stage === 'draining') this.#replica.move = { ...move, stage: 'freezing' };
      await this.#commit('freezing');
    } catch (error) {
      if (!this.hasMoved) this.#replica.move = undefined;
      this.#with.appender.notify();
      throw error;
    }
  }

  async #commit(step: CarriedStep): Promise<void> {
    const { group, format } = this.#with;
    // Any other step would create the log again. Raft refuses the proposal if the group has ended.
    const isRemoved = this.#replica.isRemoved() && group.state === 'running';
    if (isRemoved && step !== 'removal') throw removed(this.endOffset);
    const outcome = await group.propose(format.carry({ kind: step, log: this.#replica.carried.id }));
    if (outcome.kind !== 'committed') throw outcomeError(outcome);
  }

  /** @throws ReplicatedLogError `unconfirmed` if this node has no member of the new group */
  async #findSuccessor(): Promise<ServedLog> {
    const successor = await this.#with.moves?.successorOf(this.#replica.carried.id).catch(() => undefined);
    if (successor === undefined) throw moved();
    this.#replica.move = { stage: 'moved', successor };
    return successor;
  }
}
