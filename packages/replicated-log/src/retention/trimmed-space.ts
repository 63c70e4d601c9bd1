import type { CompleteLog } from '@commitlog/log';
import type { Index, ProblemSink, RaftGroup } from '@commitlog/raft';
import type { Clock, Files } from '@commitlog/runtime';
import type { LogState } from '../state/log-state.js';
import type { ScrubPace } from '../storage/scrub.js';

export interface TrimmedSpaceInit {
  readonly dir: string;
  /** Such a log is trimmed rarely, and possibly to erase records. So it delays nothing. */
  readonly carriesLogs?: boolean;
}

export interface TrimmedSpaceComponents {
  readonly log: CompleteLog;
  readonly state: LogState;
  readonly group: Pick<RaftGroup, 'id' | 'snapshot'>;
  readonly files: Pick<Files, 'freeBytes'>;
  readonly pace: Pick<ScrubPace, 'inTurn'>;
  readonly clock: Clock;
  readonly onProblem: ProblemSink;
  /** Requests known damaged batches from other members. */
  readonly reportDamage: () => void;
}

/** A state up to this size is saved after each trim. */
const smallStateBytes = 256 * 1024;
/** Interval between snapshots of a larger state, unless they free more space than they write. */
const largeStateEveryMs = 300_000;
/** The rest of a segment is copied soon if that frees this many times its size. */
const gainMin = 4;
/** Otherwise it is copied after this time, so that removed records are gone within a day. */
const shortenedAfterMs = 23 * 3_600_000;
/** A copy leaves at least this much space for appends. */
const spareBytes = 16 * 1024 * 1024;

/**
 * Frees the space before the log's logical start, on each member. A snapshot removes whole
 * segments. The segment that contains the start is replaced by a copy of its rest.
 */
export class TrimmedSpace {
  readonly #init: TrimmedSpaceInit;
  readonly #with: TrimmedSpaceComponents;
  #isDropping = false;
  #droppedMs = Number.NEGATIVE_INFINITY;
  /** The start whose snapshot has failed or is delayed. The next check tries again. */
  #postponed: Index | undefined;
  /** The first segment, since it contains removed batches. */
  #partial: { readonly id: number; readonly sinceMs: number } | undefined;
  /** The size of its batches after a start. */
  #rest: { readonly start: Index; readonly bytes: number } | undefined;
  #isShortening = false;
  #isStopped = false;

  constructor(init: TrimmedSpaceInit, components: TrimmedSpaceComponents) {
    this.#init = init;
    this.#with = components;
  }

  /** The logical start may have moved: delete the segments before it. */
  drop(): void {
    const { log, state, group, clock, onProblem } = this.#with;
    const { index } = state.start;
    if (this.#isDropping || this.#isStopped || log.start.index >= index || this.#postponed === index) return;
    if (!this.#isSnapshotDue) {
      this.#postponed = index;
      return;
    }
    this.#isDropping = true;
    group
      .snapshot()
      .then(() => {
        this.#droppedMs = clock.monotonicMs();
        if (this.#isErasing) this.#startShortening();
      })
      .catch((error: unknown) => {
        this.#postponed = index;
        if (!this.#isStopped) onProblem({ group: group.id, kind: 'snapshot-failed', error });
      })
      .finally(() => {
        this.#isDropping = false;
        if (state.start.index > index) this.drop();
      });
  }

  /** Call this regularly. */
  check(): void {
    this.#postponed = undefined;
    this.drop();
    this.#startShortening();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Whether the disk may have values that a compaction has removed. They must go at once. */
  get #isErasing(): boolean {
    const { log, state } = this.#with;
    return state.history !== undefined && log.firstOnDisk.index < state.history.generation;
  }

  #startShortening(): void {
    if (this.#isShortening) return;
    this.#isShortening = true;
    void this.#shorten()
      // The segment is damaged, or was removed meanwhile. The next write reports a failed disk.
      .catch(() => {})
      .finally(() => {
        this.#isShortening = false;
      });
  }

  get #isSnapshotDue(): boolean {
    const { log, state, clock } = this.#with;
    if (this.#init.carriesLogs || this.#isErasing) return true;
    if (clock.monotonicMs() - this.#droppedMs >= largeStateEveryMs) return true;
    const freed = log.segments.filter(({ end }) => end.index <= state.start.index);
    return state.encodedBytesMax <= freed.reduce((sum, { bytes }) => sum + bytes, smallStateBytes);
  }

  async #shorten(): Promise<void> {
    const { log, clock, pace, reportDamage } = this.#with;
    const start = log.start.index;
    if (start <= log.firstOnDisk.index) return;
    const { id, end, bytes } = log.segments[0]!;
    if (start >= end.index) return;
    // A copy may have been the first to meet the damage. The repair shortens the segment too.
    if (log.damage.some((hole) => hole.segmentId === id && hole.lastIndex > start)) {
      reportDamage();
      return;
    }
    if (this.#partial?.id !== id) {
      // In a busy log, the next trim removes the whole segment.
      this.#partial = { id, sinceMs: clock.monotonicMs() };
      if (!this.#isErasing) return;
    }
    // Damage among the removed batches may hide the size, and must not keep them on the disk.
    if (this.#rest?.start !== start)
      this.#rest = { start, bytes: await log.sizeOf(start, end.index).catch(() => bytes) };
    const restBytes = this.#rest.bytes;
    const isOld = clock.monotonicMs() - this.#partial.sinceMs >= shortenedAfterMs;
    // The next step of the compaction removes the whole segment, and needs the space.
    if (this.#with.state.history?.unfinishedSince !== undefined && !isOld) return;
    const isUrgent = this.#init.carriesLogs || this.#isErasing || isOld;
    if (!isUrgent && bytes - restBytes < gainMin * restBytes) return;
    // One at a time, so that the copies of many logs cannot fill the disk.
    await pace.inTurn(() => this.#copy(id, restBytes));
  }

  async #copy(id: number, bytes: number): Promise<void> {
    const { log, files } = this.#with;
    const freeBytes = (await files.freeBytes?.(this.#init.dir)) ?? Number.POSITIVE_INFINITY;
    // A compaction must free its space on a small disk, too.
    if (this.#isStopped || freeBytes < 2 * bytes + (this.#isErasing ? 0 : spareBytes)) return;
    // A repaired segment begins at the log's start. This one has no batches to fetch.
    await log.mend(id, async function* () {});
  }
}
