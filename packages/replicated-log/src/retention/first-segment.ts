import type { CompleteLog } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import type { Clock, Files } from '@commitlog/runtime';
import type { LogState } from '../state/log-state.js';
import type { ScrubPace } from '../storage/scrub.js';

export interface FirstSegmentInit {
  readonly dir: string;
  /** Such a log is trimmed rarely, and possibly to erase records. So it delays nothing. */
  readonly carriesLogs?: boolean;
}

export interface FirstSegmentComponents {
  readonly log: CompleteLog;
  readonly state: LogState;
  readonly files: Pick<Files, 'freeBytes'>;
  readonly pace: Pick<ScrubPace, 'inTurn'>;
  readonly clock: Clock;
  /** Requests known damaged batches from other members. */
  readonly reportDamage: () => void;
}

/** The rest of a segment is copied soon if that frees this many times its size. */
const gainMin = 4;
/** Otherwise it is copied after this time, so that removed records are gone within a day. */
const shortenedAfterMs = 23 * 3_600_000;
/** A copy leaves at least this much space for appends. */
const spareBytes = 16 * 1024 * 1024;

/** Replaces the segment that contains the log's start with a copy of its rest. */
export class FirstSegment {
  readonly #init: FirstSegmentInit;
  readonly #with: FirstSegmentComponents;
  /** The first segment, since it contains removed batches. */
  #partial: { readonly id: number; readonly sinceMs: number } | undefined;
  /** The size of its batches after a start. */
  #rest: { readonly start: Index; readonly bytes: number } | undefined;
  #isShortening = false;
  #isStopped = false;

  constructor(init: FirstSegmentInit, components: FirstSegmentComponents) {
    this.#init = init;
    this.#with = components;
  }

  /** Whether the disk may have values that a compaction has removed. They must go at once. */
  get isErasing(): boolean {
    const { log, state } = this.#with;
    return state.history !== undefined && log.firstOnDisk.index < state.history.generation;
  }

  /** Starts the copy if it is due. */
  check(): void {
    if (this.#isShortening) return;
    this.#isShortening = true;
    void this.#shorten()
      // The segment is damaged, or was removed meanwhile. The next write reports a failed disk.
      .catch(() => {})
      .finally(() => {
        this.#isShortening = false;
      });
  }

  stop(): void {
    this.#isStopped = true;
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
      if (!this.isErasing) return;
    }
    // Damage among the removed batches may hide the size, and must not keep them on the disk.
    if (this.#rest?.start !== start)
      this.#rest = { start, bytes: await log.sizeOf(start, end.index).catch(() => bytes) };
    const restBytes = this.#rest.bytes;
    const isOld = clock.monotonicMs() - this.#partial.sinceMs >= shortenedAfterMs;
    // The next step of the compaction removes the whole segment, and needs the space.
    if (this.#with.state.history?.unfinishedSince !== undefined && !isOld) return;
    const isUrgent = this.#init.carriesLogs || this.isErasing || isOld;
    if (!isUrgent && bytes - restBytes < gainMin * restBytes) return;
    // One at a time, so that the copies of many logs cannot fill the disk.
    await pace.inTurn(() => this.#copy(id, restBytes));
  }

  async #copy(id: number, bytes: number): Promise<void> {
    const { log, files } = this.#with;
    const freeBytes = (await files.freeBytes?.(this.#init.dir)) ?? Number.POSITIVE_INFINITY;
    // Compaction and cleaning must erase records on a small disk, too.
    if (this.#isStopped || freeBytes < 2 * bytes + (this.isErasing || this.#init.carriesLogs ? 0 : spareBytes)) return;
    await log.shorten(id);
  }
}
