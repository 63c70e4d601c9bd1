import type { SystemStore } from '@commitlog/cluster';
import { newId } from '@commitlog/cluster';
import { nodeOf } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import { type Clock, type Logger, type Random, repeat, type Timer } from '@commitlog/runtime';
import { rewriting } from '../logs/deletion.js';
import { defaultSettings } from '../logs/log-settings.js';
import { type Nodes, promisedVoters } from '../placement/placement.js';
import {
  encodeLog,
  entryChange,
  keys,
  memberOf,
  putReplica,
  readCurrentLog,
  readEntry,
  type StoredEntry,
} from '../records/catalog-records.js';
import type { CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import { transactionOf } from '../records/transact.js';
import type { CarriedIndex } from './carried-index.js';
import type { MoveReason, MoveRules } from './move-rules.js';

export interface DeparturesInit {
  /** The id of the carrier. */
  readonly carrier: string;
}

export interface DeparturesComponents {
  /** The carrier's replica on this node. */
  readonly log: ReplicatedLog;
  readonly carried: Pick<CarriedIndex, 'get' | 'of' | 'forget'>;
  readonly rules: MoveRules;
  /** The nodes of the cluster. */
  readonly nodes: () => Nodes;
  readonly store: SystemStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Number of logs that are purged or released at the same time. */
const purgingMax = 64;
const checkAfterMs = 50;
const checkAgainMs = 500;
const sweepEveryMs = 3_600_000;

/**
 * Takes logs out of a carrier's Raft group, on its leader: those that need a group of their own,
 * and those that are purged. Each step follows from the current catalog, so any leader continues.
 */
export class Departures {
  readonly #init: DeparturesInit;
  readonly #with: DeparturesComponents;
  /** The logs that may need a step. */
  readonly #due: Set<string> = new Set();
  /** The logs that have founders. */
  readonly #moving: Set<string> = new Set();
  /** Released logs whose records must leave the files, each with the entry that removed them. */
  readonly #erasing: Map<string, number> = new Map();
  readonly #sweeper: Timer;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(init: DeparturesInit, components: DeparturesComponents) {
    this.#init = init;
    this.#with = components;
    // After an error, the next sweep continues.
    const settings = { everyMs: sweepEveryMs, mayOverlap: true, onError: (): void => {} };
    this.#sweeper = repeat(settings, components.clock, () => this.#sweep());
  }

  /** Call this when a log has changed, in the group or in the catalog. */
  check(id: string): void {
    if (!this.#isActive) return;
    this.#due.add(id);
    this.#runAfter(checkAfterMs);
  }

  /** Call this when the group has a new leader. */
  checkAll(): void {
    const { log, carried } = this.#with;
    this.#moving.clear();
    this.#erasing.clear();
    if (!this.#isActive) return;
    for (const { id } of carried.of(this.#init.carrier)) this.check(id);
    for (const id of log.frozenLogs()) this.check(id);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#sweeper.cancel();
  }

  get #isActive(): boolean {
    return !this.#isStopped && this.#with.log.member.isLeader;
  }

  #runAfter(ms: number): void {
    this.#timer ??= this.#with.clock.after(ms, () => void this.#run());
  }

  async #run(): Promise<void> {
    const due = [...this.#due];
    const unfinished: string[] = [];
    this.#due.clear();
    const steps: Promise<void>[] = [];
    for (const id of due) {
      if (!this.#isActive || !this.#needsStep(id)) continue;
      unfinished.push(id);
      if (this.#isQueued(id)) continue;
      const step = this.#step(id).catch((error: unknown) => {
        this.#with.logger.debug({ error, log: id }, 'could not take a log out of a shared group: trying again');
      });
      // Moves begin one by one, because their number is limited.
      if ((this.#with.carried.get(id)?.state ?? 'purged') !== 'purged') await step;
      else if (steps.push(step) === purgingMax) await Promise.all(steps.splice(0));
    }
    await Promise.all(steps);
    this.#timer = undefined;
    if (!this.#isActive) return;
    const hasNews = this.#due.size > 0;
    for (const id of unfinished) this.#due.add(id);
    if (this.#due.size > 0) this.#runAfter(hasNews ? checkAfterMs : checkAgainMs);
  }

  /** As far as this node's copy of the catalog tells. */
  #needsStep(id: string): boolean {
    const known = this.#with.carried.get(id);
    if (known?.founders !== undefined && known.state !== 'purged') this.#moving.add(id);
    if (known !== undefined)
      return known.state === 'purged' || this.#moving.has(id) || this.#reasonFor(known) !== undefined;
    this.#moving.delete(id);
    this.#erasing.delete(id);
    const { log } = this.#with;
    // Asking for a log that was removed would create it.
    if (log.carriedSize(id) === undefined) return false;
    const { isFrozen, isReleased } = log.carried(id);
    return isFrozen && !isReleased;
  }

  /** Whether a log waits for its move. Hundreds may do so, which must not cause reads. */
  #isQueued(id: string): boolean {
    const known = this.#with.carried.get(id);
    return known !== undefined && known.state !== 'purged' && !this.#moving.has(id) && !this.#mayBeginMove(known);
  }

  #reasonFor(log: CatalogLog): MoveReason | undefined {
    return this.#with.rules.reasonFor(log, this.#with.log);
  }

  #mayBeginMove(log: CatalogLog): boolean {
    const reason = this.#reasonFor(log);
    return reason !== undefined && this.#moving.size < reason.movingMax && this.#hasVotersFor(log);
  }

  async #step(id: string): Promise<void> {
    const { log: group, carried, store } = this.#with;
    const removal = this.#erasing.get(id);
    if (removal !== undefined && !group.eraseRemoved(removal)) return;
    if ((carried.get(id)?.state ?? 'purged') !== 'purged') return await this.#stepOfMove(id);
    // This frees space, so it reads nothing that a node with a full disk cannot read.
    const stored = await readCurrentLog(store, id);
    if (stored === undefined) carried.forget(id);
    if (stored?.log.carrier === undefined) return await group.carried(id).release();
    if (stored.log.state !== 'purged') return;
    await group.carried(id).freeze();
    // The catalog names the carrier until the records are erased, so that any leader continues.
    if (stored.log.isUrgent && removal === undefined) return await this.#beginErasing(id);
    const { carrier: _, ...log } = stored.log;
    await store.transact(transactionOf(rewriting(stored, log)));
  }

  async #stepOfMove(id: string): Promise<void> {
    const { carried, store } = this.#with;
    const isDue = (entry: StoredEntry | undefined): entry is StoredEntry =>
      entry?.log.carrier !== undefined && entry.log.state !== 'purged' && this.#needsFounders(entry);
    const known = await readEntry(store, id, { isCurrent: false });
    if (known !== undefined && !isDue(known)) return;
    const stored = await readEntry(store, id, { isCurrent: true });
    // A watch reports the end of a move and a purge, but not that a log has disappeared.
    if (stored === undefined) carried.forget(id);
    if (isDue(stored)) await this.#chooseFounders(stored);
  }

  async #beginErasing(id: string): Promise<void> {
    const { log: group } = this.#with;
    await group.carried(id).release();
    if (group.carried(id).isReleased) this.#erasing.set(id, group.lastRemoval);
  }

  /** A move begins again if a founder has lost its data, or other nodes have the log now. */
  #needsFounders({ log, replicas }: StoredEntry): boolean {
    if (log.founders === undefined) return this.#mayBeginMove(log);
    const nodes = this.#nodes;
    const present = replicas.map(({ replica }) => replica).filter(({ state }) => state !== 'left');
    return present.length !== nodes.size || present.some(({ state, node }) => state === 'lost' || !nodes.has(node));
  }

  /** The founders are the carrier's voters, so a move waits until the carrier has its replicas. */
  #hasVotersFor({ settings }: CatalogLog): boolean {
    const wanted = Math.min(settings.replicas, defaultSettings.replicas);
    return this.#nodes.size >= wanted || this.#nodes.size >= promisedVoters(wanted, this.#with.nodes());
  }

  /** This node, and the others that vote in the carrier's group. */
  get #nodes(): ReadonlySet<string> {
    const { self, configuration } = this.#with.log.member.status;
    return new Set([self, ...configuration.configuration.voters].map(nodeOf));
  }

  /**
   * The founders are on the nodes that have the log, and the first one is here. Earlier founders
   * have served nothing, because the catalog still names the carrier.
   */
  async #chooseFounders(stored: StoredEntry): Promise<void> {
    const { log: group, store, random, logger } = this.#with;
    const { id, name, founders } = stored.log;
    const reason = founders === undefined ? this.#reasonFor(stored.log)?.name : 'new-founders';
    const replicas = [...this.#nodes].map(
      (node): CatalogReplica => ({ log: id, id: newId(random), node, state: 'wanted' }),
    );
    const earlier = stored.replicas.filter(({ replica }) => replica.state !== 'left');
    const log = { ...stored.log, group: newId(random), founders: replicas.map(memberOf) };
    const change = entryChange(stored, [
      { kind: 'put', key: keys.log(id), value: encodeLog(log) },
      ...earlier.map(({ replica }) => putReplica({ ...replica, state: 'left' })),
      ...replicas.map(putReplica),
    ]);
    if (!(await store.transact(change)).succeeded) return;
    this.#moving.add(id);
    logger.info({ log: name, reason, bytes: group.carriedSize(id)?.bytes ?? 0 }, 'a log moves to a group of its own');
  }

  /** The group remembers a log that has left, for as long as a node may still ask for it. */
  async #sweep(): Promise<void> {
    const { log: group, carried, store } = this.#with;
    for (const id of group.carriedLogs()) {
      if (!this.#isActive) return;
      if (carried.get(id) !== undefined || (await store.get(keys.log(id))) !== undefined) continue;
      // After a recovery, the group may have missed that the log has left.
      await group.carried(id).freeze();
      await group.carried(id).remove();
    }
  }
}
