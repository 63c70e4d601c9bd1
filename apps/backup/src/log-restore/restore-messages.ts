import type { ListedLog } from '@commitlog/agent';
import { type groupsV1, logsV1, partitionName } from '@commitlog/api';
import type { FoundBackup } from '../restore/backup-source.js';
import type { ChosenLog } from './chosen-log.js';

/* The requests with which a cluster learns what a backup has of a log. */

/** The records that a log or a partition has when it is complete. */
export interface Extent {
  readonly firstOffset: number;
  readonly endOffset: number;
  /** Only a compacted log needs it. */
  readonly lastAppendTimeMs: number;
  readonly isClosed: boolean;
}

type Settings = Pick<logsV1.LogDescription, 'replicas' | 'retention' | 'compaction' | 'archive' | 'kafka'>;

/** The names that the parts of a log get. */
export function partNames({ parts, partitioned }: ChosenLog, target: string): readonly string[] {
  return parts.map(({ log }) => (partitioned === undefined ? target : partitionName(target, indexOf(log))));
}

/** @param extents one for each part. Default: all are empty */
export function describedLogs(
  { parts, partitioned }: ChosenLog,
  extents: readonly Extent[] = [],
): Pick<logsV1.BeginRestoreRequest, 'logs' | 'partitioned'> {
  const logs = parts.map(({ log }, at) => {
    const { firstOffset = 0, endOffset = 0, lastAppendTimeMs = 0, isClosed = false } = extents[at] ?? {};
    const { contentType, ttlSeconds, expiresAtMs } = log.stream ?? {};
    const growth = { generationEnds: log.generationEnds?.map(BigInt) ?? [] };
    return logsV1.LogInBackup.fromPartial({
      log: {
        ...settingsOf(log),
        contentType,
        ttlMs: toBigInt(ttlSeconds && ttlSeconds * 1000),
        expireTimeMs: toBigInt(expiresAtMs),
        partition: partitioned && { index: indexOf(log), growth },
      },
      ...{ firstOffset: BigInt(firstOffset), endOffset: BigInt(endOffset) },
      ...{ lastAppendTimeMs: BigInt(lastAppendTimeMs), isClosed },
    });
  });
  if (partitioned === undefined) return { logs };
  const { count: partitions, hash, contentType = '', earlierCounts } = partitioned;
  const growth = earlierCounts && { earlierCounts: [...earlierCounts] };
  const whole = { ...settingsOf(partitioned), partitions, hash, contentType, growth };
  return { logs, partitioned: logsV1.PartitionedLogDescription.fromPartial(whole) };
}

/**
 * One request for each group that has a cursor in the log.
 *
 * @param logIds the new ids of the parts. Without them, the requests only check permissions
 */
export function cursorRequests(
  groups: FoundBackup['groups'],
  chosen: ChosenLog,
  target: string,
  logIds?: readonly string[],
): readonly groupsV1.RestoreCursorsRequest[] {
  const names = partNames(chosen, target);
  return groups.flatMap(({ name: group, cursors: stored, metadata, expires = false }) => {
    const cursors = chosen.parts.flatMap(({ log: { id, deadLettersOf } }, at) => {
      const cursor = stored.get(id);
      // The cursor of a replay means nothing in an ordinary log.
      if (cursor === undefined || deadLettersOf !== undefined) return [];
      return { log: names[at]!, logId: logIds?.[at] ?? '', cursor: BigInt(cursor), metadata: metadata?.get(id) ?? '' };
    });
    return cursors.length === 0 ? [] : { group, cursors, expires, isDryRun: logIds === undefined };
  });
}

function indexOf({ name }: ListedLog): number {
  return Number(name.slice(name.lastIndexOf('/') + 1));
}

function settingsOf({ settings }: Pick<ListedLog, 'settings'>): Settings {
  const { replicas, retention, compaction, archive, kafka } = settings;
  return {
    replicas,
    retention: { maxAgeMs: toBigInt(retention.maxAgeMs), maxBytes: toBigInt(retention.maxBytes) },
    compaction: compaction && {
      minAgeMs: toBigInt(compaction.minAgeMs),
      tombstoneMs: toBigInt(compaction.tombstoneMs),
    },
    archive: archive && { afterMs: toBigInt(archive.afterMs) },
    kafka: kafka && { values: { ...kafka } },
  };
}

function toBigInt(value: number | undefined): bigint | undefined {
  return value === undefined ? undefined : BigInt(value);
}
