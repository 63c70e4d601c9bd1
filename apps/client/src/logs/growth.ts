import { inspect } from 'node:util';
import type { logsV1 } from '@commitlog/api/client';
import type { CallTimeout } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { invalid } from '../failures.js';
import type { LogChange, LogDescription } from '../public/logs.js';
import { type ChangeRequest, changeLog, type LogKind, partitionedLogs } from './log-kinds.js';
import { describedPartitioned } from './log-messages.js';
import { requirePartitioning } from './partitions-client.js';

/** The requests of one attempt at `logs.change`. */
export interface PlannedChange {
  readonly kind: LogKind;
  readonly request: ChangeRequest;
  readonly growth?: logsV1.GrowPartitionedLogRequest;
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireGrowth(change: LogChange): void {
  const { partitions, unordered: _, dryRun, ...others } = change;
  if (dryRun && Object.values(others).some((value) => value !== undefined)) {
    throw invalid(`dryRun: expected only partitions with it, got ${inspect(others)}, which would be changed`);
  }
  if (partitions !== undefined) requirePartitioning(partitions, {});
}

/** Changes the other settings first: a growth cannot be undone if they are refused. */
export async function grow(
  service: ClientScope['logs'],
  { growth, request }: Required<Omit<PlannedChange, 'kind'>>,
  how: CallTimeout,
): Promise<LogDescription> {
  if (request.enablesCompaction) throw invalid('partitions and compact: a compacted log cannot grow, so give only one');
  const ask = async (dryRun: boolean): Promise<LogDescription> => {
    const { partitioned } = await service.growPartitionedLog({ ...growth, dryRun }, how);
    return describedPartitioned(partitioned);
  };
  const { replicas, retention, compaction, archive, keyPlacement, contentType } = request;
  if (!growth.dryRun && (replicas ?? retention ?? compaction ?? archive ?? keyPlacement ?? contentType) !== undefined) {
    await ask(true);
    await changeLog(service, { kind: partitionedLogs, request }, how);
  }
  return await ask(growth.dryRun);
}
