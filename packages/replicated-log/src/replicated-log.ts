import { type RetentionPolicy, Watermark } from '@commitlog/log';
import {
  type Entry,
  type GroupInit,
  type MemberId,
  memberId,
  type Problem,
  type RaftGroup,
  type RaftHost,
  type Role,
  type Term,
  type TraceSink,
} from '@commitlog/raft';
import { batchBytesMaxDefault } from '@commitlog/record';
import type { Random } from '@commitlog/runtime';
import type { AppendTurns } from './append/append-turns.js';
import { Appender } from './append/appender.js';
import type { AppendedLog } from './append/leadership.js';
import { LogAppender } from './append/log-appender.js';
import {
  type CompactionComponents,
  type CompactionSettings,
  Compactor,
  checkedCompaction,
} from './compaction/compactor.js';
import { type SurvivingEnds, survivingEnds } from './copies/survivor.js';
import { carriedOverheadBytes, requireCarriedId } from './entries/carried-batch.js';
import { closed, failed, ReplicatedLogError } from './errors.js';
import { randomOpenedId } from './producers/producer-table.js';
import { Reader } from './read/reader.js';
import { CarrierCleaner } from './retention/carrier-cleaner.js';
import { Retention, type RetentionSettings } from './retention/retention.js';
import { TrimmedSpace } from './retention/trimmed-space.js';
import { Administration } from './serving/administration.js';
import { CarriedLog, type CarriedLogComponents, type LogMoves } from './serving/carried-log.js';
import { retainCarried } from './serving/carried-retention.js';
import { ServedLog } from './serving/served-log.js';
import { logMachine } from './storage/log-machine.js';
import { LogStorage, type LogStorageComponents, type LogStorageSettings } from './storage/log-storage.js';
import { Scrub, ScrubPace, type ScrubProblem, type ScrubProgress, type ScrubSettings } from './storage/scrub.js';

/**
 * Settings of a member of a replicated log. They should be the same on each member, except `dir`,
 * `node`, `storageId`, `retention`, `compaction`, `scrub` and `pendingBytesMax`.
 */
export interface ReplicatedLogSettings extends Omit<LogStorageSettings, 'isSnapshotDerivable'> {
  /** The Raft group's id, which identifies the log on a host. */
  readonly id: string;
  /** The node's id. The member's id is this id, `@`, and the storage id. */
  readonly node: string;
  /** The records to keep. Default: all. */
  readonly retention?: RetentionSettings;
  /**
   * The records to keep of a log that shares this log's Raft group, by its id. Default: all. A log
   * also keeps all if its policy is invalid, or if this function throws.
   */
  readonly carriedRetention?: (id: string) => RetentionPolicy;
  /** Only with `isCompacted`. */
  readonly compaction?: CompactionSettings;
  /** Search for damage that no reader has found. Default: no search. */
  readonly scrub?: ScrubSettings;
  /**
   * Maximum size in bytes of the appends that wait or are in flight on a leader. More are refused.
   * Must be below Raft's `uncommittedBytesMax`. Default: 32 MiB.
   */
  readonly pendingBytesMax?: number;
  /**
   * Returns the largest batch that may be appended under the log's present metadata, so that its
   * users can agree on a limit. At most `batchBytesMax`, which every member can store and which is
   * the default.
   */
  readonly appendBytesMax?: (metadata: string) => number;
  /**
   * The id of a new producer: the index of its registration, or a random number. Use `random` if
   * another log may take the place of this one, such as a new log with the same name. Otherwise
   * that log would take a producer of this one for one of its own. Default: `index`.
   */
  readonly producerIds?: 'index' | 'random';
  /** Raft's own settings. */
  readonly raft?: Omit<Partial<GroupInit>, 'self' | 'trailing' | 'snapshotEvery'>;
}

export interface ReplicatedLogComponents extends LogStorageComponents {
  /** Carries the group's messages and drives its timers. */
  readonly host: RaftHost;
  readonly random: Random;
  /** Pass the same one to all logs of a node that has hundreds. */
  readonly turns?: AppendTurns;
  /** Pass the same one to all logs on a disk, so that together they keep the rate of `scrub`. */
  readonly scrubPace?: ScrubPace;
  /** Needed if logs that share this log's Raft group move to groups of their own. */
  readonly moves?: LogMoves;
  /**
   * Asked before retention removes records. If it rejects or returns false, they stay until the
   * next check. Needed if a member may have an outdated policy, for example after its start.
   *
   * @param carriedId the log that the policy is for, if it shares this log's Raft group
   */
  readonly isRetentionCurrent?: (policy: RetentionPolicy, carriedId?: string) => Promise<boolean>;
  /** Needed with `isCompacted`. */
  readonly compaction?: CompactionComponents;
  /** While this returns false, nothing is removed for its age. Default: always true. */
  readonly isClockTrusted?: () => boolean;
  /** Called when a log that shares this log's Raft group has changed. It must not throw. */
  readonly onCarried?: (id: string) => void;
  /** Called when the role, term or leader changed. */
  readonly onRole?: (role: Role, term: Term, leader: MemberId | null, cause: string) => void;
  /**
   * Called when this member has stopped permanently, because of its disk or a protocol violation.
   * The process should exit.
   */
  readonly onFailed?: (error: unknown) => void;
  /** Called for a problem that stops nothing. It should be logged and counted. */
  readonly onProblem?: (problem: Problem | ScrubProblem) => void;
  /**
   * Awaited when the member's directory is complete, and before it takes part in the group. If it
   * rejects, the member never takes part, and `open` fails with the same error.
   */
  readonly beforeJoining?: () => Promise<void>;
  /**
   * Receives every event of Raft from the first one on. `member.watch` starts later, and can be
   * stopped.
   */
  readonly trace?: TraceSink;
}

/** A log that shares the Raft group of another one, in numbers. */
export interface CarriedSize {
  readonly endOffset: number;
  readonly bytes: number;
  /** Number of ranges of the group's log that contain its batches. Each costs memory. */
  readonly parts: number;
}

const pendingBytesMaxDefault = 32 * 1024 * 1024;
/**
 * Maximum number of unreadable batches that are reported at once. The next reader finds the others.
 */
const reportedMax = 1024;

/**
 * One member of a replicated log. An acknowledged batch is on the disks of a quorum, exactly once,
 * and at the same position on all members.
 */
export class ReplicatedLog extends ServedLog {
  readonly #storage: LogStorage;
  readonly #host: RaftHost;
  readonly #group: RaftGroup;
  readonly #own: AppendedLog;
  readonly #appender: Appender;
  readonly #reader: Reader;
  readonly #retention: Retention;
  readonly #space: TrimmedSpace;
  readonly #cleaner: CarrierCleaner;
  readonly #compactor: Compactor | undefined;
  readonly #scrub: Scrub;
  readonly #committed: Watermark;
  /** The carried logs that are in use. */
  readonly #carried: Map<string, CarriedLog> = new Map();
  readonly #ofCarried: Omit<CarriedLogComponents, 'carried' | 'entryOf' | 'entryFor'>;
  readonly #onCarried: (id: string) => void;
  #ended: ReplicatedLogError | undefined;
  #closing: Promise<void> | undefined;

  private constructor(
    storage: LogStorage,
    group: RaftGroup,
    settings: ReplicatedLogSettings,
    components: ReplicatedLogComponents,
  ) {
    const { host, files, clock, random, turns, scrubPace, moves, isClockTrusted = () => true } = components;
    const { isRetentionCurrent = async () => true, onCarried = () => {}, onProblem = () => {} } = components;
    const { log, state, format } = storage;
    const { pendingBytesMax = pendingBytesMaxDefault, retention = {}, scrub = { bytesPerSecond: 0 } } = settings;
    const { batchBytesMax = batchBytesMaxDefault, appendBytesMax = () => batchBytesMax } = settings;
    const reportDamage = (): boolean => {
      const unreadable = storage.unreadable(reportedMax);
      group.reportUnreadable(unreadable);
      return unreadable.length < reportedMax;
    };
    const committed = new Watermark(state.applied.index);
    const { isCompacted = false } = settings;
    // Such a batch must fit into another entry.
    const wrappedBytesMax = (): number =>
      Math.min(appendBytesMax(state.metadata), batchBytesMax - carriedOverheadBytes);
    const own: AppendedLog = isCompacted
      ? { state, bytesMax: wrappedBytesMax, pendingBytesMax: (): number => compactor!.pendingBytesMax }
      : { state, bytesMax: () => appendBytesMax(state.metadata) };
    const newProducerId = (): number => (settings.producerIds === 'random' ? randomOpenedId(random) : 0);
    const ofAll = new Appender({ group, format, pendingBytesMax, newProducerId, turns });
    const appender = new LogAppender(ofAll, own);
    const reader = new Reader({ log, state, group, committed, reportDamage, isCompacted });
    const requireTrimmable = (): void => requireNoCarried(storage);
    const administration = new Administration({ log, state, group, appender, reportDamage, requireTrimmable });
    // No record is too old at the time 0.
    const nowMs = (): number => (isClockTrusted() ? clock.wallMs() : 0);
    const compactor = isCompacted
      ? new Compactor(settings, {
          ...{ log, state, group, applied: committed, clock, random, nowMs, reportDamage },
          node: components.compaction,
          confirm: () => administration.confirm(),
          measure: () => storage.measure(),
        })
      : undefined;
    super({ state, group, appender, reader, administration, compactor });
    this.#compactor = compactor;
    this.#storage = storage;
    this.#host = host;
    this.#group = group;
    this.#committed = committed;
    this.#own = own;
    this.#appender = ofAll;
    this.#reader = reader;
    this.#ofCarried = {
      ...{ group, groupLog: log, applied: committed, appender: ofAll, reportDamage, moves },
      bytesMax: wrappedBytesMax,
    };
    this.#onCarried = onCarried;
    const trim = appender.trim.bind(appender);
    const pace = scrubPace ?? new ScrubPace();
    this.#scrub = new Scrub(scrub, { log, state, group, clock, pace, reportDamage, onProblem });
    const { carried } = storage;
    this.#cleaner = new CarrierCleaner({ log, state, carried, group, format, clock, trim, reportDamage });
    this.#space = new TrimmedSpace(settings, { log, state, group, files, pace, clock, onProblem, reportDamage });
    this.#retention = new Retention(retention, {
      ...{ log, state, group, clock, nowMs, trim },
      firstNeeded: () => carried.firstNeeded,
      isCurrent: (policy) => isRetentionCurrent(policy).catch(() => false),
      isPaused: () => compactor?.isRunning === true,
      afterCheck: async () => await compactor?.check(),
      beforeCheck: async () => {
        this.#space.check();
        if (!group.isLeader) return;
        await retainCarried({
          ...{ group, nowMs, carried, isCurrent: isRetentionCurrent },
          logOf: (id) => this.carried(id),
          policyOf: (id) => settings.carriedRetention?.(id) ?? {},
        });
        // Copying can take minutes, and must not delay the next check.
        this.#cleaner.start();
      },
    });
    this.#scrub.start();
  }

  /**
   * Opens this node's member: its disk, and its part in the group. It takes part once the host is
   * started.
   *
   * @throws LogError, RaftError, TypeError as `LogStorage.open` and `RaftHost.open` do
   */
  static async open(settings: ReplicatedLogSettings, components: ReplicatedLogComponents): Promise<ReplicatedLog> {
    const { id, node, raft, ...others } = settings;
    const {
      retention: _retention,
      compaction,
      scrub: _scrub,
      pendingBytesMax: _pending,
      appendBytesMax: _append,
      carriedRetention: _carriedRetention,
      ...ofStorage
    } = others;
    const { host, random, onRole, onFailed, onProblem, beforeJoining, trace } = components;
    checkedCompaction(compaction);
    const storage = await LogStorage.open(ofStorage, components);
    let opened: ReplicatedLog | undefined;
    let group: RaftGroup | undefined;
    try {
      if (storage.snapshotProblem)
        onProblem?.({ group: id, kind: 'snapshot-unreadable', error: storage.snapshotProblem });
      await beforeJoining?.();
      group = await host.open(
        id,
        { ...raft, self: memberId(node, storage.storageId), trailing: 0 },
        {
          storage,
          format: storage.format,
          machine: logMachine(storage, (entries) => {
            if (opened !== undefined) opened.#applied(entries);
          }),
          random,
          onRole: (role, term, leader, cause) => {
            if (opened !== undefined) opened.#appender.onRole(role, term, leader);
            onRole?.(role, term, leader, cause);
          },
          onFailed: (error) => {
            if (opened !== undefined) opened.#end(failed(error));
            onFailed?.(error);
          },
          onIdle: () => {
            if (opened !== undefined) opened.#rest();
          },
          ...(onProblem && { onProblem }),
          ...(trace && { trace }),
        },
      );
      opened = new ReplicatedLog(storage, group, settings, components);
      // The member already runs within `host.open`: it may have applied entries, or have failed.
      opened.#applied([]);
      if (group.state === 'failed') opened.#end(failed(group.failure));
      return opened;
    } catch (error) {
      if (group !== undefined) await host.close(id);
      await storage.close();
      throw error;
    }
  }

  /**
   * Call this when a member of a new log is opened for the first time.
   *
   * @param first campaigns at once instead of after an election timeout, and the others wait for
   * it. Default: this member
   */
  found(first?: MemberId): void {
    this.#group.found(first);
  }

  /**
   * A log that shares this log's Raft group, and has its own offsets, producers and start. It
   * exists from its first append on; before that, it is empty.
   *
   * @param id 1 to 255 ASCII characters
   * @throws TypeError for another id, or if this log is compacted
   */
  carried(id: string): CarriedLog {
    let log = this.#carried.get(id);
    if (log === undefined) {
      requireCarriedId(id);
      if (this.#compactor !== undefined) throw new TypeError('no other log can share the group of a compacted log');
      const { carried, format } = this.#storage;
      log = new CarriedLog({
        ...{ ...this.#ofCarried, carried: carried.of(id) },
        entryOf: (batch) => format.carry({ kind: 'append', log: id, batch }),
        entryFor: (kind) => format.carry({ kind, log: id }),
      });
      if (this.#ended !== undefined) log.end(this.#ended);
      this.#carried.set(id, log);
    }
    return log;
  }

  /**
   * The size of a log that shares this log's Raft group; `undefined` if nothing was appended to it.
   */
  carriedSize(id: string): CarriedSize | undefined {
    const { carried } = this.#storage;
    if (!carried.has(id) || carried.of(id).isNew) return undefined;
    const { state, parts } = carried.of(id);
    const bytes = parts.reduce((sum, part) => sum + part.bytes, 0);
    return { endOffset: state.applied.nextOffset, bytes, parts: parts.length };
  }

  /**
   * Where the logs of this Raft group would end after `continueAlone` on this member.
   *
   * @param carriesLogs whether to find the ends of the logs that share the group, too
   * @throws ReplicatedLogError `damaged` if this member lacks entries; LogError
   */
  survivingEnds(carriesLogs: boolean): Promise<SurvivingEnds> {
    return survivingEnds(this.#storage, carriesLogs);
  }

  /** The ids of the logs that have entries in this log's Raft group. */
  carriedLogs(): readonly string[] {
    return [...this.#storage.carried].filter(([, { isNew, stage }]) => !isNew || stage !== 'open').map(([id]) => id);
  }

  /** The ids of the frozen logs in this log's Raft group, also of those that are released. */
  frozenLogs(): readonly string[] {
    return [...this.#storage.carried].filter(([, { stage }]) => stage !== 'open').map(([id]) => id);
  }

  /** The index of the last entry that has removed records of a log in this log's Raft group. */
  get lastRemoval(): number {
    return this.#storage.carried.lastDropped;
  }

  /**
   * Erases removed records from the group's files now, instead of within a day. That copies the
   * records of all its logs. Call this on the leader from time to time, until it returns true.
   *
   * @param through a value of `lastRemoval`
   * @returns whether the group has decided to delete the files. Each member then does that
   */
  eraseRemoved(through: number): boolean {
    return this.#cleaner.erase(through);
  }

  /**
   * Moves the log's start, as `ServedLog.trim` describes. Not possible if other logs share the
   * group: retention removes what none of them needs.
   */
  override async trim(beforeOffset: number): Promise<number> {
    requireNoCarried(this.#storage);
    return await super.trim(beforeOffset);
  }

  /** Progress of the search for damage since this member was opened. */
  get scrubbed(): ScrubProgress {
    return this.#scrub.progress;
  }

  /**
   * Replaces the retention settings of this member. If they differ, the next check begins
   * after about a second.
   *
   * @throws LogError `settings` for an invalid value
   */
  changeRetention(policy: RetentionPolicy): void {
    this.#retention.change(policy);
  }

  /**
   * Settles all pending calls and releases the directory. Transfer the leadership first if this
   * member leads: `member.transfer`. Further calls do nothing.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #applied(entries: readonly Entry[]): void {
    this.#reader.onApplied(entries);
    this.#appender.onApplied(this.#own);
    this.#committed.set(this.#storage.state.applied.index);
    for (const id of this.#storage.carried.takeChanged()) this.#changed(id);
    this.#space.drop();
    this.#compactor?.onApplied(entries);
  }

  /** The log has no work: releases what the next call opens or derives again. */
  #rest(): void {
    this.#appender.rest();
    // The next write reports a failed sync, and everything else is tried again later.
    this.#storage.rest().catch(() => {});
  }

  /** Batches of a carried log were applied, or it was removed. */
  #changed(id: string): void {
    const log = this.#carried.get(id);
    log?.onApplied();
    this.#onCarried(id);
    const { carried } = this.#storage;
    // The entries after a removal may have created another log with this id.
    if (carried.has(id) && (log === undefined || log.serves(carried.of(id)))) return;
    log?.end(closed());
    this.#carried.delete(id);
  }

  #end(error: ReplicatedLogError): void {
    this.#retention.stop();
    this.#compactor?.stop();
    this.#space.stop();
    void this.#scrub.stop();
    this.#ended ??= error;
    this.#appender.end(error);
    this.#reader.end(error);
    for (const log of this.#carried.values()) log.end(error);
  }

  async #close(): Promise<void> {
    this.#end(closed());
    await this.#host.close(this.#group.id);
    await this.#scrub.stop();
    await this.#storage.close();
  }
}

/** A trim of the group's log would remove the batches of the logs that it carries. */
function requireNoCarried({ carried }: LogStorage): void {
  if (!Number.isFinite(carried.firstNeeded)) return;
  throw new ReplicatedLogError('invalid', 'other logs share the Raft group of this one: trim those instead');
}
