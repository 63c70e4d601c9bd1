import { ApiError, type adminV1, type CallContext } from '@commitlog/api';
import type { Broker } from '@commitlog/broker';
import { groupPermissionsText, mayUseGroup } from '@commitlog/broker/internal';
import type { Catalog, CatalogEntry } from '@commitlog/catalog';
import type { LogRisk, NameSearch } from '@commitlog/catalog/internal';
import type { GroupCursor } from '@commitlog/groups/internal';
import type { StreamAction } from '@commitlog/http';
import type { Address, Clock, TaskLimit } from '@commitlog/runtime';
import type { ClientServices } from '../grpc/client-services.js';
import type { HttpVisitor } from '../http/access.js';
import type { Parameters } from './parameters.js';

/** A request of the console, and what answers it. */
export interface ConsoleRequest {
  readonly parameters: Parameters;
  readonly visitor: HttpVisitor;
  readonly context: CallContext;
  /** The name and port that the visitor has requested. */
  readonly host: string;
  readonly broker: Pick<Broker, 'session'>;
  readonly services: Pick<ClientServices, 'adminService' | 'groupsService'>;
  /** Finds a log in this node's copy of the catalog. With `isCurrent`, it catches up first. */
  readonly findLog: Catalog['find'];
  readonly findDeadLetters: Catalog['findDeadLetters'];
  /** Whether a log lacks nodes; `undefined` if it can bear a failure. */
  readonly riskOf: (log: CatalogEntry) => LogRisk | undefined;
  /** Finds logs by a part of their names, in this node's copy of the catalog. */
  readonly searchNames: (search: NameSearch) => Promise<readonly string[]>;
  /** The cursors of consumer groups in logs with these ids. */
  readonly cursorsIn: (logs: ReadonlySet<string>) => Promise<readonly GroupCursor[]>;
  /** Asks a node for its view of the cluster. */
  readonly askStatus: (node: string, context: CallContext) => Promise<adminV1.DecodedGetClusterStatusResponse>;
  /** Where this node serves the timeline, and whether to other machines, too. */
  readonly timeline: { readonly address: Address; readonly isRemote: boolean };
  /** Limits the searches and downloads of all visitors. */
  readonly searches: TaskLimit;
  readonly clock: Clock;
}

/** Answers a request with an object, which becomes JSON. @throws ApiError */
export type Answer = (request: ConsoleRequest) => Promise<object>;

/**
 * @param pattern what the error names
 * @throws ApiError `PERMISSION_DENIED`, which is audited
 */
export function requirePermission(
  { visitor }: ConsoleRequest,
  action: StreamAction,
  name: string,
  pattern: string = name,
): void {
  if (visitor.may(action, name)) return;
  throw new ApiError('PERMISSION_DENIED', `${visitor.subject} has no permission to ${action} "${pattern}"`);
}

/** @throws ApiError `PERMISSION_DENIED`, which is audited */
export function requireGroupAdmin({ visitor }: ConsoleRequest, group: string): void {
  if (mayUseGroup(visitor, group, ['admin'], { isRequired: true })) return;
  const advice = `${groupPermissionsText(group)}, and a token with --admin-group`;
  throw new ApiError('PERMISSION_DENIED', `${visitor.subject} has no permission to admin "${group}": ${advice}`);
}
