import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import type { ReadOptions } from '@commitlog/kv';
import type { LogPosition } from '@commitlog/log';
import type { SurvivingEnds } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';
import { decodeLog, prefixes } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';

/** The logs that a recovery concerns. */
export interface GroupLogs {
  /** Those whose records are in the Raft group. */
  readonly logs: readonly CatalogLog[];
  /** Those that read their first records from one of them. */
  readonly forks: readonly CatalogLog[];
}

interface SearchComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
}

/**
 * Searches the current catalog for the logs of a Raft group.
 *
 * @param owner a carrier, or a log with a group of its own
 */
export function logsInGroup(owner: CatalogLog, components: SearchComponents): Promise<GroupLogs> {
  return logsInGroups(new Set([owner.id]), components);
}

/**
 * The same for several groups, by the ids of their owners.
 *
 * @param options may choose this node's copy of the catalog instead
 */
export async function logsInGroups(
  owners: ReadonlySet<string>,
  components: SearchComponents,
  options: Pick<ReadOptions, 'consistency'> = {},
): Promise<GroupLogs> {
  const [logs, forks]: [CatalogLog[], CatalogLog[]] = [[], []];
  for await (const { entries } of pagesOf({ prefix: prefixes.logs, ...options }, components)) {
    for (const log of entries.map(decodeLog)) {
      if (log.isCarrier || log.state === 'purged') continue;
      if (owners.has(log.carrier ?? log.id)) logs.push(log);
      if (log.stream?.fork !== undefined && log.state !== 'deleted') forks.push(log);
    }
  }
  const ids = new Set(logs.map(({ id }) => id));
  return { logs, forks: forks.filter(({ stream }) => ids.has(stream!.fork!.source)) };
}

/** The ends of the logs in a Raft group, by their ids. A log that is missing here is empty. */
export function endsById(owner: CatalogLog, { own, carried }: SurvivingEnds): ReadonlyMap<string, LogPosition> {
  return owner.isCarrier ? carried : new Map([[owner.id, own]]);
}
