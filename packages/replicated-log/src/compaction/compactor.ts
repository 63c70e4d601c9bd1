import { inspect, isDeepStrictEqual } from 'node:util';
import { LogError } from '@commitlog/log';
import type { Entry, Index, RaftGroup, Term } from '@commitlog/raft';
import { batchBytesMaxDefault, batchTypes, typeOf } from '@commitlog/record';
import { bufferOf, untilAborted } from '@commitlog/runtime';
import { carriedOverheadBytes } from '../entries/carried-batch.js';
import type { CompactionRun } from '../entries/switch-batch.js';
import { notLeader, ReplicatedLogError } from '../errors.js';
import { MemberDisks } from './member-disks.js';
import type { CompactionPace } from './pace.js';
import { type CompactionPolicy, Run, type RunComponents, RunInterrupted } from './run.js';
import { type Occasion, Schedule, type ScheduleComponents } from './schedule.js';
import { CompactionSpace, type SpaceUser } from './space.js';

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
  /** Free disk space that a run never takes. Default: 0, or 64 MiB without `hasSteps`. */
  readonly spareBytes?: number;
}

/** What the compaction of a log needs from its node. `policy` and `onRun` must not throw. */
export interface CompactionComponents {
  /** Pass the same one to all logs of a node. */
  readonly pace: CompactionPace;
  /** Returns `undefined` while no run may begin. */
  readonly policy: () => CompactionPolicy | undefined;
  /** Asked before a run, because a member may have an outdated policy. */
  readonly isCurrent: (policy: CompactionPolicy) => Promise<boolean>;
  /** Pass the same one to all logs of a node. Default: runs know nothing of each other. */
  readonly space?: CompactionSpace;
  /**
   * Without `space`: the free disk space of another node in bytes, or `undefined` if it is unknown.
   * Must not throw. Default: only the leader's disk is watched.
   */
  readonly freeBytesOn?: (node: string) => Promise<number | undefined>;
  /**
   * Whether all members run a release after 0.1.0. Then a run that lacks space for its whole copy
   * works in several steps, and automatic runs spare the newest records. Default: false.
   */
  readonly hasSteps?: () => boolean;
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
}

export interface CompactorComponents
  extends Omit<RunComponents, 'log' | 'group' | 'pace' | 'disks' | 'signal' | 'isPolicyUnchanged'> {
  readonly log: RunComponents['log'] & ScheduleComponents['log'];
  readonly measure: SpaceUser['measure'];
  readonly group: RunComponents['group'] & Pick<RaftGroup, 'id' | 'leader' | 'appliedIndex'>;
  readonly node: CompactionComponents | undefined;
  /** Waits until everything that is committed now is applied here. */
  readonly confirm: () => Promise<void>;
  /** Requests known damaged entries from other members. */
  readonly reportDamage: () => void;
  /** Called when a run no longer keeps appends waiting. */
  readonly onRoom?: () => void;
}

/** Lasts from the decision for a run to its end. */
interface Attempt {
  /** Set once the log has the node's turn. */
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
};
/** Each failed run may leave a copy on the disks. So the pauses double, up to this many checks. */
const skippedChecksMax = 120;

/** Begins the runs of a compacted log on its leader, and reports on them. */
export class Compactor {
  readonly #settings: Required<CompactionSettings> & { readonly batchBytesMax: number };
  readonly #with: CompactorComponents;
  readonly #disks: MemberDisks;
  readonly #schedule: Schedule;
  readonly #stopping = new AbortController();
  #attempt: Attempt | undefined;
  /** A caller waits until the log is compacted up to this index. */
  #requested: Index = 0;
  #problem: string | undefined;
  /** The end of the log when a run gave up waiting for its entry, which may still be committed. */
  #abandoned: { readonly term: Term; readonly index: Index } | undefined;
  #failures = 0;
  #checksToSkip = 0;
  /** Size of the records that were applied since the last look at the schedule. */
  #grownBytes = 0;

  /** @internal */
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
    const { log, state, group, clock, nowMs, measure } = components;
    const disks = new MemberDisks(
      { segmentBytes, spareBytes: settings.compaction?.spareBytes },
      { log, state, group, clock, measure, space: spaceOf(components), onShortage: () => this.#relieve() },
    );
    this.#disks = disks;
    const hasSteps = (): boolean => components.node?.hasSteps?.() === true;
    this.#schedule = new Schedule(all, { log, state, disks, clock, nowMs, hasSteps });
  }

  /** The limit for the appends in flight. 0 while they would take the space that a run needs. */
  get pendingBytesMax(): number {
    return this.#attempt !== undefined && this.#disks.isCritical ? 0 : this.#disks.pendingBytesMax;
  }

  /** See `MemberDisks.staysOut`. */
  staysOut(hasCopy: boolean): boolean {
    return this.#disks.staysOut(hasCopy);
  }

  /** Whether a run reads the log. */
  get isRunning(): boolean {
    return this.#attempt?.run !== undefined;
  }

  get status(): CompactionStatus {
    const { last } = this.#with.state.history ?? {};
    const { run, totalBytes = 0 } = this.#attempt ?? {};
    const doneBytes = Math.min(run?.doneBytes ?? 0, totalBytes);
    return {
      ...(last && { last }),
      ...(this.#problem !== undefined && { problem: this.#problem }),
      ...(this.#attempt && { running: { phase: run?.phase ?? 'waiting', doneBytes, totalBytes } }),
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
      const { problem: _ofLaterRun, ...status } = this.status;
      return { ...status, since: index, isDone: true };
    }
    if (since === undefined || index > this.#requested) this.#problem = undefined;
    this.#requested = Math.max(this.#requested, index);
    if (this.#problem === undefined) this.#start();
    return { ...this.status, since: index, isDone: false };
  }

  /** Call this regularly. Begins a run if one is due. */
  async check(): Promise<void> {
    this.#disks.changed();
    if (!this.#with.group.isLeader || this.#isEmpty) this.#problem = undefined;
    if (!this.#mayStart) return;
    if (this.#checksToSkip > 0) {
      this.#checksToSkip -= 1;
      if (this.#checksToSkip === 0) this.#schedule.forget();
    } else await this.#startIfDue();
  }

  /** A log can fill its disk between two checks. */
  onApplied(entries: readonly Entry[]): void {
    let [bytes, recordBytes] = [0, 0];
    for (const { data } of entries) {
      bytes += data.length;
      if (typeOf(bufferOf(data)) === batchTypes.data) recordBytes += data.length;
    }
    this.#schedule.appended(recordBytes);
    this.#disks.changed(bytes);
    this.#grownBytes += recordBytes;
    const hasGrown = 4 * this.#grownBytes > this.#settings.newBytesMin;
    if (hasGrown && this.#checksToSkip === 0 && this.#mayStart) void this.#startIfDue();
  }

  stop(): void {
    this.#stopping.abort(new RunInterrupted());
    this.#disks.stop();
  }

  get #mayStart(): boolean {
    const { group, node } = this.#with;
    return group.isLeader && this.#attempt === undefined && !this.#isEmpty && node?.policy() !== undefined;
  }

  get #isEmpty(): boolean {
    const { firstOffset, applied } = this.#with.state;
    return firstOffset === applied.nextOffset;
  }

  #isCompactedThrough(index: Index): boolean {
    return this.#with.state.compactedIndex >= index || this.#isEmpty;
  }

  /** A shortage does not wait for the pause after a failure. */
  #relieve(): void {
    if (this.#mayStart && this.#schedule.urgent() !== undefined) this.#start();
  }

  async #startIfDue(): Promise<void> {
    this.#grownBytes = 0;
    if (!this.#isCompactedThrough(this.#requested) || (await this.#regular()) !== undefined) this.#start();
  }

  async #regular(): Promise<Occasion | undefined> {
    try {
      return await this.#schedule.regular();
    } catch (error) {
      // Otherwise the log was trimmed or closed meanwhile. The next check tries again.
      if (error instanceof LogError && error.damage !== undefined) this.#with.reportDamage();
      return undefined;
    }
  }

  #start(): void {
    const { node } = this.#with;
    const { signal } = this.#stopping;
    if (this.#attempt !== undefined || signal.aborted) return;
    if (node?.policy() === undefined) {
      this.#problem = 'this log cannot be compacted at present: it is being deleted, or a node needs an upgrade';
      return;
    }
    const attempt = { totalBytes: 0 };
    this.#attempt = attempt;
    // A closed log gives up the turn at once, also if its disk hangs.
    const ended = node.pace.inTurn(() => untilAborted(this.#run(node, attempt), signal));
    void ended
      .finally(() => {
        this.#attempt = undefined;
        this.#with.onRoom?.();
      })
      .then(
        (isSwitched) => this.#done(isSwitched),
        (error: unknown) => this.#failed(error),
      );
  }

  async #run(node: CompactionComponents, attempt: Attempt): Promise<boolean> {
    const { state, group } = this.#with;
    const policy = node.policy();
    const { term } = group.status;
    if (policy === undefined || !group.isLeader) throw new RunInterrupted();
    if (!(await node.isCurrent(policy).catch(() => false))) throw new RunInterrupted();
    attempt.totalBytes = await this.#schedule.totalBytes();
    const regular = this.#isCompactedThrough(this.#requested) ? await this.#regular() : undefined;
    // Afterwards the entries of earlier leaders are applied, also those of their runs.
    const isConfirmed = await group.read().then(
      () => group.isLeader && group.status.term === term,
      () => false,
    );
    if (!isConfirmed || this.#isEmpty || state.history?.generation === 0) throw new RunInterrupted();
    // After the boundary, that entry would keep its replaced values on the disks.
    if (this.#abandoned?.term === term && group.appliedIndex < this.#abandoned.index) {
      throw new Error('an entry of the previous compaction is not committed yet: check the other replicas');
    }
    // The log may have waited long for its turn, so the occasion is chosen only now.
    const occasion: Occasion | undefined = this.#isCompactedThrough(this.#requested)
      ? (this.#schedule.urgent() ?? regular)
      : { reason: 'request', boundary: state.applied };
    if (occasion === undefined || !this.#schedule.isPossible(occasion.boundary)) throw new RunInterrupted();
    if (occasion !== regular) this.#schedule.seen();
    attempt.run = new Run(
      { ...this.#settings, policy, occasion, hasSteps: node.hasSteps?.() === true },
      {
        ...{ ...this.#with, pace: node.pace, disks: this.#disks, signal: this.#stopping.signal },
        isPolicyUnchanged: () => isDeepStrictEqual(node.policy(), policy),
      },
    );
    const isSwitched = await attempt.run.complete().catch((error: unknown) => {
      if (error instanceof RunInterrupted) this.#schedule.forget();
      throw error;
    });
    if (attempt.run.heldBack > 0) this.#schedule.heldBack(policy.minAgeMs);
    if (!isSwitched && occasion.reason === 'age') this.#schedule.idle();
    return isSwitched;
  }

  #done(isSwitched: boolean): void {
    const { node } = this.#with;
    this.#problem = undefined;
    this.#failures = 0;
    this.#checksToSkip = 0;
    if (isSwitched) node?.onRun?.('done');
    // A request may have come during the run.
    if (!this.#isCompactedThrough(this.#requested)) this.#start();
  }

  #failed(error: unknown): void {
    const { node, group, reportDamage } = this.#with;
    if (error instanceof RunInterrupted || this.#stopping.signal.aborted) return;
    // Without a repair, each later run would stop at the same entry.
    if (error instanceof LogError && error.damage !== undefined) reportDamage();
    if (error instanceof ReplicatedLogError && error.code === 'unknown') {
      this.#abandoned = { term: group.status.term, index: group.status.lastIndex };
    }
    this.#problem = error instanceof Error ? error.message : String(error);
    this.#schedule.seen();
    this.#failures += 1;
    this.#checksToSkip = Math.min(2 ** this.#failures, skippedChecksMax);
    node?.onRun?.('failed', error);
  }
}

function spaceOf({ node, clock }: CompactorComponents): CompactionSpace {
  const ask = async (other: string) => {
    const freeBytes = await node?.freeBytesOn?.(other);
    return freeBytes === undefined ? undefined : { freeBytes };
  };
  return node?.space ?? new CompactionSpace({ clock, ask });
}

/** @throws LogError `settings` for an invalid value */
export function checkedCompaction(settings: CompactionSettings = {}): Required<CompactionSettings> {
  const all = { ...defaults };
  for (const name of Object.keys(defaults) as (keyof CompactionSettings)[]) {
    const value = settings[name] ?? defaults[name];
    const min = name === 'entryBytes' ? 1 : 0;
    if (!Number.isSafeInteger(value) || value < min) {
      const message = `setting compaction.${name}: expected a whole number from ${min} up, got ${inspect(value)}`;
      throw new LogError('settings', message);
    }
    all[name] = value;
  }
  return all;
}
