import { ApiError, type CallContext, type CompleteHandlers, logsV1, requireInteger } from '@commitlog/api';
import { type LogAdministration, withAddress } from '@commitlog/broker';
import type { CatalogLog, LogPurpose, LogSettings, PartitionedLog } from '@commitlog/catalog';
import { contentTypeOf, isForksOnly, partitionedNameOf } from '@commitlog/catalog/internal';
import { defaultContentType } from '@commitlog/runtime';
import { statusOf } from './compaction-messages.js';
import { type CreateTokenComponents, createToken } from './create-token.js';
import { type AddressOf, guarded } from './listener.js';

export interface LogsServiceComponents extends CreateTokenComponents {
  readonly addressOf: AddressOf;
}

const { LogState } = logsV1;

/** Number of forks that a list names for each log, so that a page fits into a message. */
const listedForksMax = 5;
/** How long a description waits for the leader of a compacted log. */
const statusMsMax = 1000;

const stateOf = {
  created: LogState.CREATED,
  active: LogState.ACTIVE,
  deleted: LogState.DELETED,
  purged: LogState.DELETED,
} as const satisfies Record<CatalogLog['state'], logsV1.LogState>;

/** The gRPC service `log.v1.Logs`, which creates, lists and changes logs. */
export class LogsService implements CompleteHandlers<typeof logsV1.LogsDefinition> {
  readonly #with: LogsServiceComponents;

  constructor(components: LogsServiceComponents) {
    this.#with = components;
  }

  async createLog(request: logsV1.CreateLogRequest, context: CallContext): Promise<logsV1.CreateLogResponse> {
    const { log, force: isForced } = request;
    const created = await this.#logs(context).create(log, settingsOf(request), purposeOf(request), { isForced });
    return { log: described(created) };
  }

  async listLogs(request: logsV1.ListLogsRequest, context: CallContext): Promise<logsV1.ListLogsResponse> {
    const { prefix, after, limit, deleted: isDeleted, forkSources: hasForksOnly = false } = request;
    const { logs, next } = await this.#logs(context).list({ prefix, after, limit, isDeleted, hasForksOnly });
    const page: logsV1.LogDescription[] = [];
    for (const log of logs) {
      // A deleted log has no other description.
      const forks = isForksOnly(log) ? await this.#logs(context).forksOf([log], listedForksMax) : undefined;
      page.push({ ...described(log), forks });
    }
    return { logs: page, next };
  }

  async describeLog(request: logsV1.DescribeLogRequest, context: CallContext): Promise<logsV1.DescribeLogResponse> {
    const { log, replicas, revision } = await this.#logs(context).describe(request.log);
    const nodes = replicas
      .filter(({ state }) => state !== 'left')
      .map(({ node: nodeId, state }) => ({ nodeId, isLeaving: state !== 'wanted' }));
    const forks = await this.#logs(context).forksOf([log]);
    const compactionStatus = await this.#compactionStatusOf(log, context);
    return { log: { ...described(log), forks }, replicas: nodes, revision, compactionStatus };
  }

  async changeLog(request: logsV1.ChangeLogRequest, context: CallContext): Promise<logsV1.ChangeLogResponse> {
    const { log, unchangedSince } = request;
    return { log: described(await this.#logs(context).change(log, settingsOf(request), { unchangedSince })) };
  }

  async deleteLog(request: logsV1.DeleteLogRequest, context: CallContext): Promise<logsV1.DeleteLogResponse> {
    const deleted = await this.#logs(context).delete(request.log, { unchangedSince: request.unchangedSince });
    return { log: described(deleted), isPending: deleted.isSealPending };
  }

  async undeleteLog(request: logsV1.UndeleteLogRequest, context: CallContext): Promise<logsV1.UndeleteLogResponse> {
    const { log, newName, force: isForced } = request;
    return { log: described(await this.#logs(context).undelete(log, newName || undefined, { isForced })) };
  }

  async purgeLog(request: logsV1.PurgeLogRequest, context: CallContext): Promise<logsV1.PurgeLogResponse> {
    return { log: described(await this.#logs(context).purge(request.log, request.logId)) };
  }

  async trimLog(request: logsV1.TrimLogRequest, context: CallContext): Promise<logsV1.TrimLogResponse> {
    const { log, logId, beforeOffset } = request;
    const before = requireInteger('before_offset', beforeOffset);
    try {
      return { startOffset: BigInt(await this.#logs(context).trim({ log, logId }, before)) };
    } catch (error) {
      throw withAddress(error, this.#with.addressOf);
    }
  }

  async compactLog(request: logsV1.CompactLogRequest, context: CallContext): Promise<logsV1.CompactLogResponse> {
    const { log, logId, onlyStatus } = request;
    const since = request.since === undefined ? undefined : requireInteger('since', request.since);
    try {
      const answer = await this.#logs(context).compact({ log, logId }, { since, onlyStatus });
      return { status: statusOf(answer), since: BigInt(answer.since), isDone: answer.isDone, logId: answer.logId };
    } catch (error) {
      throw withAddress(error, this.#with.addressOf);
    }
  }

  async findStrayKeys(
    request: logsV1.FindStrayKeysRequest,
    context: CallContext,
  ): Promise<logsV1.FindStrayKeysResponse> {
    const search = { keys: request.keys, fromOffset: requireInteger('from_offset', request.fromOffset) };
    try {
      // Not `guarded`: the guard checks only one of the two permissions.
      const { nextOffset, ...keys } = await this.#with.broker.session(context).findStrayKeys(request.log, search);
      return { ...keys, ...(nextOffset !== undefined && { nextOffset: BigInt(nextOffset) }) };
    } catch (error) {
      throw withAddress(error, this.#with.addressOf);
    }
  }

  async openPartitions(
    request: logsV1.OpenPartitionsRequest,
    context: CallContext,
  ): Promise<logsV1.OpenPartitionsResponse> {
    const { name, partitions, force: isForced } = request;
    const wanted = { count: partitions, hash: 'crc32', settings: settingsOf(request) };
    const { logs } = await this.#logs(context).partitioned.open(name, wanted, { isForced });
    return { logs: logs.map(described) };
  }

  async createPartitionedLog(
    request: logsV1.CreatePartitionedLogRequest,
    context: CallContext,
  ): Promise<logsV1.CreatePartitionedLogResponse> {
    const { name, partitions: count, hash, contentType, refusesOrdinaryLogs, force: isForced } = request;
    const wanted = { count, hash, contentType, refusesOrdinaryLogs, settings: settingsOf(request) };
    const { partitioned, logs } = await this.#logs(context).partitioned.open(name, wanted, { isForced });
    return { partitioned: partitioned && describedPartitioned(partitioned), logs: logs.map(described) };
  }

  async adoptPartitions(
    request: logsV1.AdoptPartitionsRequest,
    context: CallContext,
  ): Promise<logsV1.AdoptPartitionsResponse> {
    const { name, partitions: count, hash } = request;
    return { partitioned: describedPartitioned(await this.#logs(context).partitioned.adopt(name, { count, hash })) };
  }

  async describePartitionedLog(
    request: logsV1.DescribePartitionedLogRequest,
    context: CallContext,
  ): Promise<logsV1.DescribePartitionedLogResponse> {
    const { partitioned, logs, revision } = await this.#logs(context).partitioned.describe(request.name);
    return {
      partitioned: { ...describedPartitioned(partitioned), forks: await this.#logs(context).forksOf(logs) },
      logs: logs.flatMap((log) => (log === undefined ? [] : described(log))),
      missing: logs.flatMap((log, index) => (log === undefined ? index : [])),
      revision,
    };
  }

  async listPartitionedLogs(
    request: logsV1.ListPartitionedLogsRequest,
    context: CallContext,
  ): Promise<logsV1.ListPartitionedLogsResponse> {
    const { prefix, after, limit, deleted: isDeleted } = request;
    const { logs, next } = await this.#logs(context).partitioned.list({ prefix, after, limit, isDeleted });
    return { partitioned: logs.map(describedPartitioned), next };
  }

  async changePartitionedLog(
    request: logsV1.ChangePartitionedLogRequest,
    context: CallContext,
  ): Promise<logsV1.ChangePartitionedLogResponse> {
    const { name, unchangedSince } = request;
    const changed = await this.#logs(context).partitioned.change(name, settingsOf(request), { unchangedSince });
    return { partitioned: describedPartitioned(changed) };
  }

  async deletePartitionedLog(
    request: logsV1.DeletePartitionedLogRequest,
    context: CallContext,
  ): Promise<logsV1.DeletePartitionedLogResponse> {
    const { name, unchangedSince } = request;
    const deleted = await this.#logs(context).partitioned.delete(name, { unchangedSince });
    return { partitioned: describedPartitioned(deleted), isPending: deleted.isSealPending };
  }

  async undeletePartitionedLog(
    request: logsV1.UndeletePartitionedLogRequest,
    context: CallContext,
  ): Promise<logsV1.UndeletePartitionedLogResponse> {
    const { name, newName, force: isForced } = request;
    const undeleted = await this.#logs(context).partitioned.undelete(name, newName || undefined, { isForced });
    return { partitioned: describedPartitioned(undeleted) };
  }

  async purgePartitionedLog(
    request: logsV1.PurgePartitionedLogRequest,
    context: CallContext,
  ): Promise<logsV1.PurgePartitionedLogResponse> {
    return { partitioned: describedPartitioned(await this.#logs(context).partitioned.purge(request.name, request.id)) };
  }

  createToken(request: logsV1.CreateTokenRequest, context: CallContext): Promise<logsV1.DecodedCreateTokenResponse> {
    return createToken(request, context, this.#with);
  }

  /** A log without a leader still has a description. */
  async #compactionStatusOf(log: CatalogLog, context: CallContext): Promise<logsV1.CompactionStatus | undefined> {
    if (log.settings.compaction === undefined) return undefined;
    const deadlineMs = Math.min(context.deadlineMs, this.#with.clock.wallMs() + statusMsMax);
    try {
      const logs = this.#logs({ ...context, deadlineMs });
      return statusOf(await logs.compact({ log: log.name, logId: log.id }, { onlyStatus: true }));
    } catch (error) {
      if (error instanceof ApiError) return undefined;
      throw error;
    }
  }

  #logs(context: CallContext): LogAdministration {
    return this.#with.broker.session(context, guarded).logs;
  }
}

function described(log: CatalogLog): logsV1.LogDescription {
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
    },
  };
}

function describedPartitioned(log: PartitionedLog): logsV1.PartitionedLogDescription {
  const { name, id, count: partitions, hash, settings, contentType = defaultContentType, createdMs, deletedMs } = log;
  return {
    ...{ name, id, partitions, hash, contentType },
    ...describedSettings(settings),
    createTimeMs: BigInt(createdMs),
    ...(deletedMs !== undefined && { deleteTimeMs: BigInt(deletedMs) }),
  };
}

function describedSettings({
  replicas,
  retention,
  compaction,
  kafka = {},
}: LogSettings): Pick<logsV1.LogDescription, 'replicas' | 'retention' | 'compaction' | 'kafka'> {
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
    kafka: Object.keys(kafka).length === 0 ? undefined : { values: kafka },
  };
}

/** The catalog checks the values. */
function purposeOf({ contentType, ttlMs }: logsV1.CreateLogRequest): LogPurpose {
  return {
    ...(contentType !== undefined && { contentType }),
    ...(ttlMs !== undefined && { ttlSeconds: requireInteger('ttl_ms', ttlMs, 1) / 1000 }),
  };
}

/** The catalog checks the values. */
function settingsOf({
  replicas,
  retention,
  compaction,
}: Pick<logsV1.CreateLogRequest, 'replicas' | 'retention' | 'compaction'>): Partial<LogSettings> {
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
  };
}
