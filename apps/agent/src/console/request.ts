import type { adminV1, CallContext } from '@commitlog/api';
import type { CatalogEntry, Session } from '@commitlog/broker';
import type { ShownLog } from '@commitlog/console';
import type { GroupCursor } from '@commitlog/groups';
import type { Address, Clock, TaskLimit } from '@commitlog/runtime';
import type { ClientServices } from '../grpc/client-services.js';
import type { Parameters } from './parameters.js';

/** A request of the console, and what answers it. */
export interface ConsoleRequest {
  readonly parameters: Parameters;
  readonly session: Session;
  readonly context: CallContext;
  /** The name and port that the visitor has requested. */
  readonly host: string;
  readonly services: Pick<ClientServices, 'adminService' | 'groupsService' | 'logsService'>;
  /** Whether a log lacks nodes; `undefined` if it can bear a failure. */
  readonly riskOf: (log: CatalogEntry) => Promise<ShownLog['risk']>;
  /** Finds logs by a part of their names, in this node's copy of the catalog. */
  readonly searchNames: (search: {
    text: string;
    after: string;
    limit: number;
    isWanted: (name: string) => boolean;
  }) => Promise<readonly string[]>;
  /** The cursors of consumer groups in logs with these ids. */
  readonly cursorsIn: (logs: ReadonlySet<string>, keysMax?: number) => Promise<readonly GroupCursor[]>;
  /** Asks a node for its view of the cluster. */
  readonly askStatus: (node: string, context: CallContext) => Promise<adminV1.GetClusterStatusResponse>;
  /** Where this node serves the timeline, and whether to other machines, too. */
  readonly timeline: { readonly address: Address; readonly isRemote: boolean };
  /** Limits the searches and downloads of all visitors. */
  readonly searches: TaskLimit;
  readonly clock: Clock;
}

/** Answers a request with an object, which becomes JSON. @throws ApiError */
export type Answer = (request: ConsoleRequest) => Promise<object>;
