import { scheduleNameOf } from '@commitlog/api';
import { pagesOf } from '@commitlog/cluster';
import { defaultContentType } from '@commitlog/runtime';
import type { LogNamesComponents } from '../logs/log-names.js';
import { changedSettings, hasSettings, requireName, requireSettings, startsArchiving } from '../logs/log-settings.js';
import { partitionNames } from '../logs/partitions.js';
import { requireStreamChange, requireUnscheduled } from '../logs/stream-change.js';
import { CatalogError, conflict, needsUpgrade, notFound } from '../records/catalog-error.js';
import { isChanged, logsPerTurn, ownCopy, readEntry, readSchedule, textOf } from '../records/catalog-records.js';
import type {
  Cancellation,
  ChangeOptions,
  KeyPlacement,
  LogSettings,
  NameOptions,
  OpenedPartitions,
  PartitionedCatalog,
  PartitionedLog,
  WantedGrowth,
  WantedPartitions,
} from '../records/catalog-types.js';
import {
  decodePartitioned,
  deletedOf,
  findPartitioned,
  isUndeletable,
  isUsable,
  partitionedPrefixes,
  publishedOf,
  readPartitioned,
  recordChange,
  type StoredPartitioned,
  type Task,
  targetOf,
} from '../records/partitioned-records.js';
import { decodeSeal, type PendingSeal, sealKey } from '../records/pending-seals.js';
import { ReadCache } from '../records/read-cache.js';
import { attemptsMax, contended, joined, transact, transactionOf } from '../records/transact.js';
import { requireGrowable } from './growth-rules.js';
import { chosenPlacement, keyPlacementOf } from './key-placement.js';
import { PartitionChanges } from './partition-changes.js';
import { type PartitionedComponents, PartitionedCreation, type Resolved } from './partitioned-creation.js';
import { afterDecision, type FinishOptions, mapPartitions, Tasks } from './tasks.js';

/** The log after a call, and the task that makes it so. Without a task, it is so already. */
interface Decision {
  readonly log: PartitionedLog;
  readonly task?: Omit<Task, 'next'>;
}

const known = { isCurrent: false } as const;

/** The partitioned logs in the store of the system group. */
export class PartitionedLogs implements PartitionedCatalog {
  readonly #with: PartitionedComponents & LogNamesComponents;
  readonly #changes: PartitionChanges;
  readonly #tasks: Tasks;
  readonly #creation: PartitionedCreation;
  /** `null`: there is no such log. Kafka's clients name their topic in every request. */
  readonly #byName: ReadCache<PartitionedLog | null>;
  readonly #byId: ReadCache<PartitionedLog | null>;

  constructor(components: PartitionedComponents & LogNamesComponents) {
    this.#with = components;
    this.#byName = new ReadCache(components.store);
    this.#byId = new ReadCache(components.store);
    this.#changes = new PartitionChanges(components);
    this.#tasks = new Tasks({ ...components, changes: this.#changes });
    this.#creation = new PartitionedCreation({
      ...components,
      tasks: this.#tasks,
      resolve: (name, options) => this.#resolve(name, options),
    });
  }

  async find(
    name: string,
    { isCurrent = false, hasDeleted = false }: Parameters<PartitionedCatalog['find']>[1] = {},
  ): Promise<PartitionedLog | undefined> {
    const read = async () => usableOf(await findPartitioned(this.#with.store, name, { isCurrent }));
    const usable = await this.#byName.read(name, { isCurrent }, read);
    if (usable !== null) return usable;
    if (!hasDeleted) return undefined;
    let last: PartitionedLog | undefined;
    for await (const { log } of this.#indexed({ prefix: `${partitionedPrefixes.deleted}${name} `, ...ownCopy })) {
      if ((log.deletedMs ?? 0) >= (last?.deletedMs ?? 0)) last = log;
    }
    return last;
  }

  async findById(
    id: string,
    { isCurrent = false }: { readonly isCurrent?: boolean } = {},
  ): Promise<PartitionedLog | undefined> {
    const read = async () => usableOf(await readPartitioned(this.#with.store, id, { isCurrent }));
    return (await this.#byId.read(id, { isCurrent }, read)) ?? undefined;
  }

  /** Clients describe a log before they delete it, so this must work on full disks too. */
  resolve(name: string, options: Cancellation = {}): Promise<Resolved | undefined> {
    return this.#resolve(name, { ...options, isForDeletion: this.#with.isFull?.() === true });
  }

  /** Completes an open task first, so that the caller never sees half of a change. */
  async #resolve(name: string, options: FinishOptions): Promise<Resolved | undefined> {
    const { store, clock } = this.#with;
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const stored = await findPartitioned(store, name, { isCurrent: true });
      if (stored === undefined) return undefined;
      const { log, task, revision } = stored;
      if (task !== undefined && (await this.#tasks.finish(log.id, options))?.revision !== revision) continue;
      const partitioned = publishedOf(stored);
      const logs = await mapPartitions(
        partitioned,
        clock,
        async (index) => (await this.#changes.live(partitioned, index))?.log,
      );
      if ((await readPartitioned(store, partitioned.id, known))?.revision === revision)
        return { partitioned, logs, stored };
    }
    throw contended();
  }

  async *list(
    options: Parameters<PartitionedCatalog['list']>[0] = {},
  ): AsyncGenerator<PartitionedLog, void, undefined> {
    const { prefix = '', after = '', isDeleted = false } = options;
    const index = isDeleted ? partitionedPrefixes.deleted : partitionedPrefixes.names;
    for await (const stored of this.#indexed({ prefix: `${index}${prefix}`, after: `${index}${after}` })) {
      if (isDeleted ? isUndeletable(stored) : isUsable(stored)) yield publishedOf(stored);
    }
  }

  open(
    name: string,
    wanted: WantedPartitions,
    options: Parameters<PartitionedCatalog['open']>[2] = {},
  ): Promise<OpenedPartitions> {
    return this.#creation.open(name, wanted, options);
  }

  adopt(name: string, wanted: WantedPartitions, options: Cancellation = {}): Promise<PartitionedLog> {
    return this.#creation.adopt(name, wanted, options);
  }

  undelete(id: string, as?: string, options: NameOptions = {}): Promise<PartitionedLog> {
    return this.#creation.undelete(id, as, options);
  }

  async change(id: string, settings: Partial<LogSettings>, options: ChangeOptions = {}): Promise<PartitionedLog> {
    const { contentType } = options;
    requireSettings(settings);
    requireStreamChange({ contentType }, this.#with.features);
    if (options.keyPlacement && this.#with.features?.has('keyPlacement') === false)
      throw needsUpgrade('to choose the placement of keys');
    return await this.#run(id, options, async (stored) => {
      const log = requireLive(stored);
      const keyPlacement = chosenPlacement(keyPlacementOf(log), options.keyPlacement);
      const changesType = contentType !== undefined && contentType !== (log.contentType ?? defaultContentType);
      if (isChanged(stored, options)) {
        if (hasSettings(log.settings, settings) && keyPlacement === undefined && !changesType) return { log };
        throw conflict(log.name, options);
      }
      const changed = Object.keys(settings) as (keyof LogSettings)[];
      const after = changedSettings(log, settings, options);
      if (startsArchiving(settings, log.settings)) await this.#with.requireBucket?.();
      if (changesType) requireUnscheduled(log, contentType, (await readSchedule(this.#with.store, log)) !== undefined);
      return {
        log: { ...log, settings: after, ...(keyPlacement && { keyPlacement }), ...(contentType && { contentType }) },
        // A partition that was deleted during an earlier change still has the former type.
        task: { kind: 'change', changed, ...(contentType && { changesType: true }) },
      };
    });
  }

  placeKeys(id: string, keyPlacement: KeyPlacement, options: Cancellation = {}): Promise<PartitionedLog> {
    return this.#run(id, options, (stored) => {
      const log = requireLive(stored);
      if (keyPlacement.epoch !== keyPlacementOf(log).epoch + 1) return { log };
      return { log: { ...log, keyPlacement }, task: { kind: 'change', changed: [] } };
    });
  }

  async grow(id: string, wanted: WantedGrowth, options: Cancellation = {}): Promise<PartitionedLog> {
    return await this.#run(id, options, async (stored) => {
      const log = requireLive(stored);
      const added = partitionNames(log.name, wanted.count).slice(log.count);
      if (wanted.count === log.count) return { log };
      requireGrowable(log, wanted);
      requireName(added.at(-1)!);
      await this.#with.count.requireRoomFor(added, wanted);
      return wanted.isDryRun ? { log } : { log, task: { kind: 'grow', count: wanted.count } };
    });
  }

  async delete(id: string, options: ChangeOptions = {}): ReturnType<PartitionedCatalog['delete']> {
    const { clock, latestMs } = this.#with;
    const deleted = await this.#run(id, { ...options, isForDeletion: true }, (stored) => {
      const log = requireLive(stored);
      if (isChanged(stored, options)) throw conflict(log.name, options);
      return { log: deletedOf(stored, latestMs?.() ?? clock.wallMs()), task: { kind: 'delete' } };
    });
    // The deletion is recorded, so an error means only that the leader must complete the seals.
    return (await this.#seal(deleted).catch(() => false)) ? deleted : { ...deleted, isSealPending: true };
  }

  purge(id: string, options: Cancellation = {}): Promise<PartitionedLog> {
    return this.#run(id, options, ({ log }) => {
      if (log.deletedMs !== undefined) return { log, task: { kind: 'purge' } };
      throw new CatalogError('exists', `the log "${log.name}" with the id "${id}" is not deleted: it was not purged`);
    });
  }

  /** The logs with an open task, as this node's copy has them. */
  unfinished(): AsyncIterable<StoredPartitioned> {
    return this.#indexed({ prefix: partitionedPrefixes.tasks, ...ownCopy });
  }

  /** Does the remaining steps of a log's task. */
  async finish(id: string, options?: Cancellation): Promise<void> {
    await this.#tasks.finish(id, options);
  }

  /** Removes the records of logs whose partitions were all purged, one by one. */
  async removeEmpty(): Promise<void> {
    const range = { prefix: partitionedPrefixes.logs, limit: logsPerTurn, ...ownCopy };
    for await (const { entries } of pagesOf(range, this.#with)) {
      for (const stored of entries.map(decodePartitioned)) {
        if (stored.task !== undefined || (await this.#hasLogs(stored.log))) continue;
        const ofSchedule = await this.#with.scheduleLogs.deletion(stored.log);
        await this.#with.store.transact(transactionOf(joined([recordChange(stored, undefined), ofSchedule])));
      }
    }
  }

  async #hasLogs(log: PartitionedLog): Promise<boolean> {
    for (let index = 0; index < log.count; index += 1) {
      for await (const _ of this.#changes.logsOf(log, index)) return true;
    }
    return false;
  }

  async *#indexed(range: Parameters<typeof pagesOf>[0]): AsyncGenerator<StoredPartitioned, void, undefined> {
    for await (const { entries } of pagesOf({ ...range, limit: logsPerTurn }, this.#with)) {
      for (const { value } of entries) {
        const stored = await readPartitioned(this.#with.store, textOf(value), known);
        if (stored !== undefined) yield stored;
      }
    }
  }

  /** Finishes the previous task as `options` say. Then decides the next one, and completes it. */
  async #run(
    id: string,
    options: FinishOptions,
    decide: (stored: StoredPartitioned) => Decision | Promise<Decision>,
  ): Promise<PartitionedLog> {
    const plan = async () => {
      const stored = await this.#tasks.finish(id, options);
      if (stored === undefined) throw notFound(`with the id "${id}"`);
      const { log, task } = await decide(stored);
      return {
        result: targetOf(log, task ?? {}),
        ...(task && { transaction: transactionOf(await this.#tasks.begin(stored, log, task)) }),
      };
    };
    const log = await transact(this.#with.store, plan, options);
    await afterDecision(log.name, this.#tasks.finish(id));
    return log;
  }

  /** @returns whether the partitions, their dead-letter logs and the schedule were sealed in time */
  async #seal({ id, name }: PartitionedLog): Promise<boolean> {
    const { store, completeSeal } = this.#with;
    const complete = async (seal: PendingSeal): Promise<boolean | undefined> => {
      const log = (await readEntry(store, seal.log, known))?.log;
      const source = log?.deadLettersOf === undefined ? log : (await readEntry(store, log.deadLettersOf, known))?.log;
      return (source?.partition?.of ?? source?.scheduleOf) !== id || (await completeSeal?.(seal));
    };
    for (const prefix of [`${name}/`, scheduleNameOf(name)].map(sealKey)) {
      for await (const { entries } of pagesOf({ prefix, limit: logsPerTurn, ...ownCopy }, this.#with)) {
        if (!(await Promise.all(entries.map(decodeSeal).map(complete))).every(Boolean)) return false;
      }
    }
    return true;
  }
}

function usableOf(stored: StoredPartitioned | undefined): PartitionedLog | null {
  return stored !== undefined && isUsable(stored) ? publishedOf(stored) : null;
}

function requireLive({ log }: StoredPartitioned): PartitionedLog {
  if (log.deletedMs === undefined) return log;
  throw notFound(`"${log.name}"`);
}
