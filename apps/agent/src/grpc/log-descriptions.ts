import { logsV1 } from '@commitlog/api';
import type { CatalogLog, LogSettings, PartitionedLog } from '@commitlog/broker';
import { contentTypeOf, isForksOnly, partitionedNameOf } from '@commitlog/broker';
import { defaultContentType } from '@commitlog/runtime';
import { growthOf } from './log-messages.js';

const { LogState } = logsV1;

const stateOf = {
  created: LogState.CREATED,
  active: LogState.ACTIVE,
  deleted: LogState.DELETED,
  purged: LogState.DELETED,
} as const satisfies Record<CatalogLog['state'], logsV1.LogState>;

export function described(log: CatalogLog): logsV1.LogDescription {
  const { name, id, state, settings, createdMs, stream, deadLettersOf, partition } = log;
  const { ttlSeconds, expiresAtMs, fork, forksOnlyMs } = stream ?? {};
  const deletedMs = log.deletedMs ?? forksOnlyMs;
  return {
    log: name,
    id,
    state: isForksOnly(log) ? LogState.DELETED : stateOf[state],
    ...describedSettings(settings),
    createTimeMs: BigInt(createdMs),
    ...(deletedMs !== undefined && { deleteTimeMs: BigInt(deletedMs) }),
    ...(deadLettersOf !== undefined && { deadLettersOf }),
    contentType: contentTypeOf(log),
    restore: describedRestore(log),
    ...(ttlSeconds !== undefined && { ttlMs: BigInt(ttlSeconds * 1000) }),
    ...(expiresAtMs !== undefined && { expireTimeMs: BigInt(expiresAtMs) }),
    fork: fork && {
      ...{ sourceId: fork.source, offset: BigInt(fork.offset) },
      requestedOffset: BigInt(fork.asked.offset),
      requestedSubOffset: BigInt(fork.asked.subOffset),
    },
    partition: partition && {
      name: partitionedNameOf(log)!,
      id: partition.of,
      index: partition.index,
      partitions: partition.count,
      hash: partition.hash,
      growth: growthOf(partition),
    },
  };
}

export function describedPartitioned(log: PartitionedLog): logsV1.PartitionedLogDescription {
  const { name, id, count: partitions, hash, settings, contentType = defaultContentType, createdMs, deletedMs } = log;
  const placement = log.keyPlacement?.state;
  return {
    ...{ name, id, partitions, hash, contentType },
    ...((placement === 'hash' || placement === 'any') && { keyPlacement: placement }),
    growth: growthOf(log),
    restore: describedRestore(log),
    ...describedSettings(settings),
    createTimeMs: BigInt(createdMs),
    ...(deletedMs !== undefined && { deleteTimeMs: BigInt(deletedMs) }),
  };
}

function describedRestore({ restore }: CatalogLog | PartitionedLog): logsV1.UnfinishedRestore | undefined {
  return restore && (restore.pointMs === undefined ? {} : { pointTimeMs: BigInt(restore.pointMs) });
}

function describedSettings({
  replicas,
  retention,
  compaction,
  archive,
  kafka = {},
}: LogSettings): Pick<logsV1.LogDescription, 'replicas' | 'retention' | 'compaction' | 'archive' | 'kafka'> {
  const { maxAgeMs, maxBytes } = retention;
  const { minAgeMs, tombstoneMs } = compaction ?? {};
  return {
    replicas,
    retention: {
      ...(maxAgeMs !== undefined && { maxAgeMs: BigInt(maxAgeMs) }),
      ...(maxBytes !== undefined && { maxBytes: BigInt(maxBytes) }),
    },
    compaction: compaction && {
      ...(minAgeMs !== undefined && { minAgeMs: BigInt(minAgeMs) }),
      ...(tombstoneMs !== undefined && { tombstoneMs: BigInt(tombstoneMs) }),
    },
    archive: archive && (archive.afterMs === undefined ? {} : { afterMs: BigInt(archive.afterMs) }),
    kafka: Object.keys(kafka).length === 0 ? undefined : { values: kafka },
  };
}
