import { defaultLog } from '@commitlog/api';
import type { CatalogReplica } from '@commitlog/catalog';
import { isOnlyOn } from '@commitlog/catalog';
import type { DataDirectory, QuarantinedLog } from '@commitlog/cluster';
import { type Configuration, membersOf, nodeOf } from '@commitlog/raft';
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
    const own = replicas.find(({ disk, state }) => disk === identity.storageId && state !== 'left');
    if (own === undefined) continue;
    // The catalog learns of a move only after the group has made it.
    const configuration = await storedConfiguration(directory.logPath(own.id), components.files);
    const isOnlyHere = isOnlyOn(identity.nodeId, replicas) || isOnlyVoter(identity.nodeId, configuration);
    listed.push(described(log.name, stored, !isOnlyHere));
  }
  return listed.sort((a, b) => Number(a.hasOtherReplica) - Number(b.hasOtherReplica) || (a.name < b.name ? -1 : 1));
}

/** During a change of members, the group needs a majority of the old and of the new voters. */
function isOnlyVoter(node: string, configuration: Configuration | undefined): boolean {
  const { voters = [], outgoing = [] } = configuration ?? {};
  return [voters, outgoing].some((side) => side.length > 0 && side.every((voter) => nodeOf(voter) === node));
}

function described(name: string, { copies: [newest] }: StoredCopies, hasOtherReplica: boolean): QuarantinedLog {
  return { name, ...(newest && { endOffset: newest.nextOffset }), hasOtherReplica };
}
