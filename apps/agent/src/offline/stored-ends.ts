import { defaultLog } from '@commitlog/api';
import type { CatalogReplica } from '@commitlog/catalog';
import { isOnlyOn } from '@commitlog/catalog/internal';
import type { DataDirectory } from '@commitlog/cluster';
import type { QuarantinedLog } from '@commitlog/cluster/internal';
import { membersOf, nodeOf } from '@commitlog/raft';
import { storedConfiguration } from '@commitlog/replicated-log';
import type { Clock, Files } from '@commitlog/runtime';
import { readCatalogs } from './stored-catalog.js';
import { readStoredNodes, type StoredCopies } from './stored-nodes.js';

/**
 * Where the logs end of which this node has a replica, before it has opened them. Those without
 * another replica come first.
 *
 * @throws LogError
 */
export async function listStoredLogs(
  directory: DataDirectory,
  components: { readonly files: Files; readonly clock: Clock },
): Promise<readonly QuarantinedLog[]> {
  const identity = directory.identity!;
  const nodes = [{ dir: directory.path, identity }];
  const { first, logs } = await readStoredNodes({ nodes, skipsDamage: true }, components);
  const [catalog] = (await readCatalogs(nodes, components)).catalogs;
  const replicasOf = new Map<string, CatalogReplica[]>();
  for (const replica of catalog?.replicas.values() ?? []) {
    replicasOf.set(replica.log, [...(replicasOf.get(replica.log) ?? []), replica]);
  }
  const members = await storedConfiguration(directory.logPath(defaultLog), components.files);
  const hasOtherNode = [...(members ? membersOf(members) : [])].some((member) => nodeOf(member) !== identity.nodeId);
  const listed = [described(defaultLog, first, hasOtherNode)];
  for (const { log, stored } of logs) {
    const replicas = replicasOf.get(catalog!.logs.get(log.id)!.carrier ?? log.id) ?? [];
    const isHere = replicas.some(({ disk, state }) => disk === identity.storageId && state !== 'left');
    if (isHere) listed.push(described(log.name, stored, !isOnlyOn(identity.nodeId, replicas)));
  }
  return listed.sort((a, b) => Number(a.hasOtherReplica) - Number(b.hasOtherReplica) || (a.name < b.name ? -1 : 1));
}

function described(name: string, { copies: [newest] }: StoredCopies, hasOtherReplica: boolean): QuarantinedLog {
  return { name, ...(newest && { endOffset: newest.nextOffset }), hasOtherReplica };
}
