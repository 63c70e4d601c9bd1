import { ApiError, requireLogName } from '@commitlog/api';
import type { Call, NamedLogs } from '@commitlog/broker';
import type { StreamAction } from '@commitlog/http';
import { Pace } from '@commitlog/runtime';
import type { ConsoleRequest } from './request.js';

/** The log that the parameters `log` and `log-id` name. */
export type NamedLog = Pick<NamedLogs, 'name' | 'count' | 'logs' | 'partitioned'> & { readonly id: string | undefined };

/** Number of partitions that one request works on at the same time. */
const concurrentMax = 32;

/** @throws ApiError `PERMISSION_DENIED`, which is audited; `LOG_NOT_FOUND` */
export async function namedLog(request: ConsoleRequest, action: StreamAction): Promise<NamedLog> {
  const { parameters, session } = request;
  const name = requireLogName(parameters.log ?? '');
  // This node may not know a new log yet. The call to it finds that out.
  const found = await session.names.find(name);
  session.permissions.requireAll(action, found ?? { name });
  const id = parameters['log-id'];
  if (found?.partitioned !== undefined && (id ?? found.id) !== found.id) throw createdAgain(name);
  return { name, logs: [name], ...found, id };
}

export function createdAgain(name: string): ApiError {
  const message = `the log "${name}" has another id, because it was created again: reload the page`;
  return new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
}

/** @throws ApiError `LOG_NOT_FOUND` */
export async function partitionCall(
  { id, logs, partitioned }: NamedLog,
  index: number,
  { session }: ConsoleRequest,
): Promise<Call> {
  const log = logs[index]!;
  if (partitioned === undefined) return { log, logId: id };
  const entry = await session.names.entryOf(log, partitioned);
  if (entry !== undefined) return { log, logId: entry.log.id };
  const message = `the partition "${log}" is missing: bring it back with \`commitlog log undelete ${log}\``;
  throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log } });
}

/** Works on each partition, or on the log itself if it has none. */
export async function eachPartition<Result>(
  named: NamedLog,
  request: ConsoleRequest,
  work: (call: Call, index: number) => Promise<Result>,
): Promise<Result[]> {
  return await inTurns(named.logs, request, async (_log, index) => {
    request.context.signal.throwIfAborted();
    return await work(await partitionCall(named, index, request), index);
  });
}

/** Works on a few partitions at a time. */
export async function inTurns<Partition, Result>(
  partitions: readonly Partition[],
  { clock }: ConsoleRequest,
  work: (partition: Partition, index: number) => Promise<Result>,
): Promise<Result[]> {
  const pace = new Pace({ clock }, concurrentMax);
  return await Promise.all(partitions.map((partition, index) => pace.run(() => work(partition, index))));
}
