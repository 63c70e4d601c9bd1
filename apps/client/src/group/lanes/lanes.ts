import {
  frontOf,
  hasSlot,
  isKeyLane,
  type LaneKind,
  laneHashOf,
  type Progress,
  type Retry,
  slotOf,
} from '@commitlog/api/client';
import type { RecordView } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import type { BatchPlace } from '../../public/record.js';
import { wantedOf } from '../../read/log-reading.js';
import type { StoredBatch } from '../../read/stream.js';
import type { Retries } from '../progress/retries.js';
import type { AttemptOutcome } from '../record-attempt.js';
import { Lane, SortedLanes } from './lane.js';
import { LaneLimit, type LaneTotal } from './lane-limit.js';
import { type LaneMemories, LaneMemory } from './lane-memory.js';
import { WaitingRecord } from './waiting-record.js';

/** As `Concurrency`, checked. */
export interface LaneSettings {
  readonly by: Exclude<LaneKind, 'log'>;
  readonly running: number;
  /** `undefined`: the limits of `lane-limit.ts`. */
  readonly unfinished: number | undefined;
  readonly isShared: boolean;
  /** Time between two starts of a key. Default: none. */
  readonly startIntervalMs?: number;
}

export interface LanesComponents {
  readonly clock: Clock;
  readonly retries: Retries;
  readonly memories: LaneMemories;
  readonly total: LaneTotal;
  /** The member's share. The records of other slots are dropped. */
  readonly slots: number;
  /** A delay has ended. */
  readonly onDue: () => void;
}

/** A lane whose first record is unfinished for this long does not hold up the main read. */
const slowMs = 1000;

/** The unfinished records of one log before its front, divided into lanes. */
export class Lanes {
  /** The offset after the last record that the main read has delivered. */
  front = 0;
  /** The lanes in the state `empty`, beginning with the one that has waited longest. */
  readonly empty: Set<Lane> = new Set();
  readonly #settings: LaneSettings;
  readonly #with: LanesComponents;
  readonly #memory: LaneMemory;
  readonly #limit: LaneLimit;
  readonly #byHash = new Map<number, Lane>();
  readonly #sorted = new SortedLanes();
  readonly #ready = new SortedLanes();
  /** After a join of shares: how far former owners have divided each slot. */
  #formerFronts: readonly number[] = [];
  #isClosed = false;

  constructor(settings: LaneSettings, components: LanesComponents) {
    this.#settings = settings;
    this.#with = components;
    this.#memory = new LaneMemory(components.memories);
    this.#limit = new LaneLimit(settings.by, settings.unfinished, components.total);
  }

  /** In the order of their offsets, as {@link ready}. */
  get all(): readonly Lane[] {
    return this.#sorted.all;
  }

  get ready(): readonly Lane[] {
    return this.#ready.all;
  }

  /** All records before this offset are finished. */
  get cursor(): number {
    return Math.min(this.all[0]?.offset ?? this.front, this.front);
  }

  get progress(): Progress | undefined {
    const lanes = this.all.map((lane) => ({
      hash: lane.hash,
      offset: lane.offset,
      retry: this.#retryOf(lane),
      count: Math.max(1, lane.records.length + (lane.missing?.count ?? 0)),
    }));
    const fronts = this.#formerFronts.map((former) => Math.max(former, this.front));
    const front = Math.max(this.front, ...fronts);
    return lanes.length === 0 && front === this.front ? undefined : { front, fronts, lanes };
  }

  /** Whether lagging lanes can take records before they need them. */
  get hasSpareMemory(): boolean {
    return this.#memory.fillOf('lagging') < 0.5;
  }

  /** Whether to fetch the records of empty lanes. That can wait while enough lanes are ready. */
  get needsSecondRead(): boolean {
    if (this.empty.size === 0) return false;
    // Ready lanes may be too far ahead to start before the first lane has moved the cursor.
    return this.all[0]!.state === 'empty' || !this.hasReady(this.#settings.running);
  }

  /** Whether this many lanes are ready. Retries do not count, because they may never run out. */
  hasReady(count: number): boolean {
    return this.ready.filter(({ hasRetry }) => !hasRetry).length >= count;
  }

  /** Continues the work of a former owner. The cursor may be newer than its progress. */
  restore(progress: Progress, cursor: number): void {
    this.#formerFronts = progress.fronts ?? [];
    this.front = Math.max(cursor, Math.min(progress.front, ...this.#formerFronts));
    for (const { hash, offset, retry, count = 1 } of progress.lanes) {
      const lane = this.#open(hash, offset);
      const nextOffset = isKeyLane(this.#settings.by, hash) ? frontOf(progress, slotOf(hash)) : offset + 1;
      lane.isLagging = true;
      lane.hasRetry = retry !== undefined;
      lane.isFailing = lane.hasRetry;
      lane.missing = { firstOffset: offset, nextOffset, count };
      this.#searchedUntil(lane, Math.max(offset, cursor));
    }
  }

  /** Takes the next record of the main read. @returns false if that read must wait */
  add(view: RecordView, place: BatchPlace): boolean {
    const hash = laneHashOf(this.#settings.by, view);
    const slot = slotOf(hash);
    const isNew = hasSlot(this.#with.slots, slot) && view.offset >= (this.#formerFronts[slot] ?? 0);
    if (isNew && !this.#addTo(hash, view, place)) return false;
    this.front = view.offset + 1;
    return true;
  }

  #addTo(hash: number, view: RecordView, place: BatchPlace): boolean {
    const lane = this.#byHash.get(hash);
    if (lane === undefined) {
      if (!this.#limit.admits(hash)) return false;
      const opened = this.#open(hash, view.offset);
      this.#memory.push(opened, this.#recordOf(view, place));
      this.#schedule(opened);
    } else if (lane.missing !== undefined) {
      lane.missing.nextOffset = view.offset + 1;
      lane.missing.count += 1;
    } else {
      if (!lane.isLagging && !this.#findMemory()) return false;
      this.#memory.push(lane, this.#recordOf(view, place).copy());
      this.makeRoom();
    }
    return true;
  }

  isRunning(hash: number): boolean {
    return this.#byHash.get(hash)?.state === 'running';
  }

  /** A ready lane waits for {@link unblock}. */
  block(lane: Lane): void {
    this.#memory.setLagging(lane);
    this.#memory.copyFirst(lane);
    this.#enter(lane, 'delayed');
    lane.isBlocked = true;
  }

  /** A ready lane waits for the rate of its key. */
  pace(lane: Lane, waitMs: number): void {
    this.#memory.setLagging(lane);
    this.#memory.copyFirst(lane);
    this.#delay(lane, waitMs);
    lane.isPaced = true;
  }

  /** @returns whether the lane has waited for this */
  unblock(hash: number): boolean {
    const lane = this.#byHash.get(hash);
    if (!lane?.isBlocked || this.#isClosed) return false;
    this.#schedule(lane);
    return true;
  }

  /** @param hash may be that of another kind of lane, after a change of `by` */
  retryChanged(hash: number, offset: number): void {
    const lane = this.all.find((each) => each.offset === offset && (each.hash === hash || each.records.length > 0));
    if (lane === undefined) return;
    lane.hasRetry = true;
    if (lane.state !== 'running') this.#schedule(lane);
  }

  /** The first record of a ready lane starts. */
  started(lane: Lane): void {
    lane.originOffset = lane.records.peek()!.place.originOffset;
    this.#enter(lane, 'running');
  }

  ended(lane: Lane, outcome: AttemptOutcome): void {
    lane.state = 'empty';
    if (this.#isClosed) return;
    lane.hasRetry ||= outcome === 'unfinished';
    lane.isFailing = outcome !== 'handled';
    if (lane.isFailing) this.#memory.setLagging(lane);
    if (outcome === 'unfinished') this.#memory.copyFirst(lane);
    else this.#memory.shift(lane);
    this.#schedule(lane);
  }

  /** The lanes that can run, and whose missing records begin in a range. */
  missingIn(firstOffset: number, nextOffset: number): readonly Lane[] {
    return this.all.filter(({ state, isPaced, missing }) => {
      return (
        (state !== 'delayed' || isPaced) &&
        missing &&
        missing.firstOffset >= firstOffset &&
        missing.firstOffset < nextOffset
      );
    });
  }

  /** Gives lanes their missing records. @param batches all that the log has in this range */
  refill(firstOffset: number, nextOffset: number, batches: readonly StoredBatch[]): void {
    const lanes = new Map(this.missingIn(firstOffset, nextOffset).map((lane) => [lane.hash, lane]));
    for (const batch of batches) {
      for (const view of wantedOf(batch)) {
        const lane = lanes.get(laneHashOf(this.#settings.by, view));
        const isMissing = lane && view.offset >= lane.missing!.firstOffset && view.offset < lane.missing!.nextOffset;
        if (!isMissing) continue;
        lane.missing!.count = Math.max(0, lane.missing!.count - 1);
        this.#memory.push(lane, this.#recordOf(view, batch).copy());
      }
    }
    for (const lane of lanes.values()) this.#searchedUntil(lane, nextOffset);
    this.makeRoom();
  }

  /** The log now begins at this offset. @returns how many missing records are lost at most */
  trimmedTo(start: number): number {
    let [sum, lowest] = [0, start];
    for (const lane of this.all.filter(({ missing }) => missing && missing.firstOffset < start)) {
      const { firstOffset, nextOffset } = lane.missing!;
      sum += Math.min(start, nextOffset) - firstOffset;
      lowest = Math.min(lowest, firstOffset);
      this.#searchedUntil(lane, start);
    }
    return Math.min(sum, start - lowest);
  }

  /** Call this regularly, because other logs may have reduced the share of this one. */
  makeRoom(): void {
    this.#memory.makeRoom(this.all);
  }

  /** Frees records and timers. The progress stays as it is. */
  close(): void {
    this.#isClosed = true;
    this.#limit.close();
    for (const lane of this.all) {
      lane.timer?.cancel();
      this.#memory.drop(lane, 0);
    }
  }

  /** Whether a record needs a lane, and the limit allows no further one. */
  isFullFor(view: RecordView): boolean {
    const hash = laneHashOf(this.#settings.by, view);
    return !this.#byHash.has(hash) && !this.#limit.admits(hash);
  }

  get #hasMemory(): boolean {
    return this.#memory.flowingRecords < this.#settings.running || this.#memory.fillOf('flowing') < 1;
  }

  /** Quick lanes soon free their memory. Dropping their records would gain nothing. */
  #findMemory(): boolean {
    if (this.#hasMemory) return true;
    const slowSinceMs = this.#with.clock.monotonicMs() - slowMs;
    for (const lane of this.all)
      if (!lane.isLagging && lane.records.peek()!.sinceMs <= slowSinceMs) this.#memory.setLagging(lane);
    return this.#hasMemory;
  }

  #recordOf(view: RecordView, place: BatchPlace): WaitingRecord {
    return new WaitingRecord(view, place, this.#with.clock.monotonicMs());
  }

  #retryOf({ hasRetry, offset }: Lane): Retry | undefined {
    return hasRetry ? this.#with.retries.get(offset) : undefined;
  }

  #open(hash: number, offset: number): Lane {
    const lane = new Lane(hash, offset);
    this.#byHash.set(hash, lane);
    this.#limit.count(hash, 1);
    this.#sorted.add(lane);
    return lane;
  }

  /** A lane misses no record before this offset any more. */
  #searchedUntil(lane: Lane, offset: number): void {
    if (offset < lane.missing!.nextOffset) lane.missing!.firstOffset = offset;
    else lane.missing = undefined;
    if (lane.state === 'empty' || lane.state === 'delayed') this.#schedule(lane);
  }

  /** Finds the next state of a lane whose handler does not run. */
  #schedule(lane: Lane): void {
    const { retries } = this.#with;
    const offset = lane.records.peek()?.offset ?? lane.missing?.firstOffset;
    if (offset !== lane.offset) {
      if (lane.hasRetry) retries.delete(lane.offset);
      lane.hasRetry = false;
      this.#sorted.delete(lane);
      if (offset === undefined) {
        this.#remove(lane);
        return;
      }
      lane.offset = offset;
      this.#sorted.add(lane);
    }
    // After a change of `by`, a retry has no lane until its record is read.
    lane.hasRetry ||= lane.records.length > 0 && retries.get(offset) !== undefined;
    const waitMs = lane.hasRetry ? retries.waitMs(offset) : 0;
    if (waitMs > 0) this.#delay(lane, waitMs);
    else this.#enter(lane, lane.records.length > 0 ? 'ready' : 'empty');
  }

  #delay(lane: Lane, waitMs: number): void {
    const { clock, onDue } = this.#with;
    this.#enter(lane, 'delayed');
    lane.timer = clock.after(waitMs, () => {
      this.#schedule(lane);
      onDue();
    });
  }

  #remove(lane: Lane): void {
    this.#leaveState(lane);
    this.#byHash.delete(lane.hash);
    this.#limit.count(lane.hash, -1);
  }

  #enter(lane: Lane, state: Lane['state']): void {
    this.#leaveState(lane);
    lane.state = state;
    lane.sinceMs = this.#with.clock.monotonicMs();
    if (state === 'ready') this.#ready.add(lane);
    if (state === 'empty') this.empty.add(lane);
  }

  #leaveState(lane: Lane): void {
    if (lane.state === 'ready') this.#ready.delete(lane);
    if (lane.state === 'empty') this.empty.delete(lane);
    if (lane.state === 'delayed') lane.timer?.cancel();
    lane.isBlocked = false;
    lane.isPaced = false;
  }
}
