import type { Catalog } from '@commitlog/catalog';
import type { Page, PageOptions } from './calls/administration-types.js';
import type { Caller } from './calls/call.js';
import { withCatalog } from './calls/catalog-errors.js';
import { deletedPartitions, namesWithDeadLetters, placeOf } from './calls/deleted-logs.js';
import type { Permissions } from './calls/permissions.js';
import { namesIn } from './calls/permissions.js';
import type { JsonChecks } from './requests/json-checks.js';
import { isPartitioned, type NameOwner } from './routing/name-resolver.js';

/* What the administration of plain and partitioned logs has in common. */

export interface AdministrationContext {
  readonly caller: Caller;
  readonly permissions: Permissions;
  readonly catalog: Catalog;
  readonly jsonChecks: Pick<JsonChecks, 'change'>;
}

/** Number of logs on a page, by default and at most. */
export const pageLogs = { default: 100, max: 1000 } as const;

export function pageOf<Log extends NameOwner>(
  context: AdministrationContext,
  all: AsyncIterable<Log>,
  { limit, isDeleted }: PageOptions,
): Promise<Page<Log>> {
  const { caller, permissions } = context;
  const wanted = limit === 0 ? pageLogs.default : Math.min(limit, pageLogs.max);
  return withCatalog(async () => {
    const logs: Log[] = [];
    for await (const log of all) {
      caller.signal.throwIfAborted();
      if (permissions.may('any', log)) logs.push(log);
      if (logs.length === wanted) return { logs, next: placeOf(log, isDeleted) };
    }
    return { logs, next: '' };
  });
}

export async function requireRenaming(context: AdministrationContext, deleted: NameOwner): Promise<void> {
  const { permissions, catalog } = context;
  permissions.requireRenaming(namesIn(deleted));
  const logs = isPartitioned(deleted) ? await deletedPartitions(deleted, catalog) : [deleted];
  permissions.requireRenaming(await namesWithDeadLetters(logs, catalog));
  for (const log of logs) await permissions.requireSourceOf(log, catalog);
}
