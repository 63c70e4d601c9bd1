import type { CatalogEntry } from './catalog-types.js';
import { isInService, type Nodes } from './placement.js';

/** How many logs accept appends, and how many would stop after one more failure. */
export interface LogsHealth {
  /** Number of logs that have records. */
  readonly logs: number;
  /** Number of logs without a majority of replicas whose nodes are up. */
  readonly stopped: number;
  /** Number of logs with several replicas that stop if one more node fails. */
  readonly fragile: number;
  /** Names of stopped and fragile logs, the stopped ones first. */
  readonly examples: readonly string[];
}

/** `stopped`: the log accepts no appends. `fragile`: it stops if one more node fails. */
export type LogRisk = 'stopped' | 'fragile';

/** Maximum number of names in an answer. */
export const examplesMax = 20;

export async function healthOf(entries: AsyncIterable<CatalogEntry>, nodes: Nodes): Promise<LogsHealth> {
  let logs = 0;
  const [stopped, fragile]: [string[], string[]] = [[], []];
  for await (const entry of entries) {
    if (entry.log.state !== 'active' || entry.log.isCarrier) continue;
    logs += 1;
    const risk = riskOf(entry, nodes);
    if (risk === 'stopped') stopped.push(entry.log.name);
    if (risk === 'fragile') fragile.push(entry.log.name);
  }
  const examples = [...stopped, ...fragile].slice(0, examplesMax);
  return { logs, stopped: stopped.length, fragile: fragile.length, examples };
}

/** The risk of a log that has records; `undefined` if it can bear a failure. */
export function riskOf(entry: CatalogEntry, nodes: Nodes): LogRisk | undefined {
  if (entry.log.state !== 'active') return undefined;
  const spare = spareVoters(entry, nodes);
  if (spare < 0) return 'stopped';
  // The user has chosen a single replica. There are two while it moves.
  const isSingle = entry.replicas.filter(({ state }) => state === 'wanted').length <= 1;
  return spare === 0 && !isSingle ? 'fragile' : undefined;
}

/** The names of the logs whose records only one node has. */
export async function onlyCopiesOn(node: string, entries: AsyncIterable<CatalogEntry>): Promise<readonly string[]> {
  const names: string[] = [];
  for await (const { log, replicas } of entries) {
    const copies = replicas.filter(({ state, isJoining }) => (state === 'wanted' || state === 'leaving') && !isJoining);
    const isOnlyThere = copies.length > 0 && copies.every((replica) => replica.node === node);
    if (log.state === 'active' && !log.isCarrier && isOnlyThere) names.push(log.name);
  }
  return names;
}

/**
 * Number of replicas that can fail while the log accepts appends; negative if it accepts none. A
 * replica that leaves votes until it has left, and a new one does not vote yet.
 */
export function spareVoters({ replicas }: CatalogEntry, nodes: Nodes): number {
  const voters = replicas.filter(({ state, isJoining }) => state !== 'left' && !isJoining);
  const up = voters.filter(({ state, node }) => state !== 'lost' && isUp(nodes, node));
  return up.length - (Math.floor(voters.length / 2) + 1);
}

function isUp(nodes: Nodes, node: string): boolean {
  const state = nodes.get(node);
  return isInService(state) || state === 'draining';
}
