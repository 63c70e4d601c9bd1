import {
  type CompleteLog,
  checkRetention,
  type LogPosition,
  type RetentionPolicy,
  retentionStart,
} from '@commitlog/log';
import type { Index, RaftGroup } from '@commitlog/raft';
import type { Clock, Timer } from '@commitlog/runtime';
import type { LogState } from '../state/log-state.js';
import { RetainedArchive, type RetainedArchiveComponents } from './retained-archive.js';
import { RetainedHistory } from './retained-history.js';
import { RetainedStart } from './retained-start.js';

export interface RetentionComponents extends RetainedArchiveComponents {
  readonly log: CompleteLog;
  readonly state: LogState;
  readonly group: RaftGroup;
  readonly clock: Clock;
  /** The time from which ages are counted. */
  readonly nowMs: () => number;
  /** Moves the logical start, on every member. */
  readonly trim: (start: LogPosition) => Promise<void>;
  /** The first index that must be kept, regardless of the policy. */
  readonly firstNeeded: () => Index;
  /** Awaited before each check. */
  readonly beforeCheck: () => Promise<void>;
  /** Awaited after each check. */
  readonly afterCheck: () => Promise<void>;
  /** While this returns true, nothing is removed. A trim would end the compaction in progress. */
  readonly isPaused: () => boolean;
  /** Whether a policy still holds. Asked before it removes records. */
  readonly isCurrent: (policy: RetentionPolicy) => Promise<boolean>;
}

/** Default interval between checks. A record is removed within a minute, also by a slow check. */
const checkMsDefault = 30_000;
/** Delay of the check after a change of the policy. Changes in quick succession share one check. */
const changedMs = 1000;

/**
 * Removes old batches. The leader decides, by its settings and its clock, and tells the others
 * through the log. Removed records are not served as soon as this decision is applied.
 * `TrimmedSpace` frees their space afterwards.
 */
export class Retention {
  #policy: RetentionPolicy;
  readonly #checkMs: number;
  readonly #with: RetentionComponents;
  readonly #retained: RetainedStart;
  readonly #retainedHistory: RetainedHistory;
  readonly #retainedArchive: RetainedArchive;
  #timer: Timer | undefined;
  #isChecking = false;
  /** Whether the policy has changed since the last check began. */
  #isChanged = false;
  #isStopped = false;

  constructor({ checkMs = checkMsDefault, ...policy }: RetentionSettings, components: RetentionComponents) {
    this.#with = components;
    this.#retained = new RetainedStart(components);
    this.#retainedHistory = new RetainedHistory(components);
    this.#retainedArchive = new RetainedArchive(components);
    this.#policy = this.#checked(policy);
    this.#checkMs = checkMs;
    this.#arm();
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
    this.#isChanged = true;
    this.#arm();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Checks the settings now, not when data is to be deleted. */
  #checked(policy: RetentionPolicy): RetentionPolicy {
    checkRetention(policy, 0);
    return policy;
  }

  #arm(): void {
    if (this.#isStopped || this.#isChecking) return;
    this.#timer?.cancel();
    const delayMs = this.#isChanged ? Math.min(changedMs, this.#checkMs) : this.#checkMs;
    this.#timer = this.#with.clock.after(delayMs, () => {
      this.#isChanged = false;
      this.#isChecking = true;
      void this.#check().finally(() => {
        this.#isChecking = false;
        this.#arm();
      });
    });
  }

  async #check(): Promise<void> {
    // Leadership may change meanwhile. Then the new leader continues.
    await this.#with.beforeCheck().catch(() => {});
    if (!this.#with.isPaused()) await this.#remove();
    await this.#with.afterCheck().catch(() => {});
  }

  async #remove(): Promise<void> {
    const policy = this.#policy;
    // The log may be trimmed or closed during the search. The next check tries again.
    const start = await this.#decided(policy).catch(() => undefined);
    if (start === undefined || !(await this.#with.isCurrent(policy)) || this.#isStopped) return;
    // Leadership may have changed meanwhile. Then the new leader decides.
    await this.#with.trim(start).catch(() => {});
  }

  /** The new start of the log, if it is later than the present one. */
  async #decided(policy: RetentionPolicy): Promise<LogPosition | undefined> {
    const { log, state, group, nowMs, firstNeeded } = this.#with;
    if (!group.isLeader) return undefined;
    const hasRecords = state.applied.nextOffset > state.firstOffset;
    if (hasRecords && !Number.isFinite(firstNeeded())) {
      // A trim after the history or the archive removes that too.
      const earlier = state.archive === undefined ? this.#retainedHistory : this.#retainedArchive;
      return (await this.#retained.find(policy, nowMs())) ?? (await earlier.find(policy, nowMs()));
    }
    // The kept entries of a compaction have copies of the removed records.
    if (state.copiedBytes > 0) return state.applied;
    // Other entries only take space, so they are removed in whole segments.
    const { segments } = log;
    const first = Math.min(retentionStart(segments, policy, nowMs()), firstNeeded());
    const last = Math.min(first - 1, state.applied.index);
    const base = segments.findLast((segment) => segment.base.index <= last)?.base;
    return base !== undefined && base.index > state.start.index ? base : undefined;
  }
}

/**
 * What to keep; see `RetentionPolicy`. Members may differ, but those that can lead should agree.
 */
export interface RetentionSettings extends RetentionPolicy {
  /** Interval between checks in ms. Default: 30,000. */
  readonly checkMs?: number;
}
