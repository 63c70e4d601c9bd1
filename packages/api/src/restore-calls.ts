import type * as groupsV1 from './generated/log/v1/groups.js';
import type * as logsV1 from './generated/log/v1/logs.js';

/** @param partitions the number of partitions that the call works on. Each adds time. */
export type RestoreCall<Request, Response> = (
  request: Request,
  signal?: AbortSignal,
  partitions?: number,
) => Promise<Response>;

/** The calls that fill a log from a backup. Each is repeated until a server answers. */
export interface RestoreCalls {
  readonly begin: RestoreCall<logsV1.BeginRestoreRequest, logsV1.BeginRestoreResponse>;
  readonly addRecords: RestoreCall<logsV1.RestoreRecordsRequest, logsV1.RestoreRecordsResponse>;
  readonly addCursors: RestoreCall<groupsV1.RestoreCursorsRequest, unknown>;
  readonly finish: RestoreCall<logsV1.FinishRestoreRequest, unknown>;
}
