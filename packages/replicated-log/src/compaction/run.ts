import { Buffer } from 'node:buffer';
import type { Log, LogPosition, Watermark } from '@commitlog/log';
import type { Index, RaftGroup, Term } from '@commitlog/raft';
import { KeptWriter } from '@commitlog/record';
import { type Clock, type Random, type Timer, untilAborted } from '@commitlog/runtime';
import { encodeSwitch } from '../entries/switch-batch.js';
import { outcomeError, ReplicatedLogError } from '../errors.js';
import type { History } from '../state/history.js';
import type { LogState } from '../state/log-state.js';
import { KeyTable, shardCount } from './key-table.js';
import { markedBefore, neededMarks } from './marks.js';
import type { CompactionPace } from './pace.js';
import { Passes } from './passes.js';
import { Survivors } from './survivors.js';

/** How long a compacted log keeps records at least. */
export interface CompactionPolicy {
  /** A replaced record stays for this time after its append, in ms. */
  readonly minAgeMs: number;
  /** A tombstone stays for this time after the earlier values of its key were removed, in ms. */
  readonly tombstoneMs: number;
}

export interface RunSettings {
  readonly policy: CompactionPolicy;
  /** Whether the run may end after its scan, if it would change nothing. */
  readonly isOptional: boolean;
  readonly keyBytesMax: number;
  readonly entryBytes: number;
  readonly spareBytes: number;
}

export interface RunComponents {
  readonly log: Pick<Log, 'read'>;
  readonly state: LogState;
  readonly group: Pick<RaftGroup, 'isLeader' | 'status' | 'propose' | 'read'>;
  /** The index of the last applied entry. */
  readonly applied: Watermark;
  readonly clock: Clock;
  readonly random: Random;
  readonly pace: CompactionPace;
  /** The time from which ages are counted. */
  readonly nowMs: () => number;
  readonly freeBytes: () => Promise<number>;
  readonly isPolicyUnchanged: () => boolean;
  /** Ends the run. */
  readonly signal: AbortSignal;
}

/** Another leader, a trim or a new policy has ended a run. Nothing is wrong with the log. */
export class RunInterrupted extends Error {}

const overloadedPauseMs = 100;
/** A run that waits for a quorum must not keep the other logs of its node waiting. */
const commitTimeoutMs = 30_000;

/**
 * One compaction, on the leader. It covers everything that is applied when it is created, so only
 * committed records replace others. It changes the log only with its last entry, and can end at any
 * point before.
 */
export class Run {
  phase: 'scanning' | 'copying' = 'scanning';
  readonly #settings: RunSettings;
  readonly #with: RunComponents;
  readonly #term: Term;
  readonly #start: LogPosition;
  readonly #boundary: LogPosition;
  readonly #history: History | undefined;
  readonly #firstOffset: number;
  readonly #beganMs: number;
  /** Marks up to this time have expired. */
  readonly #expiredMs: number;
  readonly #survivors: Survivors;
  readonly #passes: Passes;
  #parts = 0;
  #bytesAfter = 0;

  /** The leader must have applied the entries of earlier terms. */
  constructor(settings: RunSettings, components: RunComponents) {
    const { state, group, clock } = components;
    const { start, applied: boundary, history, firstOffset } = state;
    const { minAgeMs, tombstoneMs } = settings.policy;
    const nowMs = components.nowMs();
    this.#settings = settings;
    this.#with = components;
    this.#term = group.status.term;
    this.#start = start;
    this.#boundary = boundary;
    this.#history = history;
    this.#firstOffset = firstOffset;
    this.#beganMs = clock.monotonicMs();
    this.#expiredMs = nowMs - tombstoneMs;
    const marks = history?.marks ?? [];
    this.#survivors = new Survivors({
      firstOffset,
      endOffset: boundary.nextOffset,
      youngAfterMs: minAgeMs > 0 ? nowMs - minAgeMs : Number.POSITIVE_INFINITY,
      expiredBefore: markedBefore(marks, this.#expiredMs),
      markedBefore: marks.at(-1)?.offset ?? 0,
      pins: pinsOf(state),
    });
    this.#passes = new Passes(
      { firstOffset, parts: history?.parts ?? [], start, boundary },
      { ...components, requireCurrent: () => this.#requireCurrent() },
    );
  }

  /** How much the present phase has read. */
  get doneBytes(): number {
    return this.#passes.doneBytes;
  }

  /**
   * @returns whether the log has a new history. If not, that would have changed nothing
   * @throws RunInterrupted; LogError for damage; ReplicatedLogError if an entry is not committed
   */
  async complete(): Promise<boolean> {
    try {
      await this.#scan();
      const bytesBefore = this.#passes.doneBytes;
      if (this.#settings.isOptional && !this.#isWorthCopying) return false;
      await this.#requireSpace(Math.min(bytesBefore, this.#survivors.bytesMax));
      this.phase = 'copying';
      await this.#copy();
      await this.#switch(bytesBefore);
      return true;
    } catch (error) {
      // A trim or a new leader explains the error.
      this.#requireCurrent();
      throw error;
    }
  }

  /** @throws RunInterrupted unless this member still leads the log that the run has read */
  #requireCurrent(): void {
    const { state, group, signal } = this.#with;
    const isLeading = !signal.aborted && group.isLeader && group.status.term === this.#term;
    // Each switch moves the start too. A trim within the history outlasts this run's switch.
    if (!isLeading || state.start.index !== this.#start.index) throw new RunInterrupted();
  }

  get #isWorthCopying(): boolean {
    const hasNewRecords = this.#boundary.nextOffset > this.#start.nextOffset;
    const isTrimmed = this.#firstOffset > (this.#history?.copiedFrom ?? 0);
    return hasNewRecords || isTrimmed || this.#survivors.isWorthCopying;
  }

  async #scan(): Promise<void> {
    const seed = this.#with.random.uint32();
    for (let firstShard = 0; firstShard < shardCount; ) {
      const keys = new KeyTable({ firstShard, bytesMax: this.#settings.keyBytesMax, seed });
      await this.#passes.each((batch) => this.#survivors.scan(batch, keys));
      this.#survivors.endPass();
      firstShard = keys.endShard;
    }
  }

  /** The factor leaves space for the appends during the copy. */
  async #requireSpace(survivorBytes: number): Promise<void> {
    const [expected, actual] = [2 * survivorBytes + this.#settings.spareBytes, await this.#with.freeBytes()];
    if (actual >= expected) return;
    const message = `a compaction of this log needs ${expected} bytes of free disk space on its leader and on most of its nodes, found ${actual}: free some space`;
    throw new ReplicatedLogError('no-space', message, { expected, actual });
  }

  async #copy(): Promise<void> {
    const writer = new KeptWriter({ run: this.#boundary.index, entryBytes: this.#settings.entryBytes });
    await this.#passes.each(async (batch) => {
      for (const kept of this.#survivors.copy(batch)) {
        const entry = writer.add(kept);
        if (entry !== undefined) await this.#keep(entry);
      }
    });
    this.#survivors.endPass();
    const last = writer.finish();
    if (last !== undefined) await this.#keep(last);
  }

  async #keep(entry: Buffer): Promise<void> {
    const { pace, clock } = this.#with;
    const waitMs = pace.reserve(entry.length, clock.monotonicMs());
    if (waitMs > 0) await this.#wait(waitMs);
    await this.#commit(entry);
    this.#parts += 1;
    this.#bytesAfter += entry.length;
  }

  async #switch(bytesBefore: number): Promise<void> {
    const { state, applied, clock, isPolicyUnchanged } = this.#with;
    if (!isPolicyUnchanged()) throw new RunInterrupted();
    const { recordsBefore, recordsAfter, heldBack, tombstones, purgedOffset, youngOffset } = this.#survivors;
    const durationMs = Math.round(clock.monotonicMs() - this.#beganMs);
    const bytesAfter = this.#bytesAfter;
    const entry = encodeSwitch({
      boundary: this.#boundary,
      parts: this.#parts,
      copiedFrom: this.#firstOffset,
      purgedOffset: Math.max(purgedOffset, this.#history?.purgedOffset ?? 0),
      markOffset: youngOffset,
      marks: neededMarks(this.#history?.marks ?? [], this.#expiredMs),
      stats: { durationMs, recordsBefore, recordsAfter, bytesBefore, bytesAfter, heldBack, tombstones },
    });
    const index = await this.#commit(entry);
    await this.#inTime(applied.reached(index));
    if (state.history?.generation !== index) throw new RunInterrupted();
  }

  /** Proposes an entry, and returns its index when it is committed. */
  async #commit(entry: Buffer): Promise<Index> {
    const { group, clock } = this.#with;
    const untilMs = clock.monotonicMs() + commitTimeoutMs;
    for (;;) {
      this.#requireCurrent();
      // Raft stamps and keeps what it gets.
      const outcome = await this.#inTime(group.propose(Buffer.from(entry)));
      if (outcome.kind === 'committed') return outcome.index;
      if (outcome.kind === 'unknown' || !['overloaded', 'no-space'].includes(outcome.reason)) {
        throw new RunInterrupted();
      }
      if (outcome.reason === 'no-space' || clock.monotonicMs() >= untilMs) throw outcomeError(outcome);
      await this.#wait(overloadedPauseMs);
    }
  }

  async #inTime<T>(promise: Promise<T>): Promise<T> {
    const result = await this.#wait(commitTimeoutMs, promise);
    if (result !== undefined) return result.value;
    const message = `an entry of the compaction was not committed within ${commitTimeoutMs} ms: check the other replicas`;
    throw new ReplicatedLogError('unknown', message);
  }

  /**
   * Waits for a time, but not after a promise has settled or the run has ended. No timer remains.
   *
   * @returns `undefined` if the time is over
   */
  async #wait<T>(delayMs: number, promise?: Promise<T>): Promise<{ readonly value: T } | undefined> {
    const { clock, signal } = this.#with;
    let timer: Timer | undefined;
    const first = new Promise<{ readonly value: T } | undefined>((resolve, reject) => {
      timer = clock.after(Math.min(delayMs, 2 ** 31 - 1), () => resolve(undefined));
      promise?.then((value) => resolve({ value }), reject);
    });
    try {
      return await untilAborted(first, signal);
    } finally {
      timer?.cancel();
    }
  }
}

function pinsOf({ producers }: LogState): ReadonlySet<number> {
  const pins = new Set<number>();
  for (const { batches } of producers) if (batches.lastOffset !== undefined) pins.add(batches.lastOffset);
  return pins;
}
