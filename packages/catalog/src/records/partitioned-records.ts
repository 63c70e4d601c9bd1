import { countsOf, isLogName, partitionHashes, partitionsMax } from '@commitlog/api';
import type { SystemStore } from '@commitlog/cluster';
import type { KeyValue, Operation } from '@commitlog/kv';
import * as z from 'zod';
import { keyPlacementRecord, ownCopy, parserOf, settingsRecord, textOf } from './catalog-records.js';
import type { CatalogLog, LogPartition, LogSettings, PartitionedLog } from './catalog-types.js';
import type { Part } from './transact.js';

/** Begins the keys of partitioned logs. All but `logs` are indexes, whose values are ids. */
export const partitionedPrefixes = {
  logs: 'partitioned/logs/',
  names: 'partitioned/names/',
  deleted: 'partitioned/deleted/',
  tasks: 'partitioned/tasks/',
} as const;

/** A change of a partitioned log that has not reached all partitions yet. */
export interface Task {
  readonly kind: 'create' | 'adopt' | 'change' | 'grow' | 'delete' | 'undelete' | 'purge';
  /** This many partitions are done: see {@link partitionAt}. */
  readonly next: number;
  /** The names are reserved, but another log may have taken one just before. */
  readonly isTentative?: boolean;
  /** As in `NameOptions`. */
  readonly isForced?: boolean;
  /** For `change`: the settings to replace. Each change also hands on `keyPlacement`. */
  readonly changed?: readonly (keyof LogSettings)[];
  /** For `change`: the partitions get the log's `contentType`. */
  readonly changesType?: boolean;
  /** For `grow`: the new count. The log gets it with the last step. */
  readonly count?: number;
  /** For `undelete`: the name under which the log was deleted. */
  readonly formerName?: string;
}

export interface PartitionedRecord {
  readonly log: PartitionedLog;
  readonly task?: Task | undefined;
}

/** A record, and the revision that last changed it. */
export interface StoredPartitioned extends PartitionedRecord {
  readonly revision: number;
}

/** Keeps unknown fields, as the record of a log does. */
const parse = parserOf(
  z.looseObject({
    name: z.string(),
    count: z.number(),
    hash: z.enum(partitionHashes),
    earlierCounts: z.array(z.number()).exactOptional(),
    settings: settingsRecord,
    contentType: z.string().exactOptional(),
    createdMs: z.number(),
    deletedMs: z.number().exactOptional(),
    missingFrom: z.number().exactOptional(),
    keyPlacement: keyPlacementRecord.exactOptional(),
    restore: z
      .looseObject({ source: z.string(), pointMs: z.number().exactOptional(), logCount: z.number() })
      .exactOptional(),
    task: z
      .looseObject({
        kind: z.enum(['create', 'adopt', 'change', 'grow', 'delete', 'undelete', 'purge']),
        next: z.number(),
        isTentative: z.boolean().exactOptional(),
        isForced: z.boolean().exactOptional(),
        changed: z.array(z.enum(['replicas', 'retention', 'compaction', 'archive', 'kafka'])).exactOptional(),
        changesType: z.boolean().exactOptional(),
        count: z.number().exactOptional(),
        formerName: z.string().exactOptional(),
      })
      .exactOptional(),
  }),
);

export function decodePartitioned({ key, value, modRevision }: KeyValue): StoredPartitioned {
  const { task, ...log } = parse(value);
  return { log: { id: key.slice(partitionedPrefixes.logs.length), ...log }, task, revision: modRevision };
}

/** `isCurrent`: with every change that was answered before the call. */
export async function readPartitioned(
  store: SystemStore,
  id: string,
  { isCurrent }: { readonly isCurrent: boolean },
): Promise<StoredPartitioned | undefined> {
  const found = await store.get(`${partitionedPrefixes.logs}${id}`, isCurrent ? {} : ownCopy);
  return found && decodePartitioned(found);
}

/** The record that owns a name, also while the log is created or deleted. */
export async function findPartitioned(
  store: SystemStore,
  name: string,
  { isCurrent }: { readonly isCurrent: boolean },
): Promise<StoredPartitioned | undefined> {
  // The store refuses a very long key.
  if (!isLogName(name)) return undefined;
  const found = await store.get(`${partitionedPrefixes.names}${name}`, isCurrent ? {} : ownCopy);
  const stored = found && (await readPartitioned(store, textOf(found.value), { isCurrent: false }));
  return stored?.log.name === name && ownsName(stored) ? stored : undefined;
}

/** Whether a log exists for clients. */
export function isUsable({ log, task }: PartitionedRecord): boolean {
  return log.deletedMs === undefined && (task === undefined || task.kind === 'change' || task.kind === 'grow');
}

/** Whether a log can be undeleted. */
export function isUndeletable({ log, task }: PartitionedRecord): boolean {
  return log.deletedMs !== undefined && (task === undefined || task.kind === 'delete');
}

function ownsName({ log, task }: PartitionedRecord): boolean {
  return task === undefined ? log.deletedMs === undefined : task.kind !== 'purge';
}

/** Replaces, adds or removes a record together with its indexes, unless it has changed. */
export function recordChange(before: StoredPartitioned | undefined, after: PartitionedRecord | undefined): Part {
  const { id, ...fields } = (after ?? before)!.log;
  const key = `${partitionedPrefixes.logs}${id}`;
  const [had, has] = [indexesOf(before), indexesOf(after)];
  const put = (key: string, text: string): Operation => ({ kind: 'put', key, value: Buffer.from(text) });
  const remove = (key: string): Operation => ({ kind: 'delete', key });
  return {
    conditions: [{ key, modRevision: before?.revision ?? 0 }],
    operations: [
      after === undefined ? remove(key) : put(key, JSON.stringify({ ...fields, task: after.task })),
      ...had.filter((index) => !has.includes(index)).map(remove),
      ...has.filter((index) => !had.includes(index)).map((index) => put(index, id)),
    ],
  };
}

/** Writes a partitioned log to a new catalog. Its logs need the field `partition`. */
export function partitionedRecords(log: PartitionedLog): readonly Operation[] {
  return recordChange(undefined, { log }).operations;
}

function indexesOf(record: PartitionedRecord | undefined): readonly string[] {
  if (record === undefined) return [];
  const { id, name } = record.log;
  return [
    ...(ownsName(record) ? [`${partitionedPrefixes.names}${name}`] : []),
    ...(isUndeletable(record) ? [`${partitionedPrefixes.deleted}${name} ${id}`] : []),
    ...(record.task === undefined ? [] : [`${partitionedPrefixes.tasks}${id}`]),
  ];
}

/** Splits a name that a partition can have, such as `orders/3`. */
export function parsePartition(name: string): { readonly name: string; readonly index: number } | undefined {
  const [, parent, digits] = /^(.+)\/(0|[1-9]\d{0,3})$/.exec(name) ?? [];
  return parent !== undefined && Number(digits) < partitionsMax ? { name: parent, index: Number(digits) } : undefined;
}

/** The name of the partitioned log that a log belongs to. */
export function partitionedNameOf({ name, partition }: Pick<CatalogLog, 'name' | 'partition'>): string | undefined {
  return partition && name.slice(0, name.lastIndexOf('/'));
}

/** The partitioned log of a partition, or else the log itself. */
export function wholeOf(log: CatalogLog): Pick<CatalogLog, 'name' | 'id'> {
  return { name: partitionedNameOf(log) ?? log.name, id: log.partition?.of ?? log.id };
}

/** @param before the place that the same log has had. It keeps the ends of its generations */
export function placeIn(
  all: PartitionedLog,
  index: number,
  before?: Pick<LogPartition, 'generationEnds'>,
): LogPartition {
  const { id, count, hash, earlierCounts, keyPlacement } = all;
  const growth = earlierCounts && {
    earlierCounts,
    generationEnds: before?.generationEnds?.slice(0, earlierCounts.length) ?? [],
  };
  return { of: id, index, count, hash, ...growth, ...(keyPlacement && { keyPlacement }) };
}

/** Whether a partition still accepts the keys of an earlier generation. */
export function lacksEnds({ earlierCounts = [], generationEnds = [] }: LogPartition): boolean {
  return generationEnds.length < earlierCounts.length;
}

/** A place whose earlier generations all end at this offset, or before. */
export function endedAt(place: LogPartition, endOffset: number): LogPartition {
  const { index, earlierCounts, generationEnds: known = [] } = place;
  const endOf = (count: number, generation: number): number =>
    index < count ? Math.min(known[generation] ?? endOffset, endOffset) : 0;
  return earlierCounts === undefined ? place : { ...place, generationEnds: earlierCounts.map(endOf) };
}

/** The log with all partitions that a task concerns. */
export function targetOf(log: PartitionedLog, { count }: Pick<Task, 'count'>): PartitionedLog {
  return count === undefined ? log : { ...log, count, earlierCounts: countsOf(log) };
}

/** The log as clients see it. It has a new count once those partitions exist, before keys move. */
export function publishedOf({ log, task }: PartitionedRecord): PartitionedLog {
  return task?.count !== undefined && log.count + task.next >= task.count ? targetOf(log, task) : log;
}

/** Whether a task creates partitions. */
export function addsPartitions({ kind }: Task): boolean {
  return kind === 'create' || kind === 'grow';
}

/** The log after a deletion, which takes the place of an open task that adds partitions. */
export function deletedOf({ log, task }: PartitionedRecord, deletedMs: number): PartitionedLog {
  const deleted = { ...targetOf(log, task ?? {}), deletedMs };
  if (task === undefined) return deleted;
  const missingFrom = task.kind === 'grow' ? log.count + task.next : task.next;
  return missingFrom < deleted.count ? { ...deleted, missingFrom } : deleted;
}

/** The partition that a task does next. New ones come first, so that each moved key has one. */
export function partitionAt(log: PartitionedLog, { next, count }: Pick<Task, 'next' | 'count'>): number {
  return count === undefined ? next : (log.count + next) % count;
}

/** Begins the errors of calls that need one log. */
export function partitionsText({ name, count }: PartitionedLog): string {
  const names = count === 1 ? `partition "${name}/0"` : `partitions "${name}/0" to "${name}/${count - 1}"`;
  return `"${name}" is a partitioned log, with the ${names}`;
}
