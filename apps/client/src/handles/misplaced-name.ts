import { isLogName } from '@commitlog/api/client';
import type { LogScope } from '../connection/log-scope.js';
import { CommitlogError } from '../errors.js';

const warnedClients = new WeakSet<LogScope>();

/**
 * The client is itself the handle of a log, so `client.delete('orders')` deletes a key and not a
 * log. It warns once, and must not fail, because a program may mean the key.
 */
export function warnOfMisplacedName(name: string, scope: LogScope): void {
  if (scope !== scope.first || warnedClients.has(scope) || !isLogName(name)) return;
  warnedClients.add(scope);
  const message = `client.delete('${name}') deletes a key with that name from the log "${scope.init.log}". To use the log "${name}", write client.log('${name}').delete(key). To delete that log, write client.logs.delete('${name}')`;
  scope.components.warn?.(new CommitlogError('INVALID_ARGUMENT', message));
}
