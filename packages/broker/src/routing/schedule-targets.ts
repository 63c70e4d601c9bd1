import { ApiError, scheduleNameOf, scheduleTargetOf } from '@commitlog/api';
import type { Catalog, CatalogEntry, CatalogLog, PartitionedLog } from '@commitlog/catalog';
import type { Caller } from '../calls/call.js';
import { withCatalog } from '../calls/catalog-errors.js';
import { Permissions } from '../calls/permissions.js';
import { missingLog } from './missing-log.js';

/* A policy cannot tell whether the target of a schedule log has partitions. The catalog can. */

export type ScheduleTarget = CatalogLog | PartitionedLog;

/** The log or partitioned log with a name. It reads the current catalog before it finds none. */
export async function findTarget(name: string, catalog: Catalog): Promise<ScheduleTarget | undefined> {
  const find = async (isCurrent: boolean): Promise<ScheduleTarget | undefined> =>
    (await catalog.find(name, { isCurrent }))?.log ?? (await catalog.partitioned.find(name));
  return await withCatalog(async () => (await find(false)) ?? (await find(true)));
}

/**
 * Completes the policy's check for the name of a schedule log. Any other name passes.
 *
 * @throws ApiError `PERMISSION_DENIED`
 */
export async function requireOnTarget(
  action: 'produce' | 'consume',
  log: string,
  permissions: Permissions,
  catalog: Catalog,
): Promise<void> {
  const name = scheduleTargetOf(log);
  if (name !== undefined) permissions.requireAll(action, (await findTarget(name, catalog)) ?? { name });
}

/**
 * The target with a name, if the caller has a permission for it or for all its partitions.
 *
 * @throws ApiError `PERMISSION_DENIED`, which does not tell whether it exists; `LOG_NOT_FOUND`;
 *   `INVALID_LOG_NAME` for the name of a schedule log
 */
export async function requireTarget(
  action: 'produce' | 'consume',
  name: string,
  caller: Caller,
  catalog: Catalog,
): Promise<ScheduleTarget> {
  const meant = scheduleTargetOf(name);
  if (meant !== undefined) {
    const message = `expected the name of a log, got that of a schedule: write "${meant}"`;
    throw new ApiError('INVALID_LOG_NAME', message, { metadata: { field: 'log' } });
  }
  const permissions = new Permissions(caller);
  if (!permissions.may(action, scheduleNameOf(name))) permissions.require(action, name);
  const target = await findTarget(name, catalog);
  if (target === undefined) throw await withCatalog(() => missingLog(name, caller, catalog));
  permissions.requireAll(action, target);
  return target;
}

/**
 * Creates a missing schedule log at its first use by a producer.
 *
 * @returns `undefined` for another name, a missing target, or a caller that is no producer
 * @throws ApiError `PERMISSION_DENIED`, and if the target cannot have a schedule
 */
export async function createSchedule(
  name: string,
  permissions: Permissions,
  catalog: Catalog,
): Promise<CatalogEntry | undefined> {
  const targetName = scheduleTargetOf(name);
  if (targetName === undefined || !permissions.may('produce', name)) return undefined;
  return await withCatalog(async () => {
    const target = await findTarget(targetName, catalog);
    if (target === undefined) return undefined;
    permissions.requireAll('produce', target);
    await catalog.openSchedule(target.id);
    return await catalog.find(scheduleNameOf(targetName), { isCurrent: true });
  }, targetName);
}
