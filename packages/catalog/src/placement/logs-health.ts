import type { SyncReport } from '@commitlog/cluster';
import type { CatalogEntry, CatalogReplica } from '../records/catalog-types.js';
import { isInService, type Nodes, promisedVoters } from './placement.js';

/** How many logs accept appends, and how many would stop after one more failure. */
export interface LogsHealth {
  /** Number of logs that have records. */
  readonly logs: number;
  /** Number of logs without a majority of replicas that are up and in sync. */
  readonly stopped: number;
  /** Number of logs with several replicas that stop if one more node fails. */
  readonly fragile: number;
  /** Number of logs with fewer voters than they should have. They may be stopped or fragile. */
  readonly underReplicated: number;
  /** Number of running logs that no leader has reported. Absent if the leaders were not asked. */
  readonly unconfirmed?: number;
  /** Number of logs with any of these risks. */
  readonly atRisk: number;
  /** Names of the logs at risk, the stopped ones first. */
  readonly examples: readonly string[];
  /** The number of these logs on each node that stores some. */
  readonly nodes: { readonly nodeId: string; readonly replicas: number }[];
}

/**
 * `stopped`: the log accepts no appends. `fragile`: it stops if one more node fails.
 * `under-replicated`: it has fewer voters than it should have.
 */
export type LogRisk = 'stopped' | 'fragile' | 'under-replicated';

/** Maximum number of names in an answer. */
const examplesMax = 20;

/** @param sync without it, each replica on a running node counts as in sync */
export async function healthOf(
  entries: AsyncIterable<CatalogEntry>,
  nodes: Nodes,
  sync?: SyncReport,
): Promise<LogsHealth> {
  let [logs, underReplicated] = [0, 0];
  const names: Record<LogRisk | 'unconfirmed', string[]> = {
    stopped: [],
    unconfirmed: [],
    fragile: [],
    'under-replicated': [],
  };
  const stored = new Map<string, number>();
  for await (const entry of entries) {
    if (entry.log.state !== 'active' || entry.log.isCarrier) continue;
    logs += 1;
    for (const { node, state } of entry.replicas) {
      if (state === 'wanted' || state === 'leaving') stored.set(node, (stored.get(node) ?? 0) + 1);
    }
    if (isUnderReplicated(entry, nodes)) underReplicated += 1;
    const risk = riskOf(entry, nodes, sync) ?? (sync && isUnconfirmed(entry, nodes, sync) ? 'unconfirmed' : undefined);
    if (risk !== undefined) names[risk].push(entry.log.name);
  }
  const all = Object.values(names).flat();
  return {
    ...{ logs, stopped: names.stopped.length, fragile: names.fragile.length, underReplicated },
    ...{ atRisk: all.length, examples: all.slice(0, examplesMax) },
    ...(sync && { unconfirmed: names.unconfirmed.length }),
    nodes: Array.from(stored, ([nodeId, replicas]) => ({ nodeId, replicas })),
  };
}

/** The greatest risk of a log that has records; `undefined` if it has none. */
export function riskOf(entry: CatalogEntry, nodes: Nodes, sync?: SyncReport): LogRisk | undefined {
  if (entry.log.state !== 'active') return undefined;
  const spare = spareVoters(entry, nodes, sync?.of(groupOf(entry))?.outOfSync);
  if (spare < 0) return 'stopped';
  // A log with a single replica has two while it moves.
  const isSingle = entry.replicas.filter(({ state }) => state === 'wanted').length <= 1;
  if (spare === 0 && !isSingle) return 'fragile';
  return isUnderReplicated(entry, nodes) ? 'under-replicated' : undefined;
}

/** The Raft group that stores a log. */
export function groupOf({ log, carrier }: CatalogEntry): string {
  return (carrier ?? log).group;
}

/** Whether a leader should have reported on the replicas of a log, and has not. */
export function isUnconfirmed(entry: CatalogEntry, nodes: Nodes, sync: SyncReport): boolean {
  const { log } = entry;
  if (log.state !== 'active' || log.isCarrier || sync.of(groupOf(entry)) !== undefined) return false;
  return spareVoters(entry, nodes) >= 0;
}

/** Whether a log has fewer voters than its settings and the members, up or down, allow. */
export function isUnderReplicated({ log, replicas }: CatalogEntry, nodes: Nodes): boolean {
  const voters = replicas.filter((replica) => isVoting(replica) && nodes.get(replica.node) !== 'removed');
  // The founders of a log that leaves its carrier may take over at any moment.
  const next = (log.carrier === undefined ? undefined : log.founders) ?? voters;
  return Math.min(voters.length, next.length) < promisedVoters(log.settings.replicas, nodes);
}

/** Whether a replica votes, and has not lost its data. */
export function isVoting({ state, isJoining }: CatalogReplica): boolean {
  return (state === 'wanted' || state === 'leaving') && !isJoining;
}

/** Whether no other node has the records of a log. */
export function isOnlyOn(node: string, replicas: readonly CatalogReplica[]): boolean {
  const copies = replicas.filter(isVoting);
  return copies.length > 0 && copies.every((replica) => replica.node === node);
}

/** The names of the logs whose records only one node has. */
export async function onlyCopiesOn(node: string, entries: AsyncIterable<CatalogEntry>): Promise<readonly string[]> {
  const names: string[] = [];
  for await (const { log, replicas } of entries) {
    if (log.state === 'active' && !log.isCarrier && isOnlyOn(node, replicas)) names.push(log.name);
  }
  return names;
}

/**
 * Number of replicas that can fail while the log accepts appends; negative if it accepts none. A
 * replica that leaves votes until it has left, and a new one does not vote yet.
 *
 * @param outOfSync nodes that count as down for this log
 */
export function spareVoters({ replicas }: CatalogEntry, nodes: Nodes, outOfSync: readonly string[] = []): number {
  const voters = replicas.filter(({ state, isJoining }) => state !== 'left' && !isJoining);
  const up = voters.filter(({ state, node }) => state !== 'lost' && isUp(nodes, node) && !outOfSync.includes(node));
  return up.length - (Math.floor(voters.length / 2) + 1);
}

function isUp(nodes: Nodes, node: string): boolean {
  const state = nodes.get(node);
  return isInService(state) || state === 'draining';
}
