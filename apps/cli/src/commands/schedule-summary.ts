import { ApiError, logsV1 } from '@commitlog/api';
import type { ConnectionOptions } from '../connection.js';
import type { Invocation } from '../invocation.js';
import type { ScheduleSummary } from '../presentation/log-descriptions.js';
import { withAdmin } from './cluster.js';

/** How long a command about something else waits for the summary. */
const quickMs = 1000;

/** This reads no entry, so it is as quick for a million of them. @throws ApiError */
export function summaryOf(name: string, options: ConnectionOptions, invocation: Invocation): Promise<ScheduleSummary> {
  // No entry has the empty id.
  const request = { name, id: '', pageToken: '', pageSize: 1 };
  return withAdmin({ ...options, isForLog: true }, invocation, async (admin) => {
    const { pending, problem } = await admin.anyoneWith(logsV1.LogsDefinition, (logs, timeoutMs) =>
      logs.listSchedules(request, { timeoutMs }),
    );
    return { pending, ...(problem !== undefined && { problem }) };
  });
}

/** @returns `undefined` if the user may not read the schedule, or it does not answer soon */
export function quickSummaryOf(
  name: string,
  options: ConnectionOptions,
  invocation: Invocation,
): Promise<ScheduleSummary | undefined> {
  return summaryOf(name, { ...options, deadline: quickMs }, invocation).catch((error: unknown) =>
    error instanceof ApiError ? undefined : Promise.reject(error),
  );
}
