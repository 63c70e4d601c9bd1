import type { logsV1, ServiceClient } from '@commitlog/api/client';
import type { CallTimeout } from '../connection/any-server.js';
import { CommitlogError } from '../errors.js';
import type { DeletedLog, LogDescription } from '../public/logs.js';
import { described, describedPartitioned } from './log-messages.js';

export type LogsService = ServiceClient<typeof logsV1.LogsDefinition>;
type Method<Request, Result> = (service: LogsService, request: Request, how: CallTimeout) => Promise<Result>;

export type ChangeRequest = logsV1.ChangeLogRequest & Pick<logsV1.ChangePartitionedLogRequest, 'keyPlacement'>;

/**
 * The calls that manage one kind of log, each as one attempt. Servers have separate
 * methods for partitioned logs, and refuse their names in those for plain logs.
 */
export interface LogKind {
  readonly list: Method<logsV1.ListLogsRequest, { readonly logs: readonly LogDescription[]; readonly next: string }>;
  readonly change: Method<ChangeRequest, LogDescription>;
  readonly delete: Method<logsV1.DeleteLogRequest, DeletedLog>;
  readonly undelete: Method<logsV1.UndeleteLogRequest, LogDescription>;
  readonly purge: Method<logsV1.PurgeLogRequest, unknown>;
}

export const plainLogs: LogKind = {
  async list(service, request, how) {
    const { logs, next } = await service.listLogs(request, how);
    return { logs: logs.map(described), next };
  },
  change: async (service, request, how) => described((await service.changeLog(request, how)).log),
  async delete(service, request, how) {
    const { log, isPending } = await service.deleteLog(request, how);
    return { ...described(log), ...(isPending && { isPending }) };
  },
  undelete: async (service, request, how) => described((await service.undeleteLog(request, how)).log),
  purge: (service, request, how) => service.purgeLog(request, how),
};

export const partitionedLogs: LogKind = {
  async list(service, request, how) {
    const { partitioned, next } = await service.listPartitionedLogs(request, how);
    return { logs: partitioned.map(describedPartitioned), next };
  },
  change: async (service, { log: name, ...request }, how) =>
    describedPartitioned((await service.changePartitionedLog({ name, ...request }, how)).partitioned),
  async delete(service, { log: name, ...request }, how) {
    const { partitioned, isPending } = await service.deletePartitionedLog({ name, ...request }, how);
    return { ...describedPartitioned(partitioned), ...(isPending && { isPending }) };
  },
  undelete: async (service, { log: name, ...request }, how) =>
    describedPartitioned((await service.undeletePartitionedLog({ name, ...request }, how)).partitioned),
  purge: (service, { log: name, logId: id }, how) => service.purgePartitionedLog({ name, id }, how),
};

/** @throws CommitlogError `UNSUPPORTED` if a server of release 0.5.0 has ignored a setting */
export async function changeLog(
  service: LogsService,
  { kind, request }: { readonly kind: LogKind; readonly request: ChangeRequest },
  how: CallTimeout,
): Promise<LogDescription> {
  const log = await kind.change(service, request, how);
  if (request.keyPlacement === 'any' && log.keyPlacement !== 'any')
    throw new CommitlogError('UNSUPPORTED', 'the servers cannot choose the placement of keys: upgrade them');
  const { contentType = log.contentType, ttlMs } = request;
  const hasTtl = ttlMs === undefined || (log.expireTimeMs === undefined && Number(ttlMs) === (log.ttlMs ?? 0));
  if (contentType !== log.contentType || !hasTtl)
    throw new CommitlogError('UNSUPPORTED', 'the servers cannot change a content type or a ttl: upgrade them');
  return log;
}
