import type { groupsV1, logsV1, Partitioning, ServiceClient } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import { KeyOrder } from '../append/key-order.js';
import { hasGrownFrom } from '../append/key-router.js';
import { KeyRouters } from '../append/key-routers.js';
import type { LogRouter } from '../append/log-router.js';
import type { SenderSettings } from '../append/pending-appends.js';
import type { SenderObserver } from '../append/pending-batch.js';
import { type ProducerProgress, Sender } from '../append/sender.js';
import { ProducerTransport, type ProducerTransportInit } from '../append/transport.js';
import { WritePromises } from '../append/write-promises.js';
import type { ByName } from '../by-name.js';
import type { Cluster, ClusterAnswer, Directory } from '../cluster/directory.js';
import type { CommitlogError } from '../errors.js';
import { closed } from '../failures.js';
import type { Compression } from '../public/settings.js';
import type { ReadComponents, ReadObserver } from '../read/stream.js';
import type { LogCalls } from '../shared/shared-calls.js';
import { settledOrLate } from '../waiting/settled-or-late.js';
import { Connections, type ConnectionsComponents, type ConnectionsInit } from './connections.js';
import type { ConsumerObserver } from './consumer-observer.js';
import { ScopeTable, type ShareServers } from './scope-table.js';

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
      doubtProducers: (log) => this.doubtProducers(log),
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

  /** See {@link LogScope.doubtProducers}. */
  doubtProducers(log: string): void {
    this.#table.byName.get(log)?.doubtProducers();
  }

  /** Resolves when the appends to a log that are open now have settled, or after one deadline. */
  async appendsSettled(log: string): Promise<void> {
    const scopes = [...this.#table.awake].filter((scope) => scope.init.log === log);
    const open = scopes.flatMap((scope) => scope.busySenders).map((sender) => sender.caughtUp());
    if (open.length > 0) await this.#waitFor(open, this.init.deadlineMs);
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

export interface LogScopeInit extends ClientScopeInit {
  /** The log's name. */
  readonly log: string;
}

/** A sender, and a function that closes its connection. */
export interface OpenSender {
  readonly sender: Sender;
  readonly release: () => void;
}

/** A read or a table, which ends when its scope is closed. */
export interface OpenReading {
  end(ending: 'disconnected'): void;
}

/** The producer of a handle, whose appends may go to the scopes of partitions. */
export interface OpenProducer {
  /** Accepts no more appends. */
  stop(): void;
  /** Waits for its appends, and closes its connections. */
  drain(): Promise<void>;
}

const independent = { mode: 'independent', isNamed: false, settleMs: 0 } as const;

/** What a scope has while it is in use: several kilobytes. */
interface Awake {
  readonly isAwake: true;
  readonly directory: Directory;
  readonly calls: LogCalls;
  readonly senders: Map<Sender, ProducerTransport>;
  readonly readings: Set<OpenReading>;
  producers?: Set<OpenProducer>;
  appends?: Sender | undefined;
  strayAppends?: Sender;
}

/** What an idle scope keeps, so that it can continue without a request. */
interface Asleep extends ClusterAnswer {
  readonly isAwake: false;
  readonly partitioning: Partitioning | undefined;
  /**
   * The producer of {@link LogScope.appends}. After an unknown outcome it has no progress, and
   * opening its name again fences the batches that may still arrive.
   */
  readonly producerName: string | undefined;
  readonly progress: ProducerProgress | undefined;
}

/**
 * The senders and reads of one log. A shared scope sleeps while it is idle, and wakes at its next
 * use.
 */
export class LogScope {
  readonly init: LogScopeInit;
  readonly client: ClientScope;
  /** Shared by the handles of this scope, from their first append on. */
  router: LogRouter | undefined;
  readonly #table: ScopeTable<LogScope>;
  #state: Awake | Asleep;
  #isClosed = false;
  #closing: Promise<void> | undefined;

  constructor(log: string, client: ClientScope, table: ScopeTable<LogScope>) {
    this.init = { ...client.init, log };
    this.client = client;
    this.#table = table;
    this.#state = this.#newState();
  }

  get directory(): Directory {
    return this.#awake().directory;
  }

  /** The log's servers as they were last known. Does not wake the scope. */
  get cluster(): Cluster {
    const { term, servers } = this.#state.isAwake ? this.#state.directory : this.#state;
    return { term, servers };
  }

  /** False once the name is known to be that of one log. */
  get mayHavePartitions(): boolean {
    const { term, partitioning } = this.#state.isAwake ? this.#state.directory : this.#state;
    return term === 0 && partitioning === undefined && this.init.log !== 'default';
  }

  /** Makes `close` end this producer. @returns a function that undoes this */
  addProducer(producer: OpenProducer): () => void {
    const state = this.#awake();
    state.producers ??= new Set();
    state.producers.add(producer);
    return () => void state.producers!.delete(producer);
  }

  /**
   * Finds a server and the leader, and checks that the log can be used.
   *
   * @throws CommitlogError `UNAVAILABLE`, `LOG_NOT_FOUND`, `PERMISSION_DENIED`, `UNAUTHENTICATED`
   */
  async connect(): Promise<void> {
    await this.client.connections.reach(this.directory);
    await this.client.connections.requireUsable(this.init.log, this.directory);
  }

  /** Notes that the log is a partition. Records that were divided in another way are refused. */
  useAsPartition(partitioning: Partitioning): this {
    const state = this.#awake();
    // Appends that still wait stay with the former sender.
    if (!hasGrownFrom(state.directory.partitioning ?? partitioning, partitioning)) state.appends = undefined;
    state.directory.partitioning = partitioning;
    return this;
  }

  /** Asks for the log's servers in the background, unless they are known. */
  locate(): void {
    // The senders of this turn ask for themselves, and only a limited number of them at a time.
    this.client.components.defer(() => {
      const hasSenders = this.#state.isAwake && this.#state.senders.size > 0;
      if (!this.#isClosed && !hasSenders && this.cluster.servers.length === 0) void this.directory.refresh();
    });
  }

  /** See {@link Sender.doubtProducer}. Does not wake the scope. */
  doubtProducers(): void {
    if (this.#state.isAwake) for (const sender of this.#state.senders.keys()) sender.doubtProducer();
    else this.#state = { ...this.#state, progress: undefined };
  }

  /** The sender for appends without a producer. Only a router may keep it while it is idle. */
  get appends(): Sender {
    const state = this.#awake();
    state.appends ??= this.openSender(undefined, independent).sender;
    return state.appends;
  }

  /** The same for the tombstones of keys that belong to another partition. */
  get strayAppends(): Sender {
    const state = this.#awake();
    state.strayAppends ??= this.openSender(undefined, { ...independent, allowsMovedKeys: true }).sender;
    return state.strayAppends;
  }

  /** @throws CommitlogError `CLOSED` */
  openSender(
    name: string | undefined,
    {
      owner,
      allowsMovedKeys,
      ...how
    }: Pick<SenderSettings, 'mode' | 'isNamed' | 'settleMs'> & Pick<ProducerTransportInit, 'owner' | 'allowsMovedKeys'>,
  ): OpenSender {
    if (this.#isClosed) throw closed('the log', { outcome: 'not-applied' });
    const { clock, backgroundClock, random, defer, senderObserver } = this.client.components;
    const { log, deadlineMs, pendingBytesMax, compression } = this.init;
    const producer = name ?? this.#drawName();
    const { connections } = this.client;
    const { directory, calls, senders } = this.#awake();
    const init = { log, name: producer, isTemporary: !how.isNamed, deadlineMs, owner, allowsMovedKeys, compression };
    const nextAttempt = () => connections.nextAttempt();
    const { sinks, timeouts } = connections;
    const transport = new ProducerTransport(init, {
      client: calls,
      directory,
      sinks,
      clock,
      backgroundClock,
      nextAttempt,
    });
    const observer = senderObserver?.(log);
    const onPartitioning = (found: Partitioning): void => this.client.routers.learn(log, found);
    const sender = new Sender(
      { log: this.init.log, deadlineMs, pendingBytesMax, ...how },
      { transport, clock, random, timeouts, defer, onPartitioning, ...(observer !== undefined && { observer }) },
    );
    transport.attach(sender);
    senders.set(sender, transport);
    const release = (): void => {
      transport.close();
      senders.delete(sender);
    };
    return { sender, release };
  }

  /** @throws CommitlogError `CLOSED` */
  addReading(reading: OpenReading): void {
    this.#awake().readings.add(reading);
  }

  removeReading(reading: OpenReading): void {
    if (this.#state.isAwake) this.#state.readings.delete(reading);
  }

  get readComponents(): ReadComponents {
    const { connections } = this.client;
    const { directory, calls } = this.#awake();
    const { clock, random, readObserver: observer } = this.client.components;
    const isConnected = (): boolean => connections.cluster.connected.size > 0;
    const prefersLeader = (address: string): boolean => connections.prefersLeader(address);
    const { zone, readStarts: starts } = connections;
    return {
      client: calls,
      starts,
      directory,
      isConnected,
      prefersLeader,
      zone,
      clock,
      random,
      ...(observer && { observer }),
    };
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether handles refuse new calls. Earlier appends may still look for their partitions. */
  get isClosedToHandles(): boolean {
    return this.#isClosed || this.client.isClosedToHandles;
  }

  /** Never throws. Waits until all appends are settled, which their deadlines limit. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** The senders with open appends. Does not wake the scope. */
  get busySenders(): readonly Sender[] {
    return this.#state.isAwake ? [...this.#state.senders.keys()].filter(({ pending }) => pending > 0) : [];
  }

  /** The senders whose appends may still go to partitions. */
  get unlocatedSenders(): readonly Sender[] {
    return this.mayHavePartitions ? this.busySenders.filter(({ findPartitions }) => findPartitions) : [];
  }

  /** Ends the reads and producers of its handles. Earlier appends continue. */
  stopHandles(): void {
    const state = this.#state;
    if (!state.isAwake) return;
    for (const reading of [...state.readings]) reading.end('disconnected');
    for (const producer of state.producers ?? []) producer.stop();
  }

  /** See {@link ScopeTable}. @returns whether the scope was idle, and sleeps now */
  trySleep(share: ShareServers): boolean {
    const state = this.#state;
    const isShared = this.#table.byName.get(this.init.log) === this;
    if (!state.isAwake || !isShared || this.#closing !== undefined || !isIdle(state)) return false;
    const { directory, senders, appends } = state;
    // The directory of `default` is that of the cluster, and stays.
    if (directory === this.client.connections.cluster) return false;
    this.#state = {
      isAwake: false,
      term: directory.term,
      servers: share(directory.servers),
      batchBytesMax: directory.batchBytesMax,
      acceptsLz4: directory.acceptsLz4,
      partitioning: directory.partitioning,
      producerName: appends && senders.get(appends)!.name,
      progress: appends?.progress,
    };
    for (const [sender, transport] of senders) {
      sender.router?.forget(sender);
      // Its timer for deadlines would keep it in memory.
      sender.close('the log');
      transport.close();
    }
    senders.clear();
    if (this.router?.isPlain) this.router = undefined;
    // The reads of a consumer may still use it. They only need `refresh`, which keeps working.
    this.client.connections.closeDirectory(directory);
    return true;
  }

  /** @throws CommitlogError `CLOSED` if the scope was closed while it slept */
  #awake(): Awake {
    const before = this.#state;
    if (before.isAwake) return before;
    if (this.#isClosed) throw closed('the log', { outcome: 'not-applied' });
    const state = this.#newState();
    this.#state = state;
    state.directory.update(before);
    state.directory.partitioning = before.partitioning;
    if (before.producerName !== undefined) {
      state.appends = this.openSender(before.producerName, independent).sender;
      if (before.progress !== undefined) state.appends.continueFrom(before.progress);
    }
    return state;
  }

  #newState(): Awake {
    const senders = new Map<Sender, ProducerTransport>();
    // With `auto-create`, a lookup for an append creates the log. So a caller must be waiting.
    const isForAppend = (): boolean => [...senders.keys()].some(({ hasCallers }) => hasCallers);
    const directory = this.client.connections.openDirectory(this.init.log, isForAppend);
    this.#table.noteAwake(this);
    return {
      isAwake: true,
      directory,
      calls: this.client.connections.calls.callsOf(directory),
      senders,
      readings: new Set(),
    };
  }

  async #close(): Promise<void> {
    if (this.#state.isAwake) await this.#closeAwake(this.#state);
    else this.#isClosed = true;
    await this.router?.drain();
    this.#table.noteClosed(this);
  }

  async #closeAwake({ directory, senders, readings, producers = new Set() }: Awake): Promise<void> {
    this.#isClosed = true;
    for (const sender of senders.keys()) sender.close('the log');
    for (const producer of producers) producer.stop();
    for (const reading of [...readings]) reading.end('disconnected');
    for (const [sender, transport] of senders) {
      if (sender.pending > 0) await sender.idle();
      sender.abandon(closed('the log'));
      transport.close();
    }
    await Promise.all([...producers].map((producer) => producer.drain()));
    // Only now: pending appends may need a new leader.
    this.client.connections.closeDirectory(directory);
  }

  /**
   * A random name, used by this client only. Opening it again fences batches that this client sent
   * earlier.
   */
  #drawName(): string {
    return Buffer.from(this.client.components.random.bytes(16)).toString('hex');
  }
}

function isIdle({ senders, readings }: Awake): boolean {
  if (readings.size > 0) return false;
  return [...senders].every(([sender, transport]) => sender.isReplaceable && transport.isIdle);
}
