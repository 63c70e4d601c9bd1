import type { LastUses, SystemStore } from '@commitlog/cluster';
import { type Alarm, newId } from '@commitlog/cluster';
import type { Operation } from '@commitlog/kv';
import type { Clock, Logger, Random, Timer } from '@commitlog/runtime';
import { canShare } from './logs/carriers.js';
import { Expiry } from './logs/expiry.js';
import { Purges } from './logs/purges.js';
import { balancingMoves, changeOf, type LeaderChange, leaderChanges } from './placement/balance.js';
import { byUrgency, CopyLimit } from './placement/copy-limit.js';
import { founding } from './placement/founding.js';
import { isUnderReplicated, isVoting } from './placement/logs-health.js';
import { isAtRest, type Nodes, nextChange, type PlacementChange, type Zones } from './placement/placement.js';
import { ZoneMajorities } from './placement/zone-majorities.js';
import {
  encodeLog,
  entryChange,
  entryOf,
  isForksOnly,
  keys,
  memberOf,
  putReplica,
  readEntry,
  type StoredEntry,
} from './records/catalog-records.js';
import type { Catalog, CatalogEntry, CatalogReplica } from './records/catalog-types.js';
import { type Plan, transact } from './records/transact.js';
import { UnfinishedRestores } from './restore/unfinished-restores.js';

export interface PlacerInit {
  /** Interval between two checks of all logs, in ms. */
  readonly everyMs: number;
  /** Time for which the replicas of a deleted log are kept, in ms. */
  readonly keepDeletedMs: number;
  /**
   * Time for which this node must have led the system group before it balances replicas and
   * leaders, in ms. After a failure, the nodes have other work.
   */
  readonly balanceAfterMs: number;
}

export interface PlacerComponents {
  readonly store: SystemStore;
  readonly catalog: Pick<Catalog, 'watch'>;
  /** Whether this node leads the system group. */
  readonly isLeader: () => boolean;
  /** The nodes of the cluster, in random order. */
  readonly nodes: () => Nodes;
  /** Which of these nodes, which are no members, have been down for too long. Default: none. */
  readonly goneAmong?: (absent: ReadonlySet<string>) => readonly string[];
  /** Default: all nodes are in the same zone. */
  readonly zones?: () => Zones;
  /** The nodes that vote in the groups outside the catalog, for warnings about their zones. */
  readonly clusterVoters?: () => { readonly system: readonly string[]; readonly default: readonly string[] };
  readonly uses: LastUses;
  readonly clock: Clock;
  /** Whether this node may delete and purge logs for their age. Default: true. */
  readonly isClockTrusted?: (() => boolean) | undefined;
  /** Whether the catalog's disk is full. Its reserve is for calls of users. Default: false. */
  readonly isFull?: () => boolean;
  readonly random: Random;
  readonly logger: Logger;
}

/** Maximum number of logs that one check changes, so that it does not take long. */
const changesMax = 20;
/** Number of checks that skip the balancing after it has found nothing to do. */
const balancedChecks = 10;
/** Delay of the next check when a node can receive another replica. */
const afterCopyMs = 20;

/** What a change of a log has done. */
interface Outcome {
  readonly message: string;
  /** The nodes that get a replica. */
  readonly added?: readonly string[];
}

/**
 * Keeps the replicas of all logs where they should be, and deletes what was deleted long ago. It
 * works on the leader of the system group. Two leaders at a time do no harm, because each change
 * expects the state that it was derived from.
 */
export class Placer {
  readonly #init: PlacerInit;
  readonly #with: PlacerComponents;
  readonly #expiry: Expiry;
  readonly #purges: Purges;
  readonly #stopped = new AbortController();
  /** The logs that each check visits, while this node leads: see `needsChecks`. */
  readonly #entries: Map<string, CatalogEntry> = new Map();
  /** The ids of the other active logs, by the id of their carrier. */
  readonly #carried: Map<string, Set<string>> = new Map();
  readonly #restores: UnfinishedRestores = new UnfinishedRestores();
  #watching: AbortController | undefined;
  #zoneAlarms: readonly Alarm[] = [];
  #balanceDueMs = 0;
  /** Whether a copy has ended since the last check began. */
  #hasCopyEnded = false;
  /** `undefined` during a check. */
  #timer: Timer | undefined;

  constructor(init: PlacerInit, components: PlacerComponents) {
    this.#init = init;
    this.#with = components;
    this.#expiry = new Expiry(components);
    this.#purges = new Purges(init, components);
  }

  /** Number of logs with too few voters; `undefined` unless this node leads. */
  get underReplicated(): number | undefined {
    if (this.#watching === undefined) return undefined;
    const nodes = this.#with.nodes();
    let count = 0;
    for (const { log } of this.#entries.values()) {
      const replicas = this.#entries.get(log.carrier ?? log.id)?.replicas;
      if (log.state !== 'active' || replicas === undefined || !isUnderReplicated({ log, replicas }, nodes)) continue;
      count += log.isCarrier ? (this.#carried.get(log.id)?.size ?? 0) : 1;
    }
    return count;
  }

  /** The zones that had the majority of a group at the last check. Empty unless this node leads. */
  get zoneAlarms(): readonly Alarm[] {
    return this.#zoneAlarms;
  }

  /** Empty unless this node leads. */
  get restoreAlarms(): readonly Alarm[] {
    return this.#restores.alarms(this.#with.clock.wallMs());
  }

  start(): void {
    this.#arm();
  }

  stop(): void {
    this.#stopped.abort();
    this.#timer?.cancel();
    this.#unwatch();
  }

  /** Checks all logs once. Errors of single logs are logged, and the next check tries again. */
  async check(): Promise<void> {
    const { isLeader, clock, isClockTrusted = () => true, isFull = () => false } = this.#with;
    // Also on other nodes, so that a new leader knows for how long a member has been down.
    const current = this.#currentNodes();
    if (!isLeader()) {
      this.#unwatch();
      return;
    }
    this.#watch();
    if (isClockTrusted() && !isFull()) await this.#expiry.check();
    // At the time 0, only logs that are purged already have a step due.
    if (!isFull()) await this.#purges.check(isClockTrusted() ? clock.wallMs() : 0);
    const limit = new CopyLimit(this.#entries.values(), current);
    const isCalm = [...current.values()].every((state) => state === 'up' || state === 'down');
    let changes = 0;
    const majorities = this.#clusterMajorities(current);
    const open: CatalogEntry[] = [];
    for (const entry of this.#entries.values()) {
      if (majorities.areAvoidable) this.#addLogTo(majorities, entry);
      // Most checks end here for most logs.
      if (!(isCalm && this.#zones.size === 0 && isComplete(entry))) open.push(entry);
    }
    this.#zoneAlarms = majorities.alarms();
    for (const entry of byUrgency(open, current, this.#with.uses)) {
      if (changes === changesMax || this.#stopped.signal.aborted) return;
      if (!this.#isDue(entry, limit.nodes)) continue;
      changes += 1;
      const added = await this.#settle(entry, (stored) => this.#plan(stored, limit.nodes));
      for (const node of added) limit.add(node);
    }
    const isDue = changes === 0 && clock.monotonicMs() >= this.#balanceDueMs;
    if (isDue) await this.#balance(limit);
  }

  /**
   * A removed node that was added again is no member until it runs. If it stays down, its replicas
   * must be replaced like those of a member. Only the leader knows such nodes, so their grace
   * period begins again with each leader.
   */
  #currentNodes(): Nodes {
    const nodes = new Map(this.#with.nodes());
    const absent = new Set<string>();
    for (const { replicas } of this.#entries.values()) {
      for (const { node, state } of replicas) if (state !== 'left' && !nodes.has(node)) absent.add(node);
    }
    for (const node of this.#with.goneAmong?.(absent) ?? []) nodes.set(node, 'gone');
    return nodes;
  }

  #clusterMajorities(nodes: Nodes): ZoneMajorities {
    const majorities = new ZoneMajorities(nodes, this.#zones);
    const voters = this.#with.clusterVoters?.();
    majorities.addGroup('the system group', voters?.system ?? []);
    majorities.addGroup('"default"', voters?.default ?? []);
    return majorities;
  }

  #addLogTo(majorities: ZoneMajorities, { log }: CatalogEntry): void {
    // A log with a single replica has two while it moves.
    if (log.state !== 'active' || log.settings.replicas === 1) return;
    const replicas = this.#entries.get(log.carrier ?? log.id)?.replicas ?? [];
    const voters = replicas.filter(isVoting).map(({ node }) => node);
    if (log.isCarrier) majorities.addSmallLogs(this.#carried.get(log.id)?.size ?? 0, voters);
    else majorities.addGroup(`"${log.name}"`, voters);
  }

  /** Evens out what the nodes store and lead. */
  async #balance(limit: CopyLimit): Promise<void> {
    const entries = [...this.#entries.values()];
    const moves = balancingMoves(entries, limit, this.#zones);
    const leaders = leaderChanges(entries, limit.nodes).slice(0, changesMax);
    // With a few large logs the nodes may stay uneven, and each search looks at all logs.
    const isFinished = moves.length + leaders.length === 0 && entries.every(({ replicas }) => isAtRest(replicas));
    if (isFinished) this.#balanceDueMs = this.#with.clock.monotonicMs() + balancedChecks * this.#init.everyMs;
    for (const move of moves) {
      await this.#settle(this.#entries.get(move.log), (stored) =>
        this.#replace(stored, changeOf(move, entryOf(stored), limit.nodes)),
      );
    }
    for (const change of leaders) {
      await this.#settle(this.#entries.get(change.log), (stored) => lead(stored, change));
    }
  }

  #arm(delayMs: number = this.#init.everyMs): void {
    const { clock, logger } = this.#with;
    if (this.#stopped.signal.aborted) return;
    this.#timer?.cancel();
    this.#timer = clock.after(delayMs, () => {
      this.#timer = undefined;
      this.#hasCopyEnded = false;
      void this.check()
        .catch((error: unknown) => logger.warn({ error }, 'could not check the replicas of the logs: trying again'))
        .finally(() => this.#arm(this.#hasCopyEnded ? afterCopyMs : undefined));
    });
  }

  #watch(): void {
    if (this.#watching !== undefined) return;
    const watching = new AbortController();
    this.#watching = watching;
    this.#balanceDueMs = this.#with.clock.monotonicMs() + this.#init.balanceAfterMs;
    void this.#follow(watching.signal).catch((error: unknown) => {
      if (watching.signal.aborted) return;
      this.#with.logger.warn({ error }, 'lost track of the catalog: reading it again');
      this.#unwatch();
    });
  }

  async #follow(signal: AbortSignal): Promise<void> {
    for await (const entry of this.#with.catalog.watch({ signal })) this.#note(entry);
  }

  #note(entry: CatalogEntry): void {
    const { id, state, carrier } = entry.log;
    const isDeleted = state === 'deleted' || state === 'purged';
    const wasDeleted = this.#purges.has(id) || isForksOnly((this.#entries.get(id) ?? entry).log);
    // A log that is undeleted gets its whole time to live again.
    if (isDeleted || wasDeleted) this.#with.uses.forget(id);
    this.#purges.note(entry);
    this.#restores.note(entry.log);
    this.#expiry.note(entry.log);
    if (!this.#hasCopyEnded && isCopied(this.#entries.get(id)) && !isCopied(entry)) {
      this.#hasCopyEnded = true;
      if (this.#timer !== undefined) this.#arm(afterCopyMs);
    }
    for (const ids of this.#carried.values()) ids.delete(id);
    if (needsChecks(entry)) {
      this.#entries.set(id, entry);
      return;
    }
    this.#entries.delete(id);
    if (state === 'active' && carrier !== undefined) {
      this.#carried.set(carrier, (this.#carried.get(carrier) ?? new Set<string>()).add(id));
    }
  }

  #unwatch(): void {
    this.#watching?.abort(new Error('this node does not lead the system group'));
    this.#watching = undefined;
    this.#zoneAlarms = [];
    this.#entries.clear();
    this.#carried.clear();
    this.#expiry.clear();
    this.#purges.clear();
    this.#restores.clear();
  }

  #isDue(entry: CatalogEntry, nodes: Nodes): boolean {
    return abandoned(entry.replicas, nodes).length > 0 || nextChange(entry, nodes, this.#zones) !== undefined;
  }

  get #zones(): Zones {
    return this.#with.zones?.() ?? new Map();
  }

  /**
   * Makes a change of one log, derived from its present state. An error is logged, and the next
   * check tries again.
   *
   * @returns the nodes that get a replica
   */
  async #settle(
    entry: CatalogEntry | undefined,
    plan: (stored: StoredEntry) => Plan<Outcome | undefined>,
  ): Promise<readonly string[]> {
    const { store, logger } = this.#with;
    if (entry === undefined || this.#stopped.signal.aborted) return [];
    const { id, name } = entry.log;
    try {
      const outcome = await transact(store, async (): Promise<Plan<Outcome | undefined>> => {
        const stored = await readEntry(store, id, { isCurrent: true });
        if (stored !== undefined) return plan(stored);
        this.#entries.delete(id);
        return { result: undefined };
      });
      if (outcome === undefined) return [];
      logger.info({ log: id }, outcome.message);
      return outcome.added ?? [];
    } catch (error) {
      if (this.#stopped.signal.aborted) return [];
      logger.warn({ error, log: name }, 'could not change the replicas of a log: trying again');
      // The next check begins with the others.
      const latest = this.#entries.get(id);
      this.#entries.delete(id);
      if (latest !== undefined) this.#entries.set(id, latest);
      return [];
    }
  }

  #plan(stored: StoredEntry, known: Nodes): Plan<Outcome | undefined> {
    const { log } = stored;
    const entry = entryOf(stored);
    const left = abandoned(entry.replicas, known);
    if (left.length > 0) {
      const message = `forgot ${left.length} replicas of removed nodes`;
      return changed(stored, {
        message,
        operations: left.map((each) => ({ kind: 'delete', key: keys.replica(each) })),
      });
    }
    if (wasNeverFounded(entry, known)) {
      const { random, nodes } = this.#with;
      // Also those that receive enough replicas: there is nothing to copy.
      const { operations } = founding(log, { nodes: nodes(), zones: this.#zones, random });
      return changed(stored, {
        message: 'the log gets other founders: the nodes of the first ones are gone',
        operations: [...entry.replicas.map((each) => putReplica({ ...each, state: 'left' })), ...operations],
      });
    }
    return this.#replace(stored, nextChange(entry, known, this.#zones));
  }

  #replace(stored: StoredEntry, change: PlacementChange | undefined): Plan<Outcome | undefined> {
    if (change === undefined) return { result: undefined };
    const { random } = this.#with;
    const { log } = stored;
    const { added, why } = change;
    const joining = { log: log.id, state: 'wanted', isJoining: true } as const;
    const operations = [
      ...added.map((node) => putReplica({ ...joining, id: newId(random), node })),
      ...change.leaving.map((each) => putReplica({ ...each, state: 'leaving' })),
    ];
    return changed(stored, { message: `replicas change: ${why}`, added, operations });
  }
}

/** Most logs are empty or small, and have no replicas to place. Their carriers stand for them. */
function needsChecks({ log, replicas }: CatalogEntry): boolean {
  if (replicas.length > 0) return true;
  if (log.state === 'deleted' || log.state === 'purged') return false;
  return isForksOnly(log) || log.founders !== undefined || (log.state === 'active' && !canShare(log));
}

function isCopied(entry: CatalogEntry | undefined): boolean {
  return entry?.replicas.some(({ isJoining }) => isJoining) === true;
}

/** Whether a log needs no change as long as no node is gone or removed. */
function isComplete({ log, replicas }: CatalogEntry): boolean {
  if (log.state === 'created' || (log.state === 'active' && log.carrier !== undefined)) return true;
  return replicas.length === log.settings.replicas && replicas.every(({ state }) => state === 'wanted');
}

/**
 * Whether the nodes of most founders have failed before they created their replicas. Then the log's
 * group never had a leader, and new replicas cannot join it. A founder that returns finds in the
 * catalog that it may not create its replica any more.
 */
function wasNeverFounded({ log, replicas }: CatalogEntry, nodes: Nodes): boolean {
  const { founders = [], state, carrier } = log;
  const isAbsent = (node: string): boolean => ['gone', 'removed'].includes(nodes.get(node) ?? '');
  const absent = replicas.filter(
    (each) => founders.includes(memberOf(each)) && each.state !== 'left' && !each.disk && isAbsent(each.node),
  );
  return state !== 'purged' && carrier === undefined && absent.length * 2 > founders.length;
}

/** Replicas that have left and whose nodes were removed, so that no node reports their deletion. */
function abandoned(replicas: readonly CatalogReplica[], nodes: Nodes): readonly CatalogReplica[] {
  return replicas.filter(({ state, node }) => state === 'left' && nodes.get(node) === 'removed');
}

function changed(
  stored: StoredEntry,
  { operations, ...result }: Outcome & { readonly operations: readonly Operation[] },
): Plan<Outcome> {
  return { result, transaction: entryChange(stored, operations) };
}

function lead(stored: StoredEntry, { leader }: LeaderChange): Plan<Outcome | undefined> {
  const { log, replicas } = stored;
  const found = replicas.find(({ replica }) => replica.id === leader && replica.state === 'wanted');
  if (found === undefined) return { result: undefined };
  const operation = { kind: 'put', key: keys.log(log.id), value: encodeLog({ ...log, leader }) } as const;
  return changed(stored, { message: `"${found.replica.node}" should lead`, operations: [operation] });
}
