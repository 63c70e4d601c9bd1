import { newId } from '@commitlog/cluster';
import type { Operation } from '@commitlog/kv';
import type { Random } from '@commitlog/runtime';
import { CatalogError } from '../records/catalog-error.js';
import { encodeLog, keys, memberOf, putReplica } from '../records/catalog-records.js';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import { chooseFounders, type Nodes, type Zones } from './placement.js';

export interface FoundingOptions {
  /** The nodes that can get replicas, in random order. */
  readonly nodes: Nodes;
  /** Default: all nodes are in the same zone. */
  readonly zones?: Zones | undefined;
  readonly random: Random;
  /** The node that should lead at first, if it stores the log and has space. Default: any. */
  readonly first?: string | undefined;
}

/**
 * Makes a log active: chooses its replicas. The first founder campaigns at once. A deleted log
 * stays deleted.
 *
 * @returns the log, and the operations that write it
 * @throws CatalogError `unavailable`
 */
export function founding(
  log: CatalogLog,
  { nodes, zones, random, first }: FoundingOptions,
): { readonly entry: CatalogEntry; readonly operations: readonly Operation[] } {
  const chosen = chooseFounders(log.settings.replicas, nodes, zones);
  if (chosen.length === 0) throw new CatalogError('unavailable', 'no node can store the log now: try again');
  const leads = (node: string): boolean => node === first && nodes.get(node) !== 'full';
  const ordered = [...chosen].sort((one, other) => Number(leads(other)) - Number(leads(one)));
  const replicas = ordered.map((node): CatalogReplica => ({ log: log.id, id: newId(random), node, state: 'wanted' }));
  const state = log.state === 'deleted' ? 'deleted' : 'active';
  const active: CatalogLog = { ...log, state, founders: replicas.map(memberOf) };
  const operations: Operation[] = [
    { kind: 'put', key: keys.log(log.id), value: encodeLog(active) },
    ...replicas.map(putReplica),
  ];
  return { entry: { log: active, replicas }, operations };
}
