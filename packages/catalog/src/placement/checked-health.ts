import { defaultLog } from '@commitlog/api';
import type { SyncReport } from '@commitlog/cluster';
import { systemId } from '@commitlog/cluster';
import type { Catalog, CatalogEntry } from '../records/catalog-types.js';
import { groupOf, healthOf, isUnconfirmed, type LogsHealth } from './logs-health.js';
import type { Nodes } from './placement.js';

/** The health of all logs by the reports of their leaders. */
export async function checkedHealthOf(
  catalog: Pick<Catalog, 'entries'>,
  nodes: Nodes,
  sync: SyncReport,
): Promise<LogsHealth> {
  // The catalog does not list these, and every node may lead them.
  const unlisted = [defaultLog, systemId];
  // Logs are created and change their leaders in a healthy cluster, too. Those are judged last.
  async function* entries(): AsyncGenerator<CatalogEntry, void, undefined> {
    const [ids, groups] = [new Set<string>(), new Set(unlisted)];
    for await (const entry of catalog.entries()) {
      if (isUnconfirmed(entry, nodes, sync)) {
        ids.add(entry.log.id);
        groups.add(groupOf(entry));
      } else yield entry;
    }
    await sync.waitFor(groups);
    if (ids.size === 0) return;
    for await (const entry of catalog.entries()) if (ids.has(entry.log.id)) yield entry;
  }
  const health = await healthOf(entries(), nodes, sync);
  const unreported = unlisted.filter((group) => sync.of(group) === undefined);
  return { ...health, unconfirmed: (health.unconfirmed ?? 0) + unreported.length };
}
