import { inspect, isDeepStrictEqual } from 'node:util';
import { LogError } from '@commitlog/log';
import type { Index, RaftGroup, Term } from '@commitlog/raft';
import { batchBytesMaxDefault } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import { carriedOverheadBytes } from '../entries/carried-batch.js';
import type { CompactionRun } from '../entries/switch-batch.js';
import { notLeader, ReplicatedLogError } from '../errors.js';
import type { Jobs } from '../housekeeping/housekeeper.js';
import { type Check, Interrupted, type JobHandle, type Step, type Turn } from '../housekeeping/job.js';
import { isInterruption } from '../housekeeping/scheduled-job.js';
import type { Relief } from '../space/admission.js';
import type { Usage } from '../space/disk-budget.js';
import type { Reliever, ReplicaSpace } from '../space/replica-space.js';
import { RunSpace } from '../space/run-space.js';
import type { TombstoneSearch } from './needed-tombstones.js';
import { type CompactionPolicy, Run, type RunComponents } from './run.js';
import { Schedule, type ScheduleComponents } from './schedule.js';

/** When and how a log with `isCompacted` is compacted. Members may differ. */
export interface CompactionSettings {
  /** A run is due when the new bytes reach this size and that of the history. Default: 16 MiB. */
  readonly newBytesMin?: number;
  /** Otherwise it is due after this time in ms, if it may remove something. Default: 12 hours. */
  readonly everyMs?: number;
  /** Those runs spare the records within both this age in ms and `headBytes`. Default: 5 min. */
  readonly headMs?: number;
  /** Default: 32 MiB. */
  readonly headBytes?: number;
  /** Memory for keys. A run with more keys reads the log several times. Default: 64 MiB. */
  readonly keyBytesMax?: number;
  /** Size of the entries with copied records. Appends wait behind one. Default: 128 KiB. */
  readonly entryBytes?: number;
  /** Free disk space that a run never takes. Default: 0. */
  readonly spareBytes?: number;
  /** The rate at which the runs of a node copy together. Default: no limit. */
  readonly bytesPerSecond?: number;
}

/** What the compaction of a log needs from its node. `policy` and `onRun` must not throw. */
export interface CompactionComponents {
  /** Returns `undefined` while no run may begin. */
  readonly policy: () => CompactionPolicy | undefined;
  /** Asked before a run, because a member may have an outdated policy. A rejection is a failure. */
  readonly isCurrent: (policy: CompactionPolicy) => Promise<boolean>;
  /** While this is true, only a shortage of space begins a run. Requests wait. Default: false. */
  readonly isPostponed?: () => boolean;
  /** Asked after `isCurrent`. Returns a search if tombstones may hide values in other logs. */
  readonly tombstoneSearch?: () => TombstoneSearch | undefined;
  /** Not called for a run that another leader, a trim or a new policy has interrupted. */
  readonly onRun?: (outcome: 'done' | 'failed', error?: unknown) => void;
}

export interface CompactionStatus {
  /** The last finished run. The same on all members. */
  readonly last?: CompactionRun;
  /** Why the last attempt of this member has failed. */
  readonly problem?: string;
  /** Only on the leader. Each phase, and each pass of a scan, counts its bytes from 0. */
  readonly running?: {
    readonly phase: 'waiting' | 'scanning' | 'copying';
    readonly doneBytes: number;
    readonly totalBytes: number;
  };
}

/** The answer to a request for a compaction. */
export interface CompactionProgress extends CompactionStatus {
  /** Identifies the request. Pass it to the next call. */
  readonly since: number;
  /** Whether everything that was committed before the first call is compacted. */
  readonly isDone: boolean;
  /** Whether the rest waits for the transaction at the stable end. */
  readonly isBlocked?: boolean;
}

export interface CompactorComponents
  extends Pick<RunComponents, 'state' | 'applied' | 'clock' | 'random' | 'nowMs'>,
    Pick<ScheduleComponents, 'reclaimableEnd'> {
  readonly log: RunComponents['log'] & ScheduleComponents['log'];
  readonly group: RunComponents['group'] & Pick<RaftGroup, 'leader' | 'appliedIndex'>;
  readonly node: CompactionComponents | undefined;
  readonly space: ReplicaSpace;
  readonly jobs: Pick<Jobs, 'add'>;
  /** Retention goes first, because it must wait for the end of a run. */
  readonly retention: JobHandle;
  /** Waits until everything that is committed now is applied here. */
  readonly confirm: () => Promise<void>;
}

/** Lasts while the log has the node's turn. */
interface Attempt {
  isPolicyConfirmed?: true;
  run?: Run;
  totalBytes: number;
}

const mib = 1024 * 1024;
const defaults: Required<CompactionSettings> = {
  newBytesMin: 16 * mib,
  everyMs: 12 * 3_600_000,
  headMs: 5 * 60_000,
  headBytes: 32 * mib,
  keyBytesMax: 64 * mib,
  entryBytes: mib / 8,
  spareBytes: 0,
  bytesPerSecond: Number.POSITIVE_INFINITY,
};
/** Each failed run may leave a copy on the disks. So the pauses double, up to this many checks. */
const skippedChecksMax = 120;
const noPolicy = 'this log cannot be compacted at present: it is being deleted';

/** Begins the runs of a compacted log on its leader, and reports on them. */
export class Compactor implements Reliever {
  readonly #settings: Required<CompactionSettings> & { readonly batchBytesMax: number };
  readonly #with: CompactorComponents;
  readonly #disks: RunSpace;
  readonly #schedule: Schedule;
  readonly #job: JobHandle;
  #attempt: Attempt | undefined;
  /** A caller waits until the log is compacted up to this index. */
  #requested: Index = 0;
  /** The end of the log when a run gave up waiting for its entry, which may still be committed. */
  #abandoned: { readonly term: Term; readonly index: Index } | undefined;
  /** Size of the records that were applied since the last look at the schedule. */
  #grownBytes = 0;
  /** When other logs were last searched for the values that tombstones hide. */
  #searchedMs = Number.NEGATIVE_INFINITY;

  constructor(
    settings: {
      readonly compaction?: CompactionSettings;
      readonly batchBytesMax?: number;
      readonly segmentBytes?: number;
    },
    components: CompactorComponents,
  ) {
    const { batchBytesMax = batchBytesMaxDefault, segmentBytes = Number.POSITIVE_INFINITY } = settings;
    const all = checkedCompaction(settings.compaction);
    this.#settings = {
      ...all,
      batchBytesMax,
      entryBytes: Math.min(all.entryBytes, batchBytesMax - carriedOverheadBytes),
    };
    this.#with = components;
    const { log, state, group, clock, nowMs, space, jobs, retention, reclaimableEnd } = components;
    const disks = new RunSpace(
      { segmentBytes, spareBytes: settings.compaction?.spareBytes },
      { log, state, group, clock, space },
    );
    this.#disks = disks;
    this.#schedule = new Schedule(all, { log, state, disks, clock, nowMs, reclaimableEnd });
    this.#job = jobs.add({
      kind: 'compaction',
      after: retention,
      skippedChecksMax,
      next: (check) => this.#next(check),
    });
  }

  get relief(): Relief {
    return { job: 'compaction', isUnderWay: this.#job.isActive, leftOut: this.#disks.leftOut };
  }

  spaceUsage(): Usage {
    return this.#disks.usage();
  }

  /** See `RunSpace.staysOut`. */
  staysOut(hasCopy: boolean): boolean {
    return this.#disks.staysOut(hasCopy);
  }

  /** Whether a run reads the log. */
  get isRunning(): boolean {
    return this.#attempt?.run !== undefined;
  }

  get status(): CompactionStatus {
    const { state, group, node } = this.#with;
    const { last } = state.history ?? {};
    const { run, totalBytes = 0 } = this.#attempt ?? {};
    const doneBytes = Math.min(run?.doneBytes ?? 0, totalBytes);
    const isAwaited = group.isLeader && !this.#isCompactedThrough(this.#requested);
    const problem = isAwaited && node?.policy() === undefined ? noPolicy : this.#job.failure?.message;
    const isUnderWay = this.#job.isActive || (isAwaited && problem === undefined);
    return {
      ...(last && { last }),
      ...(problem !== undefined && { problem }),
      ...(isUnderWay && { running: { phase: run?.phase ?? 'waiting', doneBytes, totalBytes } }),
    };
  }

  /** See `ServedLog.compact`. */
  async request(since: number | undefined): Promise<CompactionProgress> {
    const { state, group, confirm } = this.#with;
    if (!group.isLeader) throw notLeader(group.leader);
    if (since === undefined || since > state.applied.index) await confirm();
    const index = since ?? state.applied.index;
    if (!Number.isSafeInteger(index) || index < 0 || index > state.applied.index) {
      const message = `since: expected the value from an earlier answer, got ${inspect(since)}: ask again without it`;
      throw new ReplicatedLogError('invalid', message, { field: 'since' });
    }
    if (this.#isCompactedThrough(index)) {
      // The rest of the status concerns a later run, or one that will find nothing to do.
      const { last } = this.status;
      return { ...(last && { last }), since: index, isDone: true };
    }
    if (since === undefined || index > this.#requested) this.#job.forgetFailure();
    this.#requested = Math.max(this.#requested, index);
    if (this.#job.failure === undefined && !this.#job.isActive) this.#job.wake();
    return { ...this.status, since: index, isDone: false, isBlocked: !this.#job.isActive && !this.#isRequested };
  }

  /** A log can fill its disk between two checks. */
  onRecords(bytes: number): void {
    // The pause after a failure may last an hour, and must not outlast the reason for a run.
    if (this.#job.failure !== undefined && !this.#mayRun) this.#job.forgetFailure();
    this.#schedule.appended(bytes);
    this.#grownBytes += bytes;
    const hasGrown = 4 * this.#grownBytes > this.#settings.newBytesMin;
    if (hasGrown && this.#job.failure === undefined && this.#mayStart) this.#job.wake();
  }

  /** A shortage does not wait for the pause after a failure. */
  onShortage(): void {
    if (this.#mayStart && this.#schedule.urgent() !== undefined) this.#job.wake();
  }

  get #mayStart(): boolean {
    return !this.#job.isActive && this.#mayRun;
  }

  get #mayRun(): boolean {
    const { group, node } = this.#with;
    return group.isLeader && !this.#isEmpty && node?.policy() !== undefined;
  }

  /**
   * An open transaction causes at most one further run. The next is possible only when the stable
   * end has passed the copies of that one, and these follow the request.
   */
  get #isRequested(): boolean {
    return !this.#isCompactedThrough(this.#requested) && this.#schedule.isPossible(this.#with.state.stableEnd);
  }

  get #isPostponed(): boolean {
    return this.#with.node?.isPostponed?.() === true;
  }

  get #isEmpty(): boolean {
    const { firstOffset, applied } = this.#with.state;
    return firstOffset === applied.nextOffset;
  }

  #isCompactedThrough(index: Index): boolean {
    return this.#with.state.compactedIndex >= index || this.#isEmpty;
  }

  async #next({ isRegular }: Check): Promise<Step | undefined> {
    // Only a request may call for another run before the present one has ended.
    if (!this.#mayRun || (this.#job.isActive && !this.#isRequested)) return undefined;
    this.#grownBytes = 0;
    if (this.#isPostponed && this.#schedule.urgent() === undefined) return undefined;
    // The pause after a failure is over.
    if (isRegular && this.#job.failure !== undefined) this.#schedule.forget();
    const isDue = this.#isRequested || (this.#schedule.urgent() ?? (await this.#schedule.regular())) !== undefined;
    if (!isDue) return undefined;
    // A run limits its own rate, and needs no rest before it.
    return { urgency: 1, bytesPerSecond: this.#settings.bytesPerSecond, run: (turn) => this.#attemptRun(turn) };
  }

  async #attemptRun(turn: Turn): Promise<void> {
    const { node, group } = this.#with;
    const attempt: Attempt = { totalBytes: 0 };
    this.#attempt = attempt;
    try {
      // A closed log gives up the turn at once, also if its disk hangs.
      if (await untilAborted(this.#run(node!, attempt, turn), turn.signal)) node?.onRun?.('done');
      // A request may have come during the run.
      if (this.#isRequested) this.#job.wake();
    } catch (error) {
      // Without a confirmed policy no run has begun, so a shortage may ask again at once.
      if (isInterruption(error) || !attempt.isPolicyConfirmed) throw error;
      if (error instanceof ReplicatedLogError && error.code === 'unknown') {
        this.#abandoned = { term: group.status.term, index: group.status.lastIndex };
      }
      this.#schedule.seen();
      node?.onRun?.('failed', error);
      throw error;
    } finally {
      this.#attempt = undefined;
    }
  }

  async #run(node: CompactionComponents, attempt: Attempt, { signal, count }: Turn): Promise<boolean> {
    const { log, state, group, applied, clock, random, nowMs } = this.#with;
    const policy = node.policy();
    const { term } = group.status;
    if (policy === undefined || !group.isLeader) throw new Interrupted();
    const isCurrent = await node.isCurrent(policy).catch((cause: unknown) => {
      const reason = cause instanceof Error ? cause.message : String(cause);
      throw new Error(`cannot confirm the settings of the log: ${reason}`, { cause });
    });
    if (!isCurrent) throw new Interrupted();
    attempt.isPolicyConfirmed = true;
    attempt.totalBytes = await this.#schedule.totalBytes();
    // A shortage needs no search, and otherwise the next check reports the error.
    const regular = this.#isRequested ? undefined : await this.#schedule.regular().catch(() => undefined);
    // Afterwards the entries of earlier leaders are applied, also those of their runs.
    const isConfirmed = await group.read().then(
      () => group.isLeader && group.status.term === term,
      () => false,
    );
    if (!isConfirmed || this.#isEmpty || state.history?.generation === 0) throw new Interrupted();
    // After the boundary, that entry would keep its replaced values on the disks.
    if (this.#abandoned?.term === term && group.appliedIndex < this.#abandoned.index) {
      throw new Error('an entry of the previous compaction is not committed yet: check the other replicas');
    }
    // The log may have waited long for its turn, so the occasion is chosen only now.
    const due = this.#isRequested ? this.#schedule.requested() : (this.#schedule.urgent() ?? regular);
    const occasion = this.#isPostponed ? this.#schedule.urgent() : due;
    if (occasion === undefined || !this.#schedule.isPossible(occasion.boundary)) throw new Interrupted();
    if (occasion !== regular) this.#schedule.seen();
    const search = node.tombstoneSearch?.();
    // A search may read all other partitions, which is too much for each run of a busy log.
    const isTooSoon = clock.monotonicMs() - this.#searchedMs < Math.min(policy.tombstoneMs, this.#settings.everyMs);
    const keepsTombstones = search !== undefined && isTooSoon && occasion.reason !== 'request';
    const searchTombstones: TombstoneSearch = (tombstones, ended) => {
      this.#searchedMs = clock.monotonicMs();
      return search!(tombstones, ended);
    };
    attempt.run = new Run(
      { ...this.#settings, policy, occasion, keepsTombstones },
      {
        log,
        state,
        group,
        applied,
        clock,
        random,
        nowMs,
        signal,
        count,
        disks: this.#disks,
        searchTombstones: search && searchTombstones,
        isPolicyUnchanged: () => isDeepStrictEqual(node.policy(), policy),
      },
    );
    const isSwitched = await attempt.run.complete().catch((error: unknown) => {
      if (error instanceof Interrupted) this.#schedule.forget();
      throw error;
    });
    if (attempt.run.heldBack > 0) this.#schedule.heldBack(policy.minAgeMs);
    if (!isSwitched && occasion.reason === 'age') this.#schedule.idle();
    return isSwitched;
  }
}

/** @throws LogError `settings` for an invalid value */
export function checkedCompaction(settings: CompactionSettings = {}): Required<CompactionSettings> {
  const all = { ...defaults };
  for (const name of Object.keys(defaults) as (keyof CompactionSettings)[]) {
    const value = settings[name] ?? defaults[name];
    const min = name === 'entryBytes' ? 1 : 0;
    if (name === 'bytesPerSecond' ? !(value > 0) : !Number.isSafeInteger(value) || value < min) {
      const expected = name === 'bytesPerSecond' ? 'a number above 0' : `a whole number from ${min} up`;
      const message = `setting compaction.${name}: expected ${expected}, got ${inspect(value)}`;
      throw new LogError('settings', message);
    }
    all[name] = value;
  }
  return all;
}
