import { partitionName } from '@commitlog/api';
import { pagesOf } from '@commitlog/cluster';
import { mediaTypeOf } from '@commitlog/runtime';
import { type Creation, wantedPartition } from '../logs/creation.js';
import type { DeadLetterLogs } from '../logs/dead-letter-logs.js';
import { contentTypeOf, type DeletionComponents, deletion, isLive, rewriting, undeleted } from '../logs/deletion.js';
import type { LogNames } from '../logs/log-names.js';
import { becomesCompacted, mergedSettings, requireCompactable, requireCompatible } from '../logs/log-settings.js';
import { urgentPurge } from '../logs/purges.js';
import type { ScheduleLogs } from '../logs/schedule-logs.js';
import { withType } from '../logs/stream-change.js';
import { CatalogError } from '../records/catalog-error.js';
import {
  findStored,
  isForksOnly,
  keys,
  ownCopy,
  prefixes,
  putLog,
  readEntry,
  readSchedule,
  type StoredEntry,
} from '../records/catalog-records.js';
import type { CatalogLog, LogPartition, LogSettings, PartitionedLog } from '../records/catalog-types.js';
import { endedAt, findPartitioned, partitionedPrefixes, placeIn, type Task } from '../records/partitioned-records.js';
import { joined, nothing, type Part } from '../records/transact.js';

export interface PartitionChangesComponents extends DeletionComponents {
  readonly names: LogNames;
  readonly creation: Creation;
  readonly deadLetterLogs: DeadLetterLogs;
  readonly scheduleLogs: ScheduleLogs;
}

interface PartitionChange extends Part {
  /** The partition needs another step. */
  readonly hasMore?: boolean;
}

const known = { isCurrent: false } as const;

/** What each kind of task does to one partition. It reads this node's copy of the catalog. */
export class PartitionChanges {
  readonly #with: PartitionChangesComponents;

  constructor(components: PartitionChangesComponents) {
    this.#with = components;
  }

  /** A partition, unless it is deleted. */
  async live({ id, name }: PartitionedLog, index: number): Promise<StoredEntry | undefined> {
    const found = await findStored(this.#with.store, partitionName(name, index), known);
    return found?.log.partition?.of === id && isLive(found.log) ? found : undefined;
  }

  /** The logs that are this partition, or were and are not purged yet. */
  async *logsOf({ id, name }: PartitionedLog, index: number): AsyncGenerator<StoredEntry, void, undefined> {
    const { store } = this.#with;
    const named = await findStored(store, partitionName(name, index), known);
    if (named?.log.partition?.of === id) yield named;
    const prefix = `${prefixes.deleted}${partitionName(name, index)} `;
    for await (const { entries } of pagesOf({ prefix, ...ownCopy }, this.#with)) {
      for (const { key } of entries) {
        const found = await readEntry(store, key.slice(prefix.length), known);
        if (found?.log.partition?.of === id && found.log.state === 'deleted') yield found;
      }
    }
  }

  /**
   * Checks that a task can be done for a partition. That stays true once the names are reserved.
   *
   * @returns the conditions under which it is true without a reservation
   * @throws CatalogError
   */
  async check(all: PartitionedLog, task: Task, index: number): Promise<Part> {
    if (task.changed?.includes('compaction') || task.changed?.includes('archive')) {
      const found = await this.live(all, index);
      if (found === undefined) return nothing;
      const change = changeOf(all, task);
      requireCompatible(found.log, change);
      if (!becomesCompacted(found.log, change)) return nothing;
      await requireCompactable(found.log, this.#with.store);
      return { conditions: [{ key: keys.log(found.log.id), modRevision: found.revision }], operations: [] };
    }
    if (task.kind === 'change' || task.kind === 'delete' || task.kind === 'purge') return nothing;
    if (task.kind === 'grow' && !isCreatedBy(task, all, index)) return nothing;
    const { store, names } = this.#with;
    const name = partitionName(all.name, index);
    const owner = await names.ownerOf(name, known);
    const isOwn = owner?.log.partition?.of === all.id;
    if (task.kind === 'adopt') {
      requireAdoptable(owner?.log, name, all);
      if ((await readSchedule(store, owner!.log)) !== undefined) throw notAdoptable(name, 'it has its own schedule');
      return { conditions: [{ key: keys.log(owner!.log.id), modRevision: owner!.revision }], operations: [] };
    }
    if (isOwn) return nothing;
    if (owner !== undefined || (await findPartitioned(store, name, known)) !== undefined) {
      throw new CatalogError('exists', `there is another log "${name}": use another name than "${all.name}"`);
    }
    const isNew = isCreatedBy(task, all, index) || index >= (all.missingFrom ?? all.count);
    const id = isNew ? '' : (await this.#deleted(all, task, index))?.log.id;
    if (id !== undefined) await names.vacancy({ id, name }, task);
    const free = [keys.name(name), `${partitionedPrefixes.names}${name}`];
    return { conditions: free.map((key) => ({ key, modRevision: 0 })), operations: [] };
  }

  /** Plans a task for one partition. Only a purge concerns one that was deleted by its own name. */
  async plan(all: PartitionedLog, task: Task, index: number): Promise<PartitionChange> {
    const { store, names, creation, deadLetterLogs } = this.#with;
    switch (isCreatedBy(task, all, index) ? 'create' : task.kind) {
      case 'create': {
        const log = creation.newLog(wantedPartition(all, index));
        return joined([await names.reservedNaming(log, task), { conditions: [], operations: [putLog(log)] }]);
      }
      case 'adopt': {
        const found = await findStored(store, partitionName(all.name, index), known);
        return found ? rewriting(found, { ...found.log, partition: placeIn(all, index) }) : nothing;
      }
      case 'change': {
        const found = await this.live(all, index);
        if (found === undefined) return nothing;
        const settings = mergedSettings(found.log.settings, changeOf(all, task));
        const typed = task.changesType ? withType(found.log, all.contentType!) : found.log;
        const changed = { ...typed, settings, partition: placeIn(all, index, found.log.partition) };
        return joined([rewriting(found, changed), await deadLetterLogs.change(found.log, changed)]);
      }
      case 'grow': {
        const found = await this.live(all, index);
        return found ? rewriting(found, { ...found.log, partition: grownPlace(all, index, found.log) }) : nothing;
      }
      case 'delete': {
        const found = await this.live(all, index);
        if (found === undefined) return nothing;
        // The deletion may have taken the place of a growth.
        const partition = { ...grownPlace(all, index, found.log), isDeletedWithAll: true };
        return await deletion({ ...found, log: { ...found.log, partition } }, this.#with);
      }
      case 'undelete': {
        const found = await this.#deleted(all, task, index);
        return found ? await this.#undeletion(found, all, task) : nothing;
      }
      case 'purge':
        return await this.#purge(all, index);
    }
  }

  /** Plans a task for the schedule log that all partitions share. Call it in the first step. */
  async planSchedule(all: PartitionedLog, task: Task): Promise<Part> {
    const { scheduleLogs } = this.#with;
    if (task.kind === 'change') return await scheduleLogs.change(all, all.settings.replicas);
    if (task.kind === 'delete') return await scheduleLogs.deletion(all);
    if (task.kind === 'undelete') return await scheduleLogs.undeletion(all, task.formerName ?? all.name, task);
    return task.kind === 'purge' ? await scheduleLogs.purge(all) : nothing;
  }

  /** A partition that was replaced has several logs. Each step purges one of them. */
  async #purge(all: PartitionedLog, index: number): Promise<PartitionChange> {
    let first: Part | undefined;
    for await (const found of this.logsOf(all, index)) {
      if (first !== undefined) return { ...first, hasMore: true };
      first = await urgentPurge(found, this.#with);
    }
    return first ?? nothing;
  }

  /** The partition that was deleted together with the others. */
  async #deleted(
    all: PartitionedLog,
    { formerName = all.name }: Task,
    index: number,
  ): Promise<StoredEntry | undefined> {
    for await (const found of this.logsOf({ ...all, name: formerName }, index)) {
      if (found.log.partition?.isDeletedWithAll) return found;
    }
    return undefined;
  }

  async #undeletion(stored: StoredEntry, all: PartitionedLog, task: Task): Promise<Part> {
    const { names, deadLetterLogs } = this.#with;
    const { log: old } = stored;
    const { index } = old.partition!;
    const log = {
      ...undeleted(old),
      name: partitionName(all.name, index),
      partition: placeIn(all, index, old.partition),
    };
    const parts = [rewriting(stored, log), await deadLetterLogs.undeletion(log)];
    // A log that forks read has kept its name.
    if (isForksOnly(old) && old.name === log.name) return joined(parts);
    const key = isForksOnly(old) ? keys.name(old.name) : keys.deleted(old);
    return joined([
      ...parts,
      { conditions: [], operations: [{ kind: 'delete', key }] },
      await names.reservedNaming(log, task),
    ]);
  }
}

/** The settings that a task gives to each partition. An adopted one may have its own archive. */
function changeOf(all: PartitionedLog, { changed = [] }: Task): Partial<LogSettings> {
  const settings: LogSettings = { archive: {}, ...all.settings };
  return Object.fromEntries(changed.map((field) => [field, settings[field]]));
}

function grownPlace(all: PartitionedLog, index: number, { partition, state }: CatalogLog): LogPartition {
  const place = placeIn(all, index, partition);
  // An empty partition needs no fence: its first append reads this record.
  return state === 'created' ? endedAt(place, 0) : place;
}

function isCreatedBy({ kind }: Task, all: PartitionedLog, index: number): boolean {
  return kind === 'create' || (kind === 'grow' && index >= all.earlierCounts!.at(-1)!);
}

function requireAdoptable(log: CatalogLog | undefined, name: string, all: PartitionedLog): void {
  const refusal = (why: string): CatalogError => notAdoptable(name, why);
  if (log === undefined || !isLive(log)) throw refusal('it was deleted');
  const { fork, ttlSeconds, expiresAtMs } = log.stream ?? {};
  if (fork !== undefined) throw refusal('it is a fork');
  if (ttlSeconds !== undefined || expiresAtMs !== undefined) throw refusal('it expires');
  if (log.deadLettersOf !== undefined) throw refusal('it has the dead letters of another log');
  if ((log.settings.compaction === undefined) !== (all.settings.compaction === undefined)) {
    throw refusal('only some of the partitions are compacted');
  }
  const [type, wanted] = [contentTypeOf(log), contentTypeOf(wantedPartition(all, 0))].map((each) => mediaTypeOf(each));
  if (type !== wanted) throw refusal(`it has the type ${type}, and the first partition has ${wanted}`);
}

function notAdoptable(name: string, why: string): CatalogError {
  return new CatalogError('invalid', `"${name}" cannot become a partition, because ${why}`, { field: 'name' });
}
