import { Buffer } from 'node:buffer';
import type { Log, LogPosition, Watermark } from '@commitlog/log';
import type { Index, RaftGroup, Term } from '@commitlog/raft';
import { KeptWriter, keepableBatches } from '@commitlog/record';
import { type Clock, type Random, type Timer, untilAborted } from '@commitlog/runtime';
import { encodeSwitch, type SwitchFields } from '../entries/switch-batch.js';
import { outcomeError, ReplicatedLogError } from '../errors.js';
import { Interrupted, type Turn } from '../housekeeping/job.js';
import type { RunSpace } from '../space/run-space.js';
import { fieldsOf, type History } from '../state/history.js';
import type { LogState } from '../state/log-state.js';
import { KeyTable, shardCount } from './key-table.js';
import { markedBefore, neededMarks } from './marks.js';
import { NeededTombstones, type TombstoneSearch } from './needed-tombstones.js';
import { Passes } from './passes.js';
import { type Piece, piecesOf, type Step, stepsFrom } from './pieces.js';
import type { Occasion } from './schedule.js';
import { type SurvivalRules, Survivors } from './survivors.js';
import { copyBytesOf, gainBytesOf } from './tally.js';

/** How long a compacted log keeps records at least. */
export interface CompactionPolicy {
  /** A replaced record stays for this time after its append, in ms. */
  readonly minAgeMs: number;
  /** A tombstone stays for this time after the earlier values of its key were removed, in ms. */
  readonly tombstoneMs: number;
}

export interface RunSettings {
  readonly policy: CompactionPolicy;
  readonly occasion: Occasion;
  /** Whether this run leaves expired tombstones to a later one. */
  readonly keepsTombstones: boolean;
  readonly keyBytesMax: number;
  readonly entryBytes: number;
  readonly batchBytesMax: number;
}

export interface RunComponents extends Turn {
  readonly log: Pick<Log, 'read' | 'segments' | 'reached'>;
  readonly state: LogState;
  readonly group: Pick<RaftGroup, 'isLeader' | 'status' | 'propose' | 'read'>;
  /** The index of the last applied entry. */
  readonly applied: Watermark;
  readonly clock: Clock;
  readonly random: Random;
  /** The time from which ages are counted. */
  readonly nowMs: () => number;
  readonly disks: Pick<RunSpace, 'claim' | 'release' | 'canTake' | 'isCritical' | 'leftOut'>;
  readonly isPolicyUnchanged: () => boolean;
  /** Without it, a tombstone expires by its age alone. */
  readonly searchTombstones?: TombstoneSearch | undefined;
}

const overloadedPauseMs = 100;
/** A run that waits for a quorum must not keep the other logs of its node waiting. */
const commitTimeoutMs = 30_000;
/** How long a step waits for other runs, and for members to free the space of an earlier step. */
const patienceMs = { busy: 600_000, full: 2000 } as const;
const claimPauseMs = 100;
/** A member that was left out has this time to fetch the snapshot that frees its disk. */
const leftOutMs = 3000;

/**
 * One compaction, on the leader. It covers only entries that are applied when it is created, so
 * only committed records replace others. It copies the survivors in as few steps as disks allow.
 * A step changes the log only with its last entry, so a run can end at any point.
 */
export class Run {
  phase: 'waiting' | 'scanning' | 'copying' = 'scanning';
  readonly #settings: RunSettings;
  readonly #with: RunComponents;
  readonly #term: Term;
  /** Each step moves it. */
  #start: LogPosition;
  readonly #endOffset: number;
  readonly #boundary: LogPosition;
  readonly #history: History | undefined;
  readonly #firstOffset: number;
  readonly #beganMs: number;
  /** Marks up to this time have expired. */
  readonly #expiredMs: number;
  readonly #rules: SurvivalRules;
  #survivors: Survivors;
  readonly #passes: Passes;
  readonly #pieces: readonly Piece[];
  /** The size of each piece on the disk. */
  readonly #storedBytes: number[] = [];
  #steps = 0;
  #bytesAfter = 0;

  /** The leader must have applied the entries of earlier terms. */
  constructor(settings: RunSettings, components: RunComponents) {
    const { log, state, group, clock } = components;
    const { start, stableEnd, history, firstOffset } = state;
    const { boundary } = settings.occasion;
    const { minAgeMs, tombstoneMs } = settings.policy;
    const nowMs = components.nowMs();
    this.#settings = settings;
    this.#with = components;
    this.#term = group.status.term;
    this.#start = start;
    this.#endOffset = stableEnd.nextOffset;
    this.#boundary = boundary;
    this.#history = history;
    this.#firstOffset = firstOffset;
    this.#beganMs = clock.monotonicMs();
    this.#expiredMs = nowMs - tombstoneMs;
    const marks = history?.marks ?? [];
    this.#rules = {
      firstOffset,
      endOffset: boundary.nextOffset,
      youngAfterMs: minAgeMs > 0 ? nowMs - minAgeMs : Number.POSITIVE_INFINITY,
      expiredBefore: settings.keepsTombstones ? 0 : markedBefore(marks, this.#expiredMs),
      markedBefore: marks.at(-1)?.offset ?? 0,
      pins: pinsOf(state),
    };
    this.#survivors = new Survivors(this.#rules);
    this.#pieces = piecesOf(state, log, boundary);
    this.#passes = new Passes(firstOffset, { ...components, requireCurrent: () => this.#requireCurrent() });
  }

  /** Number of replaced records that the scan has found too young. */
  get heldBack(): number {
    return this.#survivors.heldBack;
  }

  /** How much the present phase has read. */
  get doneBytes(): number {
    return this.#passes.doneBytes;
  }

  /**
   * @returns whether the log has a new history. If not, that would have gained too little
   * @throws Interrupted; LogError for damage; ReplicatedLogError if an entry is not committed
   */
  async complete(): Promise<boolean> {
    try {
      // A leader may apply a batch before its own disk has it.
      await this.#inTime(this.#with.log.reached(this.#boundary.index));
      await this.#findNeededTombstones();
      await this.#scan();
      if (!this.#isWorthCopying) return false;
      this.#passes.doneBytes = 0;
      while (this.#start.index < this.#boundary.index) {
        const step = await this.#claim();
        this.phase = 'copying';
        await this.#switch(step.end, await this.#copy(step));
      }
      // The run is complete, even if this pause is interrupted.
      if (this.#with.disks.leftOut.length > 0) await this.#wait(leftOutMs).catch(() => {});
      return true;
    } catch (error) {
      // A trim or a new leader explains the error.
      this.#requireCurrent();
      throw error;
    } finally {
      this.#with.disks.release();
    }
  }

  /** @throws Interrupted unless this member still leads the log that the run has read */
  #requireCurrent(): void {
    const { state, group, signal } = this.#with;
    const isLeading = !signal.aborted && group.isLeader && group.status.term === this.#term;
    // Each switch moves the start too. A trim within the history outlasts this run's switch.
    if (!isLeading || state.start.index !== this.#start.index) throw new Interrupted();
  }

  get #isWorthCopying(): boolean {
    const { occasion } = this.#settings;
    const isTrimmed = this.#firstOffset > (this.#history?.copiedFrom ?? this.#firstOffset);
    if (isTrimmed || this.#with.state.hasLeftovers) return true;
    if (occasion.reason === 'shortage') return this.#gainBytes >= occasion.gainBytesMin;
    const hasNewRecords = this.#boundary.nextOffset > this.#start.nextOffset;
    return occasion.reason !== 'age' || hasNewRecords || this.#survivors.isWorthCopying;
  }

  /** About how much space the run would free. */
  get #gainBytes(): number {
    return this.#storedBytes.reduce((sum, storedBytes, at) => {
      return sum + gainBytesOf(this.#survivors.tallyOf(at), storedBytes);
    }, 0);
  }

  async #findNeededTombstones(): Promise<void> {
    const { searchTombstones, signal } = this.#with;
    const { expiredBefore } = this.#rules;
    if (searchTombstones === undefined || expiredBefore === 0 || this.#history?.last?.tombstones === 0) return;
    const settings = { expiredBefore, bytesMax: this.#settings.keyBytesMax };
    const needed = new NeededTombstones(settings, (tombstones) => searchTombstones(tombstones, signal));
    for (const piece of this.#pieces) await this.#passes.each(piece, (batch) => needed.scan(batch));
    await needed.flush();
    this.#survivors = new Survivors({ ...this.#rules, expiredBefore: needed.expiredBefore, needed: needed.offsets });
  }

  async #scan(): Promise<void> {
    const seed = this.#with.random.uint32();
    for (let firstShard = 0; firstShard < shardCount;) {
      const keys = new KeyTable({ firstShard, bytesMax: this.#settings.keyBytesMax, seed });
      this.#passes.doneBytes = 0;
      for (const [at, piece] of this.#pieces.entries()) {
        const { doneBytes } = this.#passes;
        await this.#passes.each(piece, (batch) => this.#survivors.scan(batch, keys));
        this.#survivors.endPiece(at);
        this.#storedBytes[at] = this.#passes.doneBytes - doneBytes;
      }
      this.#survivors.endPass();
      firstShard = keys.endShard;
    }
  }

  #copyBytesOf(piece: number): number {
    return copyBytesOf(this.#survivors.tallyOf(piece), this.#storedBytes[piece]!);
  }

  /** Waits until the disks have space for a step, and returns the largest one. */
  async #claim(): Promise<Step> {
    const { disks, random } = this.#with;
    const steps = stepsFrom(this.#start.index, this.#pieces, (at) => this.#copyBytesOf(at));
    const sizes = steps.map(({ bytes }) => bytes);
    const waitedMs = { busy: 0, full: 0 };
    for (;;) {
      this.#requireCurrent();
      const claim = await disks.claim(sizes);
      if (claim.kind === 'granted') return steps[claim.at]!;
      if (waitedMs[claim.kind] >= patienceMs[claim.kind]) throw claim.error;
      this.phase = 'waiting';
      // Two claims may have displaced each other, so the pauses differ.
      const pauseMs = claimPauseMs + (random.uint32() % claimPauseMs);
      waitedMs[claim.kind] += pauseMs;
      await this.#wait(pauseMs);
    }
  }

  /** @returns the number of kept entries */
  async #copy({ end, bytes }: Step): Promise<number> {
    const writer = new KeptWriter({ run: end.index, entryBytes: this.#settings.entryBytes });
    let [parts, restBytes] = [0, bytes];
    const keep = async (entry: Buffer | undefined): Promise<void> => {
      if (entry === undefined) return;
      // Other writers have taken the space. The next run frees this copy, in smaller steps.
      if (!(await this.#with.disks.canTake(Math.max(restBytes, entry.length)))) throw new Interrupted();
      await this.#keep(entry);
      parts += 1;
      restBytes -= entry.length;
    };
    let next: number | undefined;
    for (const [at, piece] of this.#pieces.entries()) {
      if (piece.index <= this.#start.index || piece.index > end.index) continue;
      if (at !== next) {
        // An entry must not span the offsets of a piece that another step copies.
        await keep(writer.finish());
        this.#survivors.seek(at);
      }
      const afterBytes = restBytes - this.#copyBytesOf(at);
      await this.#passes.each(piece, async (batch) => {
        for (const kept of this.#survivors.copy(batch)) {
          for (const part of keepableBatches(kept, this.#settings.batchBytesMax)) {
            const entry = writer.add(part);
            if (entry !== undefined) await keep(entry);
          }
        }
      });
      this.#survivors.endPiece(at);
      [next, restBytes] = [at + 1, afterBytes];
    }
    await keep(writer.finish());
    return parts;
  }

  async #keep(entry: Buffer): Promise<void> {
    // If appends wait for the run, a limit on its rate would not help them.
    const waitMs = this.#with.count(entry.length, { isExempt: this.#with.disks.isCritical });
    if (waitMs > 0) await this.#wait(waitMs);
    await this.#commit(entry);
    this.#bytesAfter += entry.length;
  }

  async #switch(boundary: LogPosition, parts: number): Promise<void> {
    const { state, applied, isPolicyUnchanged } = this.#with;
    if (!isPolicyUnchanged()) throw new Interrupted();
    const { purgedOffset } = this.#survivors;
    const isLast = boundary.index === this.#boundary.index;
    const step = {
      after: state.history?.generation ?? 0,
      otherParts: state.history?.parts.filter((part) => fieldsOf(part).index > boundary.index).length ?? 0,
      ...(!isLast && { unfinishedSince: state.compactedIndex }),
    };
    const entry = encodeSwitch({
      boundary,
      parts,
      copiedFrom: this.#history?.copiedFrom ?? this.#firstOffset,
      purgedOffset: Math.max(purgedOffset, this.#history?.purgedOffset ?? 0),
      marks: neededMarks(this.#history?.marks ?? [], this.#expiredMs),
      endOffset: this.#endOffset,
      ...((!isLast || this.#steps > 0) && { step }),
      ...(isLast && this.#results),
    });
    const index = await this.#commit(entry);
    await this.#inTime(applied.reached(index));
    if (state.history?.generation !== index) throw new Interrupted();
    this.#start = boundary;
    this.#steps += 1;
  }

  /** What holds only when all pieces are copied. */
  get #results(): Partial<SwitchFields> {
    const { recordsBefore, recordsAfter, heldBack, tombstones, youngOffset } = this.#survivors;
    const durationMs = Math.round(this.#with.clock.monotonicMs() - this.#beganMs);
    const [bytesBefore, bytesAfter] = [this.#storedBytes.reduce((sum, bytes) => sum + bytes, 0), this.#bytesAfter];
    return {
      copiedFrom: this.#firstOffset,
      markOffset: youngOffset,
      stats: { durationMs, recordsBefore, recordsAfter, bytesBefore, bytesAfter, heldBack, tombstones },
    };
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
        throw new Interrupted();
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
