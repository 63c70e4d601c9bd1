import { inspect } from 'node:util';
import type { Clock } from '@commitlog/runtime';
import type { CachePolicy } from './cache-policy.js';
import type { LogDirectory } from './directory.js';
import { LogError } from './errors.js';
import type { Fence } from './fence.js';
import { type LogPosition, positionOf } from './position.js';
import { type SegmentLimits, SegmentPlan } from './segment-plan.js';
import type { SegmentSet } from './segment-set.js';
import type { SyncedFile } from './synced-file.js';
import { SyncedMarker } from './synced-marker.js';
import { Turns } from './turns.js';
import type { Watermark } from './watermark.js';
import type { Append, Change, Roll } from './work.js';

/**
 * With at least this many waiting batches, the next group is written before the callers of the last
 * group are notified. They then prepare their next batches during the sync. With fewer, one sync
 * for both is faster than two.
 */
const overlapFromBatches = 128;

/** Approximate size of a segment's entry in the manifest. */
const manifestEntryBytes = 200;

export interface WriterLimits extends SegmentLimits {
  /** Maximum size of one write; a single batch may be longer. */
  readonly groupBytesMax: number;
  /** Maximum size of the waiting batches. */
  readonly pendingBytesMax: number;
}

/**
 * Group commit: all waiting batches, up to a limit, are written and synced together, and later ones
 * wait for the next group. Under heavy load the callers of one group continue while the next group
 * is synced, so that one half prepares batches while the other half's batches are written. Tasks
 * run one at a time, in the order of the calls.
 *
 * Batches are gathered here for programs that call `append` many times at once. Raft's writer
 * passes whole groups, one at a time, and each of them is one write here.
 *
 * `tail` is ahead of the disk: it moves when a batch is accepted, so that the next one can be
 * stamped. After a failed write it returns to the durable end, and all waiting batches are refused.
 */
export class Writer {
  readonly #directory: LogDirectory;
  readonly #segments: SegmentSet;
  readonly #mark: SyncedMarker;
  readonly #durable: Watermark;
  readonly #fence: Fence;
  readonly #clock: Clock;
  readonly #cachePolicy: CachePolicy;
  readonly #limits: WriterLimits;
  readonly #saveState: (at: LogPosition) => Uint8Array | undefined;
  #tail: LogPosition;
  #queue: (Append | Roll | Change)[] = [];
  /** Durable, but their callers are not notified yet. */
  #durableGroup: readonly Append[] = [];
  #pendingBytes = 0;
  #plan: SegmentPlan;
  #gatheringSince: number | undefined;
  #isSavingState = false;
  /** Size of the last checkpoint since the log was opened. */
  #stateBytes = 0;
  #draining: Promise<void> | undefined;
  /** Calls that wait while a truncation or reset moves the tail. */
  readonly #turns = new Turns();

  constructor(
    parts: {
      readonly directory: LogDirectory;
      readonly segments: SegmentSet;
      readonly synced: SyncedFile;
      readonly durable: Watermark;
      readonly fence: Fence;
      readonly clock: Clock;
      readonly cachePolicy: CachePolicy;
    },
    limits: WriterLimits,
    saveState: (at: LogPosition) => Uint8Array | undefined,
  ) {
    this.#directory = parts.directory;
    this.#segments = parts.segments;
    this.#mark = new SyncedMarker(parts);
    this.#durable = parts.durable;
    this.#fence = parts.fence;
    this.#clock = parts.clock;
    this.#cachePolicy = parts.cachePolicy;
    this.#limits = limits;
    this.#saveState = saveState;
    this.#tail = parts.segments.end;
    this.#plan = new SegmentPlan(parts.segments.active);
    parts.segments.onFlushed = () => this.#mark.saveSoon();
    parts.segments.onCut = () => this.#planFromDisk();
  }

  /** The point after the last accepted batch. */
  get tail(): LogPosition {
    return this.#tail;
  }

  /**
   * Time to stamp, in ms since 1970. All batches of a group get the time of its first batch,
   * because reading the clock for each one is expensive. It never goes back.
   */
  get appendTime(): number {
    // The first caller was refused or notified.
    if (this.#queue.length === 0) this.#gatheringSince = undefined;
    // Some clocks return fractions; a batch has whole milliseconds.
    this.#gatheringSince ??= Math.floor(this.#clock.wallMs());
    return Math.max(this.#tail.appendTime, this.#gatheringSince);
  }

  /**
   * @throws LogError `settings` while the owner's checkpoint hook runs: no change may happen
   * between its two batches
   */
  requireNoHook(): void {
    if (!this.#isSavingState) return;
    throw new LogError(
      'settings',
      'the checkpoint hook must not change the log: return the state, and do it afterwards',
    );
  }

  /** @throws LogError `overloaded` if there is no room for this many bytes */
  requireRoom(bytes: number): void {
    const { pendingBytesMax } = this.#limits;
    if (this.#pendingBytes > 0 && this.#pendingBytes + bytes > pendingBytesMax) {
      throw new LogError(
        'overloaded',
        `${this.#pendingBytes} bytes wait for the disk, and ${bytes} more exceed pendingBytesMax (${pendingBytesMax}): wait for earlier appends to settle`,
        { requested: this.#pendingBytes + bytes, last: pendingBytesMax },
      );
    }
  }

  /**
   * Accepts a batch that is stamped, checked and follows the tail.
   *
   * @param end the point after it
   * @param undo called with the batch if it is refused
   * @returns `end`, once the batch is durable
   */
  append<End extends LogPosition>(batch: Buffer, end: End, undo?: (batch: Buffer) => void): Promise<End> {
    const appended = this.#add(batch, end, undo);
    this.#wake();
    return appended;
  }

  /**
   * Accepts several batches, at least one, like `append`. They are a group already, so their write
   * starts at once if no other is in progress.
   *
   * @param ends the points after each of them
   * @returns the last of these, once all are durable
   */
  appendAll(batches: readonly Buffer[], ends: readonly LogPosition[]): Promise<LogPosition> {
    const before = [this.#tail, this.#plan.copy(), this.#pendingBytes, this.#queue.length] as const;
    const last = batches.length - 1;
    try {
      for (let at = 0; at < last; at += 1) {
        const batch = batches[at]!;
        this.#planRoll(batch.length, ends[at]!);
        this.#take({ kind: 'append', batch, bytes: batch.length, end: ends[at]!, ...withoutCaller });
      }
      const appended = this.#add(batches[last]!, ends[last]!);
      this.#draining ??= this.#drain();
      return appended;
    } catch (error) {
      // Restore the previous state: nothing was written yet.
      [this.#tail, this.#plan, this.#pendingBytes, this.#queue.length] = before;
      throw error;
    }
  }

  /**
   * Accepts batches that must follow the tail. While a truncation or reset moves the tail, calls
   * wait for its end, in their order.
   */
  inTurn<T>(bytes: number, append: () => Promise<T>): Promise<T> {
    if (this.#turns.settled === undefined) return append();
    this.requireRoom(bytes);
    this.#pendingBytes += bytes;
    // The next caller waits until these batches are accepted, not until they are durable.
    const taken = this.#turns.take(() => {
      this.#pendingBytes -= bytes;
      return { durable: append() };
    });
    return taken.then(({ durable }) => durable);
  }

  /** Runs a {@link change} that moves the log's end. */
  cut(run: () => Promise<void>): Promise<void> {
    return this.#turns.take(() => this.#enqueueChange(run).finally(() => this.#planFromDisk()));
  }

  /**
   * Seals the active segment unless it is empty. There is no checkpoint, because no state was
   * derived up to there.
   */
  async sealActive(): Promise<void> {
    await this.cut(async () => {
      if (!this.#segments.active.isEmpty) await this.#segments.roll(undefined);
    });
  }

  /** Changes the segments after all earlier calls are done or refused. */
  change(run: () => Promise<void>): Promise<void> {
    // Calls that wait for their turn are not in the queue yet, and must not be overtaken.
    if (this.#turns.settled === undefined) return this.#enqueueChange(run);
    return this.#turns.take(() => ({ done: this.#enqueueChange(run) })).then(({ done }) => done);
  }

  /** Closes the files after all earlier calls. The next group opens them again. */
  rest(): Promise<void> {
    return this.change(async () => {
      await this.#segments.rest();
      await this.#mark.rest();
    });
  }

  /** Resolves when nothing waits any more, and then saves how far the log is synced. */
  async stop(): Promise<void> {
    for (let busy = this.#busy; busy !== undefined; busy = this.#busy) await busy;
    await this.#segments.flush().finally(() => this.#mark.stop());
    if (this.#fence.error === undefined) await this.#mark.save();
  }

  get #busy(): Promise<void> | undefined {
    return this.#draining ?? this.#turns.settled;
  }

  #add<End extends LogPosition>(batch: Buffer, end: End, undo?: (batch: Buffer) => void): Promise<End> {
    // Before anything changes, because the owner's hook may throw.
    this.#planRoll(batch.length, end);
    return new Promise<End>((resolve, reject) => {
      this.#take({ kind: 'append', batch, bytes: batch.length, end, resolve, reject, undo });
    });
  }

  #take(append: Append): void {
    const { bytes, end } = append;
    this.#queue.push(append);
    this.#tail = end;
    this.#plan.take(bytes, end);
    this.#pendingBytes += bytes;
  }

  #enqueueChange(run: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#queue.push({ kind: 'change', run, resolve, reject });
      this.#wake();
    });
  }

  #planRoll(bytes: number, { appendTime }: LogPosition): void {
    const sealBytes = this.#stateBytes + manifestEntryBytes * this.#segments.all.length;
    const isDue = this.#plan.isDue(bytes, appendTime, this.#limits, this.#clock);
    if (!isDue && !this.#plan.hasManyBatches(sealBytes, this.#limits)) return;
    const state = this.#stateToSave();
    this.#stateBytes = state?.length ?? 0;
    this.#queue.push({ kind: 'roll', state });
    this.#plan.roll();
  }

  #stateToSave(): Uint8Array | undefined {
    this.#isSavingState = true;
    let state: unknown;
    try {
      state = this.#saveState(positionOf(this.#tail));
    } finally {
      this.#isSavingState = false;
    }
    if (state === undefined || state instanceof Uint8Array) return state;
    const message = `the checkpoint hook must return a Uint8Array or undefined, and not a promise of one: it returned ${inspect(state)}`;
    throw new LogError('settings', message);
  }

  #planFromDisk(): void {
    this.#tail = this.#segments.end;
    this.#plan = new SegmentPlan(this.#segments.active);
    this.#moveMark();
  }

  /** Moves the watermark to the durable end, and rejects calls that wait beyond a truncation. */
  #moveMark(): void {
    const { index } = this.#segments.end;
    const truncated = (): LogError =>
      new LogError(
        'out-of-range',
        `the log was truncated after index ${index} while this call waited: the batches after it are gone`,
        { last: index },
      );
    this.#durable.set(index, truncated);
  }

  #wake(): void {
    // Run after all callers that the last group has woken and that append at once, so that they
    // form one group.
    this.#draining ??= this.#drainSoon();
  }

  async #drainSoon(): Promise<void> {
    await Promise.resolve();
    await this.#settleFirst();
    await this.#drain();
  }

  async #drain(): Promise<void> {
    while (this.#queue.length > 0) {
      const next = this.#queue[0]!;
      if (next.kind === 'append') await this.#writeOrFence(this.#takeGroup());
      else {
        this.#queue.shift();
        this.#settleGroup();
        await (next.kind === 'roll' ? this.#roll(next) : this.#change(next));
      }
      if (this.#queue.length < overlapFromBatches) await this.#settleFirst();
    }
    this.#settleGroup();
    this.#draining = undefined;
  }

  /** The batches at the head of the queue that are written together. */
  #takeGroup(): Append[] {
    this.#gatheringSince = undefined;
    let [taken, bytes] = [0, 0];
    for (const work of this.#queue) {
      if (work.kind !== 'append') break;
      bytes += work.bytes;
      if (taken > 0 && bytes > this.#limits.groupBytesMax) break;
      taken += 1;
    }
    return this.#queue.splice(0, taken) as Append[];
  }

  /**
   * After an unexpected exception the state of the disk is unknown, but no caller may be left
   * waiting.
   */
  async #writeOrFence(group: readonly Append[]): Promise<void> {
    try {
      await this.#writeGroup(group);
    } catch (cause) {
      const path = this.#directory.path;
      const message = `writing a group of batches in ${path} failed unexpectedly (${inspect(cause)}): it is unknown which data is durable, so this log accepts no more writes. Report this error, then start again`;
      const error = new LogError('fenced', message, { path, cause });
      this.#fence.close(error);
      for (const { reject } of group) reject?.(error);
    }
  }

  async #writeGroup(group: readonly Append[]): Promise<void> {
    const { active } = this.#segments;
    const failed = this.#writeAndSync(group);
    // The callers of the previous group continue while this one is written.
    this.#settleGroup();
    const failure = await failed;
    if (failure !== undefined) return await this.#refuse(failure.error, group);
    active.extend(group);
    // The result object belongs to the caller, so do not share it.
    if (this.#tail === group.at(-1)!.end) this.#tail = active.end;
    for (const { bytes } of group) this.#pendingBytes -= bytes;
    this.#durableGroup = group;
    this.#durable.set(active.end.index);
    this.#mark.saveSoon();
  }

  /** @returns the error; `undefined` if the group is durable */
  async #writeAndSync(group: readonly Append[]): Promise<{ readonly error: unknown } | undefined> {
    try {
      this.#fence.check();
      if (!this.#mark.isOpen) await this.#mark.wake();
      if (!this.#segments.isOpen) await this.#segments.wake();
      const { activeFile } = this.#segments;
      if (this.#mark.isBehind) this.#mark.write();
      const batches = group.map(({ batch }) => batch);
      const bytes = group.reduce((sum, batch) => sum + batch.bytes, 0);
      const writing = activeFile.write(batches, bytes, this.#cachePolicy.choose(bytes));
      if (writing !== undefined) await writing;
      const durable = activeFile.commit(batches, bytes);
      this.#mark.writeMeanwhile();
      await durable;
      return undefined;
    } catch (error) {
      // A journal that has failed may still replay the group, so nothing else may take its place.
      if (error instanceof LogError && error.code === 'fenced') this.#fence.close(error);
      return { error };
    }
  }

  /** Notifies the callers of the last group that it is durable. */
  #settleGroup(): void {
    const group = this.#durableGroup;
    this.#durableGroup = [];
    for (const { resolve, end } of group) resolve?.(end as never);
  }

  /** Callers that append again at once take part in the next group. */
  async #settleFirst(): Promise<void> {
    this.#settleGroup();
    await Promise.resolve();
  }

  async #roll({ state }: Roll): Promise<void> {
    try {
      this.#fence.check();
      await this.#segments.roll(state);
    } catch (error) {
      await this.#refuse(error, []);
    }
  }

  async #change({ run, resolve, reject }: Change): Promise<void> {
    try {
      this.#fence.check();
      await run();
      resolve();
    } catch (error) {
      reject(error);
    }
  }

  /** Refuses a group that could not be written, and all batches that were to follow it. */
  async #refuse(error: unknown, group: readonly Append[]): Promise<void> {
    if (this.#fence.error === undefined) await this.#cutPartialWrite();
    const waiting = this.#queue.filter((work) => work.kind === 'append');
    this.#queue = this.#queue.filter((work) => work.kind === 'change');
    this.#planFromDisk();
    for (const { batch, bytes, undo, reject } of [...group, ...waiting]) {
      this.#pendingBytes -= bytes;
      // First, so that no caller is left waiting. The callers continue only after the batch is
      // undone.
      reject?.(this.#fence.error ?? error);
      undo?.(batch);
    }
  }

  /**
   * Truncates the file to its last durable batch after a failed write. Otherwise refused batches
   * could reappear at the next start.
   */
  async #cutPartialWrite(): Promise<void> {
    // The file could not be opened after a rest, so nothing was written.
    if (!this.#segments.isOpen) return;
    const { active, activeFile } = this.#segments;
    try {
      await activeFile.cut();
    } catch (cause) {
      // A file system that turned read-only stored nothing, so there is nothing to cut off.
      if (await activeFile.isUntouched().catch(() => false)) return;
      const message = `a write to ${active.file} failed, and its remains could not be cut off: this log accepts no more writes. Check the disk, then start again`;
      this.#fence.close(new LogError('fenced', message, { path: this.#directory.pathOf(active.file), cause }));
      return;
    }
    // Otherwise the remains could return after a power cut.
    await activeFile.sync().catch(nothing);
  }
}

/** For a batch that no call waits for. */
const withoutCaller = { resolve: undefined, reject: undefined, undo: undefined };

function nothing(): void {}
