import type { groupsV1, logsV1 } from '@commitlog/api/client';
import { askAnyServer, type CallTimeout } from '../connection/any-server.js';
import type { LogScope } from '../connection/log-scope.js';

type Call<Request, Response> = (request: Request, signal?: AbortSignal) => Promise<Response>;

/** The calls that fill a log from a backup. Each is repeated until a server answers. @internal */
export interface RestoreCalls {
  readonly begin: Call<logsV1.BeginRestoreRequest, logsV1.BeginRestoreResponse>;
  readonly addRecords: Call<logsV1.RestoreRecordsRequest, logsV1.RestoreRecordsResponse>;
  readonly addCursors: Call<groupsV1.RestoreCursorsRequest, unknown>;
  readonly finish: Call<logsV1.FinishRestoreRequest, unknown>;
}

/** @internal */
export function restoreCalls(scope: LogScope): RestoreCalls {
  const repeated =
    <Request, Response>(call: (request: Request, how: CallTimeout) => Promise<Response>): Call<Request, Response> =>
    (request, signal) =>
      askAnyServer(scope, (how) => call(request, { ...how, ...(signal && { signal }) }), {
        feature: 'restore a log into a running cluster',
        // A leader that is cut off does not answer, and another one needs time too.
        isShortRead: true,
        signal,
      });
  return {
    begin: repeated((request, how) => scope.logs.beginRestore(request, how)),
    addRecords: repeated((request, how) => scope.logs.restoreRecords(request, how)),
    addCursors: repeated((request, how) => scope.groups.restoreCursors(request, how)),
    finish: repeated((request, how) => scope.logs.finishRestore(request, how)),
  };
}
