import type { RestoreCall, RestoreCalls } from '@commitlog/api/client';
import { askAnyServer, type CallTimeout } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';

/** Time that an attempt gets for each partition, in addition to its share of the deadline. */
const partitionMs = 100;

/** @internal */
export function restoreCalls(scope: ClientScope): RestoreCalls {
  const repeated =
    <Request, Response>(
      call: (request: Request, how: CallTimeout) => Promise<Response>,
    ): RestoreCall<Request, Response> =>
    (request, signal, partitions = 0) =>
      askAnyServer(
        scope,
        ({ timeoutMs }) =>
          call(request, { timeoutMs: timeoutMs + partitions * partitionMs, ...(signal && { signal }) }),
        {
          // A leader that is cut off does not answer, and another one needs time too.
          isShortRead: true,
          signal,
        },
      );
  return {
    begin: repeated((request, how) => scope.logs.beginRestore(request, how)),
    addRecords: repeated((request, how) => scope.logs.restoreRecords(request, how)),
    addCursors: repeated((request, how) => scope.groups.restoreCursors(request, how)),
    finish: repeated((request, how) => scope.logs.finishRestore(request, how)),
  };
}
