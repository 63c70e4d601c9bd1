import { ApiError, defaultLog, partitionName, requireLogName } from '@commitlog/api';
import type { Call } from '@commitlog/broker';
import { anyAction, withCatalog } from '@commitlog/broker/internal';
import type { CatalogEntry, CatalogLog, PartitionedLog } from '@commitlog/catalog';
import type { StreamAction } from '@commitlog/http';
import { sleep, TaskLimit } from '@commitlog/runtime';
import { type ConsoleRequest, requirePermission } from './request.js';

/** The log that the parameters `log` and `log-id` name. */
export interface NamedLog {
  readonly name: string;
  readonly partitioned: PartitionedLog | undefined;
}

/** Number of partitions that one request works on at the same time. */
const concurrentMax = 32;

/** @throws ApiError `PERMISSION_DENIED`, which is audited; `LOG_NOT_FOUND` */
export async function namedLog(request: ConsoleRequest, action: StreamAction): Promise<NamedLog> {
  const { parameters, broker, context } = request;
  const name = requireLogName(parameters.log ?? '');
  const partitioned = await findPartitioned(name, request);
  if (partitioned === undefined) requirePermission(request, action, name);
  else {
    broker.session(context).logs.partitioned.require(action, partitioned);
    if ((parameters['log-id'] ?? partitioned.id) !== partitioned.id) throw createdAgain(name);
  }
  return { name, partitioned };
}

/** A partitioned log in this node's copy of the catalog, if the visitor may know of it. */
export async function findPartitioned(
  name: string,
  { broker, context }: ConsoleRequest,
): Promise<PartitionedLog | undefined> {
  // That log works without the catalog.
  if (name === defaultLog) return undefined;
  const found = await broker.session(context).logs.partitioned.find(name);
  return found && [name, ...namesIn(found)].some((each) => context.mayUse(each, anyAction)) ? found : undefined;
}

export function namesIn({ name, count }: PartitionedLog): string[] {
  return Array.from({ length: count }, (_, index) => partitionName(name, index));
}

/** The name of the partitioned log that a log belongs to. */
export function partitionedNameOf({ name, partition }: CatalogLog): string | undefined {
  return partition && name.slice(0, name.lastIndexOf('/'));
}

/** @returns `undefined` if the partition is missing */
export async function findPartition(
  name: string,
  { id }: PartitionedLog,
  { findLog }: ConsoleRequest,
): Promise<CatalogEntry | undefined> {
  const entry = await withCatalog(() => findLog(name));
  return entry?.log.partition?.of === id ? entry : undefined;
}

/** @throws ApiError `LOG_NOT_FOUND` */
export async function partitionCall(log: string, of: PartitionedLog, request: ConsoleRequest): Promise<Call> {
  const entry = await findPartition(log, of, request);
  if (entry !== undefined) return { log, logId: entry.log.id };
  const message = `the partition "${log}" is missing: bring it back with \`commitlog log undelete ${log}\``;
  throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log } });
}

/** Works on each partition, or on the log itself if it has none. */
export async function eachPartition<Result>(
  { name, partitioned }: NamedLog,
  request: ConsoleRequest,
  work: (call: Call, index: number) => Promise<Result>,
): Promise<Result[]> {
  if (partitioned === undefined) return [await work({ log: name, logId: request.parameters['log-id'] }, 0)];
  return await inTurns(namesIn(partitioned), request, async (log, index) => {
    request.context.signal.throwIfAborted();
    return await work(await partitionCall(log, partitioned, request), index);
  });
}

/** Works on a few partitions at a time. */
export async function inTurns<Partition, Result>(
  partitions: readonly Partition[],
  { clock }: ConsoleRequest,
  work: (partition: Partition, index: number) => Promise<Result>,
): Promise<Result[]> {
  const limit = new TaskLimit(concurrentMax);
  const results = partitions.map((partition, index) =>
    limit.run(async () => {
      // Answers from memory never wait, and would hold up appends and heartbeats.
      if (index >= concurrentMax) await sleep(0, clock);
      return await work(partition, index);
    }),
  );
  return await Promise.all(results);
}

export function createdAgain(log: string): ApiError {
  const message = `the log "${log}" has another id, because it was created again: reload the page`;
  return new ApiError('LOG_NOT_FOUND', message, { metadata: { log } });
}
