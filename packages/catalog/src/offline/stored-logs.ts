import { partitionName, scheduleNameOf } from '@commitlog/api';
import type { KeyValue } from '@commitlog/kv';
import { contentTypeOf } from '../logs/deletion.js';
import { decodeLog, decodeReplica, isPlaced, prefixes } from '../records/catalog-records.js';
import type { CatalogLog, CatalogReplica, PartitionedLog } from '../records/catalog-types.js';
import {
  decodePartitioned,
  type PartitionedRecord,
  partitionedPrefixes,
  placeIn,
  targetOf,
} from '../records/partitioned-records.js';

/** All logs, and the partitioned logs that are not deleted, by their ids. */
export interface SettledLogs {
  readonly logs: ReadonlyMap<string, CatalogLog>;
  readonly partitioned: ReadonlyMap<string, PartitionedLog>;
}

/** The catalog among the keys of a stopped node's store. */
export function logsIn(
  entries: readonly KeyValue[],
): SettledLogs & { readonly replicas: ReadonlyMap<string, CatalogReplica> } {
  const under = (prefix: string): readonly KeyValue[] => entries.filter(({ key }) => key.startsWith(prefix));
  const [logs, replicas] = [under(prefixes.logs).map(decodeLog), under(prefixes.replicas).map(decodeReplica)];
  return {
    ...settled(logs, under(partitionedPrefixes.logs).map(decodePartitioned)),
    replicas: new Map(replicas.map((replica) => [replica.id, replica])),
  };
}

/**
 * A cluster may stop while a change has reached only some partitions. This completes such changes,
 * so that a restore has all partitions of a log or none.
 */
export function settled(stored: readonly CatalogLog[], records: readonly PartitionedRecord[]): SettledLogs {
  const logs = new Map(stored.map((log) => [log.id, log]));
  const partitioned = new Map<string, PartitionedLog>();
  // A tentative task has changed no partition yet, and may still fail.
  for (const record of records.filter(({ task }) => !task?.isTentative)) {
    const { deletedMs, missingFrom: _, restore: _restore, ...live } = record.log;
    if (deletedMs === undefined || record.task?.kind === 'undelete')
      partitioned.set(live.id, record.task?.next ? targetOf(live, record.task) : live);
    for (const log of remainingChanges(record, stored)) logs.set(log.id, log);
  }
  return { logs, partitioned };
}

function remainingChanges({ log: whole, task }: PartitionedRecord, logs: readonly CatalogLog[]): readonly CatalogLog[] {
  if (task === undefined) return [];
  const indexes = Array.from({ length: whole.count - task.next }, (_, at) => task.next + at);
  const members = logs.filter(({ partition }) => partition?.of === whole.id && partition.index >= task.next);
  const deadLettersOf = ({ id }: CatalogLog): CatalogLog[] => logs.filter((log) => log.deadLettersOf === id);
  // The first step of a task changes the schedule.
  const schedules = task.next > 0 ? [] : logs.filter(({ scheduleOf }) => scheduleOf === whole.id);
  switch (task.kind) {
    case 'create':
      return indexes.map((index) => emptyPartition(whole, index));
    case 'adopt': {
      const places = new Map(indexes.map((index) => [partitionName(whole.name, index), placeIn(whole, index)]));
      return logs.filter(({ name }) => places.has(name)).map((log) => ({ ...log, partition: places.get(log.name)! }));
    }
    case 'change': {
      const changed = Object.fromEntries((task.changed ?? []).map((name) => [name, whole.settings[name]]));
      const { replicas } = whole.settings;
      return [
        ...members.map((log) => ({ ...log, settings: { ...log.settings, ...changed } })),
        ...schedules.map((log) => ({ ...log, settings: { ...log.settings, replicas } })),
      ];
    }
    case 'grow': {
      // No client has seen it yet, so it can be dropped.
      if (task.next === 0) return [];
      const all = targetOf(whole, task);
      const own = logs.filter(({ partition }) => partition?.of === all.id);
      // Groups read a partition from its start only if it is newer than they are.
      const createdMs = Math.max(...own.map((log) => log.createdMs));
      const missing = Array.from({ length: all.count }, (_, index) => index).slice(whole.count + task.next);
      return [
        ...own.map((log) => ({ ...log, partition: placeIn(all, log.partition!.index, log.partition) })),
        ...missing.map((index) => emptyPartition({ ...all, createdMs }, index)),
      ];
    }
    case 'delete':
      // A restore keeps such a log only if a fork reads it.
      return [...members, ...members.flatMap(deadLettersOf), ...schedules].map((log) => {
        return { ...log, stream: { ...log.stream, contentType: contentTypeOf(log), forksOnlyMs: whole.deletedMs! } };
      });
    case 'undelete':
      return members
        .filter(({ partition }) => partition?.isDeletedWithAll)
        .flatMap((log) => [log, ...deadLettersOf(log).filter(({ isDeletedWithSource }) => isDeletedWithSource)])
        .concat(schedules.map((log) => ({ ...log, name: scheduleNameOf(whole.name) })))
        .map((log) => undeleted(log, task.formerName ?? whole.name, whole.name));
    case 'purge':
      return [];
  }
}

function emptyPartition(whole: PartitionedLog, index: number): CatalogLog {
  const { name, settings, createdMs, contentType } = whole;
  // A restore gives it new ids.
  const id = `${whole.id}-${index}`;
  return {
    ...{ id, group: id, name: partitionName(name, index), settings, createdMs, partition: placeIn(whole, index) },
    ...(contentType !== undefined && { stream: { contentType } }),
    state: 'created',
  };
}

function undeleted({ restore: _restore, ...log }: CatalogLog, formerName: string, name: string): CatalogLog {
  const { forksOnlyMs: _, ...stream } = log.stream ?? { contentType: contentTypeOf(log) };
  return {
    ...log,
    stream,
    name: log.name.startsWith(`${formerName}/`) ? name + log.name.slice(formerName.length) : log.name,
    state: isPlaced(log) ? 'active' : 'created',
  };
}
