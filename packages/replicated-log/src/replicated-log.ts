import { type RetentionPolicy, Watermark } from '@commitlog/log';
import { type Entry, type MemberId, memberId, type RaftGroup, type RaftHost } from '@commitlog/raft';
import { batchBytesMaxDefault } from '@commitlog/record';
import { Appender } from './append/appender.js';
import type { AppendedLog } from './append/leadership.js';
import { LogAppender } from './append/log-appender.js';
import { CarriedProducers } from './carried/carried-producers.js';
import type { CarrierUsage } from './cleaning/carrier-cleaner.js';
import { checkedCompaction } from './compaction/compactor.js';
import { type SurvivingEnds, survivingEnds } from './copies/survivor.js';
import { carriedOverheadBytes } from './entries/carried-batch.js';
import { closed, failed, ReplicatedLogError } from './errors.js';
import { LogJobs } from './log-jobs.js';
import { randomOpenedId } from './producers/producer-table.js';
import { Reader } from './read/reader.js';
import { Administration, type TrimOptions } from './serving/administration.js';
import type { CarriedLog } from './serving/carried-log.js';
import { type CarriedSize, Carrier } from './serving/carrier.js';
import { Restoration, type RestoreStep } from './serving/restoration.js';
import { ServedLog } from './serving/served-log.js';
import type { ReplicatedLogComponents, ReplicatedLogSettings } from './settings.js';
import type { CopyRequest } from './space/disk-budget.js';
import { endOf, type LogEnd } from './state/log-end.js';
import { NewestBatches } from './state/newest-batches.js';
import { logMachine } from './storage/log-machine.js';
import { LogStorage } from './storage/log-storage.js';
import type { ScrubProgress } from './storage/scrub.js';
import { rangeBytesMax } from './transactions/aborted-ranges.js';

const pendingBytesMaxDefault = 32 * 1024 * 1024;
const pageRangesDefault = 1024;
/** With more bytes than this, the fixed cost of a read from the disk does not matter. */
const cachedBytesMax = 256 * 1024;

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
  readonly #committed: Watermark;
  readonly #carrier: Carrier;
  readonly #carriedProducers: CarriedProducers;
  readonly #jobs: LogJobs;
  readonly #clock: ReplicatedLogComponents['clock'];
  #restoration: Restoration | undefined;
  #closing: Promise<void> | undefined;

  private constructor(
    storage: LogStorage,
    group: RaftGroup,
    settings: ReplicatedLogSettings,
    components: ReplicatedLogComponents,
  ) {
    const { host, clock, random, moves } = components;
    const { log, state, format, carried } = storage;
    const objects = components.archive?.objects;
    const limits = batchLimitsOf(settings, storage);
    const reportDamage = (): boolean => reportUnreadable(storage, group);
    const committed = new Watermark(state.applied.index);
    const own: AppendedLog = { state, bytesMax: limits.own };
    const carriedProducers = new CarriedProducers(carried);
    const ofGroup: Appender = new Appender({
      group,
      format,
      pendingBytesMax: settings.pendingBytesMax ?? pendingBytesMaxDefault,
      pageRanges: pageRangesOf(settings),
      newProducerId: () => (settings.producerIds === 'random' ? randomOpenedId(random) : 0),
      isCrowded: (isNamed) => jobs.expiry.isCrowded(isNamed),
      admit: () => jobs.space.brake.admit(),
    });
    const appender = new LogAppender(ofGroup, own);
    const reader = new Reader({
      log,
      state,
      group,
      committed,
      reportDamage,
      objects,
      newest: new NewestBatches(cachedBytesMax),
      isCompacted: () => storage.isCompacted,
    });
    const requireTrimmable = (): void => requireNoCarried(storage);
    const administration = new Administration({ log, state, group, appender, reportDamage, requireTrimmable });
    const carrier = new Carrier({
      group,
      carried,
      format,
      reportDamage,
      moves,
      clock,
      groupLog: log,
      applied: committed,
      appender: ofGroup,
      bytesMax: limits.wrapped,
      onCarried: (id) => {
        carriedProducers.onChanged(id);
        jobs.overdue?.onChanged(id);
        components.onCarried?.(id);
      },
    });
    const jobs: LogJobs = new LogJobs(settings, components, {
      storage,
      group,
      committed,
      appender,
      administration,
      carrier,
      carriedProducers,
      reportDamage,
      onRoom: () => ofGroup.notify(),
    });
    super({
      state,
      group,
      appender,
      reader,
      administration,
      objects,
      compactor: () => jobs.compactor,
      archiveStatus: () => jobs.archiver?.status,
    });
    this.#storage = storage;
    this.#host = host;
    this.#clock = clock;
    this.#group = group;
    this.#committed = committed;
    this.#own = own;
    this.#carriedProducers = carriedProducers;
    this.#appender = ofGroup;
    this.#reader = reader;
    this.#carrier = carrier;
    this.#jobs = jobs;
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
      archive: _archive,
      scrub: _scrub,
      cleaning: _cleaning,
      producerExpiry: _producerExpiry,
      pendingBytesMax: _pending,
      pageRanges: _pageRanges,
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
      await components.fill?.(storage);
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
            if (opened !== undefined && role !== 'leader') opened.#jobs.onDeposed();
            onRole?.(role, term, leader, cause);
          },
          onFailed: (error) => {
            if (opened !== undefined) opened.#end(failed(error));
            onFailed?.(error);
          },
          onResumed: () => {
            if (opened !== undefined) opened.#appender.notify();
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
    if (this.#jobs.compactor !== undefined) throw new TypeError('no other log can share the group of a compacted log');
    return this.#carrier.log(id);
  }

  /**
   * The size of a log that shares this log's Raft group; `undefined` if nothing was appended to it.
   *
   * @param sinceMs `bytes` leaves out the parts that ended before this time. Default: none
   */
  carriedSize(id: string, sinceMs: number = Number.NEGATIVE_INFINITY): CarriedSize | undefined {
    return this.#carrier.sizeOf(id, sinceMs);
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

  /**
   * Where this log ends now on this member, and each log that has entries in its Raft group.
   *
   * @param id the key of this log in the result
   */
  ends(id: string): ReadonlyMap<string, LogEnd> {
    const ends = new Map([[id, endOf(this.#storage.state)]]);
    for (const [each, { hasEntries, state }] of this.#storage.carried) if (hasEntries) ends.set(each, endOf(state));
    return ends;
  }

  /** The ids of the logs that have entries in this log's Raft group. */
  carriedLogs(): readonly string[] {
    return [...this.#storage.carried].filter(([, { hasEntries }]) => hasEntries).map(([id]) => id);
  }

  /** The number of logs that share this log's Raft group, and the size of their entries. */
  get carriedContent(): { readonly logs: number; readonly bytes: number } {
    const { carried } = this.#storage;
    // A busy leader asks every second, so this makes no list.
    let logs = 0;
    for (const [, { hasEntries }] of carried) if (hasEntries) logs += 1;
    return { logs, bytes: carried.neededBytes };
  }

  /** The ids of the frozen logs in this log's Raft group, also of those that are released. */
  frozenLogs(): readonly string[] {
    return [...this.#storage.carried].filter(([, { stage }]) => stage !== 'open').map(([id]) => id);
  }

  /** What the logs that share this log's Raft group cost this member. */
  get carrierUsage(): CarrierUsage {
    return this.#jobs.cleaner?.usage ?? { parts: 0, unusedBytes: 0, missingBytes: 0, failure: undefined };
  }

  /** No log in this Raft group has a later append time, in ms since 1970. */
  get lastEntryTimeMs(): number {
    return this.#storage.state.applied.appendTime;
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
    if (this.#storage.state.start.index >= through) return true;
    this.#jobs.cleaner?.erase(through);
    return false;
  }

  /** Runs a copy to the disk of this member, if it fits. See `DiskBudget.withSpace`. */
  withSpace<T>(request: CopyRequest, copy: (onWritten: (bytes: number) => void) => Promise<T>): Promise<T> {
    return this.#jobs.space.withSpace(request, copy);
  }

  /** Ask this only on the leader. See `ReplicaSpace.isFreeOnQuorum`. */
  isFreeOnQuorum(bytes: number): Promise<boolean> {
    return this.#jobs.space.isFreeOnQuorum(bytes);
  }

  /**
   * Moves the log's start, as `ServedLog.trim` describes. Not possible if other logs share the
   * group: retention removes what none of them needs.
   */
  override async trim(beforeOffset: number, options?: TrimOptions): Promise<number> {
    requireNoCarried(this.#storage);
    return await super.trim(beforeOffset, options);
  }

  /**
   * Adds records of a former log, with their offsets and append times. Those that the log has
   * already are left out. Works only on the leader, and all members need `isRestoring`.
   *
   * @returns the offset after the last restored record. At `endOffset`, the log is complete
   * @throws BatchError, ReplicatedLogError as `append` does. The step can then be repeated
   */
  restore(step: RestoreStep): Promise<number> {
    this.#restoration ??= new Restoration({
      state: this.#storage.state,
      format: this.#storage.format,
      group: this.#group,
      appender: new LogAppender(this.#appender, this.#own),
      confirm: () => this.confirm(),
      clock: this.#clock,
      bytesMax: this.#own.bytesMax,
    });
    return this.#restoration.step(step);
  }

  /** Number of remembered producers in all logs of this Raft group, including those of HTTP. */
  get producerCount(): number {
    return this.#storage.state.producerCount + this.#carriedProducers.count;
  }

  /** Whether this member has had to forget producers of carried logs early, in the last day. */
  get hasShedProducers(): boolean {
    return this.#jobs.expiry.hasShed;
  }

  /** Progress of the search for damage since this member was opened. */
  get scrubbed(): ScrubProgress {
    return this.#jobs.scrub.progress;
  }

  /**
   * Replaces the retention settings of this member. If they differ, the next check begins
   * after about a second.
   *
   * @throws LogError `settings` for an invalid value
   */
  changeRetention(policy: RetentionPolicy): void {
    this.#jobs.retention.change(policy);
  }

  /**
   * Makes this member one of a compacted log, without interrupting appends and reads. From then on,
   * open it with `isCompacted`. A member does this itself when it learns of a run.
   *
   * @throws TypeError if other logs share the group
   */
  enableCompaction(): void {
    this.#jobs.enableCompaction();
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
    this.#carrier.onApplied();
    this.#jobs.onApplied(entries);
    this.#appender.notify();
  }

  /** The log has no work: releases what the next call opens or derives again. */
  #rest(): void {
    this.#appender.rest();
    // The next write reports a failed sync, and everything else is tried again later.
    this.#storage.rest().catch(() => {});
  }

  #end(error: ReplicatedLogError): void {
    this.#jobs.stop();
    this.#appender.end(error);
    this.#reader.end(error);
    this.#carrier.end(error);
  }

  async #close(): Promise<void> {
    this.#end(closed());
    await this.#host.close(this.#group.id);
    await this.#jobs.scrub.stop();
    await this.#storage.close();
  }
}

/** The largest batches at present. A `wrapped` one must fit into another entry. */
function batchLimitsOf(settings: ReplicatedLogSettings, storage: LogStorage): Record<'own' | 'wrapped', () => number> {
  const { batchBytesMax = batchBytesMaxDefault, appendBytesMax = () => batchBytesMax } = settings;
  const plain = (): number => appendBytesMax(storage.state.metadata);
  const wrapped = (): number => Math.min(plain(), batchBytesMax - carriedOverheadBytes);
  return { own: () => (storage.isCompacted ? wrapped() : plain()), wrapped };
}

/** A page takes at most half of a batch. */
function pageRangesOf({
  pageRanges = pageRangesDefault,
  batchBytesMax = batchBytesMaxDefault,
}: ReplicatedLogSettings): number {
  return Math.max(1, Math.min(pageRanges, Math.floor(batchBytesMax / 2 / rangeBytesMax)));
}

/** Requests known damaged batches from other members. Returns whether all were included. */
function reportUnreadable(storage: LogStorage, group: RaftGroup): boolean {
  const unreadable = storage.unreadable(reportedMax);
  group.reportUnreadable(unreadable);
  return unreadable.length < reportedMax;
}

/** A trim of the group's log would remove the batches of the logs that it carries. */
function requireNoCarried({ carried }: LogStorage): void {
  if (!Number.isFinite(carried.firstNeeded)) return;
  throw new ReplicatedLogError('invalid', 'other logs share the Raft group of this one: trim those instead');
}
