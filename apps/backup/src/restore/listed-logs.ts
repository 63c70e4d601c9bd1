import type { GroupToRestore, ListedLog } from '@commitlog/agent';
import type { LogDescription } from '@commitlog/client';
import type { BackedUpGroup, BackedUpLog, BackupContents } from '../backup-contents.js';

/** A log of a restore point, in the form in which a restore takes it. */
export interface ListedEntry {
  readonly entry: BackedUpLog;
  readonly log: ListedLog;
}

export function listedEntries({ logs, partitioned = [] }: Pick<BackupContents, 'logs' | 'partitioned'>): ListedEntry[] {
  const wholes = new Map(partitioned.map((log) => [log.name, log]));
  return logs.map((entry) => ({ entry, log: { ...listedOf(entry), ...partitionOf(entry, wholes) } }));
}

/** @param ids only the cursors in these logs. Default: all */
export function groupOf(group: BackedUpGroup, ids?: ReadonlySet<string>): GroupToRestore {
  const mapOf = <T>(byLog: Readonly<Record<string, T>> = {}): Map<string, T> =>
    new Map(Object.entries(byLog).filter(([id]) => ids?.has(id) ?? true));
  return {
    name: group.name,
    createdMs: group.createTimeMs,
    subscriptions: group.subscriptions,
    cursors: mapOf(group.cursors),
    resetEpochs: mapOf(group.resetEpochs),
    outputs: mapOf(group.outputs),
    takesReplays: mapOf(group.takesReplays),
    replayEnds: mapOf(group.replayEnds),
    repeats: mapOf(group.repeats),
    supersededLetters: mapOf(group.supersededLetters),
    restoredResults: mapOf(group.restoredResults),
    metadata: mapOf(group.metadata),
    progress: mapOf(group.progress),
    expires: group.expires,
    paused: group.paused,
  };
}

/** Adds the cursors that a group has in the logs of an earlier point. */
export function withCursorsOf(group: GroupToRestore, earlier: GroupToRestore): GroupToRestore {
  const merged = Object.entries(group).map(([field, value]) => {
    const added: unknown = earlier[field as keyof GroupToRestore];
    return [field, value instanceof Map && added instanceof Map ? new Map([...added, ...value]) : value];
  });
  return Object.fromEntries(merged) as GroupToRestore;
}

function listedOf(log: BackedUpLog): ListedLog {
  const { id, name, createTimeMs: createdMs, deadLettersOf } = log;
  const purpose = deadLettersOf === undefined ? {} : { deadLettersOf };
  return { id, name, settings: settingsOf(log), createdMs, ...streamOf(log), ...purpose };
}

function settingsOf({
  replicas,
  retention,
  compaction,
  archive,
  kafka,
}: BackedUpLog | LogDescription): ListedLog['settings'] {
  const optional = { ...(compaction && { compaction }), ...(archive && { archive }), ...(kafka && { kafka }) };
  return { replicas: replicas as BackedUpLog['replicas'], retention, ...optional };
}

function partitionOf(
  log: BackedUpLog,
  partitioned: ReadonlyMap<string, LogDescription>,
): Pick<ListedLog, 'partitionOf' | 'generationEnds'> {
  if (log.partition === undefined || log.deleteTimeMs !== undefined) return {};
  const { id, name, partitions: count, hash, earlierPartitions: earlierCounts, generationEnds } = log.partition;
  // The last run may not have been allowed to list the partitioned log.
  const whole = partitioned.get(name) ?? log;
  const { contentType, createTimeMs: createdMs } = whole;
  const settings = settingsOf(whole);
  const takesAny = partitioned.get(name)?.keyPlacement === 'any';
  const optional = {
    ...(contentType && { contentType }),
    ...(earlierCounts && { earlierCounts }),
    ...(takesAny && ({ keyPlacement: { state: 'any', epoch: 1 } } as const)),
  };
  return { partitionOf: { id, name, count, hash, settings, createdMs, ...optional }, generationEnds };
}

function streamOf(log: BackedUpLog): Pick<ListedLog, 'stream'> {
  const { contentType, ttlMs, expireTimeMs: expiresAtMs, deleteTimeMs: forksOnlyMs, fork } = log;
  // Backups stored by earlier releases have no types.
  if (contentType === undefined) return {};
  return {
    stream: {
      contentType,
      ...(ttlMs !== undefined && { ttlSeconds: ttlMs / 1000 }),
      ...(expiresAtMs !== undefined && { expiresAtMs }),
      ...(forksOnlyMs !== undefined && { forksOnlyMs }),
      ...(fork && { fork: { source: fork.source, offset: fork.offset, asked: fork.requested } }),
    },
  };
}
