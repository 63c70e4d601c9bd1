import type { SystemStore } from '@commitlog/cluster';
import { continueAlone, type LogStorageComponents, SideFile, type SurvivorSettings } from '@commitlog/replicated-log';
import type { Logger, Random } from '@commitlog/runtime';
import { encodeLog, keys, readEntry } from '../records/catalog-records.js';
import type { CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import { transact } from '../records/transact.js';
import { endsById, logsInGroup } from './group-logs.js';

export interface ContinuationComponents extends LogStorageComponents {
  readonly store: SystemStore;
  /** Moves the cursors of consumer groups back to these end offsets, by the ids of the logs. */
  readonly rewindCursors: (ends: ReadonlyMap<string, number>) => Promise<void>;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Call this before an existing replica is opened. If the catalog names it as the survivor of a
 * recovery, this completes the recovery. The replica serves nothing before the last step, so all
 * steps can be repeated after a crash.
 *
 * @param seen the log in this node's copy of the catalog
 * @returns the log with the Raft group in which the replica may take part
 */
export async function continuedLog(
  { seen, replica, settings }: { seen: CatalogLog; replica: CatalogReplica; settings: SurvivorSettings },
  components: ContinuationComponents,
): Promise<CatalogLog> {
  const { store, files, rewindCursors, logger } = components;
  // After a start, this node's copy of the catalog may be older than a recovery. The file keeps the
  // survivor out of its old group then.
  const groupFile = new SideFile(settings.dir, 'GROUP', files);
  const isInDoubt = (await groupFile.exists()) && (await groupFile.load())?.toString() !== seen.group;
  if (!isInDoubt && seen.survivor !== replica.id) return seen;
  const current = await readEntry(store, seen.id, { isCurrent: true });
  if (!current?.replicas.some((each) => each.replica.id === replica.id)) {
    throw new Error(`replica ${replica.id} was removed meanwhile`);
  }
  const { log } = current;
  if (log.survivor !== replica.id) return log;
  await groupFile.save(Buffer.from(log.group));
  const ends = endsById(log, await continueAlone(settings, components));
  const { logs } = await logsInGroup(log, components);
  await rewindCursors(new Map(logs.map(({ id }) => [id, ends.get(id)?.nextOffset ?? 0])));
  await markCompleted(log, store);
  logger.warn({ log: log.name, logs: logs.length }, 'a recovered log continues from the replica on this node');
  return log;
}

async function markCompleted({ id, group }: CatalogLog, store: SystemStore): Promise<void> {
  await transact(store, async () => {
    const stored = await readEntry(store, id, { isCurrent: true });
    if (stored?.log.group !== group) throw new Error('the log was purged or recovered again meanwhile');
    const { survivor: _, ...log } = stored.log;
    const key = keys.log(id);
    const put = { kind: 'put', key, value: encodeLog(log) } as const;
    return { result: undefined, transaction: { if: [{ key, modRevision: stored.revision }], do: [put] } };
  });
}
