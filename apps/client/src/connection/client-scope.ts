import type { groupsV1, logsV1, ServiceClient } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import { KeyOrder } from '../append/key-order.js';
import { KeyRouters } from '../append/key-routers.js';
import type { SenderObserver } from '../append/pending-batch.js';
import type { Sender } from '../append/sender.js';
import { WritePromises } from '../append/write-promises.js';
import type { ByName } from '../by-name.js';
import type { Directory } from '../cluster/directory.js';
import type { CommitlogError } from '../errors.js';
import { closed } from '../failures.js';
import type { Compression } from '../public/settings.js';
import type { ReadObserver } from '../read/stream.js';
import { settledOrLate } from '../waiting/settled-or-late.js';
import { Connections, type ConnectionsComponents, type ConnectionsInit } from './connections.js';
import type { ConsumerObserver } from './consumer-observer.js';
import { LogScope, type OpenReading } from './log-scope.js';
import { ScopeTable } from './scope-table.js';

export interface ClientScopeInit extends ConnectionsInit {
  readonly pendingBytesMax: number;
  /** Default: `none`. */
  readonly compression?: Compression;
}

/** Dependencies and observers of a client. */
export interface ClientScopeComponents extends ConnectionsComponents {
  /** Name of this process for operators, such as `worker-3:4711`. */
  readonly host: string;
  /** Makes a map that holds its values weakly. Default: one that keeps them. */
  readonly weakMap?: <Value extends object>() => ByName<Value>;
  readonly senderObserver?: (log: string) => SenderObserver;
  readonly consumerObserver?: (group: string) => ConsumerObserver;
  readonly readObserver?: ReadObserver;
  /** Adds the caller's trace context to a record of a transaction. */
  readonly withTrace?: (record: RecordInput) => RecordInput;
  /** Reports the failure of a producer, unless the function that it returns is called. */
  readonly reportUnlessSeen?: (error: CommitlogError) => () => void;
  /** Called when the servers or the leader of the log `default` have changed. */
  readonly onCluster?: (directory: Directory) => void;
  /** Releases the resources that the client was given. */
  readonly onClosed?: () => void;
}

/** How long `close` waits for a change to a log or group that has begun, in ms. */
const keepOpenMsMax = 1000;

/** What all logs of a client share: its connections, and the work that `close` must end. */
export class ClientScope {
  readonly init: ClientScopeInit;
  readonly components: ClientScopeComponents;
  readonly connections: Connections;
  readonly keyOrder: KeyOrder = new KeyOrder();
  readonly routers: KeyRouters;
  readonly #table: ScopeTable<LogScope>;
  readonly #writes = new WritePromises();
  /** The open tables. Other reads belong to the scope of their log. */
  readonly #readings = new Set<OpenReading>();
  /** What must end before the connections are closed. */
  readonly #closings: (() => Promise<void>)[] = [];
  /** See {@link keepOpenFor}. */
  readonly #unfinished = new Set<Promise<unknown>>();
  /** See {@link finishBeforeClose}. */
  readonly #begun = new Set<Promise<unknown>>();
  #isClosed = false;
  #awaitsHandovers = false;
  #closing: Promise<void> | undefined;

  constructor(init: ClientScopeInit, components: ClientScopeComponents) {
    const { weakMap = () => new Map(), backgroundClock, onCluster } = components;
    this.init = init;
    this.components = components;
    this.routers = new KeyRouters(weakMap(), {
      senderOf: (log, partitioning) => this.of(log).useAsPartition(partitioning).appends,
      locate: (log) => this.#table.byName.get(log)?.locate(),
      doubtProducers: (log) => this.#table.byName.get(log)?.doubtProducers(),
    });
    this.connections = new Connections(init, components);
    this.#table = new ScopeTable(weakMap(), backgroundClock);
    const { cluster } = this.connections;
    cluster.onChange(() => onCluster?.(cluster));
  }

  /** The scope that all handles of a log share. @throws CommitlogError `CLOSED` */
  of(log: string): LogScope {
    if (this.#isClosed) throw closed('the client');
    const known = this.#table.byName.get(log);
    if (known !== undefined && !known.isClosed) return known;
    const scope = this.open(log);
    this.#table.byName.set(log, scope);
    return scope;
  }

  /**
   * As {@link of}, but the scope is not shared, so the program cannot close it by its name. It
   * stays awake until the caller closes it.
   *
   * @throws CommitlogError `CLOSED`
   */
  open(log: string): LogScope {
    if (this.#isClosed) throw closed('the client');
    return new LogScope(log, this, this.#table);
  }

  /** The management of all logs. */
  get logs(): ServiceClient<typeof logsV1.LogsDefinition> {
    return this.connections.logs;
  }

  /** The consumer groups of the cluster. */
  get groups(): ServiceClient<typeof groupsV1.GroupsDefinition> {
    return this.connections.groups;
  }

  /** Runs `work` when the client is closed, while its connections are still open. */
  onClosing(work: () => Promise<void>): void {
    this.#closings.push(work);
  }

  /** Lets work that has begun make further calls and appends during `close`, for one deadline. */
  finishBeforeClose<T>(work: Promise<T>): Promise<T> {
    return trackIn(this.#begun, work);
  }

  /** Delays `close` for work that has begun and needs another call, by a second at most. */
  keepOpenFor<T>(work: Promise<T>): Promise<T> {
    return trackIn(this.#unfinished, work);
  }

  addReading(reading: OpenReading): void {
    this.#readings.add(reading);
  }

  removeReading(reading: OpenReading): void {
    this.#readings.delete(reading);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether handles refuse new calls. Earlier appends may still look for their partitions. */
  get isClosedToHandles(): boolean {
    return this.#isClosed || this.#awaitsHandovers;
  }

  /** Gives a program the outcome of a write that has just begun: see {@link WritePromises}. */
  handOut<R>(write: Promise<R>): Promise<R> {
    return this.#writes.handOut(write);
  }

  /** Never throws. Waits until all appends are settled, which their deadlines limit. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    // Handlers that are running may still append and read.
    if (this.#closings.length > 0) await Promise.all(this.#closings.map((close) => close()));
    const unlocated = this.#table.all.flatMap((scope) => scope.unlocatedSenders);
    if (unlocated.length > 0) await this.#awaitHandovers(unlocated);
    if (this.#begun.size > 0) await this.#waitFor(this.#begun, this.init.deadlineMs);
    const routing = this.routers.close();
    if (routing.length > 0) await this.#waitFor(routing, this.init.deadlineMs);
    this.#isClosed = true;
    await Promise.all(this.#table.all.map((scope) => scope.close()));
    for (const reading of [...this.#readings]) reading.end('disconnected');
    if (this.#unfinished.size > 0) await this.#waitFor(this.#unfinished, keepOpenMsMax);
    this.#table.stop();
    this.connections.close();
    this.components.onClosed?.();
  }

  /** Closes the client for the program's handles. It stays open for the scopes of partitions. */
  async #awaitHandovers(unlocated: readonly Sender[]): Promise<void> {
    this.#awaitsHandovers = true;
    for (const scope of this.#table.all) scope.stopHandles();
    await Promise.all(unlocated.map((sender) => sender.idle()));
  }

  #waitFor(work: Iterable<Promise<unknown>>, timeoutMs: number): Promise<void> {
    return settledOrLate(Promise.allSettled(work), timeoutMs, this.components.clock);
  }
}

/** Keeps the work in the set until it has settled. */
function trackIn<T>(running: Set<Promise<unknown>>, work: Promise<T>): Promise<T> {
  running.add(work);
  return work.finally(() => running.delete(work));
}
