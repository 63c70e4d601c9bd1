import { type ApiError, defaultLog, type logsV1, requireLogName } from '@commitlog/api';
import type { RequestResult } from '@commitlog/replicated-log';
import type {
  AppendCall,
  Appended,
  AppendOptions,
  ForwardedRights,
  ProducerAnswer,
  ProducerRequest,
} from './calls/append-types.js';
import type { Call, Caller } from './calls/call.js';
import type { FeedOptions, FeedPage } from './calls/feed-types.js';
import { type Action, type LogName, locatingActions, namesIn, Permissions } from './calls/permissions.js';
import type {
  FoundKey,
  FoundStrayKeys,
  KeyLookup,
  LogBounds,
  LogLocation,
  ReadOptions,
  Slice,
  StrayKeySearch,
  TimedOffset,
  TimeSearchOptions,
  WantedTime,
} from './calls/read-types.js';
import { follow } from './feeds/feed.js';
import { LogAdministration } from './log-administration.js';
import { LogRestores } from './log-restores.js';
import { findBatch } from './reads/batch-search.js';
import { PartitionedLookup } from './reads/partitioned-lookup.js';
import { ScheduleRequests, type ScheduleRequestsComponents } from './requests/schedule-requests.js';
import { SessionAppends, type SessionAppendsComponents } from './requests/session-appends.js';
import { Streams, type StreamsComponents } from './requests/streams.js';
import type { LogLeaders } from './routing/log-leaders.js';
import { locateLogs } from './routing/log-locations.js';
import { refusePartitioned } from './routing/missing-log.js';
import { NameResolver } from './routing/name-resolver.js';

/** The parts of the broker, which all sessions share. */
export type SessionComponents = SessionAppendsComponents &
  StreamsComponents &
  ScheduleRequestsComponents & {
    readonly leaders: LogLeaders;
    readonly followed: { partitions: number };
    readonly keys: { find(logs: readonly string[], lookup: KeyLookup, caller: Caller): Promise<FoundKey | undefined> };
    readonly strayKeys: { find(log: string, search: StrayKeySearch, caller: Caller): Promise<FoundStrayKeys> };
    readonly times: {
      find(call: Call, time: WantedTime, caller: Caller, options?: TimeSearchOptions): Promise<TimedOffset | undefined>;
    };
  };

/**
 * What one caller can do with the logs of the cluster, whichever node stores them. All calls end
 * with the caller's signal, and throw ApiError. Results and errors name nodes by their ids: see
 * `withAddress`.
 */
export class Session {
  /** Each call checks its own. Ask these for what a page offers, and for consumer groups. */
  readonly permissions: Permissions;
  readonly #with: SessionComponents;
  readonly #caller: Caller;
  #openedAppends: SessionAppends | undefined;

  constructor(caller: Caller, components: SessionComponents) {
    this.#caller = caller;
    this.permissions = new Permissions(caller, components.security);
    this.#with = components;
  }

  /** What names stand for: plain logs, partitioned logs and `default`. */
  get names(): NameResolver {
    return new NameResolver(this.permissions, this.#with.logs.catalog);
  }

  /** Creates, describes, lists, changes, trims, compacts and deletes logs. */
  get logs(): LogAdministration {
    return new LogAdministration(this.#caller, this.permissions, this.#with);
  }

  /** Fills new logs from a backup. */
  get restores(): LogRestores {
    return new LogRestores(this.#caller, this.permissions, this.#with);
  }

  /** Logs for clients that keep no state between requests, and name their producers themselves. */
  get streams(): Streams {
    return new Streams(this.#caller, this.permissions, this.#with);
  }

  /** Sets, cancels and lists the entries of schedules, for the same kind of client. */
  get schedules(): ScheduleRequests {
    return new ScheduleRequests(this.#caller, this.#with);
  }

  /** Checks a permission again, for a long read. @throws ApiError `PERMISSION_DENIED` */
  require(action: Action, log: string): void {
    this.permissions.require(action, log);
  }

  /**
   * Finds many logs from what this node knows. A log has no nodes before its first append.
   *
   * @param options with `isForAppend`, nodes are chosen for such logs
   * @returns for each name, where the log is, or why the caller cannot use it
   */
  locate(
    logs: readonly string[],
    options: { readonly isForAppend: boolean },
  ): Promise<readonly (LogLocation | ApiError)[]> {
    return locateLogs(logs, this.#caller, options, this.#with);
  }

  /**
   * As {@link locate}, for all partitions of each log. Any permission for one of them is enough.
   *
   * @returns for each log, the locations of its partitions
   */
  async locateAll(
    logs: readonly LogName[],
    options: { readonly isForAppend: boolean },
  ): Promise<readonly (readonly (LogLocation | ApiError)[])[]> {
    const { permissions } = this;
    const usable = new Set(permissions.filter('any', logs));
    const names = [...usable].flatMap(namesIn);
    const isForAppend = options.isForAppend && [...usable].every((log) => permissions.may('produce', namesIn(log)[0]!));
    const permitted = new Set(names);
    const caller = { ...this.#caller, mayUse: (name: string) => permitted.has(name) };
    const locations = await locateLogs(names, caller, { isForAppend }, this.#with);
    const byName = new Map(names.map((name, at) => [name, locations[at]!]));
    return logs.map((log) =>
      namesIn(log).map((name) => (usable.has(log) ? byName.get(name)! : permissions.unusable(log.name))),
    );
  }

  /**
   * Asks a replica of a log for its nodes and its leader.
   *
   * @param log `undefined` for those of the cluster, which needs no permission
   * @param termMin waits for a leader of this term or a later one, for a second at most
   */
  async leaderOf(log?: string, termMin?: number): Promise<LogLocation> {
    if (log !== undefined && !this.#caller.mayUse(requireLogName(log), locatingActions)) {
      await refusePartitioned(log, this.#caller, this.#with.logs.catalog);
    }
    const name = log === undefined ? defaultLog : this.permissions.requireUser(log);
    return await this.#with.leaders.find(name, this.#caller, termMin);
  }

  /** Opens a producer, whose batches are appended once even if they are sent again. */
  openProducer(call: AppendCall, request: ProducerRequest): Promise<ProducerAnswer> {
    return this.#appends.openProducer(call, request);
  }

  /**
   * Appends a batch. The appends of a session to one log keep the order of their calls, so the
   * caller need not await each. While the log is busy or changes its leader, they wait here, for up
   * to 20 s without progress. Beyond 128 MiB they are refused: see {@link readyForAppends}.
   *
   * @param batch from `encodeBatch`. It is not copied: the log owns it from now on
   * @throws ApiError. The batch may be in the log unless `error.retry` is `yes` or `no`
   */
  append(call: AppendCall, batch: Buffer, options?: AppendOptions): Promise<Appended> {
    return this.#appends.append(call, batch, options);
  }

  /** Backpressure: resolves when the caller should append more; `undefined` if it may now. */
  readyForAppends(): Promise<void> | undefined {
    return this.#openedAppends?.ready();
  }

  /** Fails the appends to a log that still wait, with `NO_LEADER`. Those in flight go on. */
  giveUpAppends(log: string): void {
    this.#openedAppends?.giveUp(log);
  }

  /** Appends one record, in no order with other calls. @returns its offset */
  appendValue(call: AppendCall, value: Uint8Array): Promise<number> {
    return this.#appends.appendValue(call, value);
  }

  /** Makes one attempt at a request that another node has encoded in `streams.append`. */
  async appendRequest({ log, logId: id }: Call, batch: Buffer, rights?: ForwardedRights): Promise<RequestResult> {
    const name = this.permissions.require('produce', log);
    return await this.#with.requests.appendOnce({ name, id }, batch, this.#caller, rights);
  }

  /** The bounds of a log, as its leader confirms them. Waits while a leader is elected. */
  async bounds(call: Call): Promise<LogBounds> {
    return await this.#with.reader.bounds(this.permissions.requireOffsets(call.log), this.#caller, call);
  }

  /** The first offset of a log, without waiting; `undefined` if only a read can tell it. */
  localStartOf(call: Call): number | undefined {
    return this.permissions.may('consume', call.log) ? this.#with.reader.localStartOf(call) : undefined;
  }

  /**
   * Reads committed batches. There is at least one slice, and the first tells where the read
   * begins. Leave the loop to end the read.
   *
   * @throws ApiError `OFFSET_OUT_OF_RANGE`; `LOG_NOT_FOUND`, also if the log is deleted meanwhile;
   *   `FAILED_PRECONDITION` for a compacted log without `acceptsGaps`; `DEADLINE_EXCEEDED` if it
   *   has no `follow`, and waits for a transaction until the caller's deadline
   */
  read(call: Call, options: ReadOptions): AsyncIterable<Slice> {
    const log = this.permissions.require('consume', call.log);
    return this.#with.reader.read({ ...call, log }, options, this.#caller);
  }

  /**
   * Follows a log of any kind, or all partitions of a partitioned log, for a reader that keeps only
   * one position. Needs `consume` for all of them. The first page has no records.
   */
  follow(name: string, options: FeedOptions): AsyncIterable<FeedPage> {
    const { permissions, names } = this;
    const { logs, reader, uses, followed, clock } = this.#with;
    const components = { caller: this.#caller, permissions, names, logs, reader, uses, followed, clock };
    return follow(requireLogName(name), options, components);
  }

  /**
   * Finds the first record whose own time is not earlier, among the acknowledged ones that the log
   * stores itself before its stable end. A batch without times counts with its append time. A
   * node's first search of a large log is slow. If the caller gives up, the node continues it, so
   * that a later call is fast.
   */
  async findTime(call: Call, time: WantedTime, options?: TimeSearchOptions): Promise<TimedOffset | undefined> {
    const log = this.permissions.requireOffsets(call.log);
    return await this.#with.times.find({ ...call, log }, time, this.#caller, options);
  }

  /**
   * The offset and the append time of the first stored batch with records that a read would return
   * without waiting.
   */
  async findBatch(
    call: Call,
    from: ReadOptions['from'],
    { uncommitted }: TimeSearchOptions = {},
  ): Promise<TimedOffset | undefined> {
    const log = this.permissions.requireOffsets(call.log);
    const options = { from, linearizable: true, uncommitted, scope: 'stored', maxBytes: 1 } as const;
    return await findBatch(this.#with.reader.read({ ...call, log }, options, this.#caller));
  }

  /**
   * Finds the newest record of a key in a log or a partitioned log, among all acknowledged ones.
   * Needs `consume` for all partitions, unless the log refuses misplaced keys.
   *
   * @throws ApiError `RESOURCE_EXHAUSTED` if `bytesMax` is not enough for an answer
   */
  async findKey(name: string, key: Uint8Array, options?: Omit<KeyLookup, 'key'>): Promise<FoundKey | undefined> {
    // The first node has selected the partition.
    const named = this.#caller.timesForwarded > 0 ? undefined : await this.names.find(requireLogName(name), 'current');
    const { permissions, names } = this;
    const { keys, reader } = this.#with;
    const [lookup, caller] = [{ ...options, key }, this.#caller];
    if (named?.partitioned === undefined)
      return await keys.find([permissions.require('consume', name)], lookup, caller);
    return await new PartitionedLookup(named, lookup, { caller, permissions, names, keys, reader }).run();
  }

  /**
   * One page of the pending entries in the schedule of a log or a partitioned log, earliest first.
   * To change a schedule, append to the log that `scheduleNameOf` names.
   */
  listSchedules(request: logsV1.ListSchedulesRequest): Promise<logsV1.ListSchedulesResponse> {
    return this.#with.scheduleLists.page(request, this.#caller);
  }

  /** Searches a partition for keys whose hash selects another one, so that they can be deleted. */
  async findStrayKeys(log: string, search: StrayKeySearch): Promise<FoundStrayKeys> {
    const answer = await this.#with.strayKeys.find(this.permissions.require('produce', log), search, this.#caller);
    // Only a consumer may learn which keys exist, so a denial does not depend on the wanted keys.
    if (answer.hasStrays) this.permissions.require('consume', log);
    return this.permissions.may('consume', log) ? answer : { ...answer, deleted: [] };
  }

  /** Ends the streams that `append` has opened to other nodes. Call this after the last answer. */
  close(): void {
    this.#openedAppends?.close();
  }

  get #appends(): SessionAppends {
    this.#openedAppends ??= new SessionAppends(this.#caller, this.permissions, this.#with);
    return this.#openedAppends;
  }
}
