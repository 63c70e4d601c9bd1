import { setMaxListeners } from 'node:events';
import type { SystemStore } from '@commitlog/cluster';
import { handOverAll, leadsOthers } from '@commitlog/cluster';
import { KvError } from '@commitlog/kv';
import {
  type Housekeeper,
  ownersOf,
  type ReplicatedLog,
  type ReplicatedLogComponents,
  Reserve,
  type ServedLog,
} from '@commitlog/replicated-log';
import { Pace, type Repetition, repeat, sleep, TaskLimit } from '@commitlog/runtime';
import { entryOf, isForksOnly, isPlaced, keys, logsPerTurn, ownCopy, readEntry } from '../records/catalog-records.js';
import type { Catalog, CatalogEntry, CatalogLog } from '../records/catalog-types.js';
import { ReplicaRegister } from '../records/replica-register.js';
import { AcceptedReplicas, type AcceptedReplicasComponents } from './accepted-replicas.js';
import { CarriedIndex } from './carried-index.js';
import { leaveToNodesWithSpace } from './full-leader.js';
import { HostedLog, type HostedLogComponents, type ReplicaQuarantine } from './hosted-log.js';
import { LeaderPoll } from './leader-poll.js';
import type { LogChanges } from './log-changes.js';
import { MoveRules, moveLimits } from './move-rules.js';
import { type HostedLogInit, placedSettings, ReplicaOpener, type ReplicaOpenerComponents } from './replica-opener.js';

export interface ReplicasComponents
  extends Omit<
      ReplicaOpenerComponents,
      'shared' | 'register' | 'carried' | 'rules' | 'housekeeper' | 'carrierOf' | 'currentEntry'
    >,
    Pick<
      ReplicatedLogComponents,
      | 'host'
      | 'files'
      | 'clock'
      | 'random'
      | 'journal'
      | 'housekeeper'
      | 'diskBudget'
      | 'isClockTrusted'
      | 'outcomeOfOverdue'
    >,
    Required<Pick<ReplicatedLogComponents, 'onProblem'>> {
  readonly quarantine: ReplicaQuarantine;
  /** Without it, accepted replicas open as they are. */
  readonly accepted?: Pick<AcceptedReplicasComponents, 'mark' | 'askMember' | 'liveness'>;
  readonly catalog: Pick<Catalog, 'watch' | 'entries'>;
  /** Awaited before the catalog learns that a replica of this node is lost. */
  readonly beforeLoss?: () => Promise<void>;
  /** Told about each change of a log in the catalog. */
  readonly changes: Pick<LogChanges, 'ring'>;
  /** Called with each log at the start, and after each change. */
  readonly onLog?: (log: CatalogLog) => void;
  /** The log `default`, which every node has, and which this class neither opens nor closes. */
  readonly defaultLog: { readonly id: string; readonly log: ReplicatedLog };
}

/** A node with thousands of replicas opens them in turn, so that the first ones serve early. */
const openingMax = 8;
/**
 * New replicas have no data to read. They wait for the disk and for the catalog, where those that
 * are created at the same time share transactions. With more at a time, all would finish late on a
 * busy node, and clients would see no progress. The catalog's syncs would wait behind theirs, too.
 */
const creatingMax = 16;
/**
 * Enough for the elections, trims and starts of thousands of logs on a full disk. Each replica with
 * work asks for the free space once a second.
 */
const sharedReserve = { name: 'RESERVE-OTHERS', bytes: 2 * 1024 * 1024, answerMs: 250 };
const watchAgainMs = 1000;
const pruneEveryMs = 3_600_000;
const closeForgottenEveryMs = 60_000;
/** If a new replica takes longer to open, the readers on this node read from the others. */
const readersWaitMs = 500;

/**
 * Opens the replicas that the catalog has assigned to this node, and deletes those that have left.
 */
export class Replicas {
  /** Runs the background work of all replicas. */
  readonly housekeeper: Housekeeper;
  readonly #init: HostedLogInit;
  readonly #with: ReplicasComponents;
  readonly #ofLogs: HostedLogComponents;
  readonly #logs: Map<string, HostedLog> = new Map();
  readonly #carried = new CarriedIndex();
  readonly #poll: LeaderPoll;
  readonly #closed = new AbortController();
  readonly #accepted: AcceptedReplicas | undefined;
  #following: Promise<void> | undefined;
  #polling: Promise<void> | undefined;
  #pruning: readonly Repetition[] = [];

  constructor(init: HostedLogInit, components: ReplicasComponents) {
    this.#init = init;
    // Each call of the store listens, and many logs may open at the same time.
    setMaxListeners(0, this.#closed.signal);
    this.#with = { ...components, store: endedBy(this.#closed.signal, components.store) };
    const { host, files, clock, random, isClockTrusted, onProblem, quarantine, logger, metrics } = components;
    const { housekeeper, diskBudget } = ownersOf(components);
    this.housekeeper = housekeeper;
    const shared: ReplicatedLogComponents = {
      host,
      files,
      clock,
      random,
      onProblem,
      housekeeper,
      diskBudget,
      ...(isClockTrusted && { isClockTrusted }),
      // In the directory of `default`, which every node has on the disk of its replicas.
      reserve: new Reserve(`${init.dir}/${components.defaultLog.id}`, files, sharedReserve),
      journal: components.journal,
      outcomeOfOverdue: components.outcomeOfOverdue,
      moves: {
        hasMoved: async (id) => (await this.#read(id, true))?.log.carrier === undefined,
        successorOf: (id) => this.#successorOf(id),
      },
    };
    this.#accepted =
      components.accepted &&
      new AcceptedReplicas(init, {
        ...{ ...this.#with, ...shared, ...components.accepted },
        settingsOf: (log, replica) => placedSettings(log, replica, init, this.#carried),
        signal: this.#closed.signal,
      });
    const register = new ReplicaRegister(this.#with);
    const ofOpeners: ReplicaOpenerComponents = {
      ...this.#with,
      shared,
      register,
      housekeeper,
      carried: this.#carried,
      rules: new MoveRules(
        { ...moveLimits, ...init.moveLimits, smallBytesMax: init.smallBytesMax ?? 0 },
        { groups: () => this.groups(), clock },
      ),
      carrierOf: (id) => this.groupOf(id),
      currentEntry: (id) => this.#read(id, true),
    };
    this.#ofLogs = {
      register,
      quarantine,
      files,
      clock,
      logger,
      metrics,
      newOpener: (owner) => new ReplicaOpener(init, owner, ofOpeners),
      limit: new TaskLimit(openingMax),
      newLimit: new TaskLimit(creatingMax),
    };
    this.#poll = new LeaderPoll(init.node, {
      store: this.#with.store,
      hosted: this.#logs,
      carried: this.#carried,
      apply: (entry) => this.#apply(entry),
    });
  }

  start(): void {
    this.#following ??= this.#follow();
    if (this.#pruning.length > 0 || this.#closed.signal.aborted) return;
    // After an error, the next round tries again.
    const onError = (): void => {};
    this.#pruning = [
      repeat({ everyMs: pruneEveryMs, onError }, this.#with.clock, () => this.#pruneCarried()),
      repeat({ everyMs: closeForgottenEveryMs, onError }, this.#with.clock, () => this.#closeForgotten()),
    ];
  }

  /**
   * Asks the catalog's leader about this node's logs. Call it at intervals while the disk is too
   * full to follow the catalog. Never rejects.
   */
  pollLeader(): Promise<void> {
    this.#polling ??= this.#poll
      .round()
      .catch((error: unknown) => this.#with.logger.debug({ error }, 'could not ask the leader of the catalog'))
      .finally(() => {
        this.#polling = undefined;
      });
    return this.#polling;
  }

  /** This node's member in the own Raft group of a log or carrier, if it is open. */
  groupOf(id: string): ReplicatedLog | undefined {
    return this.#logs.get(id)?.log;
  }

  /** The replica on this node if it is open already. */
  openReplicaOf({ id, carrier }: Pick<CatalogLog, 'id' | 'carrier'>): ServedLog | undefined {
    const { defaultLog } = this.#with;
    if (id === defaultLog.id) return defaultLog.log;
    const own = this.#serving(id);
    if (own !== undefined) return own.log;
    const carrierId = carrier ?? this.#carried.get(id)?.carrier;
    const carried = carrierId === undefined ? undefined : this.#logs.get(carrierId)?.log?.carried(id);
    return carried?.hasMoved ? undefined : carried;
  }

  /**
   * The replica on this node if it leads the log. `undefined` if the log was deleted or renamed, as
   * far as this node knows.
   */
  leaderOf({ id, name }: CatalogLog): ServedLog | undefined {
    const led = this.ledLog(id);
    return led?.name === name ? led.log : undefined;
  }

  /** A log with a replica on this node, or a small log, as this node has last seen it. */
  describedOf(id: string): CatalogLog | undefined {
    return this.#serving(id)?.described ?? this.#carried.get(id);
  }

  /** The log with this id if this node leads it, unless it was deleted. */
  ledLog(id: string): { readonly name: string; readonly log: ServedLog } | undefined {
    const described = this.describedOf(id);
    if (described?.state !== 'active' || isForksOnly(described)) return undefined;
    const log = this.openReplicaOf(described);
    return log?.member.isLeader === true ? { name: described.name, log } : undefined;
  }

  /**
   * The replicas that are open on this node, except those of deleted logs.
   *
   * @param sinceMs leaves out the carriers whose last entry is before this time. Default: none
   */
  *open(sinceMs = 0): Generator<readonly [CatalogLog, ServedLog], void, undefined> {
    for (const [described, log] of this.groups()) {
      if (!described.isCarrier) yield [described, log];
      else if (log.lastEntryTimeMs >= sinceMs) {
        const active = this.#carried.activeOf(described.id);
        for (const each of active) if (this.#serving(each.id) === undefined) yield [each, log.carried(each.id)];
      }
    }
  }

  /** The same for logs that have a Raft group of their own, and for carriers. */
  *groups(): Generator<readonly [CatalogLog, ReplicatedLog], void, undefined> {
    for (const { described, log } of this.#logs.values()) {
      if (log !== undefined && described.state === 'active' && described.carrier === undefined) yield [described, log];
    }
  }

  /**
   * The replica on this node, open; `undefined` if this node has none.
   *
   * @throws the reason why it cannot be opened now. This node tries again by itself
   */
  async replicaOf(log: CatalogLog): Promise<ServedLog | undefined> {
    const open = this.openReplicaOf(log);
    if (open !== undefined || !isPlaced(log) || this.#closed.signal.aborted) return open;
    const id = log.carrier ?? log.id;
    if (id !== log.id && this.#logs.get(id)?.log !== undefined) return await this.#successorOf(log.id);
    this.#logs.get(id)?.requireRetryDue();
    // The log may have become active a moment ago, on another node. It may also have moved.
    const own = await this.#read(id, false);
    const isOld = own?.log.founders === undefined || own.log.carrier !== undefined;
    const entry = isOld ? await this.#read(id, true) : own;
    if (entry === undefined) return undefined;
    await this.#settle(entry);
    return this.openReplicaOf(log);
  }

  /** Number of replicas that this node should run, but that fail repeatedly. */
  get unavailable(): number {
    return [...this.#logs.values()].filter(({ isUnavailable }) => isUnavailable).length;
  }

  /** Number of logs besides `default` that this node leads. */
  get ledCount(): number {
    const ids = new Set(this.#carried.activeIds());
    for (const [{ id, isCarrier }] of this.groups()) if (!isCarrier) ids.add(id);
    const groupOf = (id: string) => this.#serving(id)?.log ?? this.groupOf(this.#carried.get(id)?.carrier ?? id);
    return [...ids].filter((id) => groupOf(id)?.member.isLeader).length;
  }

  /** Whether this node leads a log, besides `default`, that another node could take over. */
  get leadsOthers(): boolean {
    return [...this.#logs.values()].some(({ log }) => log !== undefined && leadsOthers(log));
  }

  /**
   * Transfers the leadership of all logs, so that they need no election when this node stops.
   *
   * @throws an error if that fails for some of them
   */
  async handOver(signal?: AbortSignal): Promise<void> {
    const groups = [...this.#logs.values()].flatMap(({ log }) => log ?? []);
    await handOverAll(groups, this.#with.clock, signal);
  }

  /** Call this regularly while this node is too full to follow the catalog. */
  yieldLeaderships(): void {
    const groups = [...this.groups()].map(([, log]) => log);
    const { nodes, isFull, random } = this.#with;
    leaveToNodesWithSpace(groups, { nodes: nodes(), isFull, random });
  }

  async close(): Promise<void> {
    this.#closed.abort(new Error('this node stops'));
    for (const each of this.#pruning) each.cancel();
    await Promise.all([this.#following, this.#polling, ...this.#pruning.map((each) => each.untilIdle())]);
    await this.#accepted?.stopped();
    await Promise.all([...this.#logs.values()].map((log) => log.close()));
  }

  async #follow(): Promise<void> {
    const { catalog, logger, clock } = this.#with;
    const { signal } = this.#closed;
    if (this.#accepted?.isHolding) await this.#accepted.carryOut();
    while (!signal.aborted) {
      try {
        for await (const entry of catalog.watch({ signal })) this.#apply(entry);
      } catch (error) {
        if (signal.aborted) return;
        // The system group does not exist yet, or this node is not a member yet.
        const isExpected = error instanceof KvError && error.code === 'unavailable';
        logger[isExpected ? 'debug' : 'warn']({ error }, 'cannot follow the catalog of logs: trying again');
      }
      await sleep(watchAgainMs, clock, signal);
    }
  }

  /** Acts on a log that is new or has changed. */
  #apply(entry: CatalogEntry): void {
    const { changes, clock, onLog } = this.#with;
    const ring = (): void => changes.ring(entry.log.id);
    this.#noteCarried(entry.log);
    onLog?.(entry.log);
    // Most logs have no replicas of their own.
    if (!this.#isOurs(entry)) {
      ring();
      return;
    }
    // The next logs do not wait until this one is open. Its readers do, but not for long.
    const late = clock.after(readersWaitMs, ring);
    void this.#settle(entry)
      .catch(() => {})
      .finally(() => {
        late.cancel();
        ring();
      });
  }

  /** A watch does not report a log that has disappeared from the catalog. */
  #pruneCarried(): Promise<void> {
    // The carrier's previous leader may have failed before it released the log.
    const check = ({ id, carrier }: CatalogLog): void => this.#logs.get(carrier!)?.checkCarried(id);
    return this.#carried.prune(this.#with.store, this.#with.clock, check);
  }

  /** A log with a replica on this node disappears if it is purged while the node is removed. */
  async #closeForgotten(): Promise<void> {
    const { store, clock } = this.#with;
    const pace = new Pace({ clock }, logsPerTurn);
    for (const { described: log } of [...this.#logs.values()]) {
      await pace.next();
      const key = keys.log(log.id);
      // This node's copy may be older than the log, so the leader confirms that it is gone.
      const found = (await store.get(key, ownCopy)) ?? (await store.get(key));
      if (found === undefined) await this.#settle({ log, replicas: [] });
    }
  }

  /** The log's own replica on this node. It serves nothing while the log has a carrier. */
  #serving(id: string): HostedLog | undefined {
    const hosted = this.#logs.get(id);
    return hosted?.described.carrier === undefined ? hosted : undefined;
  }

  /** The replica to which a log has moved from its carrier. */
  async #successorOf(id: string): Promise<ServedLog | undefined> {
    if (this.#serving(id)?.log === undefined) {
      this.#serving(id)?.requireRetryDue();
      const entry = await this.#read(id, true);
      if (entry !== undefined) await this.#settle(entry);
    }
    return this.#serving(id)?.log;
  }

  #noteCarried(log: CatalogLog): void {
    // A watch may report the creation of a log after its present state.
    if (log.state === 'created') return;
    const carrier = this.#logs.get(this.#carried.note(log) ?? '');
    if (log.carrier === undefined) carrier?.log?.carried(log.id).leave();
    carrier?.checkCarried(log.id);
  }

  /** Whether this node has a replica of the log, or gets one. */
  #isOurs({ log, replicas }: CatalogEntry): boolean {
    // A log without founders has no replicas. The entry is old if this node has one already.
    if (log.founders === undefined) return false;
    return this.#logs.has(log.id) || replicas.some(({ node }) => node === this.#init.node);
  }

  async #settle(entry: CatalogEntry): Promise<void> {
    if (this.#closed.signal.aborted || !this.#isOurs(entry)) return;
    if (this.#accepted?.isHolding) throw new Error('this node is still preparing the data that was accepted');
    const { id } = entry.log;
    let hosted = this.#logs.get(id);
    if (hosted === undefined) {
      hosted = new HostedLog(entry, this.#init, this.#ofLogs);
      this.#logs.set(id, hosted);
    }
    await hosted.settle(entry);
    if (hosted.isGone && this.#logs.get(id) === hosted) this.#logs.delete(id);
  }

  async #read(id: string, isCurrent: boolean): Promise<CatalogEntry | undefined> {
    const stored = await readEntry(this.#with.store, id, { isCurrent });
    return stored && entryOf(stored);
  }
}

/** A store whose calls end when a signal is aborted, so that a node without a leader can stop. */
function endedBy(signal: AbortSignal, store: SystemStore): SystemStore {
  return {
    get: (key, options) => store.get(key, { signal, ...options }),
    range: (options) => store.range({ signal, ...options }),
    watch: (options) => store.watch({ signal, ...options }),
    transact: (transaction, options) => store.transact(transaction, { signal, ...options }),
  };
}
