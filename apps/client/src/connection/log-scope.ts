import type { groupsV1, logsV1, Partitioning, ServiceClient } from '@commitlog/api/client';
import { KeyOrder } from '../append/key-order.js';
import { hasGrownFrom } from '../append/key-router.js';
import { KeyRouters } from '../append/key-routers.js';
import { Sender } from '../append/sender.js';
import type { SenderObserver, SenderSettings } from '../append/sender-components.js';
import { ProducerWire, type ProducerWireInit } from '../append/wire.js';
import type { Directory } from '../cluster/directory.js';
import type { CommitlogError } from '../errors.js';
import { closed } from '../failures.js';
import type { Compression } from '../public/settings.js';
import type { ReadComponents, ReadObserver } from '../read/stream.js';
import type { LogCalls } from '../shared/shared-calls.js';
import { settledOrLate } from '../waiting/settled-or-late.js';
import { Connections, type ConnectionsComponents, type ConnectionsInit } from './connections.js';
import type { ConsumerObserver } from './consumer-observer.js';

export interface LogScopeInit extends ConnectionsInit {
  /** The log's name. */
  readonly log: string;
  readonly pendingBytesMax: number;
  /** Default: `none`. */
  readonly compression?: Compression;
}

/** Dependencies and observers of a scope. */
export interface LogScopeComponents extends ConnectionsComponents {
  /** Name of this process for operators, such as `worker-3:4711`. */
  readonly host: string;
  readonly senderObserver?: (log: string) => SenderObserver;
  readonly consumerObserver?: (group: string) => ConsumerObserver;
  readonly readObserver?: ReadObserver;
  readonly unknownOptions?: { check(call: string, options: unknown): void };
  /** Reports a problem that fails no call. A repeated message is ignored. */
  readonly warn?: (problem: CommitlogError) => void;
  /** Called when the servers or the leader of the client's first log have changed. */
  readonly onCluster?: (directory: Directory) => void;
  /** Releases the resources that the scope was given. */
  readonly onClosed?: () => void;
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

/** How long `close` waits for a change to a log or group that has begun, in ms. */
const keepOpenMsMax = 1000;

const independent = { mode: 'independent', isNamed: false, settleMs: 0 } as const;

/**
 * The senders and reads of one log. A client's first scope owns the connections, which all its
 * scopes use in the same way. Closing it closes the client.
 */
export class LogScope {
  readonly init: LogScopeInit;
  readonly directory: Directory;
  readonly components: LogScopeComponents;
  readonly connections: Connections;
  /** The scope that owns the connections: this one, or the one that has opened it. */
  readonly first: LogScope;
  /** Shared by all scopes of a client. */
  readonly keyOrder: KeyOrder;
  readonly routers: KeyRouters;
  readonly #calls: LogCalls;
  /** The scopes that use the connections of this one, including those that are closing. */
  readonly #others = new Set<LogScope>();
  /** The newest of them for each log name. */
  readonly #byName = new Map<string, LogScope>();
  readonly #senders = new Map<Sender, ProducerWire>();
  readonly #readings = new Set<OpenReading>();
  #appends: Sender | undefined;
  #strayAppends: Sender | undefined;
  /** What must end before the connections are closed. */
  readonly #closings: (() => Promise<void>)[] = [];
  /** See {@link keepOpenFor}. */
  readonly #unfinished = new Set<Promise<unknown>>();
  /** See {@link finishBeforeClose}. */
  readonly #begun = new Set<Promise<unknown>>();
  #isClosed = false;
  #closing: Promise<void> | undefined;

  constructor(init: LogScopeInit, components: LogScopeComponents, first?: LogScope) {
    this.init = init;
    this.components = components;
    this.first = first ?? this;
    this.keyOrder = first?.keyOrder ?? new KeyOrder();
    this.routers =
      first?.routers ?? new KeyRouters((log, partitioning) => this.of(log).useAsPartition(partitioning).appends);
    this.connections = first?.connections ?? new Connections(init, components);
    this.directory = this.connections.openDirectory(init.log, () => this.#senders.size > 0);
    this.#calls = this.connections.calls.callsOf(this.directory);
    if (this.first === this) this.directory.onChange(() => components.onCluster?.(this.directory));
  }

  /**
   * The scope of another log, over the same connections.
   *
   * @throws CommitlogError `CLOSED`
   */
  of(log: string): LogScope {
    if (this.first !== this) return this.first.of(log);
    if (this.isClosed) throw closed('the client');
    const known = this.#byName.get(log);
    if (known !== undefined && !known.isClosed) return known;
    const scope = this.open(log);
    this.#byName.set(log, scope);
    return scope;
  }

  /**
   * As {@link of}, but the scope is not shared, so the program cannot close it by its name.
   *
   * @throws CommitlogError `CLOSED`
   */
  open(log: string): LogScope {
    if (this.first !== this) return this.first.open(log);
    if (this.isClosed) throw closed('the client');
    const onClosed = (): void => {
      this.#others.delete(scope);
      if (this.#byName.get(log) === scope) this.#byName.delete(log);
    };
    const scope = new LogScope({ ...this.init, log }, { ...this.components, onClosed }, this);
    this.#others.add(scope);
    return scope;
  }

  /** The management of all logs. */
  get logs(): ServiceClient<typeof logsV1.LogsDefinition> {
    return this.connections.logs;
  }

  /** The consumer groups of the cluster. */
  get groups(): ServiceClient<typeof groupsV1.GroupsDefinition> {
    return this.connections.groups;
  }

  /** Number of logs that this client can read at the same time. */
  get readsMax(): number {
    return this.connections.calls.readsMax;
  }

  /** Runs `work` when the scope is closed, while its connections are still open. */
  onClosing(work: () => Promise<void>): void {
    this.#closings.push(work);
  }

  /** Lets work that has begun make further calls and appends during `close`, for one deadline. */
  finishBeforeClose<T>(work: Promise<T>): Promise<T> {
    this.#begun.add(work);
    return work.finally(() => this.#begun.delete(work));
  }

  /** Delays `close` for work that has begun and needs another call, by a second at most. */
  keepOpenFor<T>(work: Promise<T>): Promise<T> {
    this.#unfinished.add(work);
    return work.finally(() => this.#unfinished.delete(work));
  }

  /**
   * Finds a server and the leader, and checks that the log can be used.
   *
   * @throws CommitlogError `UNAVAILABLE`, `LOG_NOT_FOUND`, `PERMISSION_DENIED`, `UNAUTHENTICATED`
   */
  async connect(): Promise<void> {
    await this.connections.reach(this.directory);
    await this.connections.requireUsable(this.init.log, this.directory);
  }

  /** Notes that the log is a partition. Records that were divided in another way are refused. */
  useAsPartition(partitioning: Partitioning): this {
    // Appends that still wait stay with the former sender.
    if (!hasGrownFrom(this.directory.partitioning ?? partitioning, partitioning)) this.#appends = undefined;
    this.directory.partitioning = partitioning;
    return this;
  }

  /** The sender for appends without a producer. */
  get appends(): Sender {
    this.#appends ??= this.openSender(undefined, independent).sender;
    return this.#appends;
  }

  /** The same for the tombstones of keys that belong to another partition. */
  get strayAppends(): Sender {
    this.#strayAppends ??= this.openSender(undefined, { ...independent, allowsMovedKeys: true }).sender;
    return this.#strayAppends;
  }

  /** @throws CommitlogError `CLOSED` */
  openSender(
    name: string | undefined,
    {
      owner,
      allowsMovedKeys,
      ...how
    }: Pick<SenderSettings, 'mode' | 'isNamed' | 'settleMs'> & Pick<ProducerWireInit, 'owner' | 'allowsMovedKeys'>,
  ): OpenSender {
    if (this.#isClosed) throw closed('the log', { outcome: 'not-applied' });
    const { clock, backgroundClock, random, defer, senderObserver } = this.components;
    const { log, deadlineMs, pendingBytesMax, compression } = this.init;
    const producer = name ?? this.#drawName();
    const { connections, directory } = this;
    const init = { log, name: producer, deadlineMs, owner, allowsMovedKeys, compression };
    const nextAttempt = () => connections.nextAttempt();
    const { turns, timeouts } = connections;
    const wire = new ProducerWire(init, { client: this.#calls, directory, turns, clock, backgroundClock, nextAttempt });
    const observer = senderObserver?.(log);
    const onPartitioning = (found: Partitioning): void => this.routers.learn(log, found);
    const sender = new Sender(
      { deadlineMs, pendingBytesMax, ...how },
      { wire, clock, random, timeouts, defer, onPartitioning, ...(observer !== undefined && { observer }) },
    );
    wire.attach(sender);
    this.#senders.set(sender, wire);
    const release = (): void => {
      wire.close();
      this.#senders.delete(sender);
    };
    return { sender, release };
  }

  /** @throws CommitlogError `CLOSED` */
  addReading(reading: OpenReading): void {
    this.#readings.add(reading);
  }

  removeReading(reading: OpenReading): void {
    this.#readings.delete(reading);
  }

  get readComponents(): ReadComponents {
    const { connections, directory } = this;
    const { clock, random, readObserver: observer } = this.components;
    const isConnected = (): boolean => connections.cluster.connected.size > 0;
    const prefersLeader = (address: string): boolean => connections.prefersLeader(address);
    return { client: this.#calls, directory, isConnected, prefersLeader, clock, random, ...(observer && { observer }) };
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Never throws. Waits until all appends are settled, which their deadlines limit. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    // Handlers that are running may still append and read.
    if (this.#closings.length > 0) await Promise.all(this.#closings.map((close) => close()));
    if (this.#begun.size > 0) await this.#waitFor(this.#begun, this.init.deadlineMs);
    const routing = this.first === this ? this.routers.close() : [];
    if (routing.length > 0) await this.#waitFor(routing, this.init.deadlineMs);
    this.#isClosed = true;
    for (const sender of this.#senders.keys()) sender.close('the log');
    await Promise.all([...this.#others].map((other) => other.close()));
    for (const reading of [...this.#readings]) reading.end('disconnected');
    for (const [sender, wire] of this.#senders) {
      if (sender.pending > 0) await sender.idle();
      sender.abandon(closed('the log'));
      wire.close();
    }
    if (this.#unfinished.size > 0) await this.#waitFor(this.#unfinished, keepOpenMsMax);
    // Only now: pending appends may need a new leader.
    this.connections.closeDirectory(this.directory);
    if (this.first === this) this.connections.close();
    this.components.onClosed?.();
  }

  #waitFor(work: Iterable<Promise<unknown>>, timeoutMs: number): Promise<void> {
    return settledOrLate(Promise.allSettled(work), timeoutMs, this.components.clock);
  }

  /**
   * A random name, used by this client only. Opening it again fences batches that this client sent
   * earlier.
   */
  #drawName(): string {
    return Buffer.from(this.components.random.bytes(16)).toString('hex');
  }
}
