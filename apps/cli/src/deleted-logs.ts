import type { LogDescription, Logs } from '@commitlog/client';

/** The deleted logs that forks still read. They keep their names, and other lists lack them. */
export async function deletedSources(logs: Logs, prefix = ''): Promise<LogDescription[]> {
  const found: LogDescription[] = [];
  for await (const log of logs.list({ prefix, forkSources: true })) if (log.state === 'deleted') found.push(log);
  return found;
}
