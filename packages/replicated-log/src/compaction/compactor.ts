import { inspect, isDeepStrictEqual } from 'node:util';
import { type CompleteLog, LogError } from '@commitlog/log';
import type { Index, RaftGroup, Term } from '@commitlog/raft';
import { appendTimeOf, batchBytesMaxDefault } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import { carriedOverheadBytes } from '../entries/carried-batch.js';
import type { CompactionRun } from '../entries/switch-batch.js';
import { notLeader, ReplicatedLogError } from '../errors.js';
import { bytesOf, servedParts } from '../state/history.js';
import { type FreeBytesOn, freeBytesOfQuorum } from './free-space.js';
import { NewBytes } from './new-bytes.js';
import type { CompactionPace } from './pace.js';
import { type CompactionPolicy, Run, type RunComponents, RunInterrupted } from './run.js';

/** When and how a log with `isCompacted` is compacted. Members may differ. */
export interface CompactionSettings {
  /** A run is due when the new bytes reach this size and that of the history. Default: 16 MiB. */
  readonly newBytesMin?: number;
  /** Otherwise it is due after this time in ms, if it may remove something. Default: 12 hours. */
  readonly everyMs?: number;
  /** Memory for keys. A run with more keys reads the log several times. Default: 64 MiB. */
  readonly keyBytesMax?: number;
  /** Size of the entries with copied records. Appends wait behind one. Default: 128 KiB. */
  readonly entryBytes?: number;
  /** Disk space that a run needs besides twice the size of its copy. Default: 64 MiB. */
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
  /** Default: only the leader's disk is checked before a run. */
  readonly freeBytesOn?: FreeBytesOn;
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
  extends Omit<RunComponents, 'log' | 'group' | 'pace' | 'signal' | 'isPolicyUnchanged'> {
  readonly log: Pick<CompleteLog, 'read' | 'sizeOf' | 'segments'>;
  readonly group: RunComponents['group'] & Pick<RaftGroup, 'leader' | 'appliedIndex'>;
  readonly node: CompactionComponents | undefined;
  /** Waits until everything that is committed now is applied here. */
  readonly confirm: () => Promise<void>;
  /** Requests known damaged entries from other members. */
  readonly reportDamage: () => void;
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
  keyBytesMax: 64 * mib,
  entryBytes: mib / 8,
  spareBytes: 64 * mib,
};
/** Each failed run may leave a copy on the disks. So the pauses double, up to this many checks. */
const skippedChecksMax = 120;

/** Decides when the leader of a compacted log begins a run, and reports on the runs. */
export class Compactor {
  readonly #settings: Required<CompactionSettings>;
  readonly #with: CompactorComponents;
  readonly #newBytes: NewBytes;
  readonly #stopping = new AbortController();
  #attempt: Attempt | undefined;
  /** A caller waits until Raft's start has reached this index. */
  #requested: Index = 0;
  #problem: string | undefined;
  /** The end of the log when a run gave up waiting for its entry, which may still be committed. */
  #abandoned: { readonly term: Term; readonly index: Index } | undefined;
  #failures = 0;
  #checksToSkip = 0;
  /** No run is due for its age before this time, because the last one found nothing to do. */
  #idleUntilMs = Number.NEGATIVE_INFINITY;
  /** The append time of the first record, while that has this offset. */
  #oldest: { readonly offset: number; readonly appendTime: number } | undefined;

  constructor(
    settings: { readonly compaction?: CompactionSettings; readonly batchBytesMax?: number },
    components: CompactorComponents,
  ) {
    const { batchBytesMax = batchBytesMaxDefault } = settings;
    const all = checkedCompaction(settings.compaction);
    this.#settings = { ...all, entryBytes: Math.min(all.entryBytes, batchBytesMax - carriedOverheadBytes) };
    this.#with = components;
    this.#newBytes = new NewBytes(components);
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
    if (this.#problem === undefined) this.#start(false);
    return { ...this.status, since: index, isDone: false };
  }

  /** Call this regularly. Begins a run if one is due. */
  async check(): Promise<void> {
    const { group, node } = this.#with;
    if (!group.isLeader || this.#isEmpty) {
      this.#problem = undefined;
      return;
    }
    if (this.#attempt !== undefined || node?.policy() === undefined) return;
    if (this.#checksToSkip > 0) this.#checksToSkip -= 1;
    else if (!this.#isCompactedThrough(this.#requested) || (await this.#hasGrown())) this.#start(false);
    else if (await this.#isOld()) this.#start(true);
  }

  stop(): void {
    this.#stopping.abort(new RunInterrupted());
  }

  get #isEmpty(): boolean {
    const { firstOffset, applied } = this.#with.state;
    return firstOffset === applied.nextOffset;
  }

  #isCompactedThrough(index: Index): boolean {
    return this.#with.state.start.index >= index || this.#isEmpty;
  }

  get #historyBytes(): number {
    const { history } = this.#with.state;
    return history === undefined ? 0 : bytesOf(servedParts(history));
  }

  /** With this rule, runs copy at most two bytes for each appended one. */
  async #hasGrown(): Promise<boolean> {
    return (await this.#newBytes.measure()) >= Math.max(this.#historyBytes, this.#settings.newBytesMin, 1);
  }

  async #isOld(): Promise<boolean> {
    const { state, clock, nowMs } = this.#with;
    const { history, start, applied } = state;
    if (clock.monotonicMs() < this.#idleUntilMs) return false;
    const { last, firstOffset = 0, copiedFrom = 0 } = history ?? {};
    const hasChanged = applied.nextOffset > start.nextOffset || firstOffset > copiedFrom;
    if (!hasChanged && last?.heldBack === 0 && last.tombstones === 0) return false;
    const sinceMs = history === undefined ? await this.#firstAppendTime() : (last?.timeMs ?? start.appendTime);
    return nowMs() - sinceMs >= this.#settings.everyMs;
  }

  /** Remembered, so that a log without appends causes no disk operation. */
  async #firstAppendTime(): Promise<number> {
    const { log, state } = this.#with;
    const offset = state.start.nextOffset;
    if (this.#oldest?.offset !== offset) {
      this.#oldest = { offset, appendTime: appendTimeOf((await log.read({ from: { offset }, maxBytes: 1 })).bytes) };
    }
    return this.#oldest.appendTime;
  }

  #start(isOptional: boolean): void {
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
    const ended = node.pace.inTurn(() => untilAborted(this.#run(node, attempt, isOptional), signal));
    void ended
      .finally(() => {
        this.#attempt = undefined;
      })
      .then(
        (isSwitched) => this.#done(isSwitched),
        (error: unknown) => this.#failed(error),
      );
  }

  async #run(node: CompactionComponents, attempt: Attempt, isOptional: boolean): Promise<boolean> {
    const { state, group } = this.#with;
    const policy = node.policy();
    const { term } = group.status;
    if (policy === undefined || !group.isLeader) throw new RunInterrupted();
    if (!(await node.isCurrent(policy).catch(() => false))) throw new RunInterrupted();
    attempt.totalBytes = this.#historyBytes + (await this.#newBytes.measure().catch(() => 0));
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
    attempt.run = new Run(
      { ...this.#settings, policy, isOptional },
      {
        ...{ ...this.#with, pace: node.pace, signal: this.#stopping.signal },
        freeBytes: async () => Math.min(await freeBytesOfQuorum(group, node.freeBytesOn), await this.#with.freeBytes()),
        isPolicyUnchanged: () => isDeepStrictEqual(node.policy(), policy),
      },
    );
    return await attempt.run.complete();
  }

  #done(isSwitched: boolean): void {
    const { clock, node } = this.#with;
    this.#problem = undefined;
    this.#failures = 0;
    this.#checksToSkip = 0;
    if (isSwitched) node?.onRun?.('done');
    else this.#idleUntilMs = clock.monotonicMs() + this.#settings.everyMs;
    // A request may have come during the run.
    if (!this.#isCompactedThrough(this.#requested)) this.#start(false);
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
    this.#failures += 1;
    this.#checksToSkip = Math.min(2 ** this.#failures, skippedChecksMax);
    node?.onRun?.('failed', error);
  }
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
