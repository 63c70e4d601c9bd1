import { type Log, type LogPosition, type RetentionPolicy, retentionStart } from '@commitlog/log';
import type { Index, ProblemSink, RaftGroup } from '@commitlog/raft';
import type { Clock, Timer } from '@commitlog/runtime';
import type { LogState } from './log-state.js';

export interface RetentionComponents {
  readonly log: Log;
  readonly state: LogState;
  readonly group: RaftGroup;
  readonly clock: Clock;
  /** Moves the logical start, on every member. */
  readonly trim: (start: LogPosition) => Promise<void>;
  /** The first index that must be kept, regardless of the policy. */
  readonly firstNeeded: () => Index;
  /** Awaited before each check. */
  readonly beforeCheck: () => Promise<void>;
  /** Whether a policy still holds. Asked before it removes records. */
  readonly isCurrent: (policy: RetentionPolicy) => Promise<boolean>;
  readonly onProblem: ProblemSink;
}

/** Default interval between checks. */
const checkMsDefault = 60_000;
/** Delay of the check after a change of the policy. Changes in quick succession share one check. */
const changedMs = 1000;

/**
 * Removes old segments. The leader decides, by its settings and its clock, and tells the others
 * through the log. Removed records are not served as soon as this decision is applied. The segments
 * are deleted afterwards.
 */
export class Retention {
  #policy: RetentionPolicy;
  readonly #checkMs: number;
  readonly #with: RetentionComponents;
  #timer: Timer | undefined;
  #isChecking = false;
  /** Whether the policy has changed since the last check began. */
  #isChanged = false;
  #isDropping = false;
  /** The start whose snapshot has failed. A large one is too expensive to repeat for each entry. */
  #failedStart: Index | undefined;
  #isStopped = false;

  constructor({ checkMs = checkMsDefault, ...policy }: RetentionSettings, components: RetentionComponents) {
    this.#with = components;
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

  /** The logical start may have moved: delete the segments before it. */
  drop(): void {
    const { log, state, group, onProblem } = this.#with;
    const { index } = state.start;
    if (this.#isDropping || this.#isStopped || log.start.index >= index || this.#failedStart === index) return;
    this.#isDropping = true;
    group
      .snapshot()
      .catch((error: unknown) => {
        // The next check tries again.
        this.#failedStart = index;
        if (!this.#isStopped) onProblem({ group: group.id, kind: 'snapshot-failed', error });
      })
      .finally(() => {
        this.#isDropping = false;
        if (state.start.index > index) this.drop();
      });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Checks the settings now, not when data is to be deleted. */
  #checked(policy: RetentionPolicy): RetentionPolicy {
    retentionStart(this.#with.log.segments, policy, 0);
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
    this.#failedStart = undefined;
    this.drop();
    // Leadership may change meanwhile. Then the new leader continues.
    await this.#with.beforeCheck().catch(() => {});
    const start = this.#decided();
    if (start === undefined || !(await this.#with.isCurrent(this.#policy)) || this.#isStopped) return;
    // Leadership may have changed meanwhile. Then the new leader decides.
    await this.#with.trim(start).catch(() => {});
  }

  /** The new start of the log, if it is later than the present one. */
  #decided(): LogPosition | undefined {
    const { log, state, group, clock, firstNeeded } = this.#with;
    if (!group.isLeader) return undefined;
    const { segments } = log;
    const first = Math.min(retentionStart(segments, this.#policy, clock.wallMs()), firstNeeded());
    const last = Math.min(first - 1, state.applied.index);
    const base = segments.findLast((segment) => segment.base.index <= last)?.base;
    return base !== undefined && base.index > state.start.index ? base : undefined;
  }
}

/**
 * What to keep; see `RetentionPolicy`. Members may differ, but those that can lead should agree.
 */
export interface RetentionSettings extends RetentionPolicy {
  /** Interval between checks in ms. Default: 60,000. */
  readonly checkMs?: number;
}
