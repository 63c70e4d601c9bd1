import { partitionName } from '@commitlog/api';
import type { LogDescription, LogDetails } from '@commitlog/client';
import { byteUnits, quantityText } from '@commitlog/runtime';
import { sizeText } from '@commitlog/runtime/internal';
import { type CompactionOfLog, compactionFacts } from './compaction.js';
import { facts } from './facts.js';
import { age, count, moment, some } from './quantity.js';
import { numeric, table } from './table.js';

/** Where a log or a partition is. */
export interface Placement {
  /** Empty before the first append. */
  readonly servers: readonly string[];
  /** `null` unless a server that stores the partition names one. */
  readonly leader: string | null;
  /** The servers whose replicas are in sync; `null` unless the leader has reported them. */
  readonly inSync: readonly string[] | null;
}

export interface ScheduleSummary {
  readonly pending: number;
  /** Why entries that are due cannot be delivered. */
  readonly problem?: string | undefined;
}

type Facts = Parameters<typeof facts>[0];

/** Maximum number of partitions that a sentence names. */
const namesMax = 8;

/** A log or a partitioned log, for programs. */
export function shown({ createTimeMs, expireTimeMs, deleteTimeMs, ...log }: LogDescription): object {
  const { name, id, state, replicas, retention, contentType, ttlMs, partitions, hash, partition } = log;
  return {
    ...{ name, id, state, replicas, retention, contentType, created: moment(createTimeMs) },
    bytes: log.bytes,
    ...(log.compaction && { compaction: log.compaction }),
    ...(log.archive && { archive: log.archive }),
    ...(log.kafka && { kafka: log.kafka }),
    ...(partitions !== undefined && { partitions, hash }),
    ...(log.keyPlacement && { keyPlacement: log.keyPlacement }),
    ...(log.earlierPartitions && { earlierPartitions: log.earlierPartitions }),
    ...(partition !== undefined && { partition }),
    ...(log.forks && { forks: log.forks }),
    ...(ttlMs !== undefined && { ttlMs }),
    ...(expireTimeMs !== undefined && { expires: moment(expireTimeMs) }),
    ...(deleteTimeMs !== undefined && { deleted: moment(deleteTimeMs) }),
  };
}

/** @param parts of a compacted log: itself, or its partitions */
export function described(
  log: LogDetails & Partial<Placement> & { readonly schedule?: ScheduleSummary },
  parts: readonly CompactionOfLog[],
): string {
  const { id, partitions, createTimeMs, contentType, ttlMs, expireTimeMs, schedule } = log;
  const ttl = ttlMs === undefined ? 'none' : `${age(ttlMs)} without appends and HTTP reads`;
  return facts([
    ...(partitions === undefined ? replicaFacts(log) : partitionFacts(log, partitions)),
    ...topicFacts(log, parts),
    ['content type', contentType],
    ...(partitions === undefined ? [['ttl', ttl] as const] : []),
    ...(expireTimeMs === undefined ? [] : [['expires', moment(expireTimeMs)] as const]),
    ...(log.forks === undefined ? [] : [['forks', forksText(log)] as const]),
    ...(schedule === undefined ? [] : [['schedule', pendingText(schedule)] as const]),
    ...(schedule?.problem === undefined ? [] : [['not delivered', schedule.problem] as const]),
    ['created', moment(createTimeMs)],
    ['id', id],
  ]);
}

/** The leader and the nodes of each partition. */
export function partitionTable(partitions: readonly (LogDescription & Partial<Placement>)[]): string {
  const rows = partitions.map(({ name, servers, leader, inSync }) => {
    if (servers?.length === 0) return [name, '-', 'none until the first append', '-'];
    return [name, leader ?? 'unknown', servers?.join(', ') ?? 'unknown', inSync?.join(', ') ?? 'unknown'];
  });
  return table(['partition', 'leader', 'replicas', 'in sync'], rows);
}

/** The names of the partitions that still accept the keys of an earlier count. */
export function unconfirmedOf({ earlierPartitions = [], logs = [] }: LogDetails): readonly string[] {
  return logs
    .filter(({ partition }) => (partition?.generationEnds?.length ?? 0) < earlierPartitions.length)
    .map(({ name }) => name);
}

export function unconfirmedText(names: readonly string[]): string {
  const more = names.length > namesMax ? ` and ${count(names.length - namesMax)} more` : '';
  return `no quorum of ${names.slice(0, namesMax).join(', ')}${more} has confirmed the growth yet. Appends of their keys wait for that`;
}

export function pendingText({ pending }: ScheduleSummary): string {
  return some(pending, 'pending entry', 'pending entries');
}

export function forksText({ forks }: LogDescription): string {
  return forks === undefined ? '' : `${forks.names.join(', ')}${forks.hasMore ? ' and more' : ''}`;
}

function replicaFacts(log: LogDetails & Partial<Placement>): Facts {
  const { name, state, replicas, servers, inSync, partition } = log;
  return [
    ['log', partition === undefined ? name : `${name}, a partition of ${partition.name}`],
    ['state', state === 'created' ? 'created; nothing was appended yet' : state],
    ['replicas', `${servers.join(', ') || 'none until the first append'}; ${replicas} wanted`],
    ...(servers.length > 0 ? [['in sync', inSync?.join(', ') ?? 'unknown'] as const] : []),
    ['retention', kept(log)],
  ];
}

export function keyPlacementText({ keyPlacement }: LogDescription): string {
  if (keyPlacement === 'hash') return 'accepted only in the partition of their hash';
  return `accepted in any partition${keyPlacement === 'any' ? '' : ' so far'}`;
}

function partitionFacts(log: LogDetails, partitions: number): Facts {
  const { name, hash, replicas, earlierPartitions, logs = [], missing = [] } = log;
  const unconfirmed = unconfirmedOf(log);
  const different = logs.filter((each) => each.replicas !== replicas || kept(each) !== kept(log));
  return [
    ['log', name],
    ['partitions', `${count(partitions)}: ${partitionName(name, 0)} to ${partitionName(name, partitions - 1)}`],
    ...(earlierPartitions ? [['grown', `from ${[...earlierPartitions, partitions].join(' to ')}`] as const] : []),
    ...(unconfirmed.length > 0 ? [['waiting', unconfirmedText(unconfirmed)] as const] : []),
    ...missing.map((index) => ['missing', `${partitionName(name, index)}: undelete it, or create it again`] as const),
    ['hash', `${hash}`],
    ...(log.compaction ? [['keys', keyPlacementText(log)] as const] : []),
    ['replicas', `${replicas} of each partition`],
    ['retention', kept(log)],
    ...different.map((each) => ['except', `${each.name}: ${some(each.replicas, 'replica')}, ${kept(each)}`] as const),
  ];
}

function topicFacts({ compaction, kafka = {} }: LogDescription, parts: readonly CompactionOfLog[]): Facts {
  const settings = Object.entries(kafka).map(([name, value]) => ['kafka', `${name}=${value}`] as const);
  if (compaction === undefined) return settings;
  const { minAgeMs, tombstoneMs } = compaction;
  const rules = [
    'by key',
    ...(!minAgeMs ? [] : [`after ${age(minAgeMs)}`]),
    ...(tombstoneMs === undefined ? [] : [`tombstones are kept for ${age(tombstoneMs)}`]),
  ];
  return [['compaction', rules.join(', ')], ...compactionFacts(parts), ...settings];
}

export function kept({
  retention,
  compaction,
  archive,
}: Pick<LogDescription, 'retention' | 'compaction' | 'archive'>): string {
  const { maxAgeMs, maxBytes } = retention;
  const limits = [
    ...(maxAgeMs === undefined ? [] : [`for ${age(maxAgeMs)}`]),
    ...(maxBytes === undefined ? [] : [`up to ${quantityText(maxBytes, byteUnits)}`]),
  ];
  if (compaction !== undefined) return ['the newest of each key', ...limits].join(', ');
  const retained = limits.length === 0 ? 'all are kept' : `kept ${limits.join(', ')}`;
  if (archive === undefined) return retained;
  return `${retained}, ${archive.afterMs === undefined ? 'archiving is off' : `archived after ${age(archive.afterMs)}`}`;
}

/** The column of partitions appears only if a log has some. */
export function logTable(logs: readonly LogDescription[], time: 'created' | 'deleted'): string {
  if (logs.length === 0) return 'no logs\n';
  const hasPartitions = logs.some(({ partitions }) => partitions !== undefined);
  const rows = logs.map((log) => [
    log.name,
    log.restore === undefined ? log.state : 'restoring',
    ...(hasPartitions ? [log.partitions === undefined ? '-' : count(log.partitions)] : []),
    `${log.replicas}`,
    log.bytes === undefined ? '-' : sizeText(log.bytes),
    kept(log),
    moment(log.deleteTimeMs ?? log.createTimeMs),
  ]);
  const columns = [
    'log',
    'state',
    ...(hasPartitions ? [numeric('partitions')] : []),
    numeric('replicas'),
    numeric('size'),
    'retention',
    time,
  ];
  return table(columns, rows);
}
