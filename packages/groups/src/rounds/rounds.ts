import { ApiError } from '@commitlog/api';
import type { LimitUse, SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import type { Operation } from '@commitlog/kv';
import { type Clock, type Logger, Pace } from '@commitlog/runtime';
import { isPurged, type LogIndex } from '../logs/log-index.js';
import { remember, subscriptionLimits } from '../logs/subscriptions.js';
import { emptyRoster } from '../state/classic-members.js';
import { Group, type GroupInit, type StoredParts } from '../state/group.js';
import {
  decodeCursor,
  decodeGroup,
  decodeLatest,
  decodeRoster,
  encodeCursor,
  encodeGroup,
  encodeLatest,
  encodeRoster,
  groupKeys,
  type LatestCursors,
  parseGroupKey,
  type StoredCursor,
  type StoredGroup,
} from '../state/group-records.js';
import {
  cursorGrowth,
  type Growth,
  keysMax,
  keysMaxForProgress,
  type Need,
  noRoom,
  valueBytes,
} from '../state/key-limits.js';
import { memberTimeoutMsDefault } from '../state/lease.js';
import type { TransactionTable } from '../transactions/transaction-table.js';
import { CoordinatorFence } from './coordinator-fence.js';
import { KeyCount } from './key-count.js';
import { TimedCallers } from './timed-callers.js';

const recountMs = 10_000;
/** Interval between two counts that only the warning needs. Each reads all groups and cursors. */
const idleRecountMs = 60_000;
/**
 * Steps that can wait are collected for this long, in ms. A round costs a transaction, however many
 * steps share it.
 */
const gatherMs = 30;
/** Interval at which groups without members leave the memory. */
const sweepMs = 60_000;

export interface RoundsComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly index: Pick<
    LogIndex,
    'get' | 'matches' | 'named' | 'topicOf' | 'topicNameOf' | 'awaitedBy' | 'partitionKeyOf'
  >;
  readonly table: TransactionTable;
  /** Maximum number of operations in one write. Default: 1,000. */
  readonly writeOperationsMax?: number;
  /** How long a silent member with an open connection keeps its logs, in ms. Default: 15,000. */
  readonly memberTimeoutMs?: number;
  /** Called after each round with the groups and the transactional ids that took part. */
  readonly onSettled: (groups: readonly Group[], ids: readonly string[]) => void;
  /** Called when the groups and ids in memory no longer count. Later rounds read them again. */
  readonly onLeft: () => void;
  /** Called from time to time. */
  readonly onSweep: () => void;
}

/** Finds a group that was requested; `undefined` if it does not exist. */
export type FindGroup = (name: string) => Group | undefined;

export interface Step<Answer> {
  /** The groups that it needs. */
  readonly groups: readonly string[];
  /** Create groups that do not exist. */
  readonly isCreating: boolean;
  /** Whether it comes from a Kafka client, whose groups expire. Default: false. */
  readonly isKafka?: boolean;
  /** Names the sender of a heartbeat or commit, which may wait: see {@link TimedCallers}. */
  readonly caller?: string | undefined;
  /** Whether it must not wait although it has a `caller`, such as a join. Default: false. */
  readonly isUrgent?: boolean;
  /** Whether no client needs its answer, so that it waits for further steps. Default: false. */
  readonly isBackground?: boolean;
  /** The values that it adds. Without room for them, the step fails. */
  readonly growth?: (find: FindGroup) => Growth | undefined;
  /**
   * Changes the groups at once. Returns a function that makes the answer when the changes are
   * stored.
   *
   * @throws ApiError before it has changed anything
   */
  readonly change: (find: FindGroup, nowMs: number) => () => Answer;
}

interface Waiting extends Step<unknown> {
  readonly resolve: (answer: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Runs requests on groups and transactions in rounds, one at a time. Requests that arrive during a
 * round share the next one, and its changes are written together. A round without changes confirms
 * that this node still coordinates. So no answer comes from a node that was replaced before the
 * request.
 */
export class Rounds {
  readonly #with: RoundsComponents;
  readonly #fence: CoordinatorFence;
  readonly #count: KeyCount;
  readonly #groups: Map<string, Group> = new Map();
  /** Groups for which the limit on subscriptions was logged. */
  readonly #overLimit: WeakSet<Group> = new WeakSet();
  readonly #callers = new TimedCallers();
  #waiting: Waiting[] = [];
  /** Whether one of the waiting steps needs its round at once. */
  #isUrgent = false;
  #endGathering: (() => void) | undefined;
  #isRunning = false;
  #isResigning = false;
  #sweptMs = Number.NEGATIVE_INFINITY;

  constructor(node: string, components: RoundsComponents) {
    this.#with = components;
    this.#fence = new CoordinatorFence(node, components.store, components.writeOperationsMax);
    this.#count = new KeyCount({ prefix: groupKeys.prefix, valueBytes, everyMs: recountMs }, components);
  }

  /**
   * @throws ApiError of the step; KvError if the changes could not be written, or if it is unknown
   *   whether they were
   */
  run<Answer>(step: Step<Answer>): Promise<Answer> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ ...step, resolve: resolve as Waiting['resolve'], reject });
      const { caller, isUrgent = false, isBackground = false } = step;
      const nowMs = this.#with.clock.monotonicMs();
      const mayWait = caller === undefined ? isBackground : !this.#callers.isUrgent(caller, nowMs);
      if (isUrgent || !mayWait) {
        this.#isUrgent = true;
        this.#endGathering?.();
      }
      if (!this.#isRunning) void this.#run();
    });
  }

  /** The revision of this node's key `coordinator`; 0 if it must write that again. */
  get fenceRevision(): number {
    return this.#fence.revision;
  }

  /** A group that is in memory because it had members lately. */
  current(name: string): Group | undefined {
    return this.#groups.get(name);
  }

  /** All groups in memory. */
  get groups(): Iterable<Group> {
    return this.#groups.values();
  }

  /** Another node leads the store. If this one coordinates again, members get full sessions. */
  resign(): void {
    if (this.#isRunning) this.#isResigning = true;
    else this.#leave();
  }

  /** The data of a log was deleted. Its cursors are deleted with the next change of their group. */
  purged(log: string): void {
    for (const group of this.#groups.values()) group.forget(log);
  }

  /** @throws ApiError `RESOURCE_EXHAUSTED` unless the store has room for one more cursor */
  async requireRoom(group?: Group): Promise<void> {
    const growth: Growth = group === undefined ? { group: '', need: 'newGroup', sizes: [1] } : cursorGrowth(group, [1]);
    if (!(await this.#hasRoom(growth))) throw noRoom(growth);
  }

  get limitUse(): LimitUse {
    const advice = (): string =>
      'At the limit, no group can be created: find unused groups with `commitlog group list`, and delete them with `commitlog group delete GROUP`.';
    return {
      what: 'consumer groups and cursors',
      used: this.#count.estimate(idleRecountMs),
      max: keysMax.newGroup,
      advice,
    };
  }

  /** Counts further bytes of progress, if they fit. */
  hasRoomForProgress(bytes: number): Promise<boolean> {
    return this.#count.hasRoom([bytes], keysMaxForProgress);
  }

  #hasRoom({ sizes, need }: Omit<Growth, 'group'>): Promise<boolean> {
    return this.#count.hasRoom(sizes, keysMax[need]);
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      // Even urgent steps share a round with those that the same callback adds.
      await (this.#isUrgent ? undefined : this.#gather());
      this.#isUrgent = false;
      const steps = this.#waiting.splice(0);
      try {
        await this.#round(steps);
      } catch (error) {
        // The memory may differ from the store now.
        this.#leave();
        for (const { reject } of steps) reject(error);
      }
      if (this.#isResigning) this.#leave();
    }
    this.#isRunning = false;
  }

  #gather(): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#with.clock.after(gatherMs, () => this.#endGathering?.());
      this.#endGathering = () => {
        this.#endGathering = undefined;
        timer.cancel();
        resolve();
      };
    });
  }

  #leave(): void {
    this.#isResigning = false;
    this.#fence.leave();
    this.#with.table.clear();
    this.#with.onLeft();
  }

  async #round(steps: readonly Waiting[]): Promise<void> {
    const { clock, table, onSettled } = this.#with;
    /** The groups that take part, with their records before the round. */
    const records = new Map<Group, StoredGroup>();
    const inherited = this.#fence.isHeld ? [] : await this.#takeOver(records);
    const names = new Set(steps.flatMap((step) => step.groups));
    await this.#load(names);
    const problems = await this.#create(steps);
    const find: FindGroup = (name) => {
      const problem = problems.get(name);
      if (problem !== undefined) throw problem;
      const group = this.#groups.get(name);
      return group?.isDeleted === true ? undefined : group;
    };
    const claims = await this.#claimRoom(steps, find);
    const nowMs = clock.monotonicMs();
    this.#include(names, records);
    const outcomes = steps.map((step) => {
      const claim = claims.get(step);
      if (claim instanceof ApiError) return { error: claim };
      const outcome = attempt(() => step.change(find, nowMs));
      // Otherwise a client that repeats a refused request would use up the room of the others.
      if ('error' in outcome && claim !== undefined) this.#count.release(claim.sizes);
      return outcome;
    });
    if (table.committedGroups.size > 0) await this.#moveCursors(records);
    const groups = [...records.keys()];
    for (const group of groups) group.settle(nowMs);
    const unused = this.#sweep(nowMs);
    await this.#storeRecords(records);
    const ids = await this.#store([...new Set([...groups, ...unused])]);
    for (const [at, { resolve, reject }] of steps.entries()) {
      const outcome = outcomes[at]!;
      const answer = 'error' in outcome ? outcome : attempt(outcome.value);
      if ('error' in answer) reject(answer.error);
      else resolve(answer.value);
    }
    onSettled(
      groups.filter(({ isDeleted }) => !isDeleted),
      [...inherited, ...ids],
    );
    for (const { name } of unused) this.#groups.delete(name);
  }

  /** @returns the ids whose transactions the former coordinator has not finished */
  async #takeOver(records: Map<Group, StoredGroup>): Promise<readonly string[]> {
    const { table } = this.#with;
    this.#groups.clear();
    await this.#fence.take();
    await table.load(this.#with);
    // Before the steps, which must not see a part of a transaction's cursors.
    await this.#moveCursors(records);
    return table.unfinished;
  }

  /** Moves the cursors of committed transactions. */
  async #moveCursors(records: Map<Group, StoredGroup>): Promise<void> {
    const { table } = this.#with;
    const names = table.committedGroups;
    await this.#load(names);
    this.#include(names, records);
    for (const { name, commits, owner } of table.takeCommitted()) {
      const group = this.#groups.get(name);
      if (group === undefined || commits.length === 0) continue;
      if (owner === undefined) group.releaseAll();
      for (const commit of commits) {
        if (owner === undefined) group.commit(commit);
        else group.moveFor(owner, commit);
      }
    }
  }

  #include(names: Iterable<string>, records: Map<Group, StoredGroup>): void {
    for (const name of names) {
      const group = this.#groups.get(name);
      if (group !== undefined && !records.has(group)) records.set(group, group.record);
    }
  }

  /** @returns for each step that adds values, the room that it has got, or its refusal */
  async #claimRoom(steps: readonly Waiting[], find: FindGroup): Promise<ReadonlyMap<Waiting, Growth | ApiError>> {
    const claims = new Map<Waiting, Growth | ApiError>();
    for (const step of steps) {
      const found = attempt(() => step.growth?.(find));
      if ('error' in found || found.value === undefined) continue;
      const growth = { ...found.value, sizes: found.value.sizes.filter((bytes) => bytes > 0) };
      if (growth.sizes.length > 0) claims.set(step, (await this.#hasRoom(growth)) ? growth : noRoom(growth));
    }
    return claims;
  }

  /** Stores the records that have changed. Cursors may rely on them, so they go first. */
  async #storeRecords(before: ReadonlyMap<Group, StoredGroup>): Promise<void> {
    const changed = [...before.keys()].filter((group) => group.record !== before.get(group) && !group.isDeleted);
    if (changed.length > 0) await this.#fence.write(changed.map(({ name, record }) => putRecord(name, record)));
  }

  /** @returns the transactional ids that it has stored */
  async #store(groups: readonly Group[]): Promise<readonly string[]> {
    const operations = groups.flatMap(operationsOf);
    for (const group of groups) if (!group.isDeleted) operations.push(...(await this.#subscribe(group)));
    const { ids, decisions, operations: ofIds } = this.#with.table.takeChanges();
    const all = [...operations, ...ofIds];
    // Any part of a split write can be lost. In this order, a successor can complete the cursors,
    // and a pending cursor is dropped only after the commit that supersedes it is stored.
    const writes = ofIds.length === 0 || this.#fence.isAtomic(all) ? [all] : [decisions, operations, ofIds];
    if (all.length === 0) await this.#fence.confirm();
    for (const write of writes) if (write.length > 0) await this.#fence.write(write);
    for (const { name, isDeleted } of groups) if (isDeleted) this.#groups.delete(name);
    return ids;
  }

  /** Adds the subscriptions of the members to a group's record. Usually it has them already. */
  async #subscribe(group: Group): Promise<readonly Operation[]> {
    const { clock, logger } = this.#with;
    const { subscriptions = [] } = group.record;
    const used = group.members(clock.monotonicMs()).flatMap(({ report }) => report?.subscription ?? []);
    const { kept, isComplete } = remember(subscriptions, used);
    if (kept === subscriptions && isComplete) return [];
    const record = { ...group.record, subscriptions: kept };
    const value = encodeGroup(record);
    const growth = cursorGrowth(group, [value.length]);
    if (kept !== subscriptions && (value.length <= valueBytes || (await this.#hasRoom(growth)))) {
      group.record = record;
      return [{ kind: 'put', key: groupKeys.group(group.name), value }];
    }
    if (!this.#overLimit.has(group)) {
      const message =
        'a consumer group cannot remember more patterns: its lag may miss new logs while its members are down';
      logger.warn({ group: group.name, limits: { ...subscriptionLimits, cursorsMax: keysMax[growth.need] } }, message);
    }
    this.#overLimit.add(group);
    return [];
  }

  /** Reads those of the groups into memory that exist. */
  async #load(names: Iterable<string>): Promise<void> {
    const { store, clock } = this.#with;
    const load = async (name: string): Promise<void> => {
      const found = await store.get(groupKeys.group(name));
      if (found === undefined) return;
      const stored = await this.#partsOf(name);
      const group = this.#groupOf({ name, record: decodeGroup(found), createRevision: found.createRevision }, stored);
      for (const log of stored.cursors.keys()) if (await isPurged(log, this.#with)) group.forget(log);
      this.#groups.set(name, group);
    };
    const pace = new Pace({ clock });
    const missing = [...names].filter((name) => !this.#groups.has(name));
    // After a failure, no read may still be running: it would add its group to a later round.
    const outcomes = await Promise.allSettled(missing.map((name) => pace.run(() => load(name))));
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  }

  /** Creates the steps' missing groups in one write. @returns why the others cannot be created */
  async #create(steps: readonly Waiting[]): Promise<ReadonlyMap<string, ApiError>> {
    const records = new Map<string, StoredGroup>();
    const problems = new Map<string, ApiError>();
    const createdMs = this.#with.clock.wallMs();
    for (const { groups, isKafka } of steps.filter(({ isCreating }) => isCreating)) {
      for (const name of groups) {
        if (this.#groups.has(name) || records.has(name) || problems.has(name)) continue;
        const problem = await this.#refusalToCreate(name);
        if (problem === undefined) records.set(name, { createdMs, ...(isKafka && { kafkaUsedMs: createdMs }) });
        else problems.set(name, problem);
      }
    }
    if (records.size === 0) return problems;
    const revisions = await this.#fence.write(Array.from(records, ([name, record]) => putRecord(name, record)));
    for (const [at, [name, record]] of [...records].entries()) {
      const empty = { cursors: new Map(), latest: new Map(), revision: 0, roster: emptyRoster };
      this.#groups.set(name, this.#groupOf({ name, record, createRevision: revisions[at]! }, empty));
    }
    return problems;
  }

  /** Counts the group if there is room for it. */
  async #refusalToCreate(name: string): Promise<ApiError | undefined> {
    const growth = { group: name, need: await this.#needToCreate(name), sizes: [1] };
    return (await this.#hasRoom(growth)) ? undefined : noRoom(growth);
  }

  #groupOf(init: GroupInit, stored: StoredParts): Group {
    const { clock, index, table, memberTimeoutMs = memberTimeoutMsDefault } = this.#with;
    const pendingLogs = (): ReturnType<TransactionTable['pendingLogsOf']> => table.pendingLogsOf(init.name);
    return new Group({ ...init, pendingLogs }, stored, clock.monotonicMs(), memberTimeoutMs, index);
  }

  /** `billing.replay` only holds further cursors of `billing`. */
  async #needToCreate(name: string): Promise<Need> {
    const owner = name.replace(/\.replay$/, '');
    const isReplay =
      owner !== name && (this.#groups.has(owner) || (await this.#with.store.get(groupKeys.group(owner))) !== undefined);
    return isReplay ? 'firstCursors' : 'newGroup';
  }

  async #partsOf(name: string): Promise<StoredParts> {
    const prefix = groupKeys.parts(name);
    const cursors = new Map<string, StoredCursor>();
    let latest: LatestCursors = new Map();
    let roster = emptyRoster;
    let revision = 0;
    for await (const { entries } of pagesOf({ prefix }, this.#with)) {
      for (const entry of entries) {
        const key = parseGroupKey(entry.key);
        if (key.kind === 'latest') latest = decodeLatest(entry);
        if (key.kind === 'roster') roster = decodeRoster(entry);
        if (key.kind !== 'cursor') continue;
        cursors.set(key.log, decodeCursor(entry));
        revision = Math.max(revision, entry.modRevision);
      }
    }
    return { cursors, latest, revision, roster };
  }

  /** From time to time, returns the groups that can leave the memory once they are stored. */
  #sweep(nowMs: number): readonly Group[] {
    if (nowMs - this.#sweptMs < sweepMs) return [];
    this.#sweptMs = nowMs;
    const unused = [...this.#groups.values()].filter(
      (group) => group.members(nowMs - sweepMs).length === 0 && group.kafka.isIdle,
    );
    for (const group of unused) group.releaseAll();
    this.#with.onSweep();
    return unused;
  }
}

function putRecord(name: string, record: StoredGroup): Operation {
  return { kind: 'put', key: groupKeys.group(name), value: encodeGroup(record) };
}

function operationsOf(group: Group): readonly Operation[] {
  const { name } = group;
  if (group.isDeleted) {
    return [
      { kind: 'delete', key: groupKeys.group(name) },
      { kind: 'delete-prefix', prefix: groupKeys.parts(name) },
    ];
  }
  const roster = group.kafka.takeChange();
  const cursors = cursorOperationsOf(group);
  if (roster === undefined) return cursors;
  return [...cursors, { kind: 'put', key: groupKeys.roster(name), value: encodeRoster(roster) }];
}

function cursorOperationsOf(group: Group): readonly Operation[] {
  const { name } = group;
  const { cursors, latest } = group.takeChanges();
  if (latest !== undefined) return [{ kind: 'put', key: groupKeys.latest(name), value: encodeLatest(latest) }];
  return cursors.map(([log, cursor]) => {
    const key = groupKeys.cursor(name, log);
    return cursor === undefined ? { kind: 'delete', key } : { kind: 'put', key, value: encodeCursor(cursor) };
  });
}

function attempt<Value>(work: () => Value): { readonly value: Value } | { readonly error: unknown } {
  try {
    return { value: work() };
  } catch (error) {
    return { error };
  }
}
