import { checkRetention, type Log, type LogPosition, type RetentionPolicy, retentionStart } from '@commitlog/log';
import type { RaftGroup } from '@commitlog/raft';
import type { Jobs } from '../housekeeping/housekeeper.js';
import type { JobHandle, Step } from '../housekeeping/job.js';
import type { ReclaimableEnd } from '../reclaimable.js';
import type { LogState } from '../state/log-state.js';
import { RetainedArchive, type RetainedArchiveComponents } from './retained-archive.js';
import { RetainedHistory } from './retained-history.js';
import { RetainedStart } from './retained-start.js';

export interface RetentionComponents extends RetainedArchiveComponents {
  readonly log: Log;
  readonly state: LogState;
  readonly group: RaftGroup;
  readonly jobs: Jobs;
  /** The time from which ages are counted. */
  readonly nowMs: () => number;
  /** Moves the logical start, on every member. */
  readonly trim: (start: LogPosition) => Promise<void>;
  readonly reclaimableEnd: ReclaimableEnd;
  /** Whether other logs need entries of this one's Raft group. */
  readonly isShared: () => boolean;
  /** Applies the policies of those logs. */
  readonly retainCarried: () => Promise<void>;
  /** Whether a policy still holds. Asked before it removes records. */
  readonly isCurrent: (policy: RetentionPolicy) => Promise<boolean>;
}

/** Delay of the check after a change of the policy. Changes in quick succession share one check. */
const changedMs = 1000;

/**
 * Removes old batches. The leader decides, by its settings and its clock, and tells the others
 * through the log. Removed records are not served as soon as this decision is applied.
 * `TrimmedSpace` frees their space afterwards.
 */
export class Retention {
  readonly job: JobHandle;
  #policy: RetentionPolicy;
  readonly #with: RetentionComponents;
  readonly #retained: RetainedStart;
  readonly #retainedHistory: RetainedHistory;
  readonly #retainedArchive: RetainedArchive;

  constructor(policy: RetentionPolicy, components: RetentionComponents) {
    this.#with = components;
    this.#retained = new RetainedStart(components);
    this.#retainedHistory = new RetainedHistory(components);
    this.#retainedArchive = new RetainedArchive(components);
    this.#policy = this.#checked(policy);
    const { jobs, group } = components;
    const step: Step = { run: ({ signal }) => this.#retain(signal) };
    this.job = jobs.add({ kind: 'retention', next: () => (group.isLeader ? step : undefined) });
  }

  /**
   * A different policy is applied soon, because its purpose may be to free a full disk.
   *
   * @throws LogError `settings` for an invalid value
   */
  change(policy: RetentionPolicy): void {
    const { ageMsMax, bytesMax } = this.#policy;
    this.#policy = this.#checked(policy);
    if (policy.ageMsMax === ageMsMax && policy.bytesMax === bytesMax) return;
    this.#with.jobs.checkAfter(changedMs);
  }

  /** Checks the settings now, not when data is to be deleted. */
  #checked(policy: RetentionPolicy): RetentionPolicy {
    checkRetention(policy, 0);
    return policy;
  }

  async #retain(signal: AbortSignal): Promise<void> {
    try {
      await this.#with.retainCarried();
    } finally {
      // One of those logs must not keep the space that the others have freed.
      await this.#remove(signal);
    }
  }

  async #remove(signal: AbortSignal): Promise<void> {
    const { reclaimableEnd, isCurrent, trim } = this.#with;
    const policy = this.#policy;
    const start = await this.#decided(policy);
    if (start === undefined || !(await isCurrent(policy))) return;
    // A compaction may have begun meanwhile.
    if (!signal.aborted && reclaimableEnd('remove') !== undefined) await trim(start);
  }

  /** The new start of the log, if it is later than the present one. */
  async #decided(policy: RetentionPolicy): Promise<LogPosition | undefined> {
    const { log, state, group, nowMs, reclaimableEnd, isShared } = this.#with;
    const end = reclaimableEnd('remove');
    if (!group.isLeader || end === undefined) return undefined;
    const hasRecords = state.applied.nextOffset > state.firstOffset;
    if (hasRecords && !isShared()) {
      // A trim after the history or the archive removes that too.
      const earlier = state.archive === undefined ? this.#retainedHistory : this.#retainedArchive;
      return (await this.#retained.find(policy, nowMs(), end)) ?? (await earlier.find(policy, nowMs()));
    }
    // The kept entries of a compaction have copies of the removed records.
    if (state.copiedBytes > 0) return end;
    // Other entries only take space, so they are removed in whole segments.
    const { segments } = log;
    const last = Math.min(retentionStart(segments, policy, nowMs()) - 1, end.index);
    const base = segments.findLast((segment) => segment.base.index <= last)?.base;
    return base !== undefined && base.index > state.start.index ? base : undefined;
  }
}

/**
 * What to keep; see `RetentionPolicy`. Members may differ, but those that can lead should agree.
 */
export interface RetentionSettings extends RetentionPolicy {
  /** Interval between the checks of this and all other jobs of the log, in ms. Default: 30,000. */
  readonly checkMs?: number;
}
