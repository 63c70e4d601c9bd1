import { ApiError, type logsV1, type PartitionHash, requireInteger } from '@commitlog/api';
import type { LogSettings } from '@commitlog/broker';
import { defaultSettings, type LogInBackup, type WantedRestore } from '@commitlog/broker';
import { defaultContentType } from '@commitlog/runtime';

/* Reads the settings of logs from requests. The catalog checks the values. */

export function settingsOf({
  replicas,
  retention,
  compaction,
  archive,
}: Pick<logsV1.CreateLogRequest, 'replicas' | 'retention' | 'compaction' | 'archive'>): Partial<LogSettings> {
  const { maxAgeMs, maxBytes } = retention ?? {};
  const { minAgeMs, tombstoneMs } = compaction ?? {};
  return {
    ...(replicas !== undefined && { replicas: replicas as LogSettings['replicas'] }),
    ...(retention !== undefined && {
      retention: {
        ...(maxAgeMs !== undefined && { maxAgeMs: requireInteger('retention.max_age_ms', maxAgeMs, 1) }),
        ...(maxBytes !== undefined && { maxBytes: requireInteger('retention.max_bytes', maxBytes, 1) }),
      },
    }),
    ...(compaction !== undefined && {
      compaction: {
        ...(minAgeMs !== undefined && { minAgeMs: requireInteger('compaction.min_age_ms', minAgeMs) }),
        ...(tombstoneMs !== undefined && { tombstoneMs: requireInteger('compaction.tombstone_ms', tombstoneMs) }),
      },
    }),
    ...(archive !== undefined && {
      archive: archive.afterMs === undefined ? {} : { afterMs: requireInteger('archive.after_ms', archive.afterMs) },
    }),
  };
}

/** @throws ApiError `INVALID_REQUEST` */
export function ttlSecondsOf(ttlMs: bigint): number {
  return requireInteger('ttl_ms', ttlMs, 1) / 1000;
}

/** @throws ApiError `INVALID_REQUEST` */
export function chosenPlacementOf(choice: string | undefined): 'any' | 'auto' | undefined {
  if (choice === undefined || choice === 'any' || choice === 'auto') return choice;
  const message = `key_placement: expected any or auto, got ${JSON.stringify(choice.slice(0, 64))}`;
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'key_placement' } });
}

export function wantedRestoreOf({
  name,
  source,
  pointTimeMs,
  partitioned,
  logs,
  schedule,
  isDryRun,
  force: isForced,
}: logsV1.BeginRestoreRequest): WantedRestore {
  return {
    ...{ name, source, isDryRun, isForced, logs: logs.map(withDeadLetters) },
    ...(schedule !== undefined && { schedule: logInBackupOf(schedule) }),
    ...(pointTimeMs !== undefined && { pointMs: requireInteger('point_time_ms', pointTimeMs) }),
    ...(partitioned !== undefined && { partitioned: partitionedOf(partitioned) }),
  };
}

function partitionedOf(described: logsV1.PartitionedLogDescription): NonNullable<WantedRestore['partitioned']> {
  const { partitions: count, hash, growth, contentType } = described;
  return {
    ...{ count, hash: hash as PartitionHash, settings: allSettingsOf(described) },
    ...(growth?.earlierCounts.length && { earlierCounts: growth.earlierCounts }),
    ...(contentType !== defaultContentType && contentType !== '' && { contentType }),
    ...(described.keyPlacement === 'any' && { keyPlacement: { state: 'any', epoch: 1 } }),
  };
}

function withDeadLetters(log: logsV1.LogInBackup): LogInBackup {
  return { ...logInBackupOf(log), deadLetters: (log.deadLetters ?? []).map(logInBackupOf) };
}

function logInBackupOf({ log, firstOffset, endOffset, lastAppendTimeMs, isClosed }: logsV1.LogInBackup): LogInBackup {
  if (log === undefined) {
    throw new ApiError('INVALID_REQUEST', 'logs: expected the settings of each log', { metadata: { field: 'logs' } });
  }
  const { contentType = defaultContentType, ttlMs, expireTimeMs, partition } = log;
  const stream = {
    contentType,
    ...(ttlMs !== undefined && { ttlSeconds: requireInteger('ttl_ms', ttlMs) / 1000 }),
    ...(expireTimeMs !== undefined && { expiresAtMs: requireInteger('expire_time_ms', expireTimeMs) }),
  };
  const generationEnds = partition?.growth?.generationEnds.map((end) => requireInteger('generation_ends', end)) ?? [];
  return {
    settings: allSettingsOf(log),
    ...((contentType !== defaultContentType || (ttlMs ?? expireTimeMs) !== undefined) && { stream }),
    ...(partition !== undefined && { partition: { index: partition.index, generationEnds } }),
    firstOffset: requireInteger('first_offset', firstOffset),
    endOffset: requireInteger('end_offset', endOffset),
    lastAppendTimeMs: requireInteger('last_append_time_ms', lastAppendTimeMs),
    isClosed,
  };
}

/** A log without limits keeps all records: the cluster's retention for new logs does not apply. */
function allSettingsOf(described: logsV1.LogDescription | logsV1.PartitionedLogDescription): LogSettings {
  return { ...defaultSettings, ...settingsOf(described), ...(described.kafka && { kafka: described.kafka.values }) };
}
