import type { CatalogEntry } from '../records/catalog-types.js';
import { isOnlyOn, spareVoters } from './logs-health.js';
import { isAtRest, isInService, type Nodes, nextChange } from './placement.js';

/** How far the logs of a drained node have moved. */
export interface DrainProgress {
  /** Number of logs that still need the node. */
  readonly logsLeft: number;
  /**
   * Number of these logs that cannot move: no other node is free, or most of their nodes are down.
   */
  readonly logsStuck: number;
  /** Number of logs whose records only this node has, including deleted ones. */
  readonly onlyCopies: number;
}

export async function drainProgress(
  node: string,
  entries: AsyncIterable<CatalogEntry>,
  nodes: Nodes,
): Promise<DrainProgress> {
  // This node may not know yet that the other one is drained.
  const isUp = isInService(nodes.get(node)) || nodes.get(node) === 'draining';
  const known: Nodes = new Map(nodes).set(node, isUp ? 'draining' : 'gone');
  const [ofLogs, ofCarriers] = [noProgress(), noProgress()];
  for await (const entry of entries) {
    const { log, carrier, replicas } = entry;
    if (!replicas.some((replica) => replica.node === node && replica.state !== 'left')) continue;
    const progress = log.isCarrier ? ofCarriers : ofLogs;
    progress.logsLeft += 1;
    if (isOnlyOn(node, replicas)) progress.onlyCopies += 1;
    const group = { log: carrier ?? log, replicas };
    // A replica cannot leave while most of those that would remain are down.
    const remaining = replicas
      .filter(({ state }) => state === 'wanted')
      .map(({ isJoining: _isJoining, ...voter }) => voter);
    const isIdle = isAtRest(replicas) || spareVoters({ ...group, replicas: remaining }, known) < 0;
    // Without a quorum, a log cannot change its replicas.
    if (spareVoters(group, known) < 0 || (isIdle && nextChange(group, known) === undefined)) {
      progress.logsStuck += 1;
    }
  }
  // A carrier without logs needs the node, too. It may have deleted logs, which are not listed.
  const onlyCopies = ofLogs.onlyCopies || ofCarriers.onlyCopies;
  return { ...(ofLogs.logsLeft > 0 ? ofLogs : ofCarriers), onlyCopies };
}

function noProgress(): { logsLeft: number; logsStuck: number; onlyCopies: number } {
  return { logsLeft: 0, logsStuck: 0, onlyCopies: 0 };
}
