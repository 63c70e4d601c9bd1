import type { Log } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import { ReplicatedLogError } from '../errors.js';
import type { Jobs } from '../housekeeping/housekeeper.js';
import { Interrupted, type JobHandle, type Step } from '../housekeeping/job.js';
import type { ReplicaSpace } from '../space/replica-space.js';
import type { LogState } from '../state/log-state.js';

export interface FirstSegmentInit {
  /** Such a log is trimmed rarely, and possibly to erase records. So it delays nothing. */
  readonly carriesLogs?: boolean;
}

export interface FirstSegmentComponents {
  readonly log: Log;
  readonly state: LogState;
  readonly space: Pick<ReplicaSpace, 'withSpace'>;
  readonly jobs: Pick<Jobs, 'add'>;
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
  readonly job: JobHandle;
  readonly #init: FirstSegmentInit;
  readonly #with: FirstSegmentComponents;
  /** The first segment, since it contains removed batches. */
  #partial: { readonly id: number; readonly sinceMs: number } | undefined;
  /** The size of its batches after a start. */
  #rest: { readonly start: Index; readonly bytes: number } | undefined;

  constructor(init: FirstSegmentInit, components: FirstSegmentComponents) {
    this.#init = init;
    this.#with = components;
    this.job = components.jobs.add({ kind: 'shortening', next: () => this.#next() });
  }

  /** Whether the disk may have values that a compaction has removed. They must go at once. */
  get isErasing(): boolean {
    const { log, state } = this.#with;
    return state.history !== undefined && log.firstOnDisk.index < state.history.generation;
  }

  async #next(): Promise<Step | undefined> {
    const { log, clock, reportDamage } = this.#with;
    const start = log.start.index;
    if (start <= log.firstOnDisk.index) return undefined;
    const { id, end, bytes } = log.segments[0]!;
    if (start >= end.index) return undefined;
    // A copy may have been the first to meet the damage. The repair shortens the segment too.
    if (log.damage.some((hole) => hole.segmentId === id && hole.lastIndex > start)) {
      reportDamage();
      return undefined;
    }
    if (this.#partial?.id !== id) {
      // In a busy log, the next trim removes the whole segment.
      this.#partial = { id, sinceMs: clock.monotonicMs() };
      if (!this.isErasing) return undefined;
    }
    // Damage among the removed batches may hide the size, and must not keep them on the disk.
    if (this.#rest?.start !== start)
      this.#rest = { start, bytes: await log.sizeOf(start, end.index).catch(() => bytes) };
    const restBytes = this.#rest.bytes;
    const isOld = clock.monotonicMs() - this.#partial.sinceMs >= shortenedAfterMs;
    // The next step of the compaction removes the whole segment, and needs the space.
    if (this.#with.state.history?.unfinishedSince !== undefined && !isOld) return undefined;
    const isOptional = !this.#mustErase && !isOld;
    if (isOptional && bytes - restBytes < gainMin * restBytes) return undefined;
    return {
      urgency: isOptional ? 0 : 1,
      run: async ({ count }) => {
        // A trim may have removed the segment during the wait for a turn.
        if (log.segments[0]!.id !== id) return;
        await this.#copy(id, restBytes, isOptional);
        count(restBytes);
      },
    };
  }

  /** Compaction and cleaning must erase records on a small disk, too. */
  get #mustErase(): boolean {
    return this.isErasing || this.#init.carriesLogs === true;
  }

  async #copy(id: number, bytes: number, isOptional: boolean): Promise<void> {
    const { log, space } = this.#with;
    const isUrgent = this.#mustErase;
    try {
      await space.withSpace({ bytes, spareBytes: bytes + (isUrgent ? 0 : spareBytes), isUrgent }, () =>
        log.shorten(id),
      );
    } catch (error) {
      throw isOptional && error instanceof ReplicatedLogError && error.code === 'no-space' ? new Interrupted() : error;
    }
  }
}
