import type { logsV1 } from '@commitlog/api/client';
import { type AnyServerOptions, askAnyServer } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';

/**
 * The log that has this name now, if the client may use it. `DescribeLog` would need the permission
 * `describe` or `admin`.
 */
export async function findLog(
  scope: ClientScope,
  name: string,
  options?: Pick<AnyServerOptions, 'deadlineMs' | 'isShortRead'>,
): Promise<logsV1.LogDescription | undefined> {
  // The log with exactly this name comes first. With a higher limit, the server would search all
  // logs with the prefix for further ones that the caller may use.
  const request = { prefix: name, deleted: false, after: '', limit: 1 };
  const { logs } = await askAnyServer(scope, (how) => scope.logs.listLogs(request, how), options);
  return logs.find(({ log }) => log === name);
}
