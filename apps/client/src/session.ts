import {
  ApiChannel,
  ApiError,
  type CallObserver,
  type ChannelCredentials,
  groupsV1,
  logsV1,
  logV1,
  manyLogsV1,
  type ServiceClient,
  TlsHandshakeError,
} from '@commitlog/api/client';
import { type Clock, type Random, sleep, type Timer } from '@commitlog/runtime';
import { Sender } from './append/sender.js';
import type { SenderObserver, SenderSettings } from './append/sender-components.js';
import { ProducerWire, type ProducerWireInit } from './append/wire.js';
import { answerOf, type ClusterAnswer, Directory } from './cluster/directory.js';
import { LogLocator, type Wanted } from './cluster/log-locator.js';
import { type DirectoryTarget, serveDirectory } from './cluster/resolver.js';
import { CommitlogError } from './errors.js';
import { closed, isPassing, toCommitlogError } from './failures.js';
import type { LogReading } from './read/log-reading.js';
import type { ReadComponents, ReadObserver } from './read/stream.js';
import type { Compression } from './settings.js';
import { SharedCalls } from './shared/shared-calls.js';

export interface SessionInit {
  /** The log's name. */
  readonly log: string;
  readonly servers: readonly string[];
  readonly deadlineMs: number;
  readonly pendingBytesMax: number;
  /** Default: `none`. */
  readonly compression?: Compression;
}

/** Dependencies and observers of a session. */
export interface SessionComponents {
  readonly credentials: ChannelCredentials;
  readonly clock: Clock;
  /** A clock whose timers do not keep the process alive. */
  readonly backgroundClock: Clock;
  readonly random: Random;
  /** Name of this process for operators, such as `worker-3:4711`. */
  readonly host: string;
  readonly defer: (work: () => void) => void;
  readonly callObservers?: readonly CallObserver[];
  readonly senderObserver?: (log: string) => SenderObserver;
  readonly readObserver?: ReadObserver;
  /** Called when the servers or the leader have changed. */
  readonly onCluster?: (directory: Directory) => void;
  /** Releases the resources that the session was given. */
  readonly onClosed?: () => void;
}

/** A sender, and a function that closes its connection. */
export interface OpenSender {
  readonly sender: Sender;
  readonly release: () => void;
}

/** Interval at which the client asks for the servers of the cluster, in ms. */
const refreshEveryMs = 30_000;
/** Timeout of one `GetServers` call, in ms. */
const askMs = 1000;
/**
 * After this time without data, a connection with open calls is replaced, in ms. A server that has
 * lost power does not close its connections.
 */
const silentMsMax = 2000;
/** Maximum delay between two attempts to connect to a server, in ms. */
const reconnectMsMax = 500;
/** Delay before the next attempt when no server has responded, or none knows a leader, in ms. */
const lookAgainMs = 50;
/** How long `close` waits for a change to a log or group that has begun, in ms. */
const keepOpenMsMax = 1000;

/**
 * The senders and reads of a log, and the connections that they use. The sessions of a client's
 * other logs share its connections.
 */
export class Session {
  readonly init: SessionInit;
  readonly directory: Directory;
  readonly client: ServiceClient<typeof logV1.LogDefinition>;
  readonly components: SessionComponents;
  readonly #channel: ApiChannel;
  /** What all logs but the first share: appends and reads, and lookups of leaders. */
  readonly #shared: { readonly calls: SharedCalls; readonly locator: LogLocator };
  readonly #target: DirectoryTarget;
  /** The session whose connections this one uses, if it has none of its own. */
  readonly #first: Session | undefined;
  /** The sessions that use the connections of this one, including those that are closing. */
  readonly #others = new Set<Session>();
  /** The newest of them for each log name. */
  readonly #byName = new Map<string, Session>();
  readonly #senders = new Set<Sender>();
  readonly #readings = new Set<LogReading<unknown>>();
  #appends: Sender | undefined;
  /** What must end before the connections are closed. */
  readonly #closings: (() => Promise<void>)[] = [];
  /** See {@link keepOpenFor}. */
  readonly #unfinished = new Set<Promise<unknown>>();
  /** The client's last request to open a producer. Only in the first session. */
  #lastAttempt: logV1.OpenAttempt | undefined;
  #isClosed = false;
  #closing: Promise<void> | undefined;
  #refreshTimer: Timer | undefined;

  constructor(init: SessionInit, components: SessionComponents, first?: Session) {
    this.init = init;
    this.components = components;
    this.#first = first;
    const { backgroundClock } = components;
    const pause = () => sleep(lookAgainMs, backgroundClock);
    if (first !== undefined) {
      this.#channel = first.#channel;
      this.#shared = first.#shared;
      this.#target = first.#target;
      const ask = (minLeaderTerm?: number) => this.#shared.locator.locate(() => this.#wanted, minLeaderTerm);
      this.directory = new Directory(init.servers, { ask, pause, askedMax: 1 });
      this.#target.followLeader(this.directory);
      this.client = this.#shared.calls.clientOf(this.directory);
      return;
    }
    this.directory = new Directory(init.servers, { ask: (minLeaderTerm) => this.#ask(minLeaderTerm), pause });
    this.directory.onChange(() => components.onCluster?.(this.directory));
    this.#target = serveDirectory(this.directory);
    this.#target.followLeader(this.directory);
    this.#channel = new ApiChannel(
      {
        ...{ target: this.#target.target, deadlineMs: init.deadlineMs, silentMsMax },
        options: { 'grpc.enable_http_proxy': 0, 'grpc.max_reconnect_backoff_ms': reconnectMsMax },
      },
      { credentials: components.credentials, observers: components.callObservers ?? [] },
    );
    // The first log has calls of its own, which servers of all releases answer.
    this.client = this.#channel.client(logV1.LogDefinition);
    const shared = {
      ...{ log: this.client, manyLogs: this.#channel.client(manyLogsV1.ManyLogsDefinition) },
      ...{ cluster: this.directory, clock: components.clock },
    };
    this.#shared = { calls: new SharedCalls(shared), locator: new LogLocator(shared) };
    this.directory.onConnected((added) => {
      for (const { directory } of this.#others) {
        if (directory.leader !== undefined && added.has(directory.leader)) directory.leaderConnected();
      }
    });
    // Only the first log looks for its leader regularly. The others, of which there may be
    // thousands, do so after a lost connection or an acknowledgement with a higher term.
    this.#refreshLater();
  }

  /** Asks a server for the servers of the first log, and the leader among them. */
  async #ask(minLeaderTerm: number | undefined): Promise<ClusterAnswer> {
    const { log, deadlineMs } = this.init;
    // Servers of the first release have only the default log.
    const ofLog = log === 'default' ? {} : { log };
    const isWaiting = minLeaderTerm !== undefined;
    const request = isWaiting ? { ...ofLog, minLeaderTerm: BigInt(minLeaderTerm) } : ofLog;
    const timeoutMs = Math.min(isWaiting ? 2 * askMs : askMs, deadlineMs);
    return answerOf(await this.client.getServers(request, { timeoutMs }));
  }

  /** What the search for the leader needs to know about the log. */
  get #wanted(): Wanted {
    const servers = this.directory.servers.map(({ address }) => address);
    return { log: this.init.log, servers, leader: this.directory.leader, isForAppend: this.#senders.size > 0 };
  }

  /**
   * The session of another log, over the same connections.
   *
   * @throws CommitlogError `CLOSED`
   */
  of(log: string): Session {
    if (this.#first !== undefined) return this.#first.of(log);
    if (this.isClosed) throw closed('the client');
    const known = this.#byName.get(log);
    if (known !== undefined && !known.isClosed) return known;
    const onClosed = (): void => {
      this.#others.delete(session);
      if (this.#byName.get(log) === session) this.#byName.delete(log);
    };
    const session = new Session({ ...this.init, log }, { ...this.components, onClosed }, this);
    this.#others.add(session);
    this.#byName.set(log, session);
    return session;
  }

  /** The management of all logs. */
  get logs(): ServiceClient<typeof logsV1.LogsDefinition> {
    return this.#channel.client(logsV1.LogsDefinition);
  }

  /** The consumer groups of the cluster. */
  get groups(): ServiceClient<typeof groupsV1.GroupsDefinition> {
    return this.#channel.client(groupsV1.GroupsDefinition);
  }

  /** The session with the connections that this one uses. */
  get first(): Session {
    return this.#first ?? this;
  }

  /** Number of logs that this client can read at the same time. */
  get readsMax(): number {
    return this.#shared.calls.readsMax;
  }

  /** Runs `work` when the session is closed, while its connections are still open. */
  onClosing(work: () => Promise<void>): void {
    this.#closings.push(work);
  }

  /** Delays `close` for work that has begun and needs another call, by a second at most. */
  keepOpenFor<T>(work: Promise<T>): Promise<T> {
    this.#unfinished.add(work);
    return work.finally(() => this.#unfinished.delete(work));
  }

  /** Finds servers that have joined, even if no call fails. */
  #refreshLater(): void {
    this.#refreshTimer = this.components.backgroundClock.after(refreshEveryMs, () => {
      // Skip the refresh while the session has not been used.
      if (this.directory.term > 0) void this.directory.refresh();
      this.#refreshLater();
    });
  }

  /**
   * Finds a server and the leader, and checks that the log can be used.
   *
   * @throws CommitlogError `UNAVAILABLE`, `LOG_NOT_FOUND`, `PERMISSION_DENIED`, `UNAUTHENTICATED`
   */
  async connect(): Promise<void> {
    const { clock } = this.components;
    const { deadlineMs } = this.init;
    let timer: Timer | undefined;
    const isLate = new Promise<true>((resolve) => {
      timer = clock.after(deadlineMs, () => resolve(true));
    });
    try {
      while (!(await Promise.race([this.directory.refresh(), isLate.then(() => undefined)]))) {
        this.requireFittingTls();
        if (this.directory.refusal !== undefined) throw toCommitlogError(this.directory.refusal);
        const pause = new Promise<false>((resolve) => clock.after(lookAgainMs, () => resolve(false)));
        if (await Promise.race([isLate, pause])) throw this.#unreached();
      }
    } finally {
      timer?.cancel();
    }
    await this.#requireLog();
  }

  /** @throws CommitlogError if the log does not exist, or this client has no grant for it */
  async #requireLog(): Promise<void> {
    const { log, deadlineMs } = this.init;
    try {
      await this.client.getServers({ log }, { timeoutMs: Math.min(askMs, deadlineMs) });
    } catch (error) {
      // A server that is gone says nothing about the log.
      if (!(error instanceof ApiError) || isPassing(error)) return;
      throw toCommitlogError(error);
    }
  }

  /** @throws CommitlogError if the TLS settings fit none of the servers: waiting would not help */
  requireFittingTls(): void {
    const { servers } = this.init;
    const errors = servers.map((server) => this.#channel.connectionErrors.get(server));
    if (!errors.every((error) => error instanceof TlsHandshakeError)) return;
    const [cause] = errors;
    throw new CommitlogError('UNAVAILABLE', `cannot connect to ${servers[0]}: ${cause!.message}`, { cause });
  }

  #unreached(): CommitlogError {
    const { deadlineMs, servers } = this.init;
    const { trouble } = this.directory;
    const why = trouble instanceof Error ? `: ${trouble.message}` : '';
    const message = `no server of ${servers.join(', ')} responded within ${deadlineMs} ms${why}`;
    return new CommitlogError('UNAVAILABLE', message, { retryable: true, cause: trouble });
  }

  /** The sender for appends without a producer. */
  get appends(): Sender {
    this.#appends ??= this.openSender(this.#drawName(), { mode: 'independent', isNamed: false, settleMs: 0 }).sender;
    return this.#appends;
  }

  /** @throws CommitlogError `CLOSED` */
  openSender(
    name: string | undefined,
    { owner, ...how }: Pick<SenderSettings, 'mode' | 'isNamed' | 'settleMs'> & Pick<ProducerWireInit, 'owner'>,
  ): OpenSender {
    if (this.#isClosed) throw closed('the log', { outcome: 'not-applied' });
    const { clock, backgroundClock, random, defer, senderObserver } = this.components;
    const { log, deadlineMs, pendingBytesMax, compression } = this.init;
    const producer = name ?? this.#drawName();
    const { client, directory } = this;
    const init = { log, name: producer, deadlineMs, owner, compression };
    const findsLeader = this.#first !== undefined;
    const nextAttempt = () => this.first.#nextAttempt();
    const wire = new ProducerWire(init, { client, directory, clock, backgroundClock, nextAttempt, findsLeader });
    const observer = senderObserver?.(log);
    const sender = new Sender(
      { deadlineMs, pendingBytesMax, ...how },
      { wire, clock, random, defer, ...(observer !== undefined && { observer }) },
    );
    wire.attach(sender);
    this.#senders.add(sender);
    const release = (): void => {
      wire.close();
      this.#senders.delete(sender);
    };
    return { sender, release };
  }

  /** @throws CommitlogError `CLOSED` */
  addReading<T>(reading: LogReading<T>): void {
    this.#readings.add(reading as LogReading<unknown>);
  }

  removeReading<T>(reading: LogReading<T>): void {
    this.#readings.delete(reading as LogReading<unknown>);
  }

  get readComponents(): ReadComponents {
    const { client, directory } = this;
    const { clock, random, readObserver: observer } = this.components;
    const isConnected = (): boolean => (this.#first ?? this).directory.connected.size > 0;
    return { client, directory, isConnected, clock, random, ...(observer && { observer }) };
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Never throws. Takes at most `deadlineMs`, after which all appends are settled. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    // Handlers that are running may still append and read.
    if (this.#closings.length > 0) await Promise.all(this.#closings.map((close) => close()));
    this.#isClosed = true;
    this.#refreshTimer?.cancel();
    for (const sender of this.#senders) sender.close('the log');
    await Promise.all([...this.#others].map((other) => other.close()));
    for (const reading of [...this.#readings]) reading.end('disconnected');
    for (const sender of this.#senders) {
      while (sender.pending > 0) await new Promise<void>((resolve) => sender.onProgress(resolve));
      sender.abandon(closed('the log'));
    }
    if (this.#unfinished.size > 0) await this.#waitForUnfinished();
    // Only now: pending appends may need a new leader.
    this.directory.stopSeeking();
    if (this.#first === undefined) {
      this.#channel.close();
      this.#target.forget();
    }
    this.components.onClosed?.();
  }

  async #waitForUnfinished(): Promise<void> {
    let timer: Timer | undefined;
    const late = new Promise<void>((resolve) => {
      timer = this.components.clock.after(keepOpenMsMax, resolve);
    });
    await Promise.race([late, Promise.allSettled(this.#unfinished)]);
    timer?.cancel();
  }

  /**
   * A random name, used by this client only. Opening it again fences batches that this client sent
   * earlier.
   */
  #drawName(): string {
    return Buffer.from(this.components.random.bytes(16)).toString('hex');
  }

  #nextAttempt(): logV1.OpenAttempt {
    const last = this.#lastAttempt;
    const clientId = last?.clientId ?? Buffer.from(this.components.random.bytes(8)).readBigUInt64LE();
    this.#lastAttempt = { clientId, number: (last?.number ?? 0n) + 1n };
    return this.#lastAttempt;
  }
}
