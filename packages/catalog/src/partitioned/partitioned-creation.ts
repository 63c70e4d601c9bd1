import {
  countsOf,
  defaultLog,
  isPartitionHash,
  type PartitionHash,
  partitionHashes,
  partitionName,
} from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import { newId } from '@commitlog/cluster';
import type { Random } from '@commitlog/runtime';
import type { LogCount } from '../logs/log-count.js';
import {
  existing,
  requireName,
  requireSettings,
  requireType,
  type SettingsComponents,
  startsArchiving,
} from '../logs/log-settings.js';
import { newLogSettings } from '../logs/new-log-retention.js';
import { findPartitions, otherCount, partitionNames } from '../logs/partitions.js';
import { unreserved } from '../logs/reserved-names.js';
import { CatalogError, halfRestored } from '../records/catalog-error.js';
import type {
  Cancellation,
  CatalogLog,
  NameOptions,
  OpenedPartitions,
  PartitionedCatalog,
  PartitionedEntry,
  PartitionedLog,
  WantedPartitions,
} from '../records/catalog-types.js';
import {
  findPartitioned,
  partitionsText,
  recordChange,
  type StoredPartitioned,
  type Task,
} from '../records/partitioned-records.js';
import { attemptsMax, contended, joined, type Part, transactionOf } from '../records/transact.js';
import type { PartitionChangesComponents } from './partition-changes.js';
import { afterDecision, type Tasks } from './tasks.js';

export interface PartitionedComponents extends PartitionChangesComponents, SettingsComponents {
  readonly random: Random;
  readonly count: LogCount;
  /** What all nodes understand. Default: all features. */
  readonly features?: Features;
  /** Whether the store accepts only essential writes, because disks are full. Default: false. */
  readonly isFull?: () => boolean;
}

/** A partitioned log without a task, and its partitions. */
export interface Resolved extends PartitionedEntry {
  readonly stored: StoredPartitioned;
}

interface PartitionedCreationComponents extends PartitionedComponents {
  readonly tasks: Tasks;
  readonly resolve: (name: string, options: Cancellation) => Promise<Resolved | undefined>;
}

type OpenOptions = NonNullable<Parameters<PartitionedCatalog['open']>[2]>;
/** The result of a call, or a change after which the call looks again. */
type Progress<Result> = { readonly result: Result } | Part;

/** Gives names to partitioned logs. `PartitionedCatalog` describes the methods. */
export class PartitionedCreation {
  readonly #with: PartitionedCreationComponents;

  constructor(components: PartitionedCreationComponents) {
    this.#with = components;
  }

  async open(name: string, wanted: WantedPartitions, options: OpenOptions): Promise<OpenedPartitions> {
    requireWanted(name, wanted);
    let planned: PartitionedLog | undefined;
    const newLog = (): PartitionedLog => {
      planned = this.#newLog(name, wanted);
      return planned;
    };
    return await this.#pursue<OpenedPartitions>(name, options, async (found) => {
      if (found === undefined) return await this.#opening(name, wanted, { ...options, newLog });
      const { partitioned, logs, stored } = found;
      if (wanted.isExclusive && partitioned.id !== planned?.id) {
        throw new CatalogError('exists', `${partitionsText(partitioned)}: use another name`);
      }
      requireHash(partitioned, wanted);
      if (logs.every((log) => log === undefined)) {
        // A program has deleted one partition after the other, and begins again.
        options.onCreate?.();
        return recordChange(stored, undefined);
      }
      requireCount(partitioned, wanted);
      if (logs.includes(undefined)) throw missing(name, logs.indexOf(undefined));
      return { result: { partitioned, logs: logs.map((log) => asWanted(log!, wanted)) } };
    });
  }

  async adopt(name: string, wanted: WantedPartitions, options: Cancellation): Promise<PartitionedLog> {
    requireWanted(name, wanted);
    return await this.#pursue(name, options, async (found) => {
      if (found !== undefined) {
        requireHash(found.partitioned, wanted);
        requireCount(found.partitioned, wanted);
        return { result: found.partitioned };
      }
      const [first] = await findPartitions(this.#with.names, { name, count: wanted.count });
      if (first === undefined) {
        const message = `there is no log "${partitionName(name, 0)}" to adopt: use \`commitlog log create ${name} --partitions ${wanted.count}\``;
        throw new CatalogError('not-found', message);
      }
      const log = this.#newLog(name, { ...wanted, settings: first.settings, contentType: first.stream?.contentType });
      return await this.#naming(undefined, log, { kind: 'adopt' });
    });
  }

  async undelete(id: string, as: string | undefined, options: NameOptions): Promise<PartitionedLog> {
    const { tasks, count } = this.#with;
    const read = async (): Promise<StoredPartitioned> => {
      const stored = await tasks.finish(id, options);
      if (stored !== undefined) return stored;
      throw new CatalogError('not-found', `the partitioned log with the id "${id}" is purged`);
    };
    const name = as ?? (await read()).log.name;
    return await this.#pursue(name, options, async () => {
      const stored = await read();
      const { log } = stored;
      if (log.deletedMs === undefined) {
        if (log.name === name) return { result: log };
        throw new CatalogError('exists', `the log is not deleted: its name is "${log.name}"`);
      }
      if (log.restore !== undefined && !options.isRestored) throw halfRestored(log);
      requireWanted(name, { count: log.count });
      const task = { kind: 'undelete', formerName: log.name, isForced: options.isForced === true } as const;
      const naming = await this.#naming(stored, { ...log, name }, task);
      await count.requireRoomAgain(...partitionNames(name, log.count));
      return naming;
    });
  }

  /** Makes changes until `plan` has a result. If a task was given up, `plan` finds the reason. */
  async #pursue<Result>(
    name: string,
    options: Cancellation,
    plan: (found: Resolved | undefined) => Promise<Progress<Result>>,
  ): Promise<Result> {
    const { store, resolve } = this.#with;
    for (let attempt = 0, isDecided = false; attempt < attemptsMax; attempt += 1) {
      const resolved = resolve(name, options);
      const found = await (isDecided ? afterDecision(name, resolved) : resolved);
      const [planned] = await Promise.allSettled([plan(found)]);
      // The plan may have seen some of the partitions that another call creates.
      if (found === undefined && (await findPartitioned(store, name, { isCurrent: false }))) continue;
      if (planned.status === 'rejected') throw planned.reason;
      if ('result' in planned.value) return planned.value.result;
      options.signal?.throwIfAborted();
      if ((await store.transact(transactionOf(planned.value), options)).succeeded) isDecided = true;
    }
    throw contended();
  }

  /** Opens or creates partitions whose name has no record. */
  async #opening(
    name: string,
    wanted: WantedPartitions,
    options: OpenOptions & { readonly newLog: () => PartitionedLog },
  ): Promise<Progress<OpenedPartitions>> {
    const { names } = this.#with;
    const { count, hash = 'crc32', settings = {} } = wanted;
    const refusesOrdinaryLogs = wanted.refusesOrdinaryLogs || wanted.isExclusive;
    const logs = await findPartitions(names, { name, count });
    if (logs.length > 0) {
      if (hash === 'crc32' && !refusesOrdinaryLogs)
        return { result: { logs: logs.map((log) => asWanted(log, wanted)) } };
      const message = `the partitions of "${name}" are ordinary logs, for which clients use the hash crc32. If their producers use ${hash}, make them one log: run \`commitlog log adopt ${name} --partitions ${count} --hash ${hash}\``;
      throw new CatalogError('exists', message);
    }
    options.onCreate?.();
    if (startsArchiving(settings)) await this.#with.requireBucket?.();
    const naming = await this.#naming(undefined, options.newLog(), {
      kind: 'create',
      isForced: options.isForced === true,
    });
    await this.#with.count.requireRoom(...partitionNames(name, count));
    return naming;
  }

  /** Plans to reserve the names of a log, and to begin its task. */
  async #naming(before: StoredPartitioned | undefined, log: PartitionedLog, task: Omit<Task, 'next'>): Promise<Part> {
    const { store, names, tasks } = this.#with;
    await this.#requireNoPlainLog(log.name);
    return joined([
      await unreserved(store, log),
      await names.vacancy(log, task),
      await tasks.begin(before, log, { ...task, isTentative: true }),
    ]);
  }

  /** The readers of a plain log would never get the records of partitions with its name. */
  async #requireNoPlainLog(name: string): Promise<void> {
    if (name !== defaultLog && (await this.#with.names.ownerOf(name, { isCurrent: false })) === undefined) return;
    const message = `there is a log "${name}" without partitions, which keeps its name: use it as it is (in the SDK: client.log), delete it, or use another name`;
    throw new CatalogError('exists', message);
  }

  #newLog(name: string, { count, hash = 'crc32', settings, contentType }: WantedPartitions): PartitionedLog {
    const { random, clock, newLogRetention } = this.#with;
    return {
      id: newId(random),
      name,
      count,
      hash: hash as PartitionHash,
      settings: newLogSettings(settings ?? {}, newLogRetention),
      ...(contentType !== undefined && { contentType }),
      createdMs: clock.wallMs(),
    };
  }
}

export function requireWanted(name: string, wanted: WantedPartitions): void {
  const { count, hash, settings = {}, contentType } = wanted;
  requireSettings(settings);
  requireName(partitionNames(name, count).at(-1)!);
  if (contentType !== undefined) requireType(contentType);
  if (hash === undefined || isPartitionHash(hash)) return;
  const message = `hash: expected ${partitionHashes.join(' or ')}, got ${JSON.stringify(hash.slice(0, 64))}`;
  throw new CatalogError('invalid', message, { field: 'hash' });
}

function requireHash({ name, hash }: PartitionedLog, wanted: WantedPartitions): void {
  if (wanted.hash === undefined || wanted.hash === hash) return;
  const message = `"${name}" selects partitions by the hash ${hash}, expected ${wanted.hash}: the records of a key would be in two logs. Use ${hash}, with a client that knows it`;
  throw new CatalogError('exists', message);
}

/** A program that names the count with which it has created the log still starts after a growth. */
function requireCount(log: PartitionedLog, wanted: WantedPartitions): void {
  if (countsOf(log).includes(wanted.count)) return;
  const { name, count } = log;
  const advice =
    wanted.count > count
      ? `. To add partitions, run \`commitlog log change ${name} --partitions ${wanted.count}\``
      : '';
  throw new CatalogError('exists', otherCount(name, count, wanted.count) + advice);
}

function asWanted(log: CatalogLog, { settings = {}, contentType }: WantedPartitions): CatalogLog {
  return existing(log, settings, contentType === undefined ? {} : { contentType });
}

function missing(name: string, index: number): CatalogError {
  const message = `"${partitionName(name, index)}" is missing among the partitions of "${name}": undelete it, or create it again without its records`;
  return new CatalogError('exists', message);
}
