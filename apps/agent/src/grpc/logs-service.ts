import { ApiError, type CallContext, encodeBlocking, type Handlers, type logsV1, requireInteger } from '@commitlog/api';
import type { Broker, CatalogLog, LogPurpose } from '@commitlog/broker';
import { isForksOnly, type LogAdministration, withAddress } from '@commitlog/broker';
import { bufferOf } from '@commitlog/runtime';
import { statusOf } from './compaction-messages.js';
import { type CreateTokenComponents, createToken } from './create-token.js';
import { type CutHandlersComponents, cutHandlers } from './cut-handlers.js';
import type { AddressOf } from './listener.js';
import { described, describedPartitioned } from './log-descriptions.js';
import type { LogSizes } from './log-sizes.js';
import type { QuotaHandlers } from './quota-handlers.js';
import { chosenPlacementOf, settingsOf, ttlSecondsOf, wantedRestoreOf } from './settings-messages.js';
import { streamHandlers } from './stream-handlers.js';

export interface LogsServiceComponents extends CreateTokenComponents, CutHandlersComponents {
  readonly broker: Pick<Broker, 'session' | 'throttle'>;
  readonly quotas: QuotaHandlers;
  readonly addressOf: AddressOf;
  readonly sizes: Pick<LogSizes, 'of'>;
  /** Keeps consumers of the former logs from skipping records in these hidden ones. */
  readonly rewindRestored: (logs: readonly CatalogLog[]) => Promise<void>;
}

/** Number of forks that a list names for each log, so that a page fits into a message. */
const listedForksMax = 5;
/** How long a description waits for the leader of a compacted log. */
const statusMsMax = 1000;

/** The gRPC service `log.v1.Logs`, which creates, lists and changes logs. */
export function logsService(components: LogsServiceComponents): Handlers<typeof logsV1.LogsDefinition> {
  const { broker, addressOf } = components;
  const logsOf = (context: CallContext): LogAdministration => broker.session(context).logs;
  const withLeader = (error: unknown): Promise<never> => Promise.reject(withAddress(error, addressOf));
  return {
    async createLog(request, context) {
      const { log, force: isForced } = request;
      const created = await logsOf(context).create(log, settingsOf(request), purposeOf(request), { isForced });
      return { log: described(created), existed: created.existed };
    },

    async listLogs(request, context) {
      const { prefix, after, limit, deleted: isDeleted, forkSources: hasForksOnly = false, sizes } = request;
      const { logs, next } = await logsOf(context).list({ prefix, after, limit, isDeleted, hasForksOnly });
      const bytesById = sizes ? await components.sizes.of(logs) : undefined;
      const page: logsV1.LogDescription[] = [];
      for (const log of logs) {
        // A deleted log has no other description.
        const forks = isForksOnly(log) ? await logsOf(context).forksOf([log], listedForksMax) : undefined;
        const bytes = bytesById?.get(log.id);
        page.push({ ...described(log), forks, bytes: bytes === undefined ? undefined : BigInt(bytes) });
      }
      return { logs: page, next, hasHidden: request.reportsHidden && (await logsOf(context).hasHidden()) };
    },

    async describeLog(request, context) {
      const { log, replicas, revision } = await logsOf(context).describe(request.log);
      const nodes = replicas
        .filter(({ state }) => state !== 'left')
        .map(({ node: nodeId, state }) => ({ nodeId, isLeaving: state !== 'wanted' }));
      const forks = await logsOf(context).forksOf([log]);
      const compactionStatus = await compactionStatusOf(log, context, components);
      return { log: { ...described(log), forks }, replicas: nodes, revision, compactionStatus };
    },

    async changeLog(request, context) {
      const { log, unchangedSince, enablesCompaction, contentType, ttlMs } = request;
      const ttlSeconds = ttlMs === undefined ? undefined : ttlMs === 0n ? null : ttlSecondsOf(ttlMs);
      const options = { unchangedSince, enablesCompaction, contentType, ttlSeconds };
      return { log: described(await logsOf(context).change(log, settingsOf(request), options).catch(withLeader)) };
    },

    async deleteLog(request, context) {
      const deleted = await logsOf(context).delete(request.log, { unchangedSince: request.unchangedSince });
      return { log: described(deleted), isPending: deleted.isSealPending };
    },

    async undeleteLog({ log, newName, force: isForced }, context) {
      return { log: described(await logsOf(context).undelete(log, newName || undefined, { isForced })) };
    },

    async purgeLog(request, context) {
      return { log: described(await logsOf(context).purge(request.log, request.logId)) };
    },

    async trimLog({ log, logId, beforeOffset }, context) {
      const before = requireInteger('before_offset', beforeOffset);
      return { startOffset: BigInt(await logsOf(context).trim({ log, logId }, before).catch(withLeader)) };
    },

    async compactLog(request, context) {
      const { log, logId, onlyStatus } = request;
      const since = request.since === undefined ? undefined : requireInteger('since', request.since);
      const answer = await logsOf(context).compact({ log, logId }, { since, onlyStatus }).catch(withLeader);
      const blockedBy = answer.blockedBy && encodeBlocking(answer.blockedBy);
      return {
        status: statusOf(answer),
        since: BigInt(answer.since),
        isDone: answer.isDone,
        logId: answer.logId,
        blockedBy,
      };
    },

    async findStrayKeys(request, context) {
      const search = { keys: request.keys, fromOffset: requireInteger('from_offset', request.fromOffset) };
      const session = broker.session(context);
      const { nextOffset, ...keys } = await session.findStrayKeys(request.log, search).catch(withLeader);
      return { ...keys, ...(nextOffset !== undefined && { nextOffset: BigInt(nextOffset) }) };
    },

    async findKey({ name, key, maxBytes, allPartitions, notBeforeMs }, context) {
      const bytesMax = maxBytes === undefined ? undefined : Number(maxBytes);
      const options = { bytesMax, notBeforeMs: Number(notBeforeMs ?? 0) };
      const found = await broker.session(context).findKey(name, key, options).catch(withLeader);
      if (found !== undefined) await broker.throttle('grpcRead', context).pass(found.batch.length);
      return { found, allPartitions };
    },

    async listSchedules(request, context) {
      const page = await broker.session(context).listSchedules(request).catch(withLeader);
      const bytes = page.entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      await broker.throttle('grpcRead', context).pass(bytes);
      return page;
    },

    async createPartitionedLog(request, context) {
      const { name, partitions: count, hash, contentType, refusesOrdinaryLogs, force: isForced } = request;
      const wanted = { count, hash, contentType, refusesOrdinaryLogs, settings: settingsOf(request) };
      const { partitioned, logs, existed } = await logsOf(context).partitioned.open(name, wanted, { isForced });
      return { partitioned: partitioned && describedPartitioned(partitioned), logs: logs.map(described), existed };
    },

    async adoptPartitions({ name, partitions: count, hash }, context) {
      return { partitioned: describedPartitioned(await logsOf(context).partitioned.adopt(name, { count, hash })) };
    },

    async describePartitionedLog(request, context) {
      const { partitioned, logs, revision } = await logsOf(context).partitioned.describe(request.name);
      return {
        partitioned: { ...describedPartitioned(partitioned), forks: await logsOf(context).forksOf(logs) },
        logs: logs.flatMap((log) => (log === undefined ? [] : described(log))),
        missing: logs.flatMap((log, index) => (log === undefined ? index : [])),
        revision,
      };
    },

    async listPartitionedLogs({ prefix, after, limit, deleted: isDeleted }, context) {
      const { logs, next } = await logsOf(context).partitioned.list({ prefix, after, limit, isDeleted });
      return { partitioned: logs.map(describedPartitioned), next };
    },

    async changePartitionedLog(request, context) {
      const { name, unchangedSince, enablesCompaction, contentType } = request;
      const keyPlacement = chosenPlacementOf(request.keyPlacement);
      const options = { unchangedSince, enablesCompaction, contentType, keyPlacement };
      const changed = await logsOf(context).partitioned.change(name, settingsOf(request), options).catch(withLeader);
      return { partitioned: describedPartitioned(changed) };
    },

    async growPartitionedLog({ name, id, partitions: count, unordered: isUnordered, dryRun: isDryRun }, context) {
      const grown = await logsOf(context).partitioned.grow({ name, id }, { count, isUnordered, isDryRun });
      return { partitioned: describedPartitioned(grown) };
    },

    async countPartitions({ name }, context) {
      return { partitions: await logsOf(context).partitioned.count(name) };
    },

    async deletePartitionedLog({ name, unchangedSince }, context) {
      const deleted = await logsOf(context).partitioned.delete(name, { unchangedSince });
      return { partitioned: describedPartitioned(deleted), isPending: deleted.isSealPending };
    },

    async undeletePartitionedLog({ name, newName, force: isForced }, context) {
      const undeleted = await logsOf(context).partitioned.undelete(name, newName || undefined, { isForced });
      return { partitioned: describedPartitioned(undeleted) };
    },

    async purgePartitionedLog(request, context) {
      return { partitioned: describedPartitioned(await logsOf(context).partitioned.purge(request.name, request.id)) };
    },

    async beginRestore(request, context) {
      const {
        id,
        logs,
        deadLetters = [],
        schedule,
      } = await broker.session(context).restores.begin(wantedRestoreOf(request));
      const hidden = (log: CatalogLog): logsV1.HiddenLog => ({ log: log.name, logId: log.id });
      return {
        id,
        logIds: logs.map((log) => log.id),
        deadLetters: deadLetters.map(hidden),
        schedule: schedule && hidden(schedule),
      };
    },

    async restoreRecords({ log, logId, fromOffset, batches }, context) {
      const records = { log, logId, fromOffset: requireInteger('from_offset', fromOffset), batches: bufferOf(batches) };
      const nextOffset = await broker.session(context).restores.add(records).catch(withLeader);
      await broker.throttle('grpcAppend', context).pass(batches.length);
      return { nextOffset: BigInt(nextOffset ?? 0), isComplete: nextOffset === undefined };
    },

    async finishRestore(request, context) {
      await broker
        .session(context)
        .restores.finish(request, { isForced: request.force, beforeNaming: components.rewindRestored })
        .catch(withLeader);
      return {};
    },

    ...streamHandlers(components),
    ...cutHandlers(components),
    ...components.quotas,

    createToken(request, context) {
      return createToken(request, context, components);
    },
  };
}

/** A log without a leader still has a description. */
async function compactionStatusOf(
  log: CatalogLog,
  context: CallContext,
  { broker, clock }: LogsServiceComponents,
): Promise<logsV1.CompactionStatus | undefined> {
  if (log.settings.compaction === undefined) return undefined;
  const deadlineMs = Math.min(context.deadlineMs, clock.wallMs() + statusMsMax);
  try {
    const { logs } = broker.session({ ...context, deadlineMs });
    return statusOf(await logs.compact({ log: log.name, logId: log.id }, { onlyStatus: true }));
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}

/** The catalog checks the values. */
function purposeOf({ contentType, ttlMs }: logsV1.CreateLogRequest): LogPurpose {
  return {
    ...(contentType !== undefined && { contentType }),
    ...(ttlMs !== undefined && { ttlSeconds: ttlSecondsOf(ttlMs) }),
  };
}
