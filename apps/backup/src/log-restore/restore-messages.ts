import type { ListedLog } from '@commitlog/agent';
import { logsV1, partitionName } from '@commitlog/api';
import { type ChosenLog, letterLogsOf, logsOf } from './chosen-log.js';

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

/** @param extents in the order of {@link logsOf}. Default: all logs are empty */
export function describedLogs(
  chosen: ChosenLog,
  extents: readonly Extent[] = [],
): Pick<logsV1.BeginRestoreRequest, 'logs' | 'partitioned' | 'schedule'> {
  const { parts, partitioned } = chosen;
  const extentsById = new Map(logsOf(chosen).map(({ log }, at) => [log.id, extents[at]]));
  const logs = parts.map(({ log }) => ({
    ...describedLog(log, extentsById.get(log.id), partitioned !== undefined),
    deadLetters: letterLogsOf(log, chosen).map((each) => describedLog(each, extentsById.get(each.id), false)),
  }));
  const schedule = chosen.schedule && describedLog(chosen.schedule.log, extentsById.get(chosen.schedule.log.id), false);
  if (partitioned === undefined) return { logs, schedule };
  const { count: partitions, hash, contentType = '', earlierCounts, keyPlacement } = partitioned;
  const growth = earlierCounts && { earlierCounts: [...earlierCounts] };
  const whole = {
    ...settingsOf(partitioned),
    partitions,
    hash,
    contentType,
    growth,
    keyPlacement: keyPlacement?.state,
  };
  return { logs, schedule, partitioned: logsV1.PartitionedLogDescription.fromPartial(whole) };
}

function describedLog(log: ListedLog, extent: Extent | undefined, isPartition: boolean): logsV1.LogInBackup {
  const { firstOffset = 0, endOffset = 0, lastAppendTimeMs = 0, isClosed = false } = extent ?? {};
  const { contentType, ttlSeconds, expiresAtMs } = log.stream ?? {};
  const growth = { generationEnds: log.generationEnds?.map(BigInt) ?? [] };
  return logsV1.LogInBackup.fromPartial({
    log: {
      ...settingsOf(log),
      contentType,
      ttlMs: toBigInt(ttlSeconds && ttlSeconds * 1000),
      expireTimeMs: toBigInt(expiresAtMs),
      partition: isPartition ? { index: indexOf(log), growth } : undefined,
    },
    ...{ firstOffset: BigInt(firstOffset), endOffset: BigInt(endOffset) },
    ...{ lastAppendTimeMs: BigInt(lastAppendTimeMs), isClosed },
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
