import { defaultLog, partitionName, scheduleNameOf } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import { newId, pagesOf } from '@commitlog/cluster';
import { restoredAheadMsMax } from '@commitlog/replicated-log';
import type { ActivationComponents } from '../logs/activation.js';
import { namesFor } from '../logs/dead-letter-logs.js';
import { rewriting } from '../logs/deletion.js';
import type { LogCount } from '../logs/log-count.js';
import type { LogNames } from '../logs/log-names.js';
import {
  requireName,
  requireSettings,
  requireStream,
  type SettingsComponents,
  startsArchiving,
} from '../logs/log-settings.js';
import { partitionNames } from '../logs/partitions.js';
import { unreserved } from '../logs/reserved-names.js';
import { requireSchedulable, requireSchedules, scheduleSettingsOf } from '../logs/schedule-logs.js';
import { requireWanted } from '../partitioned/partitioned-creation.js';
import { founding } from '../placement/founding.js';
import type { Zones } from '../placement/placement.js';
import { CatalogError, purgeCommand } from '../records/catalog-error.js';
import {
  isExpired,
  keys,
  ownCopy,
  prefixes,
  putLog,
  readDeadLetterLogs,
  readDeletedSchedule,
  readEntry,
} from '../records/catalog-records.js';
import type {
  Cancellation,
  Catalog,
  CatalogLog,
  LogInBackup,
  PartitionedLog,
  RestoreCatalog,
  UnfinishedRestore,
  WantedRestore,
} from '../records/catalog-types.js';
import {
  endedAt,
  placeIn,
  readPartitioned,
  recordChange,
  type StoredPartitioned,
} from '../records/partitioned-records.js';
import { joined, type Part, type Plan, transact, transactionOf } from '../records/transact.js';

interface RestoresComponents extends ActivationComponents, SettingsComponents {
  readonly catalog: Pick<Catalog, 'partitioned' | 'undelete'>;
  readonly count: LogCount;
  readonly names: LogNames;
  readonly isFull?: () => boolean;
  /** Default: all features. */
  readonly features?: Features;
}

type Begun = Awaited<ReturnType<RestoreCatalog['begin']>>;

/** Number of partitions that one transaction creates. */
const stepPartitions = 16;
/** Leaves room for later appends, whose offsets must be safe integers. */
const offsetMax = 2 ** 52;
const sourcePattern = /^[\w-]{1,64}$/;

/**
 * A log that is being restored is a deleted log with the field `restore`: it has replicas, but no
 * client finds it. An undeletion ends the restore, also that of its dead letters and its schedule,
 * which count as deleted together with it. `RestoreCatalog` describes the methods.
 */
export class Restores implements RestoreCatalog {
  readonly #with: RestoresComponents;

  constructor(components: RestoresComponents) {
    this.#with = components;
  }

  async begin(wanted: WantedRestore, options: Cancellation = {}): Promise<Begun> {
    const { store, requireBucket } = this.#with;
    requireValid(wanted, this.#with);
    if (wanted.schedule !== undefined) requireSchedules(this.#with.features);
    if (withLetters(wanted.logs).some(({ settings }) => startsArchiving(settings))) await requireBucket?.();
    for (;;) {
      const begun = await transact(store, () => this.#nextStep(wanted), options);
      if (begun !== undefined) return begun;
    }
  }

  async finish(
    { id, name }: Pick<CatalogLog, 'id' | 'name'>,
    { requireComplete, beforeNaming, ...options }: Parameters<RestoreCatalog['finish']>[1],
  ): Promise<void> {
    const { store, catalog } = this.#with;
    const before = await readPartitioned(store, id, { isCurrent: true });
    const partitions = before && (await this.#hiddenLogs(name, before.log));
    // After the partitions, because another call may show them meanwhile.
    const all = before && (await readPartitioned(store, id, { isCurrent: false }));
    const plain = (await readEntry(store, id, { isCurrent: false }))?.log;
    const log = all?.log ?? plain;
    const isDeleted = log?.deletedMs !== undefined && log.restore === undefined;
    const isPart = (plain?.partition ?? plain?.deadLettersOf ?? plain?.scheduleOf) !== undefined;
    if (log?.name !== name || isDeleted || isPart) throw erased(name);
    if (log.restore !== undefined && all?.task === undefined) {
      const sources = partitions ?? [plain!];
      if (sources.length < (all?.log.restore?.logCount ?? 1)) throw erased(name);
      const hidden = [...sources];
      for (const source of sources) hidden.push(...(await this.#hiddenLetters(source)));
      const schedule = await readDeletedSchedule(store, log);
      await requireComplete(schedule === undefined ? hidden : [...hidden, schedule.log]);
      const owner = await this.#ownerOf(name);
      if (owner === undefined) await beforeNaming?.(hidden);
      else if (owner !== id) throw takenMeanwhile(log);
    }
    const logs = all === undefined ? catalog : catalog.partitioned;
    const show = (): Promise<unknown> => logs.undelete(id, name, { ...options, isRestored: true });
    // The first attempt may find the name taken by this very log, through another call.
    await show()
      .catch((error: unknown) => (isTaken(error) ? show() : Promise.reject(error)))
      .catch((error: unknown) => Promise.reject(isTaken(error) ? takenMeanwhile(log) : error));
  }

  /** Plans to create some of the missing logs. Has a result if there are none. */
  async #nextStep(wanted: WantedRestore): Promise<Plan<Begun | undefined>> {
    const { store, count, isFull } = this.#with;
    // The store would take the transaction for a deletion, and spend its reserve on it.
    if (isFull?.()) throw new CatalogError('unavailable', 'disks are full, so no log is restored: free some space');
    // This also makes this node's copy current.
    const last = await store.get(keys.lastRestore);
    const stored = await this.#hiddenPartitioned(wanted.name);
    const hidden = await this.#hiddenLogs(wanted.name, stored?.log);
    // After these reads, because another call may finish the restore meanwhile.
    await this.#requireFree(wanted.name);
    if (wanted.isDryRun) {
      await this.#requireSealed(wanted);
      return { result: { id: '', logs: [] } };
    }
    const earlier = stored?.log ?? hidden[0];
    const isSameKind = (stored === undefined) === (wanted.partitioned === undefined);
    if (earlier !== undefined && (earlier.restore?.source !== wanted.source || !isSameKind))
      throw otherRestore(earlier);
    const byName = new Map(hidden.map((log) => [log.name, log]));
    const missing = wanted.logs.filter((log) => !byName.has(nameOf(log, wanted)));
    if (missing.length === 0) {
      const logs = wanted.logs.map((log) => byName.get(nameOf(log, wanted))!);
      return await this.#letterStep(wanted, { id: stored?.log.id ?? logs[0]!.id, logs });
    }
    if (stored !== undefined && hidden.length + missing.length !== stored.log.restore!.logCount) {
      throw otherRestore(stored.log);
    }
    await count.requireRoom(...missing.map((log) => nameOf(log, wanted)));
    const zones = await this.#with.zones?.();
    const all = stored?.log ?? this.#newPartitioned(wanted);
    const parts: Part[] = [
      {
        conditions: [{ key: keys.lastRestore, modRevision: last?.modRevision ?? 0 }],
        operations: [{ kind: 'put', key: keys.lastRestore, value: Buffer.alloc(0) }],
      },
      ...(all === undefined ? [] : [recordChange(stored, { log: all })]),
      ...missing.slice(0, stepPartitions).map((log) => this.#creation(this.#newLog(log, wanted, all), zones)),
    ];
    return { result: undefined, transaction: transactionOf(joined(parts)) };
  }

  /** As `#nextStep`, for the dead letters of logs that all exist. */
  async #letterStep(wanted: WantedRestore, begun: Begun): Promise<Plan<Begun | undefined>> {
    const { store, count } = this.#with;
    const zones = await this.#with.zones?.();
    const deadLetters: CatalogLog[] = [];
    const parts: Part[] = [];
    for (const [at, { id }] of begun.logs.entries()) {
      const inBackup = wanted.logs[at]!.deadLetters ?? [];
      if (inBackup.length === 0) continue;
      const stored = await readEntry(store, id, { isCurrent: false });
      // Another call has finished or purged the restore, which the next step finds.
      if (stored?.log.state !== 'deleted') return { result: undefined };
      const known = await this.#hiddenLetters(stored.log);
      const logs = inBackup.map((letters, index) => {
        // The undeletion gives it the first of these names that is free then.
        const name = namesFor(stored.log)[index];
        if (name === undefined) throw invalid('dead_letters', `at most ${index} logs`);
        const link = { name, deadLettersOf: id, isDeletedWithSource: true };
        return known.find((log) => log.name === name) ?? { ...this.#newLog(letters, wanted), ...link };
      });
      deadLetters.push(...logs);
      const missing = logs.filter((log) => !known.includes(log));
      if (missing.length === 0) continue;
      await count.requireRoom(...missing.map(({ name }) => name));
      const link = rewriting(stored, { ...stored.log, deadLetterLogs: logs.map((log) => log.id) });
      parts.push(link, ...missing.map((log) => this.#creation(log, zones)));
      if (parts.length >= 2 * stepPartitions) break;
    }
    if (parts.length === 0) return await this.#scheduleStep(wanted, { ...begun, deadLetters });
    return { result: undefined, transaction: transactionOf(joined(parts)) };
  }

  /** As `#nextStep`, for the schedule, which comes last. */
  async #scheduleStep(wanted: WantedRestore, begun: Begun): Promise<Plan<Begun | undefined>> {
    const { store, count, zones } = this.#with;
    const inBackup = scheduleIn(wanted);
    if (inBackup === undefined) return { result: begun };
    const known = await readDeletedSchedule(store, { id: begun.id, name: wanted.name });
    if (known !== undefined) return { result: { ...begun, schedule: known.log } };
    const all = await readPartitioned(store, begun.id, { isCurrent: false });
    const plain = await readEntry(store, begun.id, { isCurrent: false });
    const isHidden = all ? all.log.restore !== undefined && all.task === undefined : plain?.log.state === 'deleted';
    // Another call has finished or purged the restore, which the next step finds.
    if (!isHidden) return { result: undefined };
    const log = { ...this.#newLog(inBackup, wanted), name: scheduleNameOf(wanted.name), scheduleOf: begun.id };
    await count.requireRoom(log.name);
    // So that a concurrent undeletion or purge sees the new log.
    const touch = all ? recordChange(all, all) : rewriting(plain!, plain!.log);
    return { result: undefined, transaction: transactionOf(joined([touch, this.#creation(log, await zones?.())])) };
  }

  async #hiddenLetters(source: CatalogLog): Promise<readonly CatalogLog[]> {
    const found = await readDeadLetterLogs(this.#with.store, source);
    return found.flatMap(({ log }) => (log.restore === undefined ? [] : log));
  }

  /** The undeletion checks the name again, in its transaction. */
  async #requireFree(name: string): Promise<void> {
    if ((await this.#ownerOf(name)) !== undefined || name === defaultLog) {
      const message = `there is a log "${name}", and a restore never replaces one: choose another name with --as, or delete that log first`;
      throw new CatalogError('exists', message);
    }
    await unreserved(this.#with.store, { name });
  }

  /** The id of the log or the partitioned log that has a name. */
  async #ownerOf(name: string): Promise<string | undefined> {
    const { names, catalog } = this.#with;
    return ((await names.ownerOf(name, { isCurrent: false }))?.log ?? (await catalog.partitioned.find(name)))?.id;
  }

  /** Otherwise the undeletion would fail, after all records have been copied. */
  async #requireSealed({ name, partitioned, isForced }: WantedRestore): Promise<void> {
    for (const each of [name, ...(partitioned ? partitionNames(name, partitioned.count) : [])]) {
      await this.#with.names.vacancy({ id: '', name: each }, { isForced });
    }
  }

  async #hiddenPartitioned(name: string): Promise<StoredPartitioned | undefined> {
    const { store, catalog } = this.#with;
    for await (const { id, restore } of catalog.partitioned.list({ prefix: `${name} `, isDeleted: true })) {
      if (restore !== undefined) return await readPartitioned(store, id, { isCurrent: false });
    }
    return undefined;
  }

  /** The plain logs with a name that are being restored, or the partitions of `all`. */
  async #hiddenLogs(name: string, all: PartitionedLog | undefined): Promise<readonly CatalogLog[]> {
    const prefix = `${prefixes.deleted}${name}${all === undefined ? ' ' : '/'}`;
    const logs: CatalogLog[] = [];
    for await (const { entries } of pagesOf({ prefix, ...ownCopy }, this.#with)) {
      for (const { key } of entries) {
        const found = await readEntry(this.#with.store, key.slice(key.lastIndexOf(' ') + 1), { isCurrent: false });
        if (found?.log.restore !== undefined && found.log.partition?.of === all?.id) logs.push(found.log);
      }
    }
    return logs;
  }

  #newPartitioned(wanted: WantedRestore): PartitionedLog | undefined {
    const { name, partitioned, logs } = wanted;
    const nowMs = this.#with.clock.wallMs();
    const restore = { ...markOf(wanted), logCount: logs.length };
    const id = newId(this.#with.random);
    return partitioned && { ...partitioned, id, name, createdMs: nowMs, deletedMs: nowMs, restore };
  }

  /** Its creation time is new, so that a backup does not take it for the former log. */
  #newLog(log: LogInBackup, wanted: WantedRestore, all?: PartitionedLog): CatalogLog {
    const { clock, random } = this.#with;
    const { settings, stream, partition, firstOffset, endOffset, isClosed } = log;
    const nowMs = clock.wallMs();
    const hasHistory = settings.compaction !== undefined && firstOffset < endOffset;
    const historyEnd = { nextOffset: endOffset, appendTime: log.lastAppendTimeMs };
    const place = all && endedAt(placeIn(all, partition!.index, partition), endOffset);
    return {
      ...{ id: newId(random), name: nameOf(log, wanted), group: newId(random), settings },
      ...{ state: 'deleted', createdMs: nowMs, deletedMs: nowMs },
      ...(stream && { stream }),
      ...(place && { partition: { ...place, isDeletedWithAll: true } }),
      restore: { ...markOf(wanted), endOffset, isClosed },
      restoredStart: { firstOffset, ...(hasHistory && { historyEnd }) },
    };
  }

  /** A carrier's time cannot go back, so the log gets its own group, unless it was never used. */
  #creation(log: CatalogLog, zones: Zones | undefined): Part {
    const { random, nodes } = this.#with;
    const isUsed = log.restore!.endOffset > 0 || log.restore!.isClosed;
    const writes = isUsed ? founding(log, { random, nodes: nodes(), zones }).operations : [putLog(log)];
    return { conditions: [], operations: [...writes, { kind: 'put', key: keys.deleted(log), value: Buffer.alloc(0) }] };
  }
}

function nameOf({ partition }: LogInBackup, { name }: WantedRestore): string {
  return partition === undefined ? name : partitionName(name, partition.index);
}

function withLetters(logs: readonly LogInBackup[]): readonly LogInBackup[] {
  return logs.flatMap((log) => [log, ...(log.deadLetters ?? [])]);
}

function scheduleIn({ schedule, partitioned, logs }: WantedRestore): LogInBackup | undefined {
  if (schedule === undefined) return undefined;
  const { firstOffset, endOffset } = schedule;
  const settings = scheduleSettingsOf(partitioned ?? logs[0]!);
  return { settings, firstOffset, endOffset, lastAppendTimeMs: 0, isClosed: false };
}

function markOf({ source, pointMs }: WantedRestore): UnfinishedRestore {
  return { source, ...(pointMs !== undefined && { pointMs }) };
}

function requireValid(wanted: WantedRestore, components: Pick<RestoresComponents, 'clock'>): void {
  const { name, source, partitioned, logs } = wanted;
  requireName(name);
  if (!sourcePattern.test(source)) throw invalid('source', '1 to 64 letters, digits, "-" or "_"');
  if (partitioned !== undefined) {
    requireWanted(name, partitioned);
    const counts = [...(partitioned.earlierCounts ?? []), partitioned.count];
    if (counts.some((count, at) => count <= (counts[at - 1] ?? 0))) throw invalid('growth', 'rising counts');
  }
  const fits = ({ partition }: LogInBackup): boolean =>
    partitioned === undefined
      ? partition === undefined
      : partition !== undefined && partition.index < partitioned.count;
  const names = new Set(logs.map((log) => nameOf(log, wanted)));
  if (logs.length === 0 || names.size < logs.length || !logs.every(fits)) {
    throw invalid('logs', 'one log, or different partitions of the partitioned log');
  }
  if (logs.some(({ deadLetters = [] }) => deadLetters.some(({ settings }) => settings.compaction !== undefined))) {
    throw invalid('dead_letters', 'logs that are not compacted');
  }
  const schedule = scheduleIn(wanted);
  if (schedule !== undefined && partitioned === undefined)
    requireSchedulable({ name, ...(logs[0]!.stream && { stream: logs[0]!.stream }) });
  for (const log of withLetters(logs).concat(schedule ?? [])) {
    requireSettings(log.settings);
    if (log.stream !== undefined) requireStream(log.stream, log.settings);
    if (log.firstOffset > log.endOffset) throw invalid('first_offset', 'at most end_offset');
    if (log.endOffset > offsetMax) throw invalid('end_offset', `at most ${offsetMax}`);
    if (log.lastAppendTimeMs > components.clock.wallMs() + restoredAheadMsMax) {
      throw invalid('last_append_time_ms', "a time that is at most a day ahead of this node's clock");
    }
    if (isExpired(log, components.clock.wallMs())) {
      const message = `the log expired at ${new Date(log.stream!.expiresAtMs!).toISOString()}, so it cannot be restored`;
      throw new CatalogError('invalid', message, { field: 'expire_time_ms' });
    }
  }
}

function invalid(field: string, expected: string): CatalogError {
  return new CatalogError('invalid', `${field}: expected ${expected}`, { field });
}

function otherRestore(log: CatalogLog | PartitionedLog): CatalogError {
  const pointMs = log.restore?.pointMs;
  const remedy =
    pointMs === undefined
      ? 'run that command again'
      : `continue it with --at ${new Date(pointMs).toISOString()} and the same backup and flags`;
  const message = `a restore of other records into "${log.name}" is not finished: ${remedy}, or erase its records with ${purgeCommand(log)}`;
  return new CatalogError('exists', message);
}

function isTaken(error: unknown): boolean {
  return error instanceof CatalogError && error.code === 'exists';
}

function takenMeanwhile(log: Pick<CatalogLog, 'name' | 'id'>): CatalogError {
  const message = `another log has taken the name "${log.name}" during the restore, and is not replaced: delete it, and run the command again. The restored records are kept until ${purgeCommand(log)}`;
  return new CatalogError('exists', message);
}

function erased(name: string): CatalogError {
  return new CatalogError('not-found', `the restored log "${name}" was deleted or purged: begin the restore again`);
}
