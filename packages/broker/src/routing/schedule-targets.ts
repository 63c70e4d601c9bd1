import { scheduleNameOf, scheduleTargetOf } from '@commitlog/api';
import type { Catalog, CatalogEntry, CatalogLog, PartitionedLog } from '@commitlog/catalog';
import { withCatalog } from '../calls/catalog-errors.js';
import type { Permissions } from '../calls/permissions.js';

/* A policy cannot tell whether the target of a schedule log has partitions. The catalog can. */

export type ScheduleTarget = CatalogLog | PartitionedLog;

/** The log or partitioned log with a name. It reads the current catalog before it finds none. */
export async function findTarget(name: string, catalog: Catalog): Promise<ScheduleTarget | undefined> {
  const find = async (isCurrent: boolean): Promise<ScheduleTarget | undefined> =>
    (await catalog.find(name, { isCurrent }))?.log ?? (await catalog.partitioned.find(name));
  return await withCatalog(async () => (await find(false)) ?? (await find(true)));
}

/**
 * Creates a missing schedule log at its first use by a producer.
 *
 * @param createsTarget whether a missing target is created too, as an append to it would do
 * @returns `undefined` for another name, a missing target, or a caller that is no producer
 * @throws ApiError `PERMISSION_DENIED`, and if the target cannot have a schedule
 */
export async function createSchedule(
  name: string,
  permissions: Permissions,
  { catalog, createsTarget = false }: { readonly catalog: Catalog; readonly createsTarget?: boolean | undefined },
): Promise<CatalogEntry | undefined> {
  const targetName = scheduleTargetOf(name);
  if (targetName === undefined || !permissions.may('produce', name)) return undefined;
  return await withCatalog(async () => {
    let target = await findTarget(targetName, catalog);
    if (createsTarget && permissions.may('produce', targetName)) target ??= await catalog.create(targetName, {});
    if (target === undefined) return undefined;
    permissions.requireAll('produce', target);
    await catalog.openSchedule(target.id);
    return await catalog.find(scheduleNameOf(targetName), { isCurrent: true });
  }, targetName);
}
