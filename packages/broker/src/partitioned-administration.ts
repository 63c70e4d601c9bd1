import { ApiError, requireLogName } from '@commitlog/api';
import type { PartitionedEntry, PartitionedLog, WantedGrowth } from '@commitlog/catalog';
import { copyAdvice, partitionedNameOf, partitionNames } from '@commitlog/catalog';
import { type AdministrationContext, pageOf, requireRenaming } from './administration-steps.js';
import type { MeantLog, PartitionedAdministration } from './calls/administration-types.js';
import { withCatalog } from './calls/catalog-errors.js';
import { deletedPartitioned } from './calls/deleted-logs.js';
import { namesIn } from './calls/permissions.js';
import { createdAgain, missingPartitioned } from './routing/missing-log.js';

/** Creates, describes, changes, grows and deletes partitioned logs for one caller. */
export function partitionedAdministration(context: AdministrationContext): PartitionedAdministration {
  const { caller, permissions, catalog } = context;
  const { partitioned } = catalog;
  const { signal } = caller;
  const withName = <T>(log: string, work: (name: string) => Promise<T>): Promise<T> =>
    withCatalog(() => work(requireLogName(log)), log);
  const administeredId = async (name: string): Promise<string> => {
    const { partitioned: found } = await partitionsOf(context, name);
    permissions.requireAll('admin', found);
    return found.id;
  };
  return {
    find: (name, options) => withCatalog(() => partitioned.find(name, options)),
    require: (action, log) => permissions.requireAll(action, log),
    open: (log, wanted, naming) =>
      withName(log, async (name) => {
        const all = { name, count: wanted.count };
        // First, so that the answer does not tell whether the logs exist.
        if (!namesIn(all).some((each) => permissions.may('any', each))) throw permissions.unusable(name);
        let isNew = false;
        const onCreate = (): void => {
          permissions.requireAll('admin', all);
          isNew = true;
        };
        const opened = await partitioned.open(name, wanted, { ...naming, signal, onCreate });
        return isNew ? opened : { ...opened, existed: true };
      }),
    createForAppend: (log, wanted) =>
      withName(log, (name) => {
        permissions.requireAll('produce', { name, count: wanted.count });
        return partitioned.open(name, { ...wanted, isExclusive: true }, { signal });
      }),
    adopt: (log, wanted) =>
      withName(log, (name) => {
        permissions.requireAll('admin', { name, count: wanted.count });
        return partitioned.adopt(name, wanted, { signal });
      }),
    describe: (log) =>
      withName(log, async (name) => {
        const revision = BigInt(await catalog.revision());
        return { ...(await partitionsOf(context, name)), revision };
      }),
    list: (options) => pageOf(context, partitioned.list(options), options),
    change: (log, settings, condition) =>
      withName(log, async (name) => {
        const id = await administeredId(name);
        const { contentType, unchangedSince } = condition ?? {};
        const change = {
          contentType,
          logs: async () => (await partitionsOf(context, name)).logs.filter((each) => each !== undefined),
          applyType: () => partitioned.change(id, {}, { contentType, unchangedSince, signal }),
          undo: (former: string) => partitioned.change(id, {}, { contentType: former }),
          apply: () => partitioned.change(id, settings, { ...condition, signal }),
        };
        return await context.jsonChecks.change(change, caller);
      }),
    grow: (log, wanted) => withName(log.name, (name) => grow(context, { ...log, name }, wanted)),
    count: (log) =>
      withName(log, async (name) => {
        const found = await partitioned.find(name, { isCurrent: true });
        permissions.requireKnown(name, found);
        if (found === undefined) throw await missingPartitioned(name, caller, catalog);
        return found.count;
      }),
    delete: (log, condition) =>
      withName(log, async (name) => partitioned.delete(await administeredId(name), { ...condition, signal })),
    undelete: (log, newName, naming) =>
      withName(newName ?? log, async (name) => {
        const deleted = await administeredDeleted(context, requireLogName(log));
        permissions.requireAll('admin', { name, count: deleted.count });
        if (name !== deleted.name) await requireRenaming(context, deleted);
        return await partitioned.undelete(deleted.id, name, { ...naming, signal });
      }),
    purge: (log, id) =>
      withName(log, async (name) => partitioned.purge((await administeredDeleted(context, name, id)).id, { signal })),
  };
}

async function grow(
  context: AdministrationContext,
  { name, id }: Pick<MeantLog, 'name' | 'id'>,
  wanted: WantedGrowth,
): Promise<PartitionedLog> {
  const { caller, permissions, catalog } = context;
  const count = partitionNames(name, wanted.count).length;
  const plain = permissions.may('admin', name) && (await catalog.find(name, { isCurrent: true }));
  if (plain) {
    const whole = partitionedNameOf(plain.log);
    const flags = `${plain.log.settings.compaction ? '--compact ' : ''}--partitions ${count}`;
    const advice = whole === undefined ? copyAdvice(name, flags) : `change "${whole}" instead`;
    const message = `"${name}" is not a partitioned log, so it cannot get partitions: ${advice}`;
    throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'partitions' } });
  }
  const { partitioned: found } = await partitionsOf(context, name);
  permissions.requireAll('admin', { name, count: Math.max(count, found.count) });
  if (id !== undefined && id !== found.id) throw createdAgain(name);
  return await catalog.partitioned.grow(found.id, wanted, { signal: caller.signal });
}

async function partitionsOf(context: AdministrationContext, name: string): Promise<PartitionedEntry> {
  const { caller, permissions, catalog } = context;
  const entry = await catalog.partitioned.resolve(name, { signal: caller.signal });
  permissions.requireKnown(name, entry?.partitioned);
  if (entry === undefined) throw await missingPartitioned(name, caller, catalog);
  return { partitioned: entry.partitioned, logs: entry.logs };
}

/** A deleted log that the caller may change. Default of `id`: the one that was deleted last. */
async function administeredDeleted(context: AdministrationContext, name: string, id?: string): Promise<PartitionedLog> {
  const { permissions, catalog } = context;
  const found = await deletedPartitioned(name, id, catalog);
  permissions.requireKnown(name, found);
  if (found === undefined) {
    const which = id === undefined ? '' : ` with the id ${JSON.stringify(id.slice(0, 64))}`;
    const message = `no partitioned log "${name}"${which} was deleted within the last 24 hours, or it is purged`;
    throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
  }
  permissions.requireAll('admin', found);
  return found;
}
